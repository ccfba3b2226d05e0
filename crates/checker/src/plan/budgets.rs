//! How the bounds of `bounds/` become the gate and the budget of each row in `stages.rs`.
//!
//! A *gate* decides whether an optional stage begins, from what was spent before it. A *budget* is the cost at which
//! a stage that has begun is abandoned. Costs are new observations of clients, plus one for every few states, so they
//! do not depend on the machine.

use overtake_sim::runner::Shortcut;

use super::bounds::MAX_STATES_TO_RECHECK;
use super::gate::Gate;
use super::log::StageBudget;
use crate::check::{Check, Deepening};

/// The budget of a level.
#[derive(Clone, Copy)]
pub(crate) enum Budget {
    /// The verdict needs this level to be complete. Its budget is [`required`].
    Required,
    /// The level may be abandoned, and the pass then reports an earlier one.
    Optional(fn(&Deepening<'_>) -> StageBudget),
}

// The gates of a check.

/// Processes pay for each stream with new starts.
pub(super) fn next_stream(check: &Check<'_>) -> Option<Gate> {
    check.searched_scenario().has_processes().then(|| repetition(check, check.cost_of_last_stream()))
}

pub(super) fn true_statistics(check: &Check<'_>) -> Option<Gate> {
    Some(repetition(check, check.checked().world.automaton().observed()))
}

fn repetition(check: &Check<'_>, cost: u64) -> Gate {
    let (scenario, policy) = (check.searched_scenario(), check.searched_scenario().policy());
    let weight = if scenario.relies_on(Shortcut::JvmSeed) { policy.jvm_cost } else { 1 };
    let budget = StageBudget::new("resample_budget", policy.resample_budget);
    Gate::at_most(budget, "the cost of the last search", cost).weighted(weight)
}

pub(super) fn small_proof(check: &Check<'_>) -> Option<Gate> {
    let budget = StageBudget::new("MAX_STATES_TO_RECHECK", MAX_STATES_TO_RECHECK.get() as u64);
    Some(Gate::at_most(budget, "the number of states", check.checked().seen.states as u64))
}

// The gates of levels.

fn while_spent_is_below(levels: &Deepening<'_>, name: &'static str, amount: u64) -> Option<Gate> {
    Some(
        Gate::below(StageBudget::new(name, amount), "the cost of all levels", levels.spent()).weighted(levels.weight()),
    )
}

pub(super) fn more_depth(levels: &Deepening<'_>) -> Option<Gate> {
    while_spent_is_below(levels, "depth_budget", levels.policy().depth_budget)
}

pub(super) fn waits_beside_pauses(levels: &Deepening<'_>) -> Option<Gate> {
    let amount = levels.policy().combined_factor * levels.policy().stage_budget;
    while_spent_is_below(levels, "combined_factor × stage_budget", amount)
}

pub(super) fn further_bound(levels: &Deepening<'_>) -> Option<Gate> {
    while_spent_is_below(levels, "stage_budget", levels.policy().stage_budget)
}

pub(super) fn more_overtakes(levels: &Deepening<'_>) -> Option<Gate> {
    while_spent_is_below(levels, "overtake_budget", levels.policy().overtake_budget)
}

pub(super) fn probed_work(levels: &Deepening<'_>) -> Option<Gate> {
    side_search(levels, StageBudget::new("side_budget", levels.policy().side_budget))
}

pub(super) fn aligned_starts(levels: &Deepening<'_>) -> Option<Gate> {
    side_search(levels, limit_of_starts(levels))
}

fn side_search(levels: &Deepening<'_>, budget: StageBudget) -> Option<Gate> {
    let gate = Gate::below(budget, "the cost of the default bounds", levels.cost_of_last_default_level());
    Some(gate.weighted(levels.weight()))
}

/// A stated window has few start times, and its user cares about them.
fn limit_of_starts(levels: &Deepening<'_>) -> StageBudget {
    match levels.has_stated_start_window() {
        true => combined(levels),
        false => StageBudget::new("side_budget", levels.policy().side_budget),
    }
}

pub(super) fn drawn_instants(levels: &Deepening<'_>) -> Option<Gate> {
    Some(Gate::below(instants(levels), "the cost of the default bounds", levels.cost_of_first_default_level()))
}

pub(super) fn more_drawn_instants(levels: &Deepening<'_>) -> Option<Gate> {
    Some(Gate::at_most(instants(levels), "the expected cost of these searches", levels.expected_cost_of_draws()))
}

// The budgets of levels and of random runs.

/// A required level that has a shallower one to fall back on is abandoned sooner.
pub(crate) fn required(levels: &Deepening<'_>, has_fallback: bool) -> StageBudget {
    match has_fallback {
        true => StageBudget::new("endless_budget", levels.policy().endless_budget),
        false => StageBudget::new("required_budget", levels.policy().required_budget),
    }
}

/// An optional level may always double the cost of a check.
pub(super) fn optional(levels: &Deepening<'_>) -> StageBudget {
    StageBudget::new("optional_budget, or the cost so far", levels.policy().optional_budget.max(levels.spent()))
}

pub(super) fn combined(levels: &Deepening<'_>) -> StageBudget {
    let policy = levels.policy();
    StageBudget::new("combined_factor × optional_budget", policy.combined_factor * policy.optional_budget)
}

pub(super) fn like_last_level(levels: &Deepening<'_>) -> StageBudget {
    if levels.has_just_combined_waits() { combined(levels) } else { optional(levels) }
}

pub(super) fn side(levels: &Deepening<'_>) -> StageBudget {
    StageBudget::new("twice the limit of a side search", 2 * limit_of_starts(levels).amount)
}

pub(super) fn first_overtake(levels: &Deepening<'_>) -> StageBudget {
    hopeless_overtakes(levels).unwrap_or_else(|| share_for_first_overtake(levels))
}

pub(super) fn further_overtakes(levels: &Deepening<'_>) -> StageBudget {
    hopeless_overtakes(levels).unwrap_or_else(|| optional(levels))
}

fn share_for_first_overtake(levels: &Deepening<'_>) -> StageBudget {
    StageBudget::new("a share of first_overtake_budget", levels.policy().first_overtake_budget / levels.weight())
}

/// A search that is not expected to be complete only looks for violations early in a run.
fn hopeless_overtakes(levels: &Deepening<'_>) -> Option<StageBudget> {
    let is_hopeless = levels.expected_cost_of_overtaking_sessions() > share_for_first_overtake(levels).amount;
    is_hopeless.then(|| StageBudget::new("side_budget", levels.policy().side_budget))
}

pub(super) fn instants(levels: &Deepening<'_>) -> StageBudget {
    StageBudget::new("instants_budget", levels.policy().instants_budget)
}

pub(super) fn random_runs(levels: &Deepening<'_>) -> StageBudget {
    StageBudget::new("random_budget", levels.policy().random_budget)
}
