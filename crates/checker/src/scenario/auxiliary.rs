//! Programs that run alone, before or after the clients.

use overtake_sim::program::{Naming, Program};
use overtake_sim::stores::Stores;
use overtake_sim::world::{Budget, ClientSetup, Setup};
use overtake_sim::zookeeper::{Config, ZooKeeper};

use super::Scenario;

#[derive(Clone, Debug)]
pub(super) struct Auxiliary {
    pub program: Program,
    has_own_runner: bool,
}

impl Auxiliary {
    /// The program gets this stream of random numbers, so that it does not draw the same tokens as a client.
    pub fn new(program: Program, has_own_runner: bool, stream: u64) -> Self {
        program.select_stream(stream);
        Self { program, has_own_runner }
    }
}

impl Scenario {
    pub(super) fn auxiliary_program(&self, auxiliary: &Auxiliary) -> Program {
        if auxiliary.has_own_runner { auxiliary.program.clone() } else { self.with_runner(&auxiliary.program) }
    }

    /// A setup whose only client is the program. Each run brings its own data.
    pub(super) fn alone(&self, auxiliary: &Auxiliary, naming: Naming, zxids: bool) -> Setup {
        let program = self.auxiliary_program(auxiliary);
        let program = if self.stores.has_zookeeper() { program } else { program.without_zookeeper() };
        Setup {
            zookeeper: ZooKeeper::new(Config { track_zxids: zxids }),
            followers: 0,
            quirks: self.quirks,
            resource: self.resource,
            stores: Stores::default(),
            clients: vec![ClientSetup::new(program.name(), 0)],
            programs: vec![program],
            budget: Budget::NONE,
            naming,
            calls_are_steps: false,
            zxids,
        }
    }
}
