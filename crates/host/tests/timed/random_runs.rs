//! The random runs inside a check, and the advice on a check that is too expensive.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::io::Result;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use overtake_checker::finding::shrink::shrink;
use overtake_checker::property::no_program_panics;
use overtake_checker::scenario::Policy;
use overtake_checker::search::Limits;
use overtake_checker::{Checked, Finding, Property, Scenario, Verdict, scenario};
use overtake_sim::program::Context;

use super::features::{breaks, holds, replays, secs};
use super::wire::Redis;

fn with_policy(scenario: Scenario, change: impl FnOnce(&mut Policy)) -> Scenario {
    let mut policy = Policy::default();
    change(&mut policy);
    scenario.with_policy(policy)
}

fn only_searched(scenario: Scenario) -> Scenario {
    with_policy(scenario, |policy| (policy.random_runs_after, policy.instants_budget) = (u64::MAX, 0))
}

fn sampled_first(scenario: Scenario) -> Scenario {
    with_policy(scenario, |policy| (policy.random_runs_after, policy.random_runs) = (0, 90))
}

fn finding(checked: &Checked) -> &Finding {
    let Verdict::Falsified(findings) = &checked.verdict else { panic!("{:?}", checked.verdict) };
    &findings[0]
}

/// Each client counts jobs, which gives it many histories, and then loses an update.
fn jobs(count: usize) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        for _ in 0..count {
            redis.call("INCR jobs").await?;
        }
        let total: u32 = redis.call("GET total").await?.parse().unwrap_or(0);
        redis.call(&format!("SET total {}", total + 1)).await.map(drop)
    };
    scenario("jobs").redis().clients(2, client).serializable()
}

#[test]
fn a_bug_at_the_end_of_long_runs_is_found_early_and_repeats() {
    let [first, second] = [(); 2].map(|()| jobs(12).check());
    assert!(!first.is_shortest(finding(&first)) && first.program_runs < 1_000, "{}", first.program_runs);
    assert_eq!((&finding(&first).trace, first.seen.states), (&finding(&second).trace, second.seen.states));
    assert!(replays(&jobs(12), &finding(&first).trace));
}

#[test]
fn a_small_search_still_gives_the_shortest_counterexample() {
    let checked = jobs(1).check();
    assert!(checked.is_shortest(finding(&checked)));
}

#[test]
fn a_finding_loses_the_faults_that_it_does_not_need() {
    let found = breaks(sampled_first(jobs(2).pauses(1).long_waits(1)));
    assert!(found.taken.iter().all(|it| !it.step.is_fault() && !it.step.is_of_clock()), "{}", found.trace);
}

#[test]
fn an_expensive_shortest_counterexample_is_given_up() {
    let many = jobs(0).with_clients(5);
    let checked = with_policy(many.clone(), |it| (it.shortest_states, it.random_runs_after) = (0, u64::MAX)).check();
    assert!(!checked.is_shortest(finding(&checked)) && replays(&many, &finding(&checked).trace));
}

/// Panics if its request takes between 1 and 20 s. No timer or TTL selects such a length.
fn sensitive_to_a_delay() -> Scenario {
    let client = |host: Context| async move {
        let start = Instant::now();
        Redis::connect(&host).await?.call("INCR n").await?;
        assert!(!(secs(1)..secs(20)).contains(&start.elapsed()));
        Result::Ok(())
    };
    scenario("delay").redis().clients(1, client).property(no_program_panics())
}

#[test]
fn a_pause_has_any_length_in_its_range() {
    holds(only_searched(sensitive_to_a_delay().longest_pause(secs(60))));
    breaks(sampled_first(sensitive_to_a_delay().longest_pause(secs(60))));
    holds(sampled_first(sensitive_to_a_delay().longest_pause(secs(1) / 2)));
}

/// Stores a random number, which the property accepts or not.
fn draws(accepts: impl Fn(String) -> bool + Send + Sync + 'static) -> Scenario {
    let client = |host: Context| async move {
        Redis::connect(&host).await?.call(&format!("SET n {}", RandomState::new().hash_one(0))).await.map(drop)
    };
    let is_accepted = Property::at_rest("it is accepted", "", move |view| {
        if accepts(view.servers().contents().remove(0).1) { Ok(()) } else { Err("another number".into()) }
    });
    scenario("draws").redis().clients(1, client).property(is_accepted.seen_to_fail())
}

#[test]
fn a_finding_in_a_fresh_stream_replays() {
    let searched = Arc::new(Mutex::new(BTreeSet::new()));
    let noting = searched.clone();
    only_searched(draws(move |number| noting.lock().unwrap().insert(number) | true)).prove();
    let known = searched.lock().unwrap().clone();
    let picky = || {
        let known = known.clone();
        draws(move |number| known.contains(&number))
    };
    only_searched(picky()).prove();
    let found = breaks(sampled_first(picky()));
    assert!(found.trace.found_by.ends_with("in random stream 16"), "{}", found.trace);
    assert!(replays(&picky(), &found.trace));
    assert!(!shrink(&picky(), None, &found.trace, &Limits::default()).unwrap().doubts.is_empty());
}

#[track_caller]
fn advice(scenario: Scenario, budget: u64) -> String {
    let checked = with_policy(scenario, |it| (it.required_budget, it.random_runs_after) = (budget, u64::MAX)).check();
    let Verdict::Inconclusive(why) = checked.verdict else { panic!("{:?}", checked.verdict) };
    why
}

/// After a first request, the client sends so many on each of two connections.
pub fn two_tasks(requests: usize) -> impl Fn(Context) -> std::pin::Pin<Box<dyn Future<Output = Result<()>>>> + Copy {
    move |host| {
        Box::pin(async move {
            Redis::connect(&host).await?.call("GET first").await?;
            let task = async |key: &str| {
                let mut redis = Redis::connect(&host).await?;
                for _ in 0..requests {
                    redis.call(&format!("SET {key} x")).await?;
                }
                Result::Ok(())
            };
            futures_util::future::try_join(task("a"), task("b")).await.map(drop)
        })
    }
}

#[test]
fn an_inconclusive_check_names_its_largest_factor() {
    let why = advice(jobs(4).with_clients(3), 500);
    assert!(why.contains("the interleaving of 3 clients") && why.contains("clients(2"), "{why}");
    let tasks = scenario("tasks").redis().clients(1, two_tasks(8)).property(no_program_panics());
    let why = advice(tasks.clone().overtakes(8), 1_000);
    assert!(why.contains("the order of a client's own requests") && why.contains("`.overtakes("), "{why}");
    let why = advice(tasks.connection_losses(2).may_fail(), 200);
    assert!(
        why.contains("the largest factor is connection losses") && why.contains("`.connection_losses(1)`"),
        "{why}"
    );
}
