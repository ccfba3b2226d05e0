//! Programs that can tell whether time passes between their requests.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::Result;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use overtake_checker::finding::shrink::shrink;
use overtake_checker::property::no_program_panics;
use overtake_checker::search::Limits;
use overtake_checker::{Coverage, Scenario, Trace, scenario};
use overtake_sim::program::Context;

use super::features::{breaks, holds, replays};
use super::wire::Redis;

const DAY: u64 = 86_400_000;

/// Whose clock a program reads.
#[derive(Clone, Copy)]
enum Clock {
    Own,
    OfRedis,
}

impl Clock {
    /// The Unix time in milliseconds.
    async fn now(self, redis: &mut Redis) -> Result<u64> {
        if let Self::Own = self {
            return Ok(SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as u64);
        }
        let script = "return(redis.call('TIME')[1]*1000+math.floor(redis.call('TIME')[2]/1000))";
        number(redis, &format!("EVAL {script} 0")).await
    }
}

async fn number(redis: &mut Redis, command: &str) -> Result<u64> {
    Ok(redis.call(command).await?.parse().unwrap_or(0))
}

fn says(coverage: &Coverage, words: &str) -> bool {
    coverage.lines().iter().any(|line| line.contains(words))
}

/// Mirrors a note if its stamp is no older than the last look, less an overlap in milliseconds.
async fn mirror(host: Context, clock: Clock, overlap: u64) -> Result<Redis> {
    let mut redis = Redis::connect(&host).await?;
    let now = clock.now(&mut redis).await?;
    let (last_look, stamp) = (number(&mut redis, "GET looked").await?, number(&mut redis, "GET note").await?);
    if stamp > 0 && stamp + overlap >= last_look {
        redis.call("SET mirrored 1").await?;
    }
    redis.call(&format!("SET looked {now}")).await?;
    Ok(redis)
}

/// A note can arrive with a stamp from before the last look, and is then never mirrored.
fn notes(clock: Clock, overlap: u64) -> Scenario {
    let writer = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let now = clock.now(&mut redis).await?;
        redis.call(&format!("SET note {now}")).await.map(drop)
    };
    let catches_up = move |host: Context| async move {
        assert_eq!(mirror(host, clock, overlap).await?.call("GET mirrored").await?, "1");
        Result::Ok(())
    };
    let reader = move |host| async move { mirror(host, clock, overlap).await.map(drop) };
    scenario("notes").redis().clients(1, writer).clients(1, reader).final_check(catches_up)
}

#[test]
fn a_stamp_that_is_stale_when_it_is_written_is_found() {
    for clock in [Clock::Own, Clock::OfRedis] {
        let trace = breaks(notes(clock, 0)).trace;
        assert!(trace.found_by.ends_with("where each request takes 1 ms"), "{trace}");
        assert!(!replays(&notes(clock, 0), &Trace { found_by: String::new(), ..trace }), "it needs the ticks");
        assert!(says(&holds(notes(clock, 60_000)), "further runs, each request took 1 ms"));
    }
}

#[test]
fn a_trace_keeps_its_ticks_when_it_is_shrunk() {
    let buggy = notes(Clock::Own, 0);
    let shrunk = shrink(&buggy, None, &breaks(buggy.clone()).trace, &Limits::default()).unwrap();
    assert!(replays(&buggy, &shrunk.finding.trace), "{}", shrunk.finding.trace);
}

/// Clients add to a total, and may use the time of its last change as its version.
fn versioned_by_time(clients: usize, clock: Clock, compares: bool) -> Scenario {
    let setup = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let now = clock.now(&mut redis).await?;
        redis.call(&format!("MSET total 0 changed {now}")).await.map(drop)
    };
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let is_stale = if compares { "redis.call('GET','changed')~=ARGV[1]" } else { "false" };
        let swap = format!("return({is_stale})and(0)or(redis.call('MSET','total',ARGV[2],'changed',ARGV[3]))");
        loop {
            let (seen, total) = (number(&mut redis, "GET changed").await?, number(&mut redis, "GET total").await?);
            let now = clock.now(&mut redis).await?;
            if redis.call(&format!("EVAL {swap} 0 {seen} {} {now}", total + 1)).await? == "OK" {
                return Result::Ok(());
            }
        }
    };
    scenario("total").redis().setup(setup).clients(clients, client).serializable()
}

