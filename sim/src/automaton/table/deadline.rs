//! When programs are run no more, whatever a search or the learning still asks for.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use super::{NodeId, Table};
use crate::runner::ProgramError;
use crate::runner::history::History;
use crate::runner::state::NodeKey;

/// The end of a check.
#[derive(Clone, Debug, Default)]
pub struct End {
    /// Its time is over.
    pub at: Option<Instant>,
    /// Raised from outside.
    pub stop: Arc<AtomicBool>,
}

impl End {
    fn has_come(&self) -> bool {
        self.stop.load(Ordering::Relaxed) || self.at.is_some_and(|at| Instant::now() >= at)
    }
}

impl Table {
    /// Whether a program may still be run.
    pub(super) fn goes_on(&self) -> Result<(), ProgramError> {
        if self.end.get().is_some_and(End::has_come) {
            self.fail(ProgramError::Stopped);
        }
        self.error().map_or(Ok(()), |error| Err(error.clone()))
    }

    /// A node that waits for nothing: what stands for a program that broke the rules.
    pub(super) fn broken(&self, program: u16) -> NodeId {
        self.intern(NodeKey::exited(program), History::default())
    }
}
