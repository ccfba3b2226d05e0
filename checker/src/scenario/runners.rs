//! Chooses the runner of each group of clients.

use overtake_sim::program::Program;
use overtake_sim::program::machine::Machine;
use overtake_sim::runner::Profile;
use overtake_sim::world::ClientSetup;

use super::{Group, Scenario};

impl Scenario {
    /// Runs the clients' closures as production code on this host runtime.
    pub fn on_machines(mut self, machine: Machine) -> Self {
        self.host_runtime = Some(machine);
        self
    }

    /// Adds a group of clients whose program brings its own runner.
    #[doc(hidden)]
    pub fn clients_running(mut self, count: usize, program: Program) -> Self {
        self.groups.push(Group { count, program, setup: ClientSetup::new("client", 0), has_own_runner: true });
        self
    }

    pub(super) fn program_of(&self, group: &Group) -> Program {
        match self.host_runtime {
            Some(runtime) if !group.has_own_runner => group.program.clone().on(runtime),
            _ => group.program.clone(),
        }
    }

    /// Whether the runner of any group passes the test.
    pub(super) fn any_runner(&self, test: impl Fn(Profile) -> bool) -> bool {
        self.groups.iter().any(|group| test(self.program_of(group).profile()))
    }
}
