//! The order in which the bounds of a check of production code are raised, and what may be spent on that.

use overtake_sim::world::{Cuts, Selection};

use super::alone::Alone;
use crate::plan::gate::Gate;
use crate::plan::log::{Log, StageBudget};
use crate::property::Property;
use crate::scenario::{Policy, Scenario, TimeSettings};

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
    /// The same at random instants.
    Drawn,
    /// More requests overtake an earlier one of their client.
    Overtaking,
}

/// Whether runs that were cut are followed further.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DepthNeed {
    /// Every client ends alone, but no run has ended yet.
    Required,
    Optional,
    /// A deeper search has been abandoned.
    Exhausted,
}

/// What the levels of a world have cost.
#[derive(Clone, Copy)]
pub(super) struct Spent<'a> {
    pub cost: u64,
    pub share: u64,
    pub log: &'a Log,
}

impl Spent<'_> {
    fn is_below(&self, budget: &'static str, amount: u64, stage: &'static str) -> bool {
        let gate = Gate::below(StageBudget::new(budget, amount), "the cost so far", self.cost);
        gate.weighted(self.share).admits(stage, self.log)
    }
}

/// One search of the iterative deepening.
#[derive(Clone, Debug)]
pub(super) struct Level<'a> {
    pub name: &'static str,
    stage: Stage,
    policy: &'a Policy,
    alone: &'a Alone,
    settings: TimeSettings,
    /// The estimated cost of the histories in which a ZooKeeper session overtakes another.
    cost_of_sessions: u64,
    /// The depth of the last required level.
    required_depth: u16,
    /// Whether a verdict needs this search to be complete.
    pub is_required: bool,
    pub selection: Selection,
}

impl<'a> Level<'a> {
    pub fn first(scenario: &'a Scenario, alone: &'a Alone) -> Self {
        let (settings, policy, has_pauses) = (scenario.time(), scenario.policy(), scenario.budget().interrupts > 0);
        let mut selection = Selection::unlimited(settings.bounds());
        selection.depth = settings.depth.unwrap_or(policy.depth);
        if settings.depth.is_none() {
            let least = if scenario.has_processes() { policy.min_process_length } else { 0 };
            selection.lengths = alone.lengths.iter().map(|length| length.unwrap_or(0).max(least)).collect();
        }
        // Clients that start at different times wake up in different instants.
        let idle_together = alone.idle.saturating_mul(alone.lengths.len() as u32);
        selection.max_idle = Selection::MAX_IDLE + idle_together.min(Selection::MAX_IDLE_ALONE);
        selection.reorderings = settings.reorderings.unwrap_or(1);
        selection.overtakes = Some(0);
        selection.is_monotone = scenario.all_properties().iter().all(Property::is_monotone);
        (selection.long_waits, selection.wait_idle) = (0, policy.short_wait);
        // A client that is idle for long before it ends must not be taken to have stalled.
        if alone.idle < policy.short_patience {
            (selection.stall_threshold, selection.stall_lookahead) = (policy.short_patience, policy.short_foresight);
        }
        let states_waits = settings.work.is_some() || settings.start_window.is_some() || settings.long_waits.is_some();
        selection.waits_beside_pauses = states_waits || !has_pauses;
        let (stage, required_depth) = (Stage::Prompt, selection.depth);
        Self {
            name: "prompt",
            stage,
            policy,
            alone,
            settings,
            cost_of_sessions: 0,
            required_depth,
            is_required: true,
            selection,
        }
    }

    /// Whether a complete search at this level covers the default bounds, and those that are stated.
    pub fn covers_defaults(&self) -> bool {
        self.stage > Stage::Prompt && self.selection.overtakes >= self.settings.overtakes
    }

    /// What the search may cost, if so much was spent before it and there are so many streams of random numbers.
    pub fn budget(&self, spent: u64, streams: u64) -> StageBudget {
        let (policy, budget) = (self.policy, StageBudget::new);
        match self.stage {
            _ if self.shallower().is_some() => budget("endless_budget", policy.endless_budget),
            _ if self.is_required => budget("required_budget", policy.required_budget),
            Stage::Combined => {
                budget("combined_factor × optional_budget", policy.combined_factor * policy.optional_budget)
            }
            // The search could not be completed, so it only looks for violations early in a run.
            Stage::Overtaking if self.cost_of_sessions > policy.first_overtake_budget / streams => {
                budget("side_budget", policy.side_budget)
            }
            Stage::Overtaking if self.selection.overtakes == Some(1) => {
                budget("a share of first_overtake_budget", policy.first_overtake_budget / streams)
            }
            Stage::Drawn => budget("instants_budget", policy.instants_budget),
            Stage::Side => budget("twice the limit of a side search", 2 * self.side_budget().amount),
            _ => budget("optional_budget, or the cost so far", policy.optional_budget.max(spent)),
        }
    }

