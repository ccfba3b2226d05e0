//! The fault frontier of a scenario: the smallest sets of faults that break it, and the largest that it survives.
//!
//! An allowed fault need not occur, so a violation persists when more faults are allowed. Each set of faults that a
//! scenario survives is one proof.

use std::sync::atomic::Ordering;

use overtake_sim::world::{Budget, Fault};

use crate::decide::{Decided, decide};
use crate::plan::support::Feature;
use crate::scenario::Scenario;
use crate::search::Limits;

/// The verdicts for the sets of faults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Frontier {
    /// The minimal sets that break the scenario, with the names of properties that are violated (there may be more).
    pub breaking: Vec<(Budget, Vec<&'static str>)>,
    /// The maximal sets that it survives: proved by exhaustive search.
    pub surviving: Vec<Budget>,
    /// The undecided sets, each with the reason. If there are any, the breaking sets may not be minimal.
    pub undecided: Vec<(Budget, String)>,
    /// The number of searches.
    pub searches: usize,
}

/// The number of faults.
fn total(budget: Budget) -> u32 {
    budget.iter().map(|(_, n)| u32::from(n)).sum()
}

/// Whether every fault of `small` is in `large` too.
fn within(small: Budget, large: Budget) -> bool {
    small.iter().all(|(fault, n)| n <= large.get(fault))
}

/// The sets of at most `most` faults within the bounds, small ones first. Those with more restarts than crashes are
/// left out: nothing is dead that could start again.
fn budgets(bounds: Budget, most: u32) -> Vec<Budget> {
    let mut all = vec![Budget::NONE];
    for fault in Fault::ALL {
        let with = |budget: Budget| (0..=bounds.get(fault)).map(move |n| budget.with(fault, n));
        all = all.into_iter().flat_map(with).filter(|budget| total(*budget) <= most).collect();
    }
    all.retain(|budget| budget.restarts <= budget.crashes && budget.node_returns <= budget.node_losses);
    all.sort_by_key(|budget| total(*budget));
    all
}

/// Searches with each set of at most `most` faults within the bounds, and calls `started` before each search. Skips
/// kinds of faults that cannot occur.
///
/// # Errors
/// If a program cannot be checked.
pub fn frontier(
    scenario: &Scenario,
    bounds: Budget,
    most: u32,
    limits: &Limits,
    mut started: impl FnMut(Budget),
) -> Result<Frontier, String> {
    scenario.require(Feature::Frontier)?;
    let mut frontier = Frontier::default();
    for budget in budgets(scenario.that_may_strike(bounds), most) {
        if frontier.breaking.iter().any(|(smaller, _)| within(*smaller, budget)) {
            continue;
        }
        if limits.stop.load(Ordering::Relaxed) {
            frontier.undecided.push((budget, "interrupted".into()));
            continue;
        }
        started(budget);
        frontier.searches += 1;
        match decide(&scenario.clone().with_budget(budget), limits)? {
            Decided::Violated(_, found) => frontier.breaking.push((budget, found.iter().map(|f| f.property).collect())),
            Decided::Proved => frontier.surviving.push(budget),
            // What was seen is what a smaller set allows.
            Decided::UnusedFault => {}
            Decided::Vacuous(why) | Decided::Cut(why) => frontier.undecided.push((budget, why)),
        }
    }
    let all = frontier.surviving.clone();
    frontier.surviving.retain(|one| !all.iter().any(|other| other != one && within(*one, *other)));
    // What survives more faults survives fewer, too.
    frontier.undecided.retain(|(one, _)| !all.iter().any(|other| within(*one, *other)));
    Ok(frontier)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_set_is_there_once_and_small_ones_are_first() {
        let all = budgets(Budget { expiries: 2, crashes: 1, restarts: 2, ..Budget::NONE }, 2);
        // Without crashes 0, 1, 2 expiries; with one crash 0 or 1 expiries, or none and a restart.
        assert_eq!(all.len(), 6, "{all:?}");
        assert!(all.is_sorted_by_key(|budget| total(*budget)));
        assert_eq!(budgets(Budget::NONE, 5), [Budget::NONE]);
    }
}
