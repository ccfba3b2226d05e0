//! Rundown protection: an atomic closed flag combined with a count of running callbacks.

use std::sync::atomic::Ordering;

use crate::sync::Threads;

const CLOSED: usize = 1;
const INSIDE: usize = 2;

/// Admits callbacks until it is closed.
///
/// The flag and the count share one atomic word, so their updates are totally ordered. A callback either finds the gate
/// closed or enters first, in which case the closing thread sees it running or sees all of its effects.
pub struct Gate<S: Threads> {
    word: S::Word,
}

impl<S: Threads> Gate<S> {
    /// Creates an open gate.
    pub fn new() -> Self {
        Self { word: S::word("gate", 0) }
    }

    /// Enters the gate. Returns `false` if it is closed.
    pub fn enter(&self) -> bool {
        let before = S::fetch_add(&self.word, INSIDE, Ordering::Acquire);
        if before & CLOSED == 0 {
            return true;
        }
        S::fetch_sub(&self.word, INSIDE, Ordering::Relaxed);
        false
    }

    /// Leaves the gate. Call this only after a successful `enter`.
    pub fn leave(&self) {
        S::fetch_sub(&self.word, INSIDE, Ordering::Release);
    }

    /// Closes the gate and returns whether a callback may still be running.
    pub fn close(&self) -> bool {
        S::fetch_or(&self.word, CLOSED, Ordering::AcqRel) >= INSIDE
    }
}
