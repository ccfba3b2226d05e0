//! The bounds on time and on the depth of a search, for production code.

use std::time::Duration;

use overtake_platform::advice::Setting;
use overtake_sim::world::{Ticks, TimeBounds};

use super::error::Mistake;
use super::{Policy, Scenario};
use crate::property::Property;

/// The longest time that a bound can state. Servers add it to their clocks.
const MAX_TIME: Duration = Duration::from_secs(365 * 24 * 3600);

/// The builder's calls about time. `None` selects a default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct TimeSettings {
    pub pause: Option<Duration>,
    pub work: Option<Duration>,
    pub start_window: Option<Duration>,
    pub skew: Option<Duration>,
    pub horizon: Option<Duration>,
    pub ends_within: Option<Duration>,
    pub idle: Option<Duration>,
    pub long_waits: Option<u8>,
    pub reorderings: Option<u8>,
    pub overtakes: Option<u8>,
    pub preemptions: Option<u8>,
    pub depth: Option<u16>,
    /// No method sets these two. A check or a trace does, where the frozen clock does not suffice.
    pub ticks: Ticks,
    /// Whether a world with ticks has the initial data of the frozen clock, whose date is the day before.
    pub reuses_setup: bool,
}

impl TimeSettings {
    /// The times in milliseconds, rounded up.
    pub fn bounds(&self) -> TimeBounds {
        let millis = |time: Option<Duration>| time.map(|time| time.as_nanos().div_ceil(1_000_000) as u64);
        let mut bounds = TimeBounds::default();
        (bounds.pause, bounds.work) = (millis(self.pause), millis(self.work));
        (bounds.start_window, bounds.skew) = (millis(self.start_window), millis(self.skew).unwrap_or_default());
        (bounds.horizon, bounds.ends_within) = (millis(self.horizon), millis(self.ends_within));
        bounds
    }

    fn times(&self) -> [(&'static str, Option<Duration>); 7] {
        [
            ("longest_pause", self.pause),
            ("longest_work", self.work),
            ("start_window", self.start_window),
            ("clock_skew", self.skew),
            ("horizon", self.horizon),
            ("ends_within", self.ends_within),
            ("idle_time", self.idle),
        ]
    }

    /// One of the bounds that the scenario states.
    pub fn first_stated(&self) -> Option<Setting> {
        let times = self.times().map(|(method, time)| (Setting::Time(method), time.is_some()));
        let counts = [
            (Setting::Time("long_waits"), self.long_waits.is_some()),
            (Setting::Time("reorderings"), self.reorderings.is_some()),
            (Setting::Time("overtakes"), self.overtakes.is_some()),
            (Setting::Time("preemptions"), self.preemptions.is_some()),
            (Setting::Depth, self.depth.is_some()),
        ];
        times.into_iter().chain(counts).find(|(_, is_stated)| *is_stated).map(|(setting, _)| setting)
    }
}

impl Scenario {
    /// The same scenario with a clock that moves after these requests.
    pub(crate) fn with_ticks(mut self, ticks: Ticks) -> Self {
        (self.time.ticks, self.time.reuses_setup) = (ticks, false);
        self
    }

    /// Like [`with_ticks`](Self::with_ticks), but saves running the setup again. That can invent a violation.
    pub(crate) fn with_ticks_after_same_setup(mut self, ticks: Ticks) -> Self {
        self.time.reuses_setup |= !self.time.ticks.are_on();
        self.time.ticks = ticks;
        self
    }
}

/// Production code runs under one clock, which drives its timers, the TTLs of its keys and its ZooKeeper session. These
/// methods replace the default bounds, which a verdict prints. Times are rounded up to milliseconds.
impl Scenario {
    /// The longest [pause](Self::pauses) of a client, or delay of its requests and replies. The default is two minutes.
    ///
    /// This allows one pause, unless the scenario states their number.
    pub fn longest_pause(mut self, longest: Duration) -> Self {
        self.time.pause = Some(longest);
        self
    }

    /// The longest that a `work()` step takes. By default it takes any time that does not outlast its client's lease.
    pub fn longest_work(mut self, longest: Duration) -> Self {
        self.time.work = Some(longest);
        self
    }

    /// Clients start within this time of each other. By default a client starts while another is still running.
    pub fn start_window(mut self, window: Duration) -> Self {
        self.time.start_window = Some(window);
        self
    }

    /// One client's wall clock may be ahead or behind by this much. By default all clocks agree.
    pub fn clock_skew(mut self, skew: Duration) -> Self {
        self.time.skew = Some(skew);
        self
    }

    /// Follows each run for this long. By default a run is followed until it ends, or is idle for long.
    pub fn horizon(mut self, horizon: Duration) -> Self {
        self.time.horizon = Some(horizon);
        self
    }

