//! Stored traces of production code keep guarding while that code changes.

mod hunts;
mod programs;

use overtake_checker::finding::corpus::{Replayed, guard, guard_with, is_repaired, replay};
use overtake_checker::{Options, Scenario, Trace, scenario};
use overtake_sim::program::Context;
use programs::{ONE_WINNER, Service, with_one_winner};
use redis::AsyncCommands;

fn frozen(server: &str) -> Trace {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/compat/95dcd2ce/traces/production");
    Trace::read(format!("{folder}/{server}.trace")).unwrap()
}

#[track_caller]
fn assert_violates(scenario: Scenario, trace: &Trace) {
    match replay(&[scenario], trace).unwrap() {
        Replayed::Violates(_) => {}
        Replayed::Stale(stale) => panic!("{stale:?} in\n{trace}"),
        _ => panic!("the steps no longer show the violation:\n{trace}"),
    }
}

#[test]
fn traces_written_by_95dcd2ce_replay() {
    assert_violates(Service::ORIGINAL.scenario(), &frozen("redis"));
    assert_violates(programs::zookeeper(), &frozen("zookeeper"));
    assert_violates(programs::memcached(), &frozen("memcached"));
}

#[test]
fn a_renamed_key_does_not_make_a_trace_stale() {
    assert_violates(Service { key: "v2:owner", ..Service::ORIGINAL }.scenario(), &frozen("redis"));
}

#[test]
fn the_same_bug_behind_a_pool_fails_the_guard() {
    let pooled = Service { pooled: true, ..Service::ORIGINAL };
    let trace = frozen("redis");
    let replayed = replay(&[pooled.scenario()], &trace).unwrap();
    assert!(matches!(replayed, Replayed::Stale(_)));
    assert!(is_repaired(&replayed, &trace).is_err());

    let message = guard(&[pooled.scenario()], &trace).unwrap_err();
    assert!(message.starts_with("stale: step 1 ") && message.contains("2 clients have won"), "{message}");
    assert_violates(pooled.scenario(), &message.parse().expect("the message contains the new trace"));
}

#[test]
fn the_fix_passes_the_guard_only_by_a_proof() {
    let fixed = [Service { pooled: true, atomic: true, ..Service::ORIGINAL }.scenario()];
    assert_eq!(guard(&fixed, &frozen("redis")), Ok(()));

    let mut options = Options::default();
    options.limits.states = Some(1);
    let message = guard_with(&fixed, &frozen("redis"), &options).unwrap_err();
    assert!(message.contains("inconclusive"), "{message}");
}

/// Both clients win only if each draws a number with the given bit set.
fn lottery(bit: u32) -> Scenario {
    with_one_winner(scenario("a lottery").redis().clients(2, move |host: Context| async move {
        let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
        let number = getrandom::u32().expect("a random number");
        let () = redis.set("ticket", number % 1000).await?;
        if number >> bit & 1 == 1 {
            host.mark("wins");
        }
        Ok::<_, redis::RedisError>(())
    }))
}

/// The search tries several streams of random numbers, and a trace does not say in which one it was found.
#[test]
fn a_trace_that_depends_on_random_numbers_replays_in_a_fresh_scenario() {
    let mut found = 0;
    for bit in 0..12 {
        if let overtake_checker::Verdict::Falsified(findings) = lottery(bit).check().verdict {
            assert_eq!(findings[0].property, ONE_WINNER);
            assert_violates(lottery(bit), &findings[0].trace);
            found += 1;
        }
    }
    assert!(found >= 4, "{found}");
}
