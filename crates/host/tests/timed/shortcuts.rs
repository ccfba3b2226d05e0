//! The accidental histories that a check leaves out, each beside a client that can tell.

use std::io::Result;

use overtake_checker::check::Assumption;
use overtake_checker::property::no_program_panics;
use overtake_checker::{Scenario, Verdict, scenario};
use overtake_sim::program::Context;

use super::features::{breaks, replays};
use super::wire::Redis;

/// Asks for `INFO`, and then writes the key that `name` derives from the reply.
fn asks(command: &'static str, name: fn(&str) -> String) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let info = redis.text(command).await?;
        redis.call(&format!("SET {} x", name(&info))).await.map(drop)
    };
    scenario("info").redis().clients(2, client).serializable()
}

fn by_version(info: &str) -> String {
    info.lines().find(|line| line.starts_with("redis_version")).unwrap_or("none").into()
}

fn by_keys(info: &str) -> String {
    format!("item:{}", info.split_once("db0:keys=").and_then(|(_, rest)| rest.split(',').next()).unwrap_or("0"))
}

#[test]
fn info_is_no_step_and_a_pass_says_so() {
    let [greeting, keyspace] = ["INFO", "INFO keyspace"].map(|command| asks(command, by_version).check());
    assert!(matches!((&greeting.verdict, &keyspace.verdict), (Verdict::Proved, Verdict::Proved)));
    assert!(greeting.assumptions().contains(&Assumption::FixedStatistics));
    assert!(!keyspace.assumptions().contains(&Assumption::FixedStatistics));
    assert!(greeting.seen.states < keyspace.seen.states);
}

#[test]
fn a_client_that_reads_the_counters_gets_the_true_ones() {
    let found = breaks(asks("INFO", by_keys));
    assert!(found.trace.steps.iter().any(|step| step.contains("INFO")), "{}", found.trace);
    assert!(replays(&asks("INFO", by_keys), &found.trace));
}

#[test]
fn a_client_that_reacts_only_to_a_third_value_is_caught() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        assert_ne!(by_keys(&redis.text("INFO").await?), "item:1");
        redis.call("INCR n").await.map(drop)
    };
    let picky = || scenario("info").redis().clients(2, client).property(no_program_panics());
    assert!(replays(&picky(), &breaks(picky()).trace));
}

#[test]
fn info_alone_is_a_request() {
    let client = |host: Context| async move { Redis::connect(&host).await?.text("INFO").await.map(drop) };
    scenario("info").redis().clients(1, client).property(no_program_panics()).prove();
}

#[test]
fn a_trace_has_info_as_a_step() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        redis.text("INFO cluster").await?;
        assert_eq!(redis.call("INCR n").await?, "0");
        Result::Ok(())
    };
    let panics = || scenario("info").redis().clients(1, client).property(no_program_panics());
    let trace = breaks(panics()).trace;
    assert!(trace.steps[0].contains("INFO") && replays(&panics(), &trace), "{trace}");
}

#[test]
fn a_client_that_rejects_both_sets_of_counters_is_no_counterexample() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        redis.call("SET k 1").await?;
        assert_eq!(by_keys(&redis.text("INFO").await?), "item:1");
        Result::Ok(())
    };
    scenario("info").redis().clients(1, client).property(no_program_panics()).prove();
}

/// Each client has a heartbeat between 10 and 11 s, and waits for so many seconds before its request.
#[cfg(target_arch = "x86_64")]
fn programs_with_jitter(wait: u64) -> usize {
    use std::hash::{BuildHasher, RandomState};
    use std::time::Duration;

    let client = move |host: Context| async move {
        let heartbeat = Duration::from_millis(10_000 + RandomState::new().hash_one(0) % 1_000);
        tokio::spawn(tokio::time::sleep(heartbeat));
        let mut redis = Redis::connect(&host).await?;
        redis.call("INCR n").await?;
        tokio::time::sleep(Duration::from_secs(wait)).await;
        redis.call("INCR n").await.map(drop)
    };
    let checked = scenario("jitter").redis().clients(2, client).in_processes().property(no_program_panics()).check();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    checked.world.setup().programs.len()
}

#[test]
#[cfg(target_arch = "x86_64")]
fn jitter_matters_only_once_the_clock_reaches_it() {
    assert_eq!((programs_with_jitter(1), programs_with_jitter(20)), (1, 2));
}

#[test]
#[cfg(target_arch = "x86_64")]
fn a_deadline_on_the_wall_clock_is_no_jitter() {
    use std::time::{Duration, SystemTime, UNIX_EPOCH};

    // A run starts at a full ten minutes. Only a late client is still running half a minute later.
    let client = |host: Context| async move {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
        let work = async {
            let mut redis = Redis::connect(&host).await?;
            redis.call("INCR n").await?;
            tokio::time::sleep(Duration::from_secs(20)).await;
            redis.call("INCR n").await.map(drop)
        };
        tokio::time::timeout(Duration::from_secs((630 - now % 600) % 600), work).await.unwrap()
    };
    breaks(scenario("cron").redis().clients(2, client).in_processes().property(no_program_panics()));
}
