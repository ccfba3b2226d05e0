//! All unsafe code of the library.
//!
//! The other modules reach the client's memory only through a [`UserPtr`], which they cannot create, and the kernel
//! only through the typed functions of [`sys`] and [`Call`](context::Call). They are trusted in one respect, as a
//! kernel's handlers are: to use an argument of a system call as that call's manual page describes it.
#![allow(unsafe_code, reason = "system calls, signal frames and stacks")]

pub mod context;
mod cpython;
mod exports;
mod gate;
mod heap;
mod memory;
pub mod openssl;
mod resolver;
pub mod sys;

use std::cell::RefCell;

pub use self::memory::{Plain, UserPtr};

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
