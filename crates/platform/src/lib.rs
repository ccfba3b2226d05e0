//! Everything in Overtake that affects the whole process or depends on the operating system.
//!
//! This crate knows nothing about worlds, servers or properties. It runs a piece of client code in a
//! [`Sandbox`](sandbox::Sandbox), where allocations, time, randomness and connections are under control, and it
//! [tests](self_test) that this control works. It is an implementation detail of Overtake and has no stable API.

/// Declares a static that belongs to Overtake. [`statics`] never resets it, even in an executable without symbols.
#[macro_export]
macro_rules! internal_static {
    ($($(#[$attribute:meta])* $visibility:vis static $name:ident: $type:ty = $value:expr;)+) => {$(
        $(#[$attribute])*
        #[allow(unsafe_code, reason = "the section is ordinary writable data")]
        #[cfg_attr(target_os = "linux", unsafe(link_section = "overtake_statics"))]
        $visibility static $name: $type = $value;
    )+};
}

pub mod advice;
pub mod allocator;
#[macro_use]
pub mod bound;
pub mod bounds;
pub mod captured;
pub mod diagnostic;
#[cfg(elf)]
mod elf;
pub mod environment;
pub mod fork;
#[cfg(glibc)]
mod interpose;
pub mod io;
pub mod layout;
pub mod memory;
pub mod origins;
pub mod panics;
pub mod refusal;
pub mod sandbox;
pub mod seeds;
pub mod self_test;
mod stack;
pub mod statics;
pub mod watchdog;

pub use diagnostic::Diagnostic;
pub use refusal::Refusal;
