//! The resources that a search may use, with their defaults. A search that exceeds one is inconclusive.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::time::{Duration, Instant};

use crate::program::End;
use crate::runner::Allowance;

/// Resource limits. Unlike a scenario's bounds, they are not part of what is proved.
#[derive(Clone, Debug)]
pub struct Limits {
    /// The number of threads.
    pub threads: usize,
    /// The bytes for the visited set, the frontier and the tables.
    pub memory: usize,
    /// The wall-clock time.
    pub time: Option<Duration>,
    /// The approximate number of distinct states.
    pub states: Option<usize>,
    /// The length of a path. A longer one is reported as behaviour that never repeats.
    pub depth: Option<usize>,
    /// Set from outside, for example on Ctrl-C, to end the search.
    pub stop: Arc<AtomicBool>,
    /// Where the search publishes its progress.
    pub progress: Arc<Progress>,
    /// Whether to continue after the first violation, to find one for each property.
    pub every_property: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            memory: 4 << 30,
            time: None,
            states: None,
            depth: None,
            stop: Arc::default(),
            progress: Arc::default(),
            every_property: false,
        }
    }
}

impl Limits {
    /// The same limits, less the time that has passed since `start`.
    #[doc(hidden)]
    pub fn since(&self, start: Instant) -> Self {
        Self { time: self.time.map(|time| time.saturating_sub(start.elapsed())), ..self.clone() }
    }

    /// The deadline after which no client is run.
    #[doc(hidden)]
    pub fn end(&self) -> End {
        End { at: self.time.map(|time| Instant::now() + time), stop: self.stop.clone() }
    }

    /// Applies the deadline, the stop flag and the memory to the clients of each world that `code` builds on this
    /// thread, from their start on.
    #[doc(hidden)]
    pub fn around<T>(&self, code: impl FnOnce() -> T) -> T {
        Allowance::new(self.end(), self.memory).around(code)
    }
}

/// The progress of a running search.
#[derive(Debug, Default)]
pub struct Progress {
    /// The number of distinct states.
    pub states: AtomicUsize,
    /// The depth, in a search that has one.
    pub depth: AtomicUsize,
    /// The number of states that are found and not yet expanded.
    pub frontier: AtomicUsize,
    /// The bytes in use.
    pub bytes: AtomicUsize,
}
