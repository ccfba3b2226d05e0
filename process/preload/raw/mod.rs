//! All unsafe code of the library.
//!
//! The other modules pass the client's addresses to [`sys::call`] and [`memory`] as plain integers, as a kernel would
//! receive them. They pass only addresses that the client gave to a system call for that purpose, or their own buffers.
//! A bad address ends the client with `SIGSEGV` where the kernel would have returned `EFAULT`.
#![allow(unsafe_code, reason = "system calls, signal frames and stacks")]

pub mod context;
mod exports;
mod heap;
pub mod memory;
pub mod sys;

use std::cell::RefCell;

/// State that only the signal handler uses. A borrow must not span a switch to another thread.
pub struct Global<T>(RefCell<T>);

// SAFETY: the process has one kernel thread, and signals are blocked while a value is borrowed.
unsafe impl<T> Sync for Global<T> {}

impl<T> Global<T> {
    pub const fn new(value: T) -> Self {
        Self(RefCell::new(value))
    }

    pub fn with<R>(&self, access: impl FnOnce(&mut T) -> R) -> R {
        access(&mut self.0.borrow_mut())
    }
}
