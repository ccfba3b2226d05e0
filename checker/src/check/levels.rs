//! The order in which the bounds of a check of production code are raised, and what may be spent on that.
//!
//! Costs are counted in observations of clients, with so many states for one, so every check ends and repeats.

use overtake_sim::world::{Cuts, Selection};

use crate::scenario::TimeSettings;

/// The default bound on each client's observations, and the highest.
const MIN_DEPTH: u16 = 16;
const MAX_DEPTH: u16 = 2048;
/// The default for processes. A lock of Curator whose session expires needs more than 16 steps to show its late write.
const MIN_PROCESS_DEPTH: u16 = 32;
/// The highest depth that an endless client must be followed to with long waits, which multiply its histories.
const MAX_REQUIRED_DEPTH: u16 = 48;
/// The bounds on idle instants until the stage that raises them.
const SHORT_WAIT: u32 = 64;
const SHORT_PATIENCE: u32 = 32;
/// The budgets of long waits in the last stages.
const MORE_LONG_WAITS: [u8; 2] = [2, 8];
/// How many wake-up times, and how many of their differences, select further start times.
const MAX_WAKE_UPS: usize = 6;
const MAX_START_OFFSETS: usize = 6;
/// How many start times a side search has.
const MAX_ALIGNED_OFFSETS: usize = 32;

/// The default bounds must be covered within this cost.
const REQUIRED_BUDGET: u64 = 1_000_000;
/// Runs that were cut are followed further, and other bounds are raised, while less than this is spent.
const DEPTH_BUDGET: u64 = 12_000;
const STAGE_BUDGET: u64 = 8_000;
/// Further instants are searched if the default bounds have cost less than this.
const SIDE_BUDGET: u64 = 3_000;
/// Leases fail by a pause together with a rival at the right moment, so that stage gets a multiple of both budgets.
const COMBINED_FACTOR: u64 = 3;
/// The search with one overtaking request is always tried. All streams of random numbers share this budget for it.
const FIRST_OVERTAKE_BUDGET: u64 = 64_000;
/// A search beyond the default bounds is abandoned when it has cost this much.
const OPTIONAL_BUDGET: u64 = 16_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    /// Everybody starts at once, and work takes no time.
    Prompt,
    /// The default bounds: one late start and one long `work()`.
    Default,
    /// A run with a pause has those too.
    Combined,
    /// Waits span more idle instants.
    Patient,
    /// There are more long waits.
    Slow(usize),
    /// A search for violations at further instants, which changes no bound.
    Side,
    /// More requests overtake one to another server.
    Overtaking,
}

/// One search of the iterative deepening.
#[derive(Clone, Debug)]
pub(super) struct Level {
    stage: Stage,
    settings: TimeSettings,
    /// Whether a verdict needs this search to be complete.
    pub is_required: bool,
    pub selection: Selection,
}

impl Level {
    pub fn first(settings: TimeSettings, has_pauses: bool, has_processes: bool) -> Self {
        let mut selection = Selection::unlimited(settings.bounds());
        selection.depth = settings.depth.unwrap_or(if has_processes { MIN_PROCESS_DEPTH } else { MIN_DEPTH });
        selection.reorderings = settings.reorderings.unwrap_or(1);
        selection.overtakes = Some(settings.overtakes.unwrap_or(0));
        (selection.long_waits, selection.wait_idle, selection.patience) = (0, SHORT_WAIT, SHORT_PATIENCE);
        let states_waits = settings.work.is_some() || settings.start_window.is_some() || settings.long_waits.is_some();
        selection.waits_beside_pauses = states_waits || !has_pauses;
        Self { stage: Stage::Prompt, settings, is_required: true, selection }
    }

    /// Whether a complete search at this level covers the default bounds.
    pub fn covers_defaults(&self) -> bool {
        self.stage > Stage::Prompt
    }

    /// What the search may cost, if so much was spent before it and there are so many streams of random numbers.
    pub fn budget(&self, spent: u64, streams: u64) -> u64 {
        match self.stage {
            _ if self.is_required => REQUIRED_BUDGET,
            Stage::Combined => COMBINED_FACTOR * OPTIONAL_BUDGET,
            Stage::Overtaking if self.selection.overtakes == Some(1) => FIRST_OVERTAKE_BUDGET / streams,
            Stage::Side => 2 * self.side_budget(),
            _ => OPTIONAL_BUDGET.max(spent),
        }
    }

    /// The same level with the full patience, which a violation in a stalled run needs; `None` if it has that.
    pub fn with_patience(&self) -> Option<Self> {
        let mut next = Self { is_required: true, ..self.clone() };
        next.selection.patience = Selection::MAX_PATIENCE;
        (self.selection.patience < Selection::MAX_PATIENCE).then_some(next)
    }

