//! The bounds on time as flags: the command line takes them, and a trace records them in its `found by` line.

use std::time::Duration;

use overtake_sim::time::duration;

use super::Scenario;
use super::time::TimeSettings;

/// A flag that calls one of the builder's methods about time.
#[derive(Clone, Copy, Debug)]
pub struct TimeFlag {
    /// The name, without dashes in front.
    pub name: &'static str,
    /// One line of help.
    pub help: &'static str,
    method: Method,
}

/// A builder method, and the setting that it writes.
#[derive(Clone, Copy, Debug)]
enum Method {
    Time(fn(Scenario, Duration) -> Scenario, fn(TimeSettings) -> Option<Duration>),
    Count(fn(Scenario, u8) -> Scenario, fn(TimeSettings) -> Option<u8>),
    Depth,
}

impl TimeFlag {
    /// Every flag.
    pub const ALL: [Self; 12] = [
        Self {
            name: "longest-pause",
            help: "The longest pause of a client, or delay of its requests [default: 2m]",
            method: Method::Time(Scenario::longest_pause, |time| time.pause),
        },
        Self {
            name: "longest-work",
            help: "The longest work() step [default: its client's lease]",
            method: Method::Time(Scenario::longest_work, |time| time.work),
        },
        Self {
            name: "start-window",
            help: "Clients start within this time [default: while another is running]",
            method: Method::Time(Scenario::start_window, |time| time.start_window),
        },
        Self {
            name: "clock-skew",
            help: "One client's wall clock may be ahead or behind by this much [default: 0s]",
            method: Method::Time(Scenario::clock_skew, |time| time.skew),
        },
        Self {
            name: "horizon",
            help: "Follow each run for this long [default: until it ends or is idle]",
            method: Method::Time(Scenario::horizon, |time| time.horizon),
        },
        Self {
            name: "ends-within",
            help: "Each client must end within this time of its start",
            method: Method::Time(Scenario::ends_within, |time| time.ends_within),
        },
        Self {
            name: "idle-time",
            help: "Background workers are idle after this long without a change [default: 10s]",
            method: Method::Time(Scenario::idle_time, |time| time.idle),
        },
        Self {
            name: "long-waits",
            help: "Late starts in one run, and work() steps that take time [default: 1, more if cheap]",
            method: Method::Count(Scenario::long_waits, |time| time.long_waits),
        },
        Self {
            name: "reorderings",
            help: "Reorderings of threads, ready tasks or select! branches in one run [default: 1]",
            method: Method::Count(Scenario::reorderings, |time| time.reorderings),
        },
        Self {
            name: "overtakes",
            help: "Requests in one run that overtake an earlier one of their client [default: 1, more if cheap]",
            method: Method::Count(Scenario::overtakes, |time| time.overtakes),
        },
        Self {
            name: "preemptions",
            help: "Switches in one run away from a client that could proceed, and late starts [default: any number]",
            method: Method::Count(Scenario::preemptions, |time| time.preemptions),
        },
        Self {
            name: "client-depth",
            help: "Steps for which each client is followed [default: 16 more than it needs alone, more if cheap]",
            method: Method::Depth,
        },
    ];

    /// The placeholder for the value in help texts.
    pub fn value_name(self) -> &'static str {
        if matches!(self.method, Method::Time(..)) { "TIME" } else { "N" }
    }

    /// The scenario with this bound. A time without a unit is in seconds.
    ///
    /// # Errors
    /// If the value cannot be read.
    pub fn apply(self, scenario: Scenario, value: &str) -> Result<Scenario, String> {
        let no_number = |most: u16| format!("{value:?} is not a number from 0 to {most}");
        Ok(match self.method {
            Method::Time(set, _) => set(scenario, duration::parse_flag(value)?),
            Method::Count(set, _) => set(scenario, value.parse().map_err(|_| no_number(u8::MAX.into()))?),
            Method::Depth => scenario.depth(value.parse().map_err(|_| no_number(u16::MAX))?),
        })
    }

    fn value(self, time: TimeSettings) -> Option<String> {
        match self.method {
            Method::Time(_, get) => get(time).map(|time| duration::text(time.as_nanos() as u64)),
            Method::Count(_, get) => get(time).map(|count| count.to_string()),
            Method::Depth => time.depth.map(|depth| depth.to_string()),
        }
    }
}

impl Scenario {
    /// The stated bounds on time, each as a flag with its value.
    #[doc(hidden)]
    pub fn time_flags(&self) -> Vec<String> {
        let typed = |flag: TimeFlag| Some(format!("--{} {}", flag.name, flag.value(self.time)?));
        TimeFlag::ALL.into_iter().filter_map(typed).collect()
    }

    /// The scenario with the bounds on time that a command states.
    pub(crate) fn with_time_flags_of(self, command: &str) -> Result<Self, String> {
        // The flags follow the name of the scenario, which can be any text.
        let flags = command.rfind(" --clients ").filter(|_| self.has_clock()).map_or("", |at| &command[at..]);
        let words: Vec<&str> = flags.split_whitespace().collect();
        words.windows(2).try_fold(self, |scenario, pair| {
            match TimeFlag::ALL.into_iter().find(|flag| pair[0].strip_prefix("--") == Some(flag.name)) {
                Some(flag) => flag.apply(scenario, pair[1]).map_err(|why| format!("`{}`: {why}", pair[0])),
                None => Ok(scenario),
            }
        })
    }
}
