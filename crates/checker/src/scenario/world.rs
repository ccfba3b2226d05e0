//! Builds the world that is searched from a scenario, and describes the scenario's bounds.

use overtake_sim::names::Text;
use overtake_sim::program::{End, Naming, Program};
use overtake_sim::runner::{Shortcut, Shortcuts};
use overtake_sim::stores::Stores;
use overtake_sim::world::{ClientSetup, Config as WorldConfig, Fault, Setup, World};
use overtake_sim::zookeeper::{Config, ZooKeeper};

use super::{Scenario, ScenarioError};
use crate::property::Requirement;

impl Scenario {
    /// The bounds as text, such as `3 clients, 1 expiry`.
    pub fn bounds(&self) -> String {
        let count = |n: usize, one: &str, many: &str| match n {
            1 => format!("1 {one}"),
            n => format!("{n} {many}"),
        };
        let (clients, workers) = (self.foreground_size(), self.size() - self.foreground_size());
        let mut parts = vec![count(clients, "client", "clients")];
        parts.extend((workers > 0).then(|| count(workers, "background worker", "background workers")));
        for (fault, n) in self.budget().iter().filter(|(_, n)| *n > 0) {
            let (one, many) = self.fault_names(fault);
            // With ZooKeeper and a store, two kinds of faults have the same name.
            let is_ambiguous = fault == Fault::Disconnect && self.has_processes() && self.budget().timeouts > 0;
            parts.push(count(n as usize, one, many) + if is_ambiguous { " to ZooKeeper" } else { "" });
        }
        if self.servers > 1 {
            parts.push(format!("{} servers", self.servers));
        }
        if self.calls_are_steps {
            parts.push("calls as steps".into());
        }
        parts.join(", ")
    }

    /// Whether a program was seen to draw random numbers other than ids.
    pub(crate) fn draws_numbers(&self) -> bool {
        self.groups.iter().any(|group| group.program.draws_numbers())
    }

    /// How many ids of the programs were taken for generated ones, and turned out to be constants.
    pub(crate) fn corrected_ids(&self) -> usize {
        self.groups.iter().map(|group| group.program.corrected_ids()).sum()
    }

    /// The streams of random numbers under which the scenario must hold. They also determine the order of hash maps.
    pub(crate) fn streams(&self) -> Vec<u64> {
        let drawing = self.groups.iter().filter(|group| group.program.draws_numbers() || group.program.has_drawn());
        let mut streams: Vec<u64> = drawing.flat_map(|group| self.program_of(group).streams()).chain([0]).collect();
        streams.sort_unstable();
        streams.dedup();
        streams
    }

    /// The programs draw from this stream from now on.
    pub(crate) fn select_stream(&self, stream: u64) {
        self.groups.iter().for_each(|group| group.program.select_stream(stream));
    }

    /// A copy whose programs draw from this stream of random numbers; `None` if no program has drawn any.
    pub(crate) fn with_stream(&self, stream: u64) -> Option<Self> {
        let mut copy = None;
        for (at, group) in self.groups.iter().enumerate() {
            if let Some(program) = group.program.with_stream(stream) {
                copy.get_or_insert_with(|| self.clone()).groups[at].program = program;
            }
        }
        copy
    }

    /// Whether a program has drawn random numbers, even without effect.
    pub(crate) fn has_drawn(&self) -> bool {
        self.groups.iter().any(|group| group.program.has_drawn() || group.program.draws_numbers())
    }

    /// A copy whose programs [learn by themselves](Program::detached), and draw from this stream if there is one.
    pub(crate) fn detached(&self, stream: Option<u64>) -> Self {
        let copy = self.with_programs(Program::detached);
        stream.into_iter().for_each(|stream| copy.select_stream(stream));
        copy
    }

    pub(crate) fn with_shortcuts(self, shortcuts: Shortcuts) -> Self {
        Self { shortcuts, ..self }
    }

    /// Whether the runs of any program have taken this shortcut, and still do.
    pub(crate) fn relies_on(&self, shortcut: Shortcut) -> bool {
        self.groups.iter().any(|group| group.program.relies_on(shortcut))
    }

    pub(crate) fn give_up(&self, shortcut: Shortcut) {
        self.groups.iter().for_each(|group| group.program.give_up(shortcut));
    }

