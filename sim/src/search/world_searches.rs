//! The instances of the generic searches for a world.
//!
//! Generic code is compiled in the crate that instantiates it. These methods keep the searches in this crate, so that
//! their speed does not depend on how the checker is optimised.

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
