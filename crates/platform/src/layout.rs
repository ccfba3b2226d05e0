//! Turns off address space randomisation, on which thread ids and the order of a set of objects depend in Python.
#![allow(unsafe_code, reason = "the standard library has no wrapper")]

use std::sync::atomic::{AtomicBool, Ordering};

internal_static! {
    static IS_RANDOM: AtomicBool = AtomicBool::new(false);
}

/// Applies to the processes that this thread starts. A container may forbid it, and replays then expose a dependence.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub fn fix_addresses() {
    // SAFETY: the call takes no pointer, and affects only programs that are executed later.
    if unsafe { libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong) } < 0 {
        IS_RANDOM.store(true, Ordering::Relaxed);
    }
}

/// The help for two runs of a command that differ.
pub fn help_for_differing_runs() -> &'static str {
    if IS_RANDOM.load(Ordering::Relaxed) {
        "let no file or process outside the client decide what it sends. This system also refuses \
         `personality(ADDR_NO_RANDOMIZE)`, so addresses and thread ids differ between runs; allow that call, as Docker \
         does with `--security-opt seccomp=unconfined`, or keep them out of what the client sends"
    } else {
        "keep state only on the servers, and let no file, memory address or process outside the client decide what it \
         sends"
    }
}
