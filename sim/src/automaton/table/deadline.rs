//! Stops running clients after a deadline, an interrupt or an error.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use super::{NodeId, Table};
use crate::runner::ProgramError;
use crate::runner::history::History;
use crate::runner::state::NodeKey;

/// When a check must stop.
#[derive(Clone, Debug, Default)]
pub struct End {
    /// The deadline.
    pub at: Option<Instant>,
    /// A flag that another thread sets to cancel the check.
    pub stop: Arc<AtomicBool>,
}

impl End {
    fn is_reached(&self) -> bool {
        self.stop.load(Ordering::Relaxed) || self.at.is_some_and(|at| Instant::now() >= at)
    }
}

impl Table {
    /// Fails if clients must not be run any more.
    pub(super) fn ensure_running(&self) -> Result<(), ProgramError> {
        if self.end.get().is_some_and(End::is_reached) {
            self.fail(ProgramError::Stopped);
        }
        self.error().map_or(Ok(()), |error| Err(error.clone()))
    }

    /// A terminal node that stands in for a client that cannot be checked.
    pub(super) fn broken(&self, program: u16) -> NodeId {
        self.intern(NodeKey::exited(program), History::default())
    }
}
