//! The properties of the final data, which need no code beside ordinary programs.

use overtake_sim::program::{Context, End, Program, ProgramResult};
use overtake_sim::runner::Shortcut;
use overtake_sim::world::{Ignored, Setup, World};

use super::Scenario;
use super::auxiliary::Auxiliary;
use crate::plan::support::{Feature, RunnerKind, Unsupported};
use crate::property::final_data::{self, Effects, FinalCheck, Judges, SerialOrders};
use crate::property::leniency::Leniency;

/// The stream of random numbers of the check, which no client uses.
const CHECK_STREAM: u64 = 201;

#[derive(Clone, Debug, Default)]
pub(super) struct FinalDataSettings {
    check: Option<Auxiliary>,
    is_serializable: bool,
    ignored: Vec<String>,
    ignores_output: bool,
    ignores_results: bool,
    compares_effects: bool,
}

impl Scenario {
    /// Adds the property "the check passes": whenever all clients have ended, `check` runs alone against a copy of the
    /// data, and must return without an error or a panic. A counterexample shows its `tracing` events.
    ///
    /// The check is production code like the clients, and reaches the servers in the same way. It sees no ephemeral
    /// nodes and no open transactions. It also runs after clients have failed or crashed, and its writes are discarded.
    /// A later call replaces the check.
    ///
    /// ```
    /// # async fn increment(_: String) {}
    /// # async fn read_counter(_: String) -> i64 { 2 }
    /// # #[cfg(feature = "host")]
    /// overtake_checker::scenario("a counter")
    ///     .redis()
    ///     .clients(2, |host| increment(host.redis_url()))
    ///     .final_check(|host| async move { assert_eq!(read_counter(host.redis_url()).await, 2) });
    /// ```
    pub fn final_check<F, Fut>(self, check: F) -> Self
    where
        F: Fn(Context) -> Fut + Send + Sync + 'static,
        Fut: Future + 'static,
        Fut::Output: ProgramResult,
    {
        self.with_final_check(Auxiliary::new(Program::new("the check", check), false, CHECK_STREAM))
    }

    /// Like [`final_check`](Self::final_check), for a program that brings its own runner.
    #[doc(hidden)]
    pub fn final_check_running(self, check: Program) -> Self {
        self.with_final_check(Auxiliary::new(check, true, CHECK_STREAM))
    }

    fn with_final_check(mut self, check: Auxiliary) -> Self {
        match self.final_data.check.replace(check) {
            Some(_) => self,
            None => self.property(final_data::check_passes()),
        }
    }

    /// Adds the property "the final data is that of a serial order": whenever all clients have ended, the data must be
    /// what they leave when they run one after another, in some order and without faults. This finds lost updates in
    /// production code without any further specification.
    ///
    /// The order may omit a client that failed, crashed or ended with the mark `"skipped"`. If clients declare
    /// [results](Context::result), these must be those of the same order. Otherwise the order may also omit a client
    /// that has left no write, and a pass that needs this has a [warning](crate::Checked::warnings).
    ///
    /// Every outcome of one client's concurrent tasks counts as a serial one.
    ///
    /// An order in which a client waits forever, such as a consumer before its producer, does not count. If all orders
    /// are like that, the scenario is not checkable.
    ///
    /// Generated ids, and random words of eight or more characters, may be renamed one to one. The comparison leaves
    /// out versions, TTLs, ephemeral nodes, empty parent nodes, the sequence numbers of nodes, and the order of
    /// documents and of a set's members. A number that moves with the wall clock may differ by the length of the runs,
    /// with a warning if that needs the time after the last writes. Data with a TTL is compared only if it cannot have
    /// expired during the run. Use [`ignoring`](Self::ignoring) for anything else, such as a counter of attempts. A
    /// pass lists what was left out among its assumptions.
    ///
    /// ```
    /// # async fn increment(_: String) {}
    /// # #[cfg(feature = "host")]
    /// overtake_checker::scenario("a counter").redis().clients(2, |host| increment(host.redis_url())).serializable();
    /// ```
    pub fn serializable(mut self) -> Self {
        match std::mem::replace(&mut self.final_data.is_serializable, true) {
            true => self,
            false => self.property(final_data::serializable()),
        }
    }

    /// Like [`serializable`](Self::serializable), as a [default property](Self::property_if_it_applies): clients that
    /// never end leave it untested.
    #[doc(hidden)]
    pub fn serializable_if_it_applies(mut self) -> Self {
        self.optional.push(final_data::SERIALIZABLE);
        self.serializable()
    }