    /// The same level with the full stall threshold and lookahead, which a violation in a stalled run needs; `None` if
    /// it has those.
    pub fn with_full_stall_test(&self) -> Option<Self> {
        let mut next = Self { name: "repeat", is_required: true, ..self.clone() };
        (next.selection.stall_threshold, next.selection.stall_lookahead) =
            (Selection::MAX_STALL_THRESHOLD, Selection::MAX_STALL_LOOKAHEAD);
        (next.selection != self.selection).then_some(next)
    }

    /// This required level with endless processes followed only as far as an endless closure. A client that ends alone
    /// keeps its depth.
    pub fn shallower(&self) -> Option<Self> {
        let mut next = Self { name: "shallower", ..self.clone() };
        for slot in self.alone.endless() {
            next.selection.lengths.get_mut(slot).into_iter().for_each(|length| *length = 0);
        }
        (self.is_required && self.settings.depth.is_none() && next.selection != self.selection).then_some(next)
    }

    /// The level after this complete one.
    pub fn next(&self, cuts: &Cuts, clients: usize, spent: Spent<'_>, depth_need: DepthNeed) -> Option<Self> {
        let required_depth = if self.is_required { self.selection.depth } else { self.required_depth };
        let mut next = Self { is_required: false, required_depth, ..self.clone() };
        let (depth, policy) = (self.selection.depth, self.policy);
        let may_deepen = cuts.depth && self.settings.depth.is_none() && depth < policy.max_depth;
        // A stated length must be covered, even if another client needs many steps meanwhile.
        let is_short = self.is_required && cuts.short_wait(self.selection.bounds, true).is_some();
        if may_deepen && (is_short || depth_need == DepthNeed::Required) {
            next.selection.depth = (2 * depth).min(policy.max_depth);
            return Some(Self { name: "required depth", is_required: true, ..next });
        }
        if may_deepen
            && depth_need == DepthNeed::Optional
            && spent.is_below("depth_budget", policy.depth_budget, "more depth")
        {
            next.selection.depth = (depth + depth.div_ceil(2)).min(policy.max_depth);
            return Some(Self { name: "more depth", ..next });
        }
        if self.stage == Stage::Prompt {
            return Some(self.with_default_bounds(cuts));
        }
        if let (Some(most), Some(stated)) = (self.selection.overtakes, self.settings.overtakes)
            && most < stated
        {
            // Most bugs need few, and each further one multiplies the histories.
            next.selection.overtakes =
                Some(if cuts.overtakes { most.saturating_mul(2).clamp(1, stated) } else { stated });
            next.selection.depth = required_depth;
            return Some(Self { name: "stated overtakes", is_required: true, ..next });
        }
        if !self.selection.waits_beside_pauses {
            (next.stage, next.selection.waits_beside_pauses) = (Stage::Combined, true);
            next.name = "waits beside pauses";
            let limit = policy.combined_factor * policy.stage_budget;
            return spent.is_below("combined_factor × stage_budget", limit, next.name).then_some(next);
        }
        let may_be_more_patient =
            cuts.wait_idle || cuts.stalled.is_some() && self.selection.stall_threshold < Selection::MAX_STALL_THRESHOLD;
        let has_more_waits = cuts.long_waits || clients - 1 > self.selection.long_waits.into();
        let more = if let Stage::Slow(at) = self.stage { at + 1 } else { 0 };
        let is_cheap = |name| spent.is_below("stage_budget", policy.stage_budget, name);
        if self.stage < Stage::Patient && may_be_more_patient && is_cheap("longer waits") {
            (next.name, next.stage) = ("longer waits", Stage::Patient);
            (next.selection.wait_idle, next.selection.stall_threshold) =
                (Selection::MAX_STALL_THRESHOLD, Selection::MAX_STALL_THRESHOLD);
        } else if has_more_waits && self.settings.long_waits.is_none() {
            (next.stage, next.selection.long_waits) = (Stage::Slow(more), *self.policy.more_long_waits.get(more)?);
            next.name = "more long waits";
        } else {
            return None;
        }
        is_cheap(next.name).then_some(next)
    }

