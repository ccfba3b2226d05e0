//! Symbol interposition: the executable defines functions of the C library, and the linker binds all callers to them.
//!
//! A hook acts only while client code runs on the calling thread. Every other call is forwarded to the system.
//!
//! Each hook has the safety contract of the C function that it replaces.
#![allow(unsafe_code, reason = "the names and types are the C library's")]

#[cfg(host_hooks)]
pub mod blocking;
mod clock;
pub mod descriptors;
#[cfg(host_hooks)]
mod files;
mod hang_up;
mod network;
pub mod random;
#[cfg(host_hooks)]
mod spawn;

use crate::Refusal;

/// References the hooks, so that the linker keeps them.
pub fn link() {
    std::hint::black_box([clock::HOOKS, descriptors::HOOKS, network::HOOKS, random::HOOKS]);
    #[cfg(host_hooks)]
    std::hint::black_box([blocking::HOOKS, files::HOOKS, spawn::HOOKS]);
}

/// Ends the check, and fails the C call with `errno`.
fn refuse(refusal: &Refusal, errno: libc::c_int) -> libc::c_int {
    refusal.record();
    fail(errno)
}

fn fail(errno: libc::c_int) -> libc::c_int {
    // SAFETY: the pointer is this thread's `errno`.
    unsafe { *libc::__errno_location() = errno };
    -1
}
