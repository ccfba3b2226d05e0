//! Compiles the preloaded library, which the crate embeds. Cargo cannot depend on a shared library of another package.

use std::env;
use std::path::PathBuf;
use std::process::Command;

fn main() {
    for input in ["preload", "src/wire.rs"] {
        println!("cargo::rerun-if-changed={input}");
    }
    println!("cargo::rustc-check-cfg=cfg(supported)");
    let variable = |name: &str| env::var(name).unwrap_or_default();
    if variable("TARGET") != "x86_64-unknown-linux-gnu" {
        return;
    }
    println!("cargo::rustc-cfg=supported");
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.args(["preload/lib.rs", "--edition=2024", "--crate-type=cdylib", "--crate-name=overtake_preload"]);
    rustc.args(["--target", &variable("TARGET"), "-Copt-level=2", "-Cpanic=abort", "-Cstrip=symbols"]);
    // The library's constructor must run before those of other libraries.
    rustc.arg("-Clink-arg=-Wl,-z,initfirst");
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg("-o").arg(PathBuf::from(variable("OUT_DIR")).join("preload.so"));
    assert!(rustc.status().expect("rustc runs").success(), "the preloaded library does not compile");
}
