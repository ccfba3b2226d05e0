//! Decides which platform-specific mechanisms are compiled in.
//!
//! `OVERTAKE_PORTABLE=1` leaves out everything that needs Linux, so that the fallbacks can be tested there.

use std::env;

fn main() {
    println!("cargo::rerun-if-env-changed=OVERTAKE_PORTABLE");
    let cfg = |name: &str, value: &str| {
        env::var(format!("CARGO_CFG_{name}")).is_ok_and(|values| values.split(',').any(|one| one == value))
    };
    let is_set = |name: &str| env::var_os(name).is_some();
    let elf = cfg("TARGET_OS", "linux")
        && cfg("TARGET_POINTER_WIDTH", "64")
        && !is_set("CARGO_CFG_MIRI")
        && !is_set("OVERTAKE_PORTABLE");
    let glibc = elf && cfg("TARGET_ENV", "gnu");
    for (name, is_on) in [
        ("elf", elf),
        ("glibc", glibc),
        ("glibc_x86_64", glibc && cfg("TARGET_ARCH", "x86_64")),
        // These hooks find the functions that they replace through the dynamic linker.
        ("host_hooks", glibc && is_set("CARGO_FEATURE_HOST") && !cfg("TARGET_FEATURE", "crt-static")),
    ] {
        println!("cargo::rustc-check-cfg=cfg({name})");
        if is_on {
            println!("cargo::rustc-cfg={name}");
        }
    }
}
