//! The milliseconds that requests take.
//!
//! Steps that take no time keep a search small, because a client's history then does not depend on how far the others
//! have come. But every timestamp of one instant is the same, which a client can tell if it compares them. In a world
//! with ticks, a write is in the past of everyone who reads it. Concurrent clients can still read the same time.

use super::{Clock, START};
use crate::world::state::Row;
use crate::world::{ServerState, Step, StepKind, World};

/// After which requests a millisecond passes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Ticks {
    /// After none: the clock is frozen.
    #[default]
    Never,
    /// After those that change the state of a server, such as a write or the start of a transaction. Reads add no
    /// histories, so a search can afford this.
    AfterChanges,
    /// After all of them, which only single runs can afford.
    AfterRequests,
}

impl Ticks {
    /// When the setup of a world with ticks runs. The first millisecond is the last one of a year, and a clock that
    /// merely moves must not put the setup and the clients on different days.
    pub const SETUP_TIME: u64 = 1;
    /// When its clients start.
    pub const START_TIME: u64 = Self::SETUP_TIME + 1;

    /// Whether time passes between requests.
    pub fn are_on(self) -> bool {
        self != Self::Never
    }
}

impl World {
    /// Whether a millisecond passes after this step, which may have changed the state of the servers.
    pub(in crate::world) fn takes_time(&self, row: &[u32], step: Step, has_changed_servers: bool) -> bool {
        let may_tick = match self.setup.ticks {
            Ticks::Never => false,
            Ticks::AfterChanges => has_changed_servers,
            Ticks::AfterRequests => true,
        };
        may_tick && self.serves_request(row, step)
    }

    /// Whether a server works on a request in this step, and not on the opening or closing of a connection.
    #[doc(hidden)]
    pub fn serves_request(&self, row: &[u32], step: Step) -> bool {
        let slot = usize::from(step.slot);
        match step.kind {
            StepKind::Call => {
                self.call_at(self.clients.get(row.client(slot)), slot, step.arg as u8).0.data_requests() > 0
            }
            kind => kind == StepKind::Serve,
        }
    }
}

impl Clock {
    /// Whether something ends in the next millisecond. A tick never reaches that, because work that the bounds allow
    /// until the end of a lease would then outlast it.
    pub fn is_before_deadline(&self, servers: &ServerState) -> bool {
        let (next, stores) = (self.now + 1, &servers.stores);
        let unix_next = START + next as i64;
        stores.next_timeout() == Some(unix_next)
            || stores.deadlines().iter().any(|deadline| deadline.earliest == unix_next)
            || self.clients.iter().any(|client| {
                client.timestamps.contains(&next) || client.sessions.iter().any(|(_, expiry)| *expiry == next)
            })
    }
}