    pub(crate) fn with_programs(&self, change: impl Fn(&Program) -> Program) -> Self {
        let mut copy = self.clone();
        copy.groups.iter_mut().for_each(|group| group.program = change(&group.program));
        copy
    }

    /// Builds the world.
    ///
    /// # Errors
    /// If a number of clients, servers or faults is out of range, an initial node is invalid, a property does not
    /// apply, or a builder call had nothing to apply to.
    pub fn world(&self) -> Result<World, String> {
        self.try_world().map_err(|error| error.to_string())
    }

    pub(crate) fn try_world(&self) -> Result<World, ScenarioError> {
        self.try_world_until(None)
    }

    /// Builds the world. No program of production code runs after the end, not even the setup.
    pub(crate) fn try_world_until(&self, end: Option<&End>) -> Result<World, ScenarioError> {
        let setup = self.try_setup(end)?;
        let mut world = match self.has_clock() {
            true => World::with_clock_until(setup, self.time.bounds(), end.cloned()),
            false => World::configured(setup),
        };
        self.attach_judges(&mut world, end);
        Ok(world)
    }

    /// By slot, the first slot of the client's group.
    pub(crate) fn first_of_group(&self) -> Vec<usize> {
        let mut firsts = Vec::new();
        self.groups.iter().for_each(|group| firsts.resize(firsts.len() + group.count, firsts.len()));
        firsts
    }

    pub(crate) fn try_setup(&self, end: Option<&End>) -> Result<WorldConfig, ScenarioError> {
        self.validate_settings()?;
        let budget = self.budget();
        let breaks = budget.disconnects + budget.elections > 0;
        let zxids = self.zxids || breaks || self.servers > 1 || self.resource;
        let only_stores = !self.stores.has_zookeeper();
        let naming = Naming {
            // Hosted clients keep every id in their history, so each pair of zxids would be tried in both orders.
            hides_zxids: self.any_runner(|profile| profile.is_opaque()) && !self.zxids,
            // Without ZooKeeper, a number in a text is never a sequence number.
            literal_numbers: self.naming.literal_numbers || only_stores,
            ..self.naming
        };
        let mut zookeeper = ZooKeeper::new(Config { track_zxids: zxids });
        let mut parents_first: Vec<_> = self.tree.iter().collect();
        parents_first.sort_by_key(|(path, ..)| path.matches('/').count());
        for (path, mode, counter) in parents_first {
            let path = Text::new(path);
            zookeeper.seed_node(path, None, *mode);
            if let Some(counter) = counter {
                zookeeper.set_counter(path, *counter);
            }
        }
        // With an empty initial tree, programs work under the root. Repeated creates there must not grow a counter
        // without bound.
        if self.tree.is_empty() {
            zookeeper.set_counter(Text::new("/"), 0);
        }
        let (zookeeper, mut stores) = self.initial_data(zookeeper, naming, end)?;
        self.enable_features(&mut stores);
        self.share_wall_clock();
        let (mut clients, mut programs) = (Vec::new(), Vec::new());
        let shortcuts = if self.has_clock() { self.shortcuts } else { Shortcuts::NONE };
        let has_rivals = self.size() > 1 || budget.restarts > 0;
        for (group, index) in self.groups.iter().zip(0..) {
            let program = self.program_of(group).in_group(index);
            let program = if only_stores { program.without_zookeeper() } else { program };
            for at in 0..group.count {
                if at == 0 || program.draws_numbers() {
                    programs.push(program.clone().with_rivals(has_rivals).with_shortcuts(shortcuts));
                }
                let name = match group.setup.name.as_str() {
                    "client" => format!("client {}", clients.len() + 1),
                    name if group.count > 1 && group.has_own_runner => format!("{name} {}", at + 1),
                    name => name.to_owned(),
                };
                clients.push(ClientSetup { name, program: programs.len() as u16 - 1, ..group.setup });
            }
        }
        let setup = Setup {
            zookeeper,
            followers: self.servers - 1,
            quirks: self.quirks,
            resource: self.resource,
            stores: Stores::default(),
            programs,
            clients,
            budget,
            naming,
            calls_are_steps: self.calls_are_steps,
            zxids,
        };
        let mut config = WorldConfig::new(setup, stores);
        if self.has_clock() {
            config.ticks = self.time.ticks;
        }
        if self.requires(Requirement::RecordedCalls) {
            config.record_calls();
        }
        Ok(config)
    }
}
