//! The log of a check says which stages ran, and which budget has ended the search.

use std::io::Result;

use overtake_checker::check::LogEntry;
use overtake_checker::scenario::Policy;
use overtake_checker::{Checked, Scenario, Verdict, scenario};
use overtake_sim::program::Context;

use super::wire::Redis;

async fn increment(host: Context) -> Result<()> {
    Redis::connect(&host).await?.call("INCR total").await.map(drop)
}

/// With three clients, a second one can start late too, so a stage follows the default bounds.
fn counter(change: impl FnOnce(&mut Policy)) -> Scenario {
    let mut policy = Policy::default();
    change(&mut policy);
    scenario("counter").redis().clients(3, increment).serializable().with_policy(policy)
}

fn entry<'a>(checked: &'a Checked, stage: &str) -> &'a LogEntry {
    checked.log().iter().find(|entry| entry.stage == stage).unwrap_or_else(|| panic!("{:#?}", checked.log()))
}

fn long_waits(checked: &Checked) -> u8 {
    checked.coverage.as_ref().expect("the check passes").long_waits
}

#[test]
fn a_cheap_pass_runs_its_stages_in_this_order() {
    let checked = counter(|_| {}).check();
    let stages: Vec<_> = checked.log().iter().map(|entry| (entry.nesting, entry.stage)).collect();
    let expected = [
        (0, "clients alone"),
        (0, "search"),
        (1, "levels"),
        (2, "prompt"),
        (2, "default bounds"),
        (2, "more long waits"),
        (2, "moving clock"),
        (2, "conclusion"),
    ];
    assert_eq!(stages, expected);
    let of_levels: u64 = checked.log().iter().filter(|entry| entry.nesting == 2).map(|entry| entry.cost).sum();
    assert!(of_levels > 0 && of_levels == entry(&checked, "search").cost, "{:#?}", checked.log());
    assert_eq!(long_waits(&checked), 2);
}

#[test]
fn a_closed_gate_names_its_bound() {
    let checked = counter(|policy| policy.stage_budget = 1).check();
    let skipped = entry(&checked, "more long waits");
    assert!(skipped.is_skipped && skipped.cost == 0, "{skipped:?}");
    assert_eq!(skipped.budget.map(|budget| (budget.name, budget.amount)), Some(("stage_budget", 1)));
    assert_eq!(long_waits(&checked), 1);
}

#[test]
fn a_required_level_over_its_budget_is_the_last_stage() {
    let checked = counter(|policy| policy.required_budget = 1).check();
    assert!(matches!(checked.verdict, Verdict::Inconclusive(_)), "{:?}", checked.verdict);
    let last = checked.log().last().unwrap();
    assert_eq!((last.stage, last.budget.map(|budget| budget.name)), ("prompt", Some("required_budget")));
    assert!(last.outcome.starts_with("over budget"), "{last:?}");
}
