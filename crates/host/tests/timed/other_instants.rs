//! Waits that must end between two times which only the client knows.

use std::ops::Range;
use std::time::Instant;

use overtake_checker::property::no_program_panics;
use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;

use super::features::{breaks, holds, secs};
use super::wire::Redis;

/// A client that mishandles a read, and perhaps some work, that together take so many milliseconds.
fn mishandles(millis: Range<u128>, works: bool) -> Scenario {
    let Range { start: soft, end: hard } = millis;
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        redis.call("INCR begun").await?;
        let start = Instant::now();
        redis.call("GET quote").await?;
        if works {
            host.work("price").await;
        }
        assert!(!(soft..hard).contains(&start.elapsed().as_millis()));
        redis.call("INCR done").await.map(drop)
    };
    scenario("quote").redis().clients(2, client).property(no_program_panics())
}

#[test]
fn a_cheap_check_tries_pauses_of_every_order_of_magnitude() {
    for millis in [300..600, 5_000..10_000, 40_000..80_000] {
        let trace = breaks(mishandles(millis, false).pauses(1)).trace;
        assert!(trace.steps.iter().any(|step| step.contains("resumes after")), "{trace}");
    }
}

#[test]
fn it_tries_work_that_ends_before_the_first_probe() {
    breaks(mishandles(200..700, true).longest_work(secs(20)));
}

#[test]
fn a_pass_says_so_and_keeps_to_its_bounds() {
    let coverage = holds(mishandles(5_000..10_000, false).longest_pause(secs(4)));
    assert!(coverage.lines().iter().any(|line| line.ends_with("selected instants; random runs tried others")));
}
