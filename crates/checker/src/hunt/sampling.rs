//! Which runs a hunt does, and how it picks their steps.

use std::fmt;
use std::str::FromStr;

use crate::plan::support::Feature;

/// The strategy that picks the next step of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Strategy {
    /// A random walk.
    Random,
    /// Probabilistic concurrency testing, for bugs of this depth.
    Pct(u8),
    /// Virtual time with frequent faults.
    Timed,
}

impl Strategy {
    pub(super) fn feature(self) -> Feature {
        match self {
            Self::Random => Feature::RandomHunt,
            Self::Pct(_) => Feature::PctHunt,
            Self::Timed => Feature::TimedHunt,
        }
    }
}

/// One of several interleaved parts of a hunt, written as `2/8`. Shard `i/n` has every `n`th run, starting at run `i -
/// 1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Shard {
    /// The shard's number, starting at 1.
    pub index: u64,
    /// The number of shards.
    pub of: u64,
}

impl Shard {
    /// The shard that contains all runs.
    pub const WHOLE: Self = Self { index: 1, of: 1 };
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.of)
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.split_once('/').map(|(index, of)| (index.parse(), of.parse())) {
            Some((Ok(index), Ok(of))) if (1..=of).contains(&index) => Ok(Self { index, of }),
            _ => Err("expected I/N with I from 1 to N, such as 2/8".into()),
        }
    }
}

/// The settings of [`hunt_with`](super::hunt_with).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Sampling {
    /// The strategy that picks the steps.
    pub strategy: Strategy,
    /// The number of steps after which a run is cut off.
    pub max_steps: usize,
    /// The runs to execute.
    pub shard: Shard,
    /// The size in bytes of all threads' caches together. A thread that exceeds its share clears its cache.
    pub memory: usize,
}

impl Default for Sampling {
    fn default() -> Self {
        Self { strategy: Strategy::Random, max_steps: 1_000, shard: Shard::WHOLE, memory: 2 << 30 }
    }
}

impl Sampling {
    /// Returns the command-line flags for the settings that affect a run and differ from the default.
    pub fn flags(&self) -> Vec<String> {
        let strategy = match self.strategy {
            Strategy::Random => None,
            Strategy::Pct(depth) => Some(format!("--search pct --depth {depth}")),
            Strategy::Timed => Some("--search timed".into()),
        };
        let steps = (self.max_steps != Self::default().max_steps).then(|| format!("--steps {}", self.max_steps));
        strategy.into_iter().chain(steps).collect()
    }
}

/// Whether two commands for one scenario do the same runs, however the program was called and whichever defaults they
/// spell out.
pub(super) fn same_runs(one: &str, other: &str) -> bool {
    match (options(one), options(other)) {
        (Some(one), Some(other)) => one == other,
        _ => one == other,
    }
}

/// The flags of a command with their values. The command line puts `--clients` first.
fn options(command: &str) -> Option<Vec<(&str, &str)>> {
    let words: Vec<&str> = command[command.rfind(" --clients ")?..].split_whitespace().collect();
    let mut options: Vec<_> = words.chunks(2).map(|pair| (pair[0], pair[pair.len() - 1])).collect();
    // A timed hunt allows 15 faults of each kind by default.
    let is_timed = options.contains(&("--search", "timed"));
    options.retain(|&(flag, value)| match flag {
        "--clients" | "--seed" | "--depth" => true,
        "--steps" => value != "1000",
        _ => value != "0" && !(is_timed && value == "15"),
    });
    Some(options)
}
