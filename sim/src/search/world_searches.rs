//! The instances of the generic searches for a world.
//!
//! Generic code is compiled in the crate that instantiates it. These methods keep the searches in this crate, so that
//! their speed does not depend on how the checker is optimised.

use super::cheapest_first::cheapest_first;
use super::liveness::is_inevitable;
use super::shortest::Paths;
use super::space::WorldSpace;
use super::{Behaviours, Limits, Liveness, Seen, Stopped, behaviours, breadth_first, fair_liveness, shortest};
use crate::world::Step;

#[doc(hidden)]
impl WorldSpace<'_> {
    pub fn breadth_first(&self, limits: &Limits) -> Seen {
        breadth_first(self, limits)
    }

    /// Runs with preemptions come before those with faults, late starts or waits.
    pub fn fewest_preemptions_first(&self, limits: &Limits) -> (Seen, Paths<Step>) {
        let cost = |before: &[u32], step: Step, after: &[u32]| match step.is_fault() || step.is_of_clock() {
            true => 2,
            false => u32::from(self.world.preemptions(after) - self.world.preemptions(before)),
        };
        cheapest_first(self, cost, limits)
    }

    pub fn shortest(&self, wanted: u64, limits: &Limits) -> Result<Paths<Step>, Stopped> {
        shortest(self, wanted, limits)
    }

    pub fn fair_liveness(&self, goal: &dyn Fn(&[u32]) -> bool, limits: &Limits) -> Result<Liveness<Step>, Stopped> {
        fair_liveness(self, goal, limits)
    }

    pub fn is_inevitable(&self, goal: &dyn Fn(&[u32]) -> bool, limits: &Limits) -> bool {
        is_inevitable(self, goal, limits)
    }

    pub fn behaviours(&self, max_states: usize) -> Option<Behaviours> {
        behaviours(self, max_states)
    }
}
