//! Gives up on a process that does not finish its turn. Time on a busy machine does not count against it.

use std::time::{Duration, Instant};

use overtake_platform::Refusal;
use rustix::process::Pid;

use super::channel::TICK;
use super::{child, refusals};

const MAX_CPU_TIME: Duration = Duration::from_secs(20);
/// How many ticks a process may go without using the CPU.
const MAX_IDLE_TICKS: u32 = 60;

pub struct Patience {
    checked: Instant,
    /// The process that ran at the last check, and its CPU time then.
    last: Option<(Pid, Duration)>,
    spent: Duration,
    idle_ticks: u32,
}

impl Patience {
    pub fn new() -> Self {
        Self { checked: Instant::now(), last: None, spent: Duration::ZERO, idle_ticks: 0 }
    }

    /// Is called at least once a tick, with the process that runs.
    pub fn check(&mut self, id: Pid) -> Result<(), Refusal> {
        if self.checked.elapsed() < TICK {
            return Ok(());
        }
        self.checked = Instant::now();
        let now = child::cpu_time(id);
        let used = self
            .last
            .replace((id, now))
            .filter(|(last, _)| *last == id)
            .map_or(TICK, |(_, then)| now.saturating_sub(then));
        self.spent += used;
        self.idle_ticks = if used.is_zero() { self.idle_ticks + 1 } else { 0 };
        let evidence = match () {
            () if self.spent > MAX_CPU_TIME => {
                format!("has run for {} CPU seconds without waiting", MAX_CPU_TIME.as_secs())
            }
            () if self.idle_ticks > MAX_IDLE_TICKS => {
                "is blocked in a system call that the checker does not control".into()
            }
            () => return Ok(()),
        };
        Err(refusals::never_yields(format!("the client {evidence}")))
    }
}
