//! Compiles the library that is preloaded into the server, which the crate embeds.

use std::env;
use std::path::PathBuf;
use std::process::Command;

fn main() {
    for input in ["gate", "src/orders.rs"] {
        println!("cargo::rerun-if-changed={input}");
    }
    let variable = |name| env::var(name).unwrap_or_default();
    let output = PathBuf::from(variable("OUT_DIR")).join("gate.so");
    if variable("TARGET") != "x86_64-unknown-linux-gnu" {
        return std::fs::write(output, []).expect("the build directory is writable");
    }
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.args(["gate/lib.rs", "--edition=2024", "--crate-name=overtake_gate", "--crate-type=cdylib"]);
    rustc.args(["--target", &variable("TARGET"), "-Copt-level=2", "-Cpanic=abort", "-Cstrip=symbols"]);
    rustc.arg("-Ccodegen-units=1");
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    assert!(rustc.arg("-o").arg(output).status().expect("rustc runs").success(), "the gate does not compile");
}
