//! Tolerates deadlines that differ in a replay, for as long as the clock reaches neither.
//!
//! Libraries add jitter to heartbeats that a short run never sends. Treating that as a dependence on random numbers
//! would give each client a tree of its own for each stream, and turn symmetry reduction off.

use std::hash::BuildHasher;
use std::sync::atomic::{AtomicU64, Ordering};

use rustc_hash::FxBuildHasher;

use crate::automaton::canonical::Landing;
use crate::program::Operation;
use crate::runner::live_client::LocalTime;

/// What is known about the timers after one history. Times are milliseconds since the client's start.
pub(super) struct Jitter {
    /// A hash of the report without its deadlines.
    shape: u64,
    deadline: u64,
    /// The latest time at which a client has been in this state.
    reached: AtomicU64,
    /// The earliest deadline that was tolerated.
    tolerated: AtomicU64,
}

impl Jitter {
    pub fn of(landing: &Landing, time: LocalTime) -> Self {
        let (mut key, mut deadline) = (landing.key.clone(), u64::MAX);
        for op in &mut key.ops {
            if let Operation::Timer(nanos) = op {
                deadline = deadline.min(std::mem::take(nanos) / 1_000_000);
            }
        }
        let shape = FxBuildHasher.hash_one((&key, &landing.sent, time));
        Self { shape, deadline, reached: AtomicU64::new(time.now), tolerated: AtomicU64::new(u64::MAX) }
    }

    pub fn reach(&self, time: u64) {
        self.reached.fetch_max(time, Ordering::Relaxed);
    }

    /// Whether a replay with this report has behaved the same in every run so far.
    pub fn tolerates(&self, other: &Self) -> bool {
        let earlier = self.deadline.min(other.deadline);
        let is_harmless = self.shape == other.shape && self.reached.load(Ordering::Relaxed) < earlier;
        if is_harmless {
            self.tolerated.fetch_min(earlier, Ordering::Relaxed);
        }
        is_harmless
    }

    /// Whether the clock has reached a tolerated deadline since the last call, so that the history needs a new replay.
    pub fn take_overdue(&self) -> bool {
        let tolerated = self.tolerated.load(Ordering::Relaxed);
        let is_overdue = tolerated != u64::MAX && tolerated <= self.reached.load(Ordering::Relaxed);
        if is_overdue {
            self.tolerated.store(u64::MAX, Ordering::Relaxed);
        }
        is_overdue
    }
}
