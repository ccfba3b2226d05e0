//! When each bound of the last complete level is raised, and to what.
//!
//! Each precondition of a row is followed by the method that builds its level.

use overtake_sim::bounds::MAX_STALL_THRESHOLD;
use overtake_sim::world::Selection;

use super::level::{Level, Purpose, Reach, start_offsets};
use super::{Deepening, Passed};

impl Deepening<'_> {
    /// Whether this holds for the last complete level, unless an abandoned level has ended the raising of bounds.
    fn may_raise(&self, test: impl FnOnce(&Passed<'_>) -> bool) -> bool {
        self.is_raising && test(self.last())
    }

    /// The last complete level, with these changes.
    fn raised(&self, reach: Reach, change: impl FnOnce(&mut Selection)) -> Level {
        let mut selection = self.last().level.selection.clone();
        change(&mut selection);
        Level { reach, purpose: Purpose::Raise, selection }
    }

    pub fn first_level(&self) -> Level {
        Level::first(self.scenario, self.alone)
    }

    fn has_cut_runs(&self, last: &Passed<'_>) -> bool {
        last.cuts.depth && self.scenario.time().depth.is_none() && last.level.selection.depth < self.policy().max_depth
    }

    pub fn needs_depth(&self) -> bool {
        self.may_raise(|last| {
            // A stated length must be covered, even if another client needs many steps meanwhile.
            let cuts_stated_wait =
                last.is_required && last.cuts.short_wait(last.level.selection.bounds, true).is_some();
            let lacks_complete_run = !last.space.has_complete_run() && self.alone.endless().next().is_none();
            self.has_cut_runs(last) && (cuts_stated_wait || lacks_complete_run)
        })
    }

    pub fn with_twice_the_depth(&self) -> Level {
        self.raised(self.last().level.reach, |it| it.depth = (2 * it.depth).min(self.policy().max_depth))
    }

    pub fn wants_depth(&self) -> bool {
        self.may_raise(|last| self.may_deepen && self.has_cut_runs(last))
    }

    /// Half as deep again.
    pub fn with_more_depth(&self) -> Level {
        let max_depth = self.policy().max_depth;
        self.raised(self.last().level.reach, |it| it.depth = (it.depth + it.depth.div_ceil(2)).min(max_depth))
    }

    pub fn lacks_default_bounds(&self) -> bool {
        self.may_raise(|last| last.level.reach == Reach::Prompt)
    }

    pub fn with_default_bounds(&self) -> Level {
        let (cuts, stated, policy) = (&self.last().cuts, self.scenario.time(), self.policy());
        self.raised(Reach::Default, |it| {
            // Waiting adds a few steps to a client that ends. One that does not is cheaper at a lower bound.
            let depth =
                if cuts.depth { (it.depth / 2).min(policy.max_required_depth).max(policy.depth) } else { 2 * it.depth };
            it.depth = stated.depth.unwrap_or(depth);
            it.long_waits = stated.long_waits.unwrap_or(1);
            it.start_offsets = start_offsets(&cuts.wake_ups, policy);
        })
    }

    pub fn lacks_stated_overtakes(&self) -> bool {
        self.may_raise(|last| last.level.selection.overtakes < self.scenario.time().overtakes)
    }

    /// Most bugs need few overtakes and each further one multiplies the histories, so their number doubles.
    pub fn towards_stated_overtakes(&self) -> Level {
        let (last, stated) = (self.last(), self.scenario.time().overtakes.unwrap_or(0));
        self.raised(last.level.reach, |it| {
            let doubled = it.overtakes.unwrap_or(0).saturating_mul(2).clamp(1, stated);
            it.overtakes = Some(if last.cuts.overtakes { doubled } else { stated });
            // An optional depth must not make a required level expensive.
            it.depth = self.required_depth;
        })
    }

    pub fn lacks_waits_beside_pauses(&self) -> bool {
        self.may_raise(|last| !last.level.selection.waits_beside_pauses)
    }

    pub fn with_waits_beside_pauses(&self) -> Level {
        self.raised(Reach::Combined, |it| it.waits_beside_pauses = true)
    }

    pub fn has_just_combined_waits(&self) -> bool {
        self.last().level.reach == Reach::Combined
    }

    pub fn wants_longer_waits(&self) -> bool {
        self.may_raise(|Passed { level, cuts, .. }| {
            let may_stall_later = cuts.stalled.is_some() && level.selection.stall_threshold < MAX_STALL_THRESHOLD.get();
            level.selection.waits_beside_pauses
                && level.reach < Reach::LongerWaits
                && (cuts.wait_idle || may_stall_later)
        })
    }

    pub fn with_longer_waits(&self) -> Level {
        self.raised(Reach::LongerWaits, |it| {
            (it.wait_idle, it.stall_threshold) = (MAX_STALL_THRESHOLD.get(), MAX_STALL_THRESHOLD.get());
        })
    }

    /// The index of the next bound in `Policy::more_long_waits`.
    fn next_long_waits(&self) -> usize {
        if let Reach::MoreLongWaits(at) = self.last().level.reach { at + 1 } else { 0 }
    }

    pub fn wants_more_long_waits(&self) -> bool {
        self.may_raise(|Passed { level, cuts, .. }| {
            let could_have_more =
                cuts.long_waits || self.scenario.foreground_size() - 1 > level.selection.long_waits.into();
            level.selection.waits_beside_pauses
                && could_have_more
                && self.scenario.time().long_waits.is_none()
                && self.next_long_waits() < self.policy().more_long_waits.len()
        })
    }

    pub fn with_more_long_waits(&self) -> Level {
        let at = self.next_long_waits();
        self.raised(Reach::MoreLongWaits(at), |it| it.long_waits = self.policy().more_long_waits[at])
    }
}
