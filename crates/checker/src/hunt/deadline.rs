//! The time limit and the stop flag of a hunt, which cover its preparation, its runs and its shrinking.

use std::time::Instant;

use overtake_sim::world::World;

use super::Hunt;
use crate::regression::is_over;
use crate::scenario::Scenario;
use crate::search::Limits;

pub(super) struct Deadline {
    limits: Limits,
    start: Instant,
}

impl Deadline {
    pub fn of(hunt: &Hunt<'_>) -> Self {
        Self { limits: Limits { time: hunt.time, stop: hunt.stop.clone(), ..Limits::default() }, start: Instant::now() }
    }

    pub fn is_over(&self) -> bool {
        is_over(&self.limits, self.start)
    }

    pub fn is_half_over(&self) -> bool {
        self.limits.time.is_some_and(|time| self.start.elapsed() >= time / 2)
    }

    /// A world whose clients stop at the deadline.
    pub fn world(&self, scenario: &Scenario) -> Result<World, String> {
        let world = scenario.world()?;
        world.automaton().ends(self.limits.since(self.start).end());
        Ok(world)
    }

    /// The limits for the first of so many jobs that share the remaining time.
    pub fn share(&self, limits: &Limits, jobs: usize) -> Limits {
        let share = self.limits.since(self.start).time.map(|time| time / jobs as u32);
        Limits { time: share.into_iter().chain(limits.time).min(), ..limits.clone() }
    }
}
