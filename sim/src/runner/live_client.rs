//! A client under the shared clock, which stays alive between inputs.

use super::{ProgramError, RunReport};
use crate::client::observation::Observation;

/// A departure from the order in which the client's runtime would handle what is ready. It lasts for one input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Reordering {
    /// Whether `select!` starts with another branch than its first.
    pub branches: bool,
    /// Whether another ready task than the oldest runs first.
    pub tasks: bool,
    /// Whether that is the second one or the last one.
    pub second: bool,
}

impl Reordering {
    /// Those that a search can inject.
    pub(crate) const ALL: [Self; 4] = [
        Self { branches: true, tasks: false, second: false },
        Self { branches: false, tasks: true, second: false },
        Self { branches: true, tasks: false, second: true },
        Self { branches: false, tasks: true, second: true },
    ];
}

/// What a client is given next.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Input {
    /// The observation. The first input has none, and starts the client.
    pub obs: Option<Observation>,
    /// The client's clock is first advanced to this many milliseconds after its start.
    pub at: u64,
    /// The order in which it handles the observation.
    pub reordering: Option<Reordering>,
}

/// The times in a client's state, in milliseconds since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct LocalTime {
    /// When the client handled the last input. A timer may fire later than it announced.
    pub woke: u64,
    /// When it became quiescent again. That is later if it blocked its thread.
    pub now: u64,
    /// When its oldest pending `work()` began.
    pub work_since: Option<u64>,
    /// The last renewal of the ZooKeeper session on its first connection.
    pub renewal: Option<Renewal>,
}

/// What a client has sent to ZooKeeper while it handled one input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Renewal {
    /// It only counts if the session was alive at this time, which the client cannot know.
    pub since: u64,
    /// When the session then expires, unless the server hears from the client before.
    pub expiry: u64,
    /// How long after a renewal the session expires.
    pub lifetime: u64,
}

/// A living client. Dropping it ends the client.
pub trait LiveClient: Send {
    /// Delivers the inputs in order, and returns the report after each of the last `reports` ones.
    ///
    /// It stops at an error, which means that the client cannot be checked.
    fn feed(&mut self, inputs: Vec<Input>, reports: usize) -> (Vec<RunReport>, Option<ProgramError>);
}
