//! Chooses the runner of each group of clients.

use std::sync::LazyLock;

use overtake_sim::program::Program;
use overtake_sim::program::machine::Machine;
use overtake_sim::runner::Profile;
use overtake_sim::world::ClientSetup;

use super::{Group, Scenario};
use crate::plan::support::RunnerKind;

impl Scenario {
    /// Runs the clients' closures as production code on this host runtime.
    pub fn on_machines(self, machine: Machine) -> Self {
        Self { host_runtime: Some(machine), fork: None, ..self }
    }

    /// Runs the clients' closures on Overtake's own host runtime, or in processes if they need that.
    #[cfg(feature = "host")]
    pub(super) fn hosted(self) -> Self {
        Self {
            fork: overtake_process::IS_SUPPORTED.then_some(overtake_process::forked),
            ..self.on_machines(overtake_host::machine)
        }
    }

    /// Runs each client's closure in a process of its own from the start, forked from this one.
    ///
    /// A closure gets one anyway as soon as it starts a thread, blocks on a connection, or behaves differently with
    /// fresh statics. Use this for one that starts a child process or writes files, or if the executable is stripped.
    /// Runs are about ten times as expensive. Setting `OVERTAKE_PROCESSES=1` does the same for every scenario. This
    /// needs Linux 5.11 or later on x86-64.
    #[cfg(feature = "host")]
    pub fn in_processes(self) -> Self {
        Self { is_in_processes: true, ..self }
    }

    /// The closure with the runner that the scenario's servers call for.
    pub(super) fn with_runner(&self, program: &Program) -> Program {
        static EVERYWHERE: LazyLock<bool> =
            LazyLock::new(|| std::env::var_os("OVERTAKE_PROCESSES").is_some_and(|value| value == "1"));
        let Some(runtime) = self.host_runtime else { return program.clone() };
        let (hosted, fork) = (program.clone().on(runtime), self.fork);
        // Where there are no processes, a check that asks for them says so.
        #[cfg(feature = "host")]
        let fork = if self.is_in_processes { Some(overtake_process::forked as _) } else { fork };
        fork.into_iter().fold(hosted, |hosted, fork| hosted.or_forked(fork, self.is_in_processes || *EVERYWHERE))
    }

    /// Adds a group of clients whose program brings its own runner.
    #[doc(hidden)]
    pub fn clients_running(mut self, count: usize, program: Program) -> Self {
        self.groups.push(Group { has_own_runner: true, ..Group::new(count, program, ClientSetup::new("client", 0)) });
        self
    }

    /// Names the clients that were added last.
    #[doc(hidden)]
    pub fn named(self, name: &str) -> Self {
        self.last_group("named", |group| group.setup.name = name.into())
    }

    pub(super) fn program_of(&self, group: &Group) -> Program {
        let program = if group.has_own_runner { group.program.clone() } else { self.with_runner(&group.program) };
        if group.is_background { program.in_background(self.idle_millis()) } else { program }
    }

    /// A process is assumed to ignore the wall clock until a replay with a later one differs. That does not show
    /// whether it compares its clock with a skewed one, or with the timestamps of another program.
    pub(super) fn share_wall_clock(&self) {
        let programs = || self.groups.iter().map(|group| self.program_of(group));
        if self.time.bounds().skew > 0 || programs().any(|program| program.reads_wall_clock()) {
            programs().filter(|program| program.profile().is_process).for_each(|program| program.assume_wall_clock());
        }
    }

    /// Whether any client is an operating-system process.
    #[doc(hidden)]
    pub fn has_processes(&self) -> bool {
        self.any_runner(|profile| profile.is_process)
    }

    /// The runner of each group.
    pub(super) fn runners(&self) -> impl Iterator<Item = RunnerKind> {
        self.groups.iter().map(|group| RunnerKind::of(&self.program_of(group)))
    }

    /// Whether the runner of any group passes the test.
    pub(super) fn any_runner(&self, test: impl Fn(Profile) -> bool) -> bool {
        self.groups.iter().any(|group| test(self.program_of(group).profile()))
    }
}
