//! Searches over any [`Space`](crate::search::space::Space): breadth first, shortest traces, fair liveness.

mod behaviours;
mod bfs;
mod limits;
mod liveness;
mod piece;
mod shortest;
pub mod space;
pub mod table;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::thread::{Builder, Scope};
use std::time::{Duration, Instant};

pub use behaviours::{Behaviours, behaviours};
pub use bfs::breadth_first;
pub use limits::{Limits, Progress};
pub(crate) use liveness::is_inevitable;
pub use liveness::{Lasso, Liveness, fair_liveness};
pub use shortest::{Path, shortest};

/// The name of threads that search.
const SEARCHES: &str = "overtake searches";

/// Starts one of them.
fn start_thread<'scope>(scope: &'scope Scope<'scope, '_>, work: impl FnOnce() + Send + 'scope) {
    Builder::new().name(SEARCHES.into()).spawn_scoped(scope, work).expect("the system has room for a thread");
}

/// Calls `tell` when half a minute has passed, and then at growing distances, until the sender is gone: for those who would else look at
/// nothing for long and think that nothing happens.
pub fn now_and_then(is_over: &Receiver<()>, tell: impl FnMut()) {
    at_distances(is_over, Duration::from_secs(30), tell);
}

fn at_distances(is_over: &Receiver<()>, mut distance: Duration, mut tell: impl FnMut()) {
    while is_over.recv_timeout(distance) == Err(RecvTimeoutError::Timeout) {
        tell();
        // Some servers that run tests end a job that is silent for ten minutes.
        distance = (2 * distance).min(Duration::from_secs(300));
    }
}

/// Why a search ended before it had seen everything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stopped {
    /// A violation was found and no other was wanted.
    Violation,
    /// The memory ceiling.
    Memory,
    /// The time limit.
    Time,
    /// The limit of states.
    States,
    /// Ctrl-C.
    Interrupted,
    /// A program broke the rules; see the space's error.
    Error,
}

/// What a search has seen.
#[derive(Clone, Debug, Default)]
pub struct Seen {
    /// Distinct states.
    pub states: usize,
    /// Steps taken, the start not counted.
    pub transitions: usize,
    /// States on the longest of the shortest paths.
    pub depth: usize,
    /// Bits of violated properties.
    pub violated: u64,
    /// Bits of reached `sometimes` properties.
    pub reached: u64,
    /// Most watch events that one step sent.
    pub notified: u8,
    /// Bytes of visited set and frontier at their largest.
    pub bytes: usize,
    /// Most states waiting to be expanded.
    pub frontier: usize,
    /// Why it ended early; `None`: everything was seen.
    pub stopped: Option<Stopped>,
    /// How long it took.
    pub time: Duration,
}

/// Watches over the limits; shared by the threads of a search.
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

    /// Looks at the number of states.
    fn counts(&self, states: usize) {
        if self.limits.states.is_some_and(|most| states >= most) {
            self.stop(Stopped::States);
        }
    }

    /// Looks at everything that is cheap to look at.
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

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn what_is_long_is_told_and_what_is_short_is_not() {
        let (over, is_over) = channel();
        let (mut over, mut told) = (Some(over), 0);
        at_distances(&is_over, Duration::from_millis(1), || {
            told += 1;
            if told == 3 {
                over.take();
            }
        });
        assert_eq!(told, 3);
        now_and_then(&is_over, || panic!("it is over"));
    }
}
