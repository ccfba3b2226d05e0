//! The bound on preemptions against [`every_order`](super::every_order), and the cheap schedules that come first.

use std::collections::BTreeSet;
use std::io::Result;
use std::sync::{Arc, Mutex};

use overtake_checker::property::no_program_panics;
use overtake_checker::scenario::Policy;
use overtake_checker::{Checked, Property, Scenario, Verdict, scenario};
use overtake_sim::program::Context;
use overtake_sim::world::View;

use super::counters::{Client, Counters, Op};
use super::every_order::{Outcome, outcomes};
use super::features::{breaks, holds, lease, replays, secs};
use super::tally::{Judgement, catches, compare};
use super::wire::Redis;

const LOST: &str = "an outcome within the bound is missing";
const ADDED: &str = "an outcome needs more preemptions";

fn with_policy(scenario: Scenario, change: impl FnOnce(&mut Policy)) -> Scenario {
    let mut policy = Policy::default();
    change(&mut policy);
    scenario.with_policy(policy)
}

fn as_long(scenario: Scenario) -> Scenario {
    with_policy(scenario, |policy| policy.long_grid_of_closures = 0)
}

fn outcome(view: &View<'_>) -> Outcome {
    let number = |text: &str| text.trim_matches('"').parse::<i64>().unwrap();
    let contents = view.servers().contents();
    let counters = [0, 1].map(|at| number(&contents[at].1));
    let results = view.clients().map(|client| client.output()?.results.first().map(|it| number(it)));
    (counters, results.collect())
}

fn searched(scenario: Scenario) -> BTreeSet<Outcome> {
    let seen = Arc::new(Mutex::new(BTreeSet::new()));
    let collected = seen.clone();
    let collect = Property::at_rest("outcomes", "", move |view| {
        collected.lock().unwrap().insert(outcome(view));
        Ok(())
    });
    holds(scenario.ignoring_results().property(collect.seen_to_fail()));
    std::mem::take(&mut seen.lock().unwrap())
}

/// The checker searches with `bound`, and the interpreter with `claimed`.
fn judge(program: &Counters, bound: u8, claimed: u8, is_long: bool) -> Judgement {
    let scenario = program.without_properties().preemptions(bound);
    let found = searched(if is_long { as_long(scenario) } else { scenario });
    let expected = outcomes(program, Some(claimed));
    match () {
        () if !expected.is_subset(&found) => Judgement::Wrong(LOST),
        () if expected != found => Judgement::Wrong(ADDED),
        () if expected == outcomes(program, None) => Judgement::Right("all outcomes"),
        () => Judgement::Right("fewer outcomes"),
    }
}

#[test]
fn a_bounded_search_has_exactly_the_outcomes_within_its_bound() {
    for (clients, count) in [(2, 24), (3, 6)] {
        compare(&format!("preemptions, {clients} clients"), count, &["all outcomes", "fewer outcomes"], |seed| {
            let (program, bound) = (Counters::random(clients, true, seed), (seed % 3) as u8);
            (judge(&program, bound, bound, seed % 2 == 0), format!("{bound} preemptions of {program:?}"))
        });
    }
}

#[test]
fn a_wrong_count_is_caught() {
    let judge = |seed, bound, claimed| Some(judge(&Counters::random(2, true, seed), bound, claimed, true));
    catches("a free switch counts", LOST, |seed| judge(seed, 0, 1));
    catches("a preemption is free", ADDED, |seed| judge(seed, 2, 1));
}

fn two_long_clients(ops: [&[Op]; 2]) -> Scenario {
    let client = |ops: &[Op]| Client { ops: [&[Op::HarmlessReads(12)], ops].concat(), declares: false };
    Counters { clients: ops.map(client).into(), keys: ["x", "y"], offset: 0, constant_result: None }.scenario()
}

fn stages(checked: &Checked) -> Vec<&'static str> {
    checked.log().iter().filter(|entry| entry.nesting == 2).map(|entry| entry.stage).collect()
}

#[track_caller]
fn assert_found_by(scenario: &Scenario, stage: &str) -> Checked {
    let checked = scenario.check();
    let Verdict::Falsified(findings) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    assert!(replays(scenario, &findings[0].trace), "{}", findings[0].trace);
    assert_eq!(stages(&checked).last(), Some(&stage));
    assert_eq!(checked.is_shortest(&findings[0]), stage == "prompt");
    checked
}

const UPDATE: &[Op] = &[Op::Read(0), Op::Write(0, 1)];

#[test]
fn equal_clients_race_in_lockstep() {
    let exhaustive = assert_found_by(&two_long_clients([UPDATE; 2]), "prompt");
    let cheap = assert_found_by(&as_long(two_long_clients([UPDATE; 2])), "lockstep");
    assert!(2 * cheap.seen.states < exhaustive.seen.states, "{:?} {:?}", cheap.seen, exhaustive.seen);
}

#[test]
fn a_race_at_different_positions_needs_one_preemption() {
    let later = [&[Op::HarmlessReads(4)], UPDATE].concat();
    assert_found_by(&as_long(two_long_clients([UPDATE, &later])), "one preemption");
}

/// Fails only in the order a, b, a, b of the increments. The second client is too late for lockstep.
fn alternation() -> Scenario {
    let client = |reads| {
        move |host: Context| async move {
            let mut redis = Redis::connect(&host).await?;
            for _ in 0..reads {
                redis.call("GET setting").await?;
            }
            let seen = [redis.call("INCR n").await?, redis.call("INCR n").await?];
            assert_ne!(seen, ["2", "4"]);
            Result::Ok(())
        }
    };
    scenario("alternation").redis().client("a", client(0)).client("b", client(4)).property(no_program_panics())
}

#[test]
fn the_default_stays_exhaustive_and_a_bounded_pass_says_so() {
    assert_found_by(&as_long(alternation()), "prompt");
    let coverage = holds(alternation().preemptions(1));
    assert_eq!(coverage.reservation().as_deref(), Some("only with at most 1 preemption"));
    assert!(coverage.preemptions == Some(1) && !coverage.is_exhaustive, "{coverage:?}");
    assert!(breaks(alternation().preemptions(2)).trace.found_by.ends_with("--preemptions 2"));
    assert!(matches!(alternation().preemptions(1).strict().check().verdict, Verdict::Inconclusive(_)));
}

#[test]
fn a_check_without_a_verdict_names_the_bound_that_it_has_covered() {
    let atomic = || two_long_clients([&[Op::Increment(0)], &[Op::Increment(0), Op::Increment(1)]]);
    let why = |long_grid| {
        let scenario = with_policy(atomic(), |it| (it.long_grid_of_closures, it.required_budget) = (long_grid, 1));
        scenario.check().verdict.why().expect("the budget is spent").to_owned()
    };
    let covered = why(0);
    assert!(covered.contains("the search with at most 1 preemption was complete"), "{covered}");
    assert!(covered.contains(".preemptions(1)"), "{covered}");
    assert!(!why(u64::MAX).contains("preemption"));
    holds(as_long(atomic().preemptions(1)));
}

#[test]
fn a_late_start_counts_and_a_switch_during_work_is_free() {
    let outlasted = || lease(1_000).longest_work(secs(2));
    breaks(outlasted().preemptions(1));
    assert!(holds(outlasted().preemptions(0)).lines().contains(&"0 late starts".into()));
}

#[test]
fn faults_are_injected_within_the_bound() {
    breaks(lease(1_000).key_expiries(1).preemptions(0));
    breaks(as_long(lease(1_000).pauses(1).preemptions(1)));
}
