//! Stops running clients after a deadline, an interrupt or an error.

use super::{NodeId, Table};
use crate::runner::ProgramError;
use crate::runner::history::History;
use crate::runner::state::ProgramState;

impl Table {
    /// Fails if clients must not be run any more.
    pub(super) fn ensure_running(&self) -> Result<(), ProgramError> {
        if self.allowance.is_over() {
            self.fail(ProgramError::Stopped);
        }
        self.error().map_or(Ok(()), |error| Err(error.clone()))
    }

    /// A terminal node that stands in for a client that cannot be checked.
    pub(super) fn broken(&self, program: u16) -> NodeId {
        self.intern(ProgramState::exited(program), History::default())
    }
}