    /// Leaves data out of the comparison of [`serializable`](Self::serializable). Each call adds a glob pattern, with
    /// `*`, `?` and `[…]` as in Redis's `KEYS`.
    ///
    /// | server | the pattern matches |
    /// |---|---|
    /// | Redis | `key`, or `key.field` for a hash, a sorted set or a stream |
    /// | memcached | `key` |
    /// | MongoDB | `collection` or `collection.field.subfield`, with or without the database in front |
    /// | ZooKeeper | the path of a node, which includes its descendants |
    ///
    /// ```
    /// overtake_checker::scenario("jobs").serializable().ignoring("stats:*").ignoring("jobs.attempts");
    /// ```
    pub fn ignoring(mut self, pattern: impl Into<String>) -> Self {
        self.final_data.ignored.push(pattern.into());
        self
    }

    /// Does not compare the lines that clients print with those of serial orders.
    #[doc(hidden)]
    pub fn ignoring_output(mut self) -> Self {
        self.final_data.ignores_output = true;
        self
    }

    /// Does not let declared results or effects imply a comparison with serial orders.
    #[doc(hidden)]
    pub fn ignoring_results(mut self) -> Self {
        self.final_data.ignores_results = true;
        self
    }

    pub(super) fn final_check_program(&self) -> Option<&Program> {
        self.final_data.check.as_ref().map(|check| &check.program)
    }

    pub(crate) fn judges_final_data(&self) -> bool {
        self.final_data.is_serializable || self.final_data.check.is_some()
    }

    /// Whether declared results would add the comparison with serial orders.
    pub(crate) fn leaves_results_open(&self) -> bool {
        self.has_clock() && !self.final_data.is_serializable && !self.final_data.ignores_results
    }

    /// Whether declared effects would add their property.
    pub(crate) fn leaves_effects_open(&self) -> bool {
        self.has_clock() && !self.final_data.compares_effects && !self.final_data.ignores_results
    }

    /// Adds the property of declared effects. Clients that never end leave it untested.
    pub(crate) fn comparing_effects(mut self) -> Self {
        self.final_data.compares_effects = true;
        self.property_if_it_applies(final_data::effects_are_serial())
    }

    /// Whether only the check keeps the output of commands from being compared with that of serial orders.
    pub(crate) fn check_replaces_output(&self) -> bool {
        self.final_data.check.is_some() && self.leaves_results_open() && !self.final_data.ignores_output
    }

    /// Adds the named property if a check can add it by itself: for declared results or effects, or for a warning.
    pub(crate) fn with_implied_property(self, name: &str) -> Self {
        let leniency = Leniency::ALL.into_iter().find(|leniency| leniency.name() == name);
        let is_serial = name == final_data::SERIALIZABLE || leniency.is_some_and(Leniency::is_serial);
        if !self.has_clock() || self.properties.iter().any(|property| property.name == name) {
            return self;
        }
        if name == final_data::EFFECTS {
            return self.comparing_effects();
        }
        let scenario = if is_serial { self.serializable() } else { self };
        leniency.into_iter().fold(scenario, |scenario, leniency| scenario.property(leniency.property()))
    }

    /// Finds a program or a comparison that the runner of a client, or that of the program itself, does not support.
    pub(super) fn unsupported_final_data(&self) -> Option<Unsupported> {
        let with_program = |feature, program: &Option<Auxiliary>| {
            let own = RunnerKind::of(&self.auxiliary_program(program.as_ref()?));
            Unsupported::find(feature, self.runners().chain([own]))
        };
        with_program(Feature::Setup, &self.setup.program)
            .or_else(|| with_program(Feature::FinalCheck, &self.final_data.check))
            .or_else(|| self.unsupported(Feature::Serializable).filter(|_| self.final_data.is_serializable))
    }

    pub(super) fn attach_judges(&self, world: &mut World, end: Option<&End>) {
        let FinalDataSettings { check, is_serializable, ignored, ignores_output, compares_effects, .. } =
            &self.final_data;
        let skew = self.time.bounds().skew;
        let Setup { naming, zxids, .. } = *world.setup();
        let check = check.as_ref().map(|check| {
            let (mut setup, shortcuts) = (self.alone(check, naming, zxids), self.shortcuts.only(Shortcut::Imports));
            setup.programs[0] = setup.programs[0].clone().with_shortcuts(shortcuts);
            FinalCheck::new(setup, end.cloned())
        });
        let serial = is_serializable.then(|| {
            let ignored = Ignored::new(ignored, !naming.literal_numbers);
            world.track_writes(ignored.clone());
            SerialOrders::new(world, ignored, skew, !ignores_output, check.is_some(), end.cloned(), self.wording)
        });
        if *ignores_output || !is_serializable {
            world.automaton().forget_printed();
        }
        let effects = compares_effects.then(|| Effects::new(world, skew, end.cloned()));
        if check.is_some() || serial.is_some() || effects.is_some() {
            world.attach(Judges::new(check, serial, effects));
        }
        if world.has_clock() {
            world.collect_changes();
        }
    }
}
