//! Compiles the preloaded libraries, which the crate embeds. Cargo cannot depend on a shared library of another
//! package.

use std::env;
use std::path::PathBuf;
use std::process::Command;

fn main() {
    for input in ["preload", "server-clock", "src/wire.rs"] {
        println!("cargo::rerun-if-changed={input}");
    }
    println!("cargo::rustc-check-cfg=cfg(supported)");
    if variable("TARGET") != "x86_64-unknown-linux-gnu" {
        return;
    }
    println!("cargo::rustc-cfg=supported");
    // The constructor of this library must run before those of other libraries.
    compile("preload", &["-Clink-arg=-Wl,-z,initfirst"]);
    compile("server-clock", &[]);
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}

fn compile(folder: &str, flags: &[&str]) {
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.args([&format!("{folder}/lib.rs"), "--edition=2024", "--crate-type=cdylib"]);
    rustc.arg(format!("--crate-name=overtake_{}", folder.replace('-', "_"))).args(flags);
    rustc.args(["--target", &variable("TARGET"), "-Copt-level=2", "-Cpanic=abort", "-Cstrip=symbols"]);
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.arg("-o").arg(PathBuf::from(variable("OUT_DIR")).join(format!("{folder}.so")));
    assert!(rustc.status().expect("rustc runs").success(), "{folder}/ does not compile");
}