    /// The level after this complete one. `may_deepen` is false once a deeper search has been abandoned.
    pub fn next(&self, cuts: &Cuts, clients: usize, spent: u64, may_deepen: bool) -> Option<Self> {
        let mut next = Self { is_required: false, ..self.clone() };
        let depth = self.selection.depth;
        // A stated length must be covered, even if another client needs many steps meanwhile.
        let is_short = self.is_required && cuts.short_wait(self.selection.bounds, true).is_some();
        if is_short && self.settings.depth.is_none() && depth < MAX_DEPTH {
            next.selection.depth = (2 * depth).min(MAX_DEPTH);
            return Some(Self { is_required: true, ..next });
        }
        if cuts.depth && may_deepen && self.settings.depth.is_none() && depth < MAX_DEPTH && spent < DEPTH_BUDGET {
            next.selection.depth = (depth + depth / 2).min(MAX_DEPTH);
            return Some(next);
        }
        if self.stage == Stage::Prompt {
            return Some(self.with_default_bounds(cuts));
        }
        if !self.selection.waits_beside_pauses {
            (next.stage, next.selection.waits_beside_pauses) = (Stage::Combined, true);
            return (spent < COMBINED_FACTOR * STAGE_BUDGET).then_some(next);
        }
        let may_be_more_patient = cuts.wait_idle || cuts.stalled.is_some() && self.with_patience().is_some();
        let has_more_waits = cuts.long_waits || clients - 1 > self.selection.long_waits.into();
        let more = if let Stage::Slow(at) = self.stage { at + 1 } else { 0 };
        if self.stage < Stage::Patient && may_be_more_patient {
            next.stage = Stage::Patient;
            (next.selection.wait_idle, next.selection.patience) = (Selection::MAX_PATIENCE, Selection::MAX_PATIENCE);
        } else if has_more_waits && self.settings.long_waits.is_none() {
            (next.stage, next.selection.long_waits) = (Stage::Slow(more), *MORE_LONG_WAITS.get(more)?);
        } else {
            return None;
        }
        (spent < STAGE_BUDGET).then_some(next)
    }

    /// This complete level with more overtaking requests, if it has left some out.
    pub fn with_more_overtakes(&self, cuts: &Cuts, spent: u64) -> Option<Self> {
        let most = self.selection.overtakes.filter(|_| cuts.overtakes && self.settings.overtakes.is_none())?;
        let mut next = Self { stage: Stage::Overtaking, is_required: false, ..self.clone() };
        next.selection.overtakes = Some(most.checked_mul(2)?.max(1));
        (most == 0 || spent < STAGE_BUDGET).then_some(next)
    }

    /// Whether this level has the default bounds, and at most combines them with pauses.
    pub fn is_default(&self) -> bool {
        matches!(self.stage, Stage::Default | Stage::Combined)
    }

    /// The searches of this complete level with further instants, if it has cost little enough.
    ///
    /// In one, a late client starts so that one of its requests meets a deadline or a step of another client.
    /// The other probes long work.
    pub fn side_searches(&self, cuts: &Cuts, clients: usize, spent: u64) -> Vec<Self> {
        let [mut aligned, mut probed] =
            [(); 2].map(|()| Self { stage: Stage::Side, is_required: false, ..self.clone() });
        if clients > 1 && spent < self.side_budget() {
            aligned.selection.start_offsets = self.aligned_offsets(cuts);
        }
        let has_long_work = cuts.has_work && self.selection.long_waits > 0 && self.selection.bounds.work != Some(0);
        probed.selection.probes_work = has_long_work && spent < SIDE_BUDGET;
        [aligned, probed].into_iter().filter(|side| side.selection != self.selection).collect()
    }

    /// A stated window has few start times, and its user cares about them.
    fn side_budget(&self) -> u64 {
        if self.settings.start_window.is_some() { OPTIONAL_BUDGET * COMBINED_FACTOR } else { SIDE_BUDGET }
    }

    fn aligned_offsets(&self, cuts: &Cuts) -> Vec<u64> {
        let window = if self.selection.long_waits == 0 { Some(0) } else { self.selection.bounds.start_window };
        let mut offsets = self.selection.start_offsets.clone();
        for targets in [&cuts.deadlines, &cuts.wake_ups] {
            let wake_ups = cuts.wake_ups.iter().filter(|time| **time > 0);
            for offset in wake_ups.flat_map(|time| targets.iter().map(|target| target.abs_diff(*time))) {
                let is_new = offset > 0 && window.is_none_or(|window| offset < window) && !offsets.contains(&offset);
                offsets.extend((is_new && offsets.len() < MAX_ALIGNED_OFFSETS).then_some(offset));
            }
        }
        offsets.sort_unstable();
        offsets
    }

    fn with_default_bounds(&self, cuts: &Cuts) -> Self {
        let mut next = Self { stage: Stage::Default, is_required: true, ..self.clone() };
        let depth = self.selection.depth;
        // Waiting adds a few steps to a client that ends. One that does not is cheaper at a lower bound.
        let default = if cuts.depth { (depth / 2).clamp(MIN_DEPTH, MAX_REQUIRED_DEPTH) } else { 2 * depth };
        next.selection.depth = self.settings.depth.unwrap_or(default);
        next.selection.long_waits = self.settings.long_waits.unwrap_or(1);
        next.selection.start_offsets = start_offsets(&cuts.wake_ups);
        next
    }
}

/// The start times at which a request of the late client, after one of its timers, meets a request of another.
fn start_offsets(wake_ups: &[u64]) -> Vec<u64> {
    let times: Vec<u64> = wake_ups.iter().copied().filter(|time| *time > 0).take(MAX_WAKE_UPS).collect();
    let differences = (1..times.len()).flat_map(|later| (0..later).map(move |earlier| (later, earlier)));
    let mut offsets: Vec<u64> = differences.map(|(later, earlier)| times[later] - times[earlier]).collect();
    offsets.retain(|offset| !times.contains(offset));
    offsets.truncate(MAX_START_OFFSETS);
    offsets.sort_unstable();
    offsets.dedup();
    offsets
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_late_start_lines_up_two_timers() {
        assert_eq!(start_offsets(&[0, 70, 100]), [30]);
        assert!(start_offsets(&[0, 100, 200, 300]).is_empty(), "these instants are busy anyway");
    }
}
