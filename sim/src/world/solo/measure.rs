//! What a run of one client shows about its program.

use std::hash::{Hash, Hasher};

use crate::program::{Operation, ProgramState};
use crate::world::World;
use crate::world::state::Row;
use crate::zookeeper::Request;

/// The length of a run, and whether its client does several things at once.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Measures {
    /// The client's observations outside idle instants.
    pub steps: u16,
    /// The most idle instants in a row.
    pub idle: u32,
    /// Whether it has had several requests for data in flight at once.
    pub is_concurrent: bool,
    /// Whether any request was a write.
    pub writes: bool,
}

impl Measures {
    pub(super) fn note(&mut self, world: &World, state: &[u32]) {
        let clock = world.clock(state).expect("the world has a clock");
        (self.steps, self.idle) = (self.steps.max(clock.clients[0].steps + 1), self.idle.max(clock.idle));
        let Some(key) = world.clients.get(state.client(0)).key(&world.automaton) else { return };
        self.is_concurrent |= requests(key) > 1;
        self.writes |= is_writing(key);
    }
}

/// Whether the client has a write in flight.
pub(super) fn is_writing(key: &ProgramState) -> bool {
    key.ops.iter().any(|op| match op {
        Operation::Call(call, _) => call.data_requests() > 0 && call.may_write(),
        Operation::Request(request, _) => {
            matches!(request, Request::Write(_) | Request::Create2(_) | Request::Multi(_))
        }
        _ => false,
    })
}

fn requests(key: &ProgramState) -> usize {
    let count = |op: &Operation| match op {
        Operation::Call(call, _) => call.data_requests(),
        Operation::Request(request, _) => usize::from(!matches!(request, Request::OpenSession | Request::CloseSession)),
        _ => 0,
    };
    key.ops.iter().map(count).sum()
}

/// The approximate size of the servers' data in a state, in bytes.
pub(super) fn data_size(world: &World, state: &[u32]) -> usize {
    struct Counter(usize);

    impl Hasher for Counter {
        fn write(&mut self, bytes: &[u8]) {
            self.0 += bytes.len();
        }

        fn finish(&self) -> u64 {
            self.0 as u64
        }
    }

    let mut counter = Counter(0);
    let servers = world.services.get(state.services());
    servers.hash(&mut counter);
    counter.0 + servers.stores.iter().map(|server| server.summarised_bytes()).sum::<usize>()
}
