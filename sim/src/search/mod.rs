//! The searches over a state space. `overtake_checker::search` is the public part.

mod behaviours;
mod bfs;
mod cheapest_first;
mod limits;
mod liveness;
mod packed_states;
mod shortest;
pub mod space;
pub mod table;
mod world_searches;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::thread::{Builder, Scope};
use std::time::{Duration, Instant};

pub use behaviours::{Behaviours, behaviours};
pub use bfs::breadth_first;
pub use limits::{Limits, Progress};
pub use liveness::{Lasso, Liveness, fair_liveness};
pub use shortest::{Path, shortest};

/// The name of threads that search.
const SEARCHES: &str = "overtake searches";

/// Starts a search thread.
fn start_thread<'scope>(scope: &'scope Scope<'scope, '_>, work: impl FnOnce() + Send + 'scope) {
    Builder::new().name(SEARCHES.into()).spawn_scoped(scope, work).expect("the system has room for a thread");
}

/// Calls `tell` after 30 seconds and then at growing intervals, until the sender is dropped. This shows that a long
/// search is still running.
pub fn now_and_then(is_over: &Receiver<()>, tell: impl FnMut()) {
    at_intervals(is_over, Duration::from_secs(30), tell);
}

fn at_intervals(is_over: &Receiver<()>, mut interval: Duration, mut tell: impl FnMut()) {
    while is_over.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
        tell();
        // Some CI services kill a job that prints nothing for ten minutes.
        interval = (2 * interval).min(Duration::from_secs(300));
    }
}

/// Why a search ended before it was complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stopped {
    /// A violation was found, and the search was to stop at the first.
    Violation,
    /// The memory ceiling.
    Memory,
    /// The time limit.
    Time,
    /// The limit of states.
    States,
    /// Ctrl-C.
    Interrupted,
    /// The space has reported an error, such as a client that cannot be checked.
    Error,
}

/// The results and statistics of a search.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// Distinct states.
    pub states: usize,
    /// Transitions taken.
    pub transitions: usize,
    /// States on the longest of the shortest paths.
    pub depth: usize,
    /// Bits of violated properties.
    pub violated: u64,
    /// Bits of reached `sometimes` properties.
    pub reached: u64,
    /// The maximum number of watch events that one step sent.
    pub notified: u8,
    /// Bytes of visited set and frontier at their largest.
    pub bytes: usize,
    /// The maximum size of the frontier.
    pub frontier: usize,
    /// Why it ended early, or `None` if it is complete.
    pub stopped: Option<Stopped>,
    /// How long it took.
    pub time: Duration,
}

/// Enforces the limits. The threads of a search share it.
struct Watch<'a> {
    limits: &'a Limits,
    start: Instant,
    halt: AtomicU64,
}

impl<'a> Watch<'a> {
    fn new(limits: &'a Limits) -> Self {
        Self { limits, start: Instant::now(), halt: AtomicU64::new(0) }
    }

    fn stop(&self, why: Stopped) {
        let code = 1 + why as u64;
        let _ = self.halt.compare_exchange(0, code, Ordering::Relaxed, Ordering::Relaxed);
    }

    fn stopped(&self) -> Option<Stopped> {
        use Stopped::{Error, Interrupted, Memory, States, Time, Violation};
        let all = [Violation, Memory, Time, States, Interrupted, Error];
        match self.halt.load(Ordering::Relaxed) {
            0 => None,
            code => Some(all[code as usize - 1]),
        }
    }

    /// Checks the limit on states.
    fn counts(&self, states: usize) {
        if self.limits.states.is_some_and(|most| states >= most) {
            self.stop(Stopped::States);
        }
    }

    /// Checks the stop flag, the time limit and `error`. Returns whether the search must stop.
    fn check(&self, error: bool) -> bool {
        if self.limits.stop.load(Ordering::Relaxed) {
            self.stop(Stopped::Interrupted);
        }
        if self.limits.time.is_some_and(|time| self.start.elapsed() > time) {
            self.stop(Stopped::Time);
        }
        if error {
            self.stop(Stopped::Error);
        }
        self.halt.load(Ordering::Relaxed) != 0
    }
}

/// The optimisation level at which the searches were compiled.
pub const OPT_LEVEL: &str = env!("OPT_LEVEL");

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn only_a_long_search_reports_progress() {
        let (over, is_over) = channel();
        let (mut over, mut told) = (Some(over), 0);
        at_intervals(&is_over, Duration::from_millis(1), || {
            told += 1;
            if told == 3 {
                over.take();
            }
        });
        assert_eq!(told, 3);
        now_and_then(&is_over, || panic!("it is over"));
    }
}
