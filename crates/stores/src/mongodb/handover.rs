//! Passes a store on from one world to another.

use super::{Documents, Replica};

impl Documents {
    /// Open transactions are aborted, and the replica catches up.
    pub(crate) fn forget_clients(&mut self) {
        (self.call_log, self.open, self.read_only, self.turns, self.life) = Default::default();
        (self.data.answered, self.data.committed) = Default::default();
        if let Some(replica) = &mut self.replica {
            *replica = Replica { data: self.data.clone(), ..Replica::default() };
        }
    }

    pub(crate) fn stop_clock(&mut self) {
        self.time = None;
    }
}
