//! The wake-up cell, through which the event thread signals a waiting thread.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::Wake;

use crate::sync::Threads;

/// Something happened that a future waited for.
pub const EVENT: usize = 1;
/// The waiting thread was interrupted.
pub const INTERRUPT: usize = 2;

/// A wake-up cell for one call of one waiting thread. Other threads can post notes at any time, and notes are never
/// cleared.
///
/// A poster writes the notes and then sets the flag with `Release`. The waiter reads the flag with `Acquire`, so it
/// also sees the notes. No wake-up is lost between reading the flag and parking, because an earlier unpark makes the
/// park return immediately.
pub struct WakeCell<S: Threads> {
    pub(crate) woken: S::Word,
    pub(crate) notes: S::Word,
    pub(crate) thread: S::Thread,
}

impl<S: Threads> WakeCell<S> {
    /// Creates a cell for the calling thread, which is the only one that may [`wait`](Self::wait).
    pub fn new() -> Self {
        Self { woken: S::word("wake-up flag", 0), notes: S::word("notes", 0), thread: S::current() }
    }

    /// Posts notes and wakes the thread.
    pub fn post(&self, notes: usize) {
        S::fetch_or(&self.notes, notes, Ordering::Relaxed);
        if S::swap(&self.woken, 1, Ordering::Release) == 0 {
            S::unpark(&self.thread);
        }
    }

    /// Waits for the next wake-up, and returns all notes so far.
    pub fn wait(&self) -> usize {
        loop {
            if let Some(notes) = self.take() {
                return notes;
            }
            S::park();
        }
    }

    /// Like [`wait`](Self::wait), with a timeout that can elapse at any moment.
    pub fn wait_timeout(&self) -> Option<usize> {
        S::park_timeout();
        self.take()
    }

    fn take(&self) -> Option<usize> {
        (S::swap(&self.woken, 0, Ordering::Acquire) == 1).then(|| S::load(&self.notes, Ordering::Relaxed))
    }
}

impl<S: Threads> Wake for WakeCell<S> {
    fn wake(self: Arc<Self>) {
        self.post(EVENT);
    }
}