    /// This complete level with more overtaking requests, if it has left some out. `is_required` asks for all orders.
    pub fn with_more_overtakes(&self, cuts: &Cuts, spent: Spent<'_>, is_required: bool) -> Option<Self> {
        let most = self.selection.overtakes.filter(|_| cuts.overtakes && self.settings.overtakes.is_none())?;
        let mut next = Self { stage: Stage::Overtaking, is_required, ..self.clone() };
        next.selection.overtakes = Some(most.checked_mul(2)?.max(1));
        let run =
            u64::from(self.alone.lengths.iter().flatten().copied().max().unwrap_or(0)) + u64::from(self.alone.idle);
        next.cost_of_sessions = cuts.overtakes_by_sessions.len() as u64 * self.policy.runs_per_overtake * run;
        next.name = match most {
            _ if is_required => "all overtakes",
            0 => "one overtake",
            _ => "more overtakes",
        };
        let is_cheap = || spent.is_below("overtake_budget", self.policy.overtake_budget, next.name);
        (is_required || most == 0 || is_cheap()).then_some(next)
    }

    /// Whether this level has the default bounds, and at most combines them with pauses.
    pub fn is_default(&self) -> bool {
        matches!(self.stage, Stage::Default | Stage::Combined)
    }

    /// The searches of this complete level with further instants, if it has cost little enough.
    ///
    /// In one, a late client starts so that one of its requests meets a deadline or a step of another client.
    /// The other probes long work.
    pub fn side_searches(&self, cuts: &Cuts, clients: usize, cost: u64, share: u64) -> Vec<(Self, Gate)> {
        let [mut aligned, mut probed] = ["aligned starts", "probed work"].map(|name| Self {
            name,
            stage: Stage::Side,
            is_required: false,
            ..self.clone()
        });
        if clients > 1 {
            aligned.selection.start_offsets = self.aligned_offsets(cuts);
        }
        let has_long_work = cuts.has_work && self.selection.long_waits > 0 && self.selection.bounds.work != Some(0);
        probed.selection.probes_work = has_long_work;
        let gate = |budget| Gate::below(budget, "the cost of the default bounds", cost).weighted(share);
        let of_work = StageBudget::new("side_budget", self.policy.side_budget);
        let sides = [(aligned, gate(self.side_budget())), (probed, gate(of_work))];
        sides.into_iter().filter(|(side, _)| side.selection != self.selection).collect()
    }

    /// This complete level with further instants, which `draw` adds to its selection.
    pub fn with_drawn_instants(&self, name: &'static str, draw: impl FnOnce(&mut Selection)) -> Self {
        let mut next = Self { name, stage: Stage::Drawn, is_required: false, ..self.clone() };
        draw(&mut next.selection);
        next
    }

    pub fn has_drawn_instants(&self) -> bool {
        self.stage == Stage::Drawn
    }

    /// A stated window has few start times, and its user cares about them.
    fn side_budget(&self) -> StageBudget {
        let policy = self.policy;
        match self.settings.start_window {
            Some(_) => {
                StageBudget::new("combined_factor × optional_budget", policy.combined_factor * policy.optional_budget)
            }
            None => StageBudget::new("side_budget", policy.side_budget),
        }
    }

    fn aligned_offsets(&self, cuts: &Cuts) -> Vec<u64> {
        let window = if self.selection.long_waits == 0 { Some(0) } else { self.selection.bounds.start_window };
        let mut offsets = self.selection.start_offsets.clone();
        for targets in [&cuts.deadlines, &cuts.wake_ups] {
            let wake_ups = cuts.wake_ups.iter().filter(|time| **time > 0);
            for offset in wake_ups.flat_map(|time| targets.iter().map(|target| target.abs_diff(*time))) {
                let is_new = offset > 0 && window.is_none_or(|window| offset < window) && !offsets.contains(&offset);
                offsets.extend((is_new && offsets.len() < self.policy.max_aligned_offsets).then_some(offset));
            }
        }
        offsets.sort_unstable();
        offsets
    }

    fn with_default_bounds(&self, cuts: &Cuts) -> Self {
        let mut next = Self { name: "default bounds", stage: Stage::Default, is_required: true, ..self.clone() };
        let depth = self.selection.depth;
        // Waiting adds a few steps to a client that ends. One that does not is cheaper at a lower bound.
        let default =
            if cuts.depth { (depth / 2).min(self.policy.max_required_depth).max(self.policy.depth) } else { 2 * depth };
        next.selection.depth = self.settings.depth.unwrap_or(default);
        next.selection.long_waits = self.settings.long_waits.unwrap_or(1);
        next.selection.start_offsets = start_offsets(&cuts.wake_ups, self.policy);
        next
    }
}

/// The start times at which a request of the late client, after one of its timers, meets a request of another.
fn start_offsets(wake_ups: &[u64], policy: &Policy) -> Vec<u64> {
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