#[test]
fn a_time_is_a_good_version() {
    for clock in [Clock::Own, Clock::OfRedis] {
        assert!(says(&holds(versioned_by_time(2, clock, true)), "each change of a server takes 1 ms"));
        let trace = breaks(versioned_by_time(2, clock, false)).trace;
        assert!(trace.found_by.is_empty(), "a lost update needs no ticks: {trace}");
    }
}

#[test]
fn a_time_differs_from_that_of_the_last_client_too() {
    holds(versioned_by_time(3, Clock::Own, true).long_waits(0));
}

#[test]
fn concurrent_clients_can_still_read_the_same_millisecond() {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        redis.call("INCR orders").await?;
        let id = Clock::Own.now(&mut redis).await?;
        assert_eq!(redis.call(&format!("SETNX order:{id} x")).await?, "1");
        Result::Ok(())
    };
    breaks(scenario("ids").redis().clients(2, client).property(no_program_panics()));
}

#[test]
fn a_lost_update_that_only_a_later_time_reaches_is_found() {
    let setup = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let now = Clock::Own.now(&mut redis).await?;
        redis.call(&format!("SET opens {now}")).await.map(drop)
    };
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        redis.call("INCR visits").await?;
        if number(&mut redis, "GET opens").await? < Clock::Own.now(&mut redis).await? {
            let sold = number(&mut redis, "GET sold").await?;
            redis.call(&format!("SET sold {}", sold + 1)).await?;
        }
        Result::Ok(())
    };
    breaks(scenario("sale").redis().setup(setup).clients(2, client).serializable());
}

#[test]
fn ticks_neither_change_the_date_nor_make_a_duration_a_difference() {
    async fn today(redis: &mut Redis) -> Result<String> {
        Ok(format!("calls:{}", Clock::Own.now(redis).await? / DAY))
    }
    let setup = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let key = today(&mut redis).await?;
        redis.call(&format!("SET {key} 10")).await.map(drop)
    };
    let client = |host: Context| async move {
        let (mut redis, start) = (Redis::connect(&host).await?, Instant::now());
        let key = today(&mut redis).await?;
        assert!(number(&mut redis, &format!("INCR {key}")).await? > 10);
        redis.call(&format!("INCRBY busy {}", start.elapsed().as_millis())).await.map(drop)
    };
    let calls = scenario("calls").redis().setup(setup).clients(2, client).serializable();
    assert!(says(&holds(calls.property(no_program_panics())), "further runs"));
}

#[test]
fn the_level_of_a_token_bucket_is_no_difference() {
    let refill = "redis.call('INCRBY','level',ARGV[1]-(redis.call('GETSET','filled',ARGV[1])or(ARGV[1])))";
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        redis.call("INCR visits").await?;
        let now = Clock::Own.now(&mut redis).await?;
        if number(&mut redis, &format!("EVAL return({refill}) 0 {now}")).await? > 0 {
            redis.call("GET page").await?;
        }
        redis.call("GET footer").await.map(drop)
    };
    assert!(says(&holds(scenario("bucket").redis().clients(2, client).serializable()), "further runs"));
}

#[test]
fn ticks_do_not_refute_a_forked_chain_of_hashes_of_the_time() {
    let client = |host: Context| async move {
        let (mut redis, mut hasher) = (Redis::connect(&host).await?, DefaultHasher::new());
        let last = redis.call("LINDEX log -1").await?;
        let previous = last.rsplit(':').next().unwrap();
        (previous, Clock::Own.now(&mut redis).await?).hash(&mut hasher);
        redis.call(&format!("RPUSH log login:{previous}:h{:016x}", hasher.finish())).await.map(drop)
    };
    let setup = async |host: Context| Redis::connect(&host).await?.call("RPUSH log h0123456789abcdef").await.map(drop);
    breaks(scenario("chain").redis().setup(setup).clients(2, client).serializable());
}

#[test]
fn a_write_takes_a_time_that_can_be_divided_by() {
    let client = |host: Context| async move {
        let start = Instant::now();
        Redis::connect(&host).await?.call("INCR n").await?;
        assert!(1000 / start.elapsed().as_millis() > 0);
        Result::Ok(())
    };
    holds(scenario("rate").redis().clients(2, client).property(no_program_panics()));
}

#[test]
fn a_client_that_cannot_tell_the_time_gets_no_ticks() {
    let client = |host: Context| async move { Redis::connect(&host).await?.call("SET k v PX 5000").await.map(drop) };
    assert!(!says(&holds(scenario("plain").redis().clients(2, client).serializable()), "1 ms"));
}
