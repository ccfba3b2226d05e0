//! Linearizability of the calls to Redis.

use std::io::Result;
use std::time::Duration;

use overtake_checker::{Scenario, Verdict, scenario};
use overtake_models::properties::linearizable;
use overtake_sim::program::Context;

use crate::wire::Redis;

const LINEARIZABLE: &str = "calls are linearizable";

/// Each client sends the commands in order, and goes on with a new connection after an error.
fn sending(clients: usize, commands: &'static [&'static str]) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        for command in commands {
            if let Some(seconds) = command.strip_prefix("sleep ") {
                tokio::time::sleep(Duration::from_secs(seconds.parse().unwrap())).await;
                continue;
            }
            if redis.call(command).await.is_err() {
                redis = Redis::connect(&host).await?;
            }
        }
        Result::Ok(())
    };
    scenario("calls").redis().clients(clients, client).property(linearizable())
}

#[test]
fn a_failover_costs_linearizability() {
    let counter = sending(1, &["INCR count", "INCR count", "GET count"]);
    counter.prove();
    let finding = counter.failovers(1).falsify(LINEARIZABLE);
    assert!(finding.because.contains("no order explains the calls on Redis"), "{}", finding.because);
}

#[test]
fn transactions_and_blocking_commands_are_linearizable() {
    sending(2, &["WATCH count", "MULTI", "INCR count", "EXEC"]).prove();
    sending(2, &["BLPOP jobs 1", "RPUSH jobs a"]).prove();
}

#[test]
fn a_lost_reply_or_the_clock_is_no_violation() {
    sending(1, &["INCR count", "GET count"]).connection_losses(1).prove();
    let checked = sending(2, &["SET key 1 EX 1000", "PTTL key", "TIME"]).check();
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    assert!(checked.assumptions().iter().any(|it| it.to_string().contains("replies that depend on the clock")));
}

/// The clock skips a poll that changes nothing, unless calls are recorded.
#[test]
fn every_poll_is_in_the_history() {
    let misses = &["SET key 1 EX 1", "sleep 2", "GET other", "sleep 1", "GET key", "sleep 1"];
    sending(1, misses).pauses(0).falsify(LINEARIZABLE);
    sending(1, &["BLPOP jobs 1", "BLPOP jobs 1", "sleep 1", "SET key 1"]).pauses(0).prove();
}

#[test]
fn an_effect_that_depends_on_the_clock_is_refused() {
    let why = overtake_checker::check(&sending(1, &["XADD log * a 1"]), &Default::default()).unwrap_err();
    assert!(why.contains("linearizable() does not support XADD"), "{why}");
}
