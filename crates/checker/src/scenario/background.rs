//! Workers that run in the background of the other clients.

use std::time::Duration;

use super::Scenario;
use super::error::Mistake;
use crate::plan::bounds::DEFAULT_IDLE_TIME;

impl Scenario {
    /// Makes the most recently added clients background workers, such as those of a job queue. They need not return.
    ///
    /// The workers start first, and the other clients start once the workers are [idle](Self::idle_time). The workers
    /// stop when the others have ended and they are idle again. In a serial order, a worker runs last, and may also run
    /// between the other clients. No fault is injected before the other clients start.
    pub fn background(self) -> Self {
        self.last_group("background", |group| group.is_background = true)
    }

    /// [Background workers](Self::background) are idle when no data and no mark has changed for this long. The default
    /// is 10 seconds. It must exceed the longest interval of a poll, and the longest delay of a job or its retry.
    pub fn idle_time(mut self, time: Duration) -> Self {
        self.time.idle = Some(time);
        self
    }

    pub(crate) fn has_background(&self) -> bool {
        self.foreground_size() < self.size()
    }

    /// The number of clients that are no background workers.
    pub(crate) fn foreground_size(&self) -> usize {
        self.groups.iter().filter(|group| !group.is_background).map(|group| group.count).sum()
    }

    /// In milliseconds, rounded up.
    pub(crate) fn idle_millis(&self) -> u64 {
        self.time.idle.map_or(DEFAULT_IDLE_TIME.get(), |time| time.as_nanos().div_ceil(1_000_000) as u64)
    }

    pub(super) fn invalid_background(&self) -> Option<Mistake> {
        match (self.has_background(), self.time.idle) {
            (true, _) if self.foreground_size() == 0 => Some(Mistake::OnlyBackground),
            (true, Some(Duration::ZERO)) => Some(Mistake::ZeroIdleTime),
            (false, Some(_)) => Some(Mistake::IdleTimeWithoutWorkers),
            _ => None,
        }
    }
}