    /// Adds the property "everybody ends in time": each client returns or dies within this time of its start.
    pub fn ends_within(mut self, limit: Duration) -> Self {
        const NAME: &str = "everybody ends in time";
        self.time.ends_within = Some(limit);
        self.properties.retain(|property| property.name != NAME);
        let in_time = Property::always(NAME, "", move |view| {
            let late = view.clients().find(|client| !client.is_background() && client.running_for() > limit);
            late.map_or(Ok(()), |client| Err(format!("{} is still running after {limit:?}", client.name())))
        });
        self.property(in_time.seen_to_fail().symmetric().monotone())
    }

    /// The maximum number of late starts, and of `work()` steps that take time, in one run. All others take no time.
    ///
    /// By default this is 1, and more if that is cheap.
    pub fn long_waits(mut self, most: u8) -> Self {
        self.time.long_waits = Some(most);
        self
    }

    /// The maximum number of times in one run that a client polls its ready tasks, or the branches of a `select!`, in a
    /// different order. The default is 1.
    pub fn reorderings(mut self, most: u8) -> Self {
        self.time.reorderings = Some(most);
        self
    }

    /// How many requests in one run may overtake an earlier one of the same client, on another connection or in another
    /// ZooKeeper session. The rest are served and answered in the order of sending. A session that has overtaken may
    /// run ahead for any number of requests.
    ///
    /// By default 1 is tried, and more while that is cheap. A pass that has covered only 0 has a warning.
    pub fn overtakes(mut self, most: u8) -> Self {
        self.time.overtakes = Some(most);
        self
    }

    /// Searches only runs in which the clients preempt each other at most this often. By default there is no bound.
    ///
    /// A preemption is a step of one client while the previous one could proceed. A switch is free when that client
    /// ends, sleeps, calls `work()` or waits for a lock. A late start counts as one preemption. Most races need only
    /// one, and long clients can have a verdict with this bound that have none without it.
    pub fn preemptions(mut self, max: u8) -> Self {
        self.time.preemptions = Some(max);
        self
    }

    /// The number of replies, events and timers for which each client is followed, not counting idle polls and
    /// heartbeats.
    ///
    /// By default a client is followed for 16 more than it needs to end alone, and further while that is cheap.
    pub fn depth(mut self, steps: u16) -> Self {
        self.time.depth = Some(steps);
        self
    }

    /// Accepts only an exhaustive proof: no run was cut short, and the search did not restrict itself to selected
    /// times, orders or random numbers. Anything less is inconclusive.
    pub fn strict(mut self) -> Self {
        self.is_strict = true;
        self
    }

    /// Turns each [warning](crate::Checked::warnings) of a pass into a counterexample.
    pub fn deny_warnings(self) -> Self {
        Self { denies_warnings: true, ..self }
    }

    pub(crate) fn denies_warnings(&self) -> bool {
        self.denies_warnings
    }

    /// Turns each [notice](crate::Checked::notices) of a pass into a counterexample.
    pub fn deny_notices(self) -> Self {
        Self { denies_notices: true, ..self }
    }

    pub(crate) fn denies_notices(&self) -> bool {
        self.denies_notices
    }

    /// Accepts clients that change no data in any run. Without this, such a pass has the warning `no-writes`, because
    /// the usual cause is that the clients do not find their data.
    pub fn read_only(self) -> Self {
        Self { is_read_only: true, ..self }
    }

    pub(crate) fn is_read_only(&self) -> bool {
        self.is_read_only
    }

    /// Replaces the default bounds and the budgets, for tests of the checker.
    #[doc(hidden)]
    pub fn with_policy(self, policy: Policy) -> Self {
        Self { policy, ..self }
    }

    pub(crate) fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Undoes [`strict`](Self::strict).
    pub(crate) fn bounded_verdicts(self) -> Self {
        Self { is_strict: false, ..self }
    }

    pub(crate) fn is_strict(&self) -> bool {
        self.is_strict
    }

    pub(crate) fn time(&self) -> TimeSettings {
        self.time
    }

    /// Whether clients and servers share a clock, as they do for production code.
    pub fn has_clock(&self) -> bool {
        !self.is_clockless && !self.groups.is_empty() && !self.any_runner(|profile| !profile.shared_clock)
    }

    /// The same scenario as releases without a clock ran it: a timer fires at any moment, and TTLs do not run.
    pub(crate) fn without_clock(&self) -> Self {
        Self { is_clockless: true, ..self.clone() }
    }

    pub(super) fn invalid_time(&self) -> Option<Mistake> {
        let (method, _) = self.time.times().into_iter().find(|(_, time)| *time > Some(MAX_TIME))?;
        Some(Mistake::TimeTooLong(method))
    }
}
