//! Turns off address space randomisation, on which the order of a set of objects depends in Python.
#![allow(unsafe_code, reason = "rustix has no wrapper")]

/// Applies to the processes that this thread starts. A container may forbid it, and replays then expose a dependence.
pub fn fix_addresses() {
    // SAFETY: the call takes no pointer, and affects only programs that are executed later.
    unsafe { libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong) };
}
