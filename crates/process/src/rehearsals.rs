//! Discards the verification that scouts have rehearsed, once any client has changed a file.
//!
//! Verification follows the search, and so exposes a client that reads what another run has written. A replay from
//! before the write would hide that.

use std::sync::atomic::{AtomicU64, Ordering};

overtake_platform::internal_static! {
    static CHANGES: AtomicU64 = AtomicU64::new(0);
}

/// Is called for each change of a file.
pub fn note_change() {
    CHANGES.fetch_add(1, Ordering::Relaxed);
}

/// The rehearsals of one command.
#[derive(Default)]
pub struct Rehearsals {
    lane: usize,
    /// The number of changes before the first rehearsal in the lane.
    since: Option<u64>,
}

impl Rehearsals {
    /// The lane for a run of the verification, which shares its results with the other runs there.
    pub fn lane(&mut self, is_rehearsal: bool) -> usize {
        let changes = CHANGES.load(Ordering::Relaxed);
        self.lane += usize::from(self.since.take_if(|since| *since != changes).is_some());
        if is_rehearsal {
            self.since = Some(changes);
        }
        self.lane
    }
}
