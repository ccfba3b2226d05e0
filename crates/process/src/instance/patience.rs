//! Gives up on a running client: at the limits of the check, and if it does not finish its turn.

use std::time::{Duration, Instant};

use overtake_platform::Refusal;
use overtake_platform::bounds::MAX_CPU_TIME;
use overtake_sim::runner::Allowance;
use rustix::process::Pid;

use super::channel::TICK;
use super::{child, refusals};
use crate::bounds::MAX_IDLE_PERIODS;

/// How often the CPU time is read.
const PERIOD: Duration = Duration::from_secs(1);

/// The limits of the check, which apply across turns.
#[derive(Clone)]
pub struct Limits {
    allowance: Allowance,
    /// The bytes that the client may occupy.
    pub memory: usize,
    measured: Instant,
}

impl Limits {
    pub fn new(allowance: Allowance, memory: usize) -> Self {
        Self { allowance, memory, measured: Instant::now() }
    }

    pub(super) fn is_speculative(&self) -> bool {
        self.allowance.is_speculative()
    }

    /// These limits for a client that had others. A series of short turns is measured like a long one.
    pub(super) fn after(self, earlier: &Self) -> Self {
        Self { measured: earlier.measured, ..self }
    }

    /// Is called at least once a tick, with all processes of the client.
    pub(super) fn check(&mut self, processes: impl Iterator<Item = Pid> + Clone) -> Result<(), Refusal> {
        if self.allowance.is_over() {
            return Err(Allowance::refusal());
        }
        if self.measured.elapsed() < TICK {
            return Ok(());
        }
        let may_be_over = processes.clone().map(child::resident).sum::<usize>() > self.memory;
        let bytes = if may_be_over { processes.map(child::memory).sum() } else { 0 };
        self.measured = Instant::now();
        if bytes > self.memory { Err(refusals::out_of_memory(bytes, self.memory)) } else { Ok(()) }
    }
}

/// Watches one turn. Time on a busy machine does not count against the client.
pub struct Patience {
    checked: Instant,
    /// The process that ran at the last check, and its CPU time then.
    last: Option<(Pid, Duration)>,
    spent: Duration,
    idle_periods: u32,
}

impl Patience {
    pub fn new() -> Self {
        Self { checked: Instant::now(), last: None, spent: Duration::ZERO, idle_periods: 0 }
    }

    /// Is called at least once a tick, with the process that runs.
    pub fn check(&mut self, id: Pid) -> Result<(), Refusal> {
        if self.checked.elapsed() < PERIOD {
            return Ok(());
        }
        self.checked = Instant::now();
        let now = child::cpu_time(id);
        let used = self
            .last
            .replace((id, now))
            .filter(|(last, _)| *last == id)
            .map_or(PERIOD, |(_, then)| now.saturating_sub(then));
        self.spent += used;
        self.idle_periods = if used.is_zero() { self.idle_periods + 1 } else { 0 };
        let evidence = match () {
            () if self.spent > MAX_CPU_TIME.get() => {
                format!("has run for {} CPU seconds without waiting", MAX_CPU_TIME.get().as_secs())
            }
            () if self.idle_periods > MAX_IDLE_PERIODS.get() => {
                "is blocked in a system call that the checker does not control".into()
            }
            () => return Ok(()),
        };
        Err(refusals::never_yields(format!("the client {evidence}")))
    }
}
