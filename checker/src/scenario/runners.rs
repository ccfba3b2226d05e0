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

    /// Runs each client's closure in a process of its own, forked from this one. The client then has its own statics,
    /// and may start threads, call `spawn_blocking`, resolve `localhost` and use blocking connections.
    ///
    /// Runs are more expensive, and explore orders of threads instead of orders of tasks and `select!` branches.
    /// Setting `OVERTAKE_PROCESSES=1` does the same for every scenario. This needs Linux 5.11 or later on x86-64.
    #[cfg(feature = "host")]
    pub fn in_processes(mut self) -> Self {
        self.is_in_processes = true;
        self
    }

    #[cfg(feature = "host")]
    fn forks_clients(&self) -> bool {
        static EVERYWHERE: std::sync::LazyLock<bool> =
            std::sync::LazyLock::new(|| std::env::var_os("OVERTAKE_PROCESSES").is_some_and(|value| value == "1"));
        self.is_in_processes || *EVERYWHERE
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
        match self.host_runtime {
            #[cfg(feature = "host")]
            Some(_) if !group.has_own_runner && self.forks_clients() => {
                let forked = group.forked.get_or_init(|| overtake_process::forked(&group.program));
                group.program.clone().with_runner_of(forked)
            }
            Some(runtime) if !group.has_own_runner => group.program.clone().on(runtime),
            _ => group.program.clone(),
        }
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

    /// Whether every client is a command, as opposed to a closure.
    #[doc(hidden)]
    pub fn has_only_commands(&self) -> bool {
        self.groups.iter().all(|group| group.program.profile().is_process)
    }

    /// Whether the runner of any group passes the test.
    pub(super) fn any_runner(&self, test: impl Fn(Profile) -> bool) -> bool {
        self.groups.iter().any(|group| test(self.program_of(group).profile()))
    }
}
