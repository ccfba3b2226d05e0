//! Compiles the preloaded libraries and the probe, which the crate embeds. Cargo cannot depend on a shared library or
//! a program of another package.

use std::env;
use std::path::PathBuf;
use std::process::Command;

fn main() {
    for input in ["preload", "probe", "server-clock", "src/wire.rs"] {
        println!("cargo::rerun-if-changed={input}");
    }
    println!("cargo::rustc-check-cfg=cfg(supported)");
    if variable("TARGET") != "x86_64-unknown-linux-gnu" {
        return;
    }
    println!("cargo::rustc-cfg=supported");
    // The constructor of this library must run before those of other libraries.
    compile("preload/lib.rs", "preload.so", &["--crate-type=cdylib", "-Clink-arg=-Wl,-z,initfirst"]);
    compile("server-clock/lib.rs", "server-clock.so", &["--crate-type=cdylib"]);
    compile("probe/main.rs", "probe", &[]);
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}

fn compile(source: &str, output: &str, flags: &[&str]) {
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.args([source, "--edition=2024"]);
    rustc.arg(format!("--crate-name=overtake_{}", output.trim_end_matches(".so").replace('-', "_"))).args(flags);
    rustc.args(["--target", &variable("TARGET"), "-Copt-level=2", "-Cpanic=abort", "-Cstrip=symbols"]);
    rustc.arg("-Ccodegen-units=1");
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg("-o").arg(PathBuf::from(variable("OUT_DIR")).join(output));
    assert!(rustc.status().expect("rustc runs").success(), "{source} does not compile");
}
