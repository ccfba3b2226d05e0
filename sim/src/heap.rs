//! The global allocator, and the released names of what `overtake-platform` implements.
#![allow(unsafe_code, reason = "forwards to an allocator")]

use std::alloc::{GlobalAlloc, Layout};
use std::time::Duration;

use overtake_platform::allocator::{Layered, arena};
use overtake_platform::environment::{self, Perturbation};
use overtake_platform::seeds::thread_locals::ThreadLocals;

/// An allocator that tracks the blocks of checked programs, and passes all other requests to the one inside.
///
/// `overtake-sim` installs it over the system's. A binary with its own allocator enables the feature `own-allocator`
/// and installs it itself:
///
/// ```ignore
/// #[global_allocator]
/// static ALLOCATOR: overtake::Heap<MiMalloc> = overtake::Heap(MiMalloc);
/// ```
#[derive(Debug)]
pub struct Heap<A>(pub A);

#[cfg(not(feature = "own-allocator"))]
#[global_allocator]
static ALLOCATOR: Heap<std::alloc::System> = Heap(std::alloc::System);

// SAFETY: every call goes to `Layered`, which has no state but the reference.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Heap<A> {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's contract is passed on.
        unsafe { Layered(&self.0).alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's contract is passed on.
        unsafe { Layered(&self.0).alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the caller's contract is passed on.
        unsafe { Layered(&self.0).dealloc(block, layout) }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        // SAFETY: the caller's contract is passed on.
        unsafe { Layered(&self.0).realloc(block, layout, size) }
    }
}

/// The Unix time of the clients' frozen clock: the last second of 2027.
pub const STILL: i64 = environment::EPOCH;

/// Whether production code is running on this thread.
pub fn is_on_machine() -> bool {
    arena::is_hosted()
}

/// Whether each `select!` must start with another branch than in the first run.
pub fn other_start() -> bool {
    matches!(environment::perturbation(), Perturbation::All { .. } | Perturbation::SelectOrder(_))
}

/// How many days the clock of this thread's production code is ahead of the first run's.
pub fn days_ahead() -> i64 {
    environment::days_ahead()
}

/// Advances the clock of this thread's production code.
pub fn pass(time: Duration) {
    environment::advance_clock(time);
}

/// A snapshot of a thread's thread-local storage.
#[derive(Clone, Debug)]
pub struct Variables {
    /// The storage, in words of four bytes.
    pub words: Vec<u32>,
}

impl Variables {
    /// Takes a snapshot, or returns `None` on a platform where the storage cannot be found.
    pub fn of_this_thread() -> Option<Self> {
        ThreadLocals::snapshot().map(|locals| Self { words: locals.words })
    }

    /// A word's distance in bytes from the end of the storage, which is the same on every thread.
    pub fn distance(&self, word: usize) -> usize {
        4 * (self.words.len() - word)
    }

    /// Overwrites words of this thread's storage, and returns their previous values.
    ///
    /// # Safety
    /// The words at that distance belong to a variable for which the new values are valid, and it is not borrowed.
    pub unsafe fn set<const N: usize>(distance: usize, words: [u32; N]) -> [u32; N] {
        // SAFETY: the caller's contract is passed on.
        unsafe { ThreadLocals::set(distance, words) }
    }
}
