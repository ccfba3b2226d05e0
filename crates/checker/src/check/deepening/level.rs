//! The bounds of one search of the iterative deepening.

use overtake_sim::bounds::{MAX_IDLE, MAX_IDLE_ALONE, MAX_STALL_LOOKAHEAD, MAX_STALL_THRESHOLD};
use overtake_sim::world::Selection;

use crate::check::alone::Alone;
use crate::property::Property;
use crate::scenario::{Policy, Scenario};

/// The last bound, other than depth and overtakes, that was raised on the way to a level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reach {
    /// Everybody starts at once, and work takes no time.
    Prompt,
    /// The default bounds: one late start and one long `work()`.
    Default,
    /// A run with a pause has those too.
    Combined,
    /// Waits span more idle instants.
    LongerWaits,
    /// There are as many long waits as `Policy::more_long_waits` has at this index.
    MoreLongWaits(usize),
}

/// What becomes of a level when it is complete, or over its budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// It searches a part of later levels first. Only a check without a verdict reports it.
    Preview,
    /// It raises a bound of the pass.
    Raise,
    /// It raises the bound on overtakes, after all others.
    Overtake,
    /// It looks for violations at further instants, and changes no bound.
    Side,
    /// The same at random instants.
    Drawn,
}

#[derive(Clone, Debug)]
pub(crate) struct Level {
    pub(super) reach: Reach,
    pub(super) purpose: Purpose,
    pub selection: Selection,
}

impl Level {
    pub(in crate::check) fn first(scenario: &Scenario, alone: &Alone) -> Self {
        let (settings, policy, has_pauses) = (scenario.time(), scenario.policy(), scenario.budget().interrupts > 0);
        let mut selection = Selection::unlimited(settings.bounds());
        selection.depth = settings.depth.unwrap_or(policy.depth);
        if settings.depth.is_none() {
            let least = if scenario.has_processes() { policy.min_process_length } else { 0 };
            selection.lengths = alone.lengths.iter().map(|length| length.unwrap_or(0).max(least)).collect();
        }
        // Clients that start at different times wake up in different instants.
        let idle_together = alone.idle.saturating_mul(alone.lengths.len() as u32);
        selection.max_idle = MAX_IDLE.get() + idle_together.min(MAX_IDLE_ALONE.get());
        selection.reorderings = settings.reorderings.unwrap_or(1);
        (selection.overtakes, selection.preemptions) = (Some(0), settings.preemptions);
        selection.orders_bursts = settings.overtakes.is_none() && !scenario.is_strict();
        selection.is_monotone = scenario.all_properties().iter().all(Property::is_monotone);
        (selection.long_waits, selection.wait_idle) = (0, policy.short_wait);
        // A client that is idle for long before it ends must not be taken to have stalled.
        if alone.idle < policy.short_patience {
            (selection.stall_threshold, selection.stall_lookahead) = (policy.short_patience, policy.short_foresight);
        }
        let states_waits = settings.work.is_some() || settings.start_window.is_some() || settings.long_waits.is_some();
        selection.waits_beside_pauses = states_waits || !has_pauses;
        Self { reach: Reach::Prompt, purpose: Purpose::Raise, selection }
    }

    /// Whether a complete search at this level covers the default bounds, and those that are stated.
    pub(super) fn covers_defaults(&self, scenario: &Scenario) -> bool {
        self.reach > Reach::Prompt && self.selection.overtakes >= scenario.time().overtakes
    }

    /// The same level with the full stall threshold and lookahead, which a violation in a stalled run needs; `None` if
    /// it has those.
    pub(super) fn with_full_stall_test(&self) -> Option<Self> {
        let mut next = self.clone();
        (next.selection.stall_threshold, next.selection.stall_lookahead) =
            (MAX_STALL_THRESHOLD.get(), MAX_STALL_LOOKAHEAD.get());
        (next.selection != self.selection).then_some(next)
    }

    /// This level with endless processes followed only as far as an endless closure; `None` if that changes nothing or
    /// the depth is stated. A client that ends alone keeps its depth.
    pub(super) fn shallower(&self, scenario: &Scenario, alone: &Alone) -> Option<Self> {
        let mut next = self.clone();
        for slot in alone.endless() {
            next.selection.lengths.get_mut(slot).into_iter().for_each(|length| *length = 0);
        }
        (scenario.time().depth.is_none() && next.selection != self.selection).then_some(next)
    }
}

/// The start times at which a request of the late client, after one of its timers, meets a request of another.
pub(super) fn start_offsets(wake_ups: &[u64], policy: &Policy) -> Vec<u64> {
    let times: Vec<u64> = wake_ups.iter().copied().filter(|time| *time > 0).take(policy.max_wake_ups).collect();
    let differences = (1..times.len()).flat_map(|later| (0..later).map(move |earlier| (later, earlier)));
    let mut offsets: Vec<u64> = differences.map(|(later, earlier)| times[later] - times[earlier]).collect();
    offsets.retain(|offset| !times.contains(offset));
    offsets.truncate(policy.max_start_offsets);
    offsets.sort_unstable();
    offsets.dedup();
    offsets
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_start_lines_up_two_timers() {
        assert_eq!(start_offsets(&[0, 70, 100], &Policy::default()), [30]);
        assert!(start_offsets(&[0, 100, 200, 300], &Policy::default()).is_empty(), "these instants are busy anyway");
    }
}
