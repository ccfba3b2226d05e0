//! Margins of locks whose arithmetic is known.

use std::time::Duration;

use overtake_checker::margin::{Margin, margins};
use overtake_checker::property::no_program_fails;
use overtake_checker::{Options, Scenario, scenario};
use overtake_sim::program::Context;

use super::features::{lease, replays, secs, stamped_lease};
use super::program::one_holder;
use super::wire::{Redis, ZooKeeper};

fn millis(margin: &Margin) -> (Option<u128>, Option<u128>) {
    assert!(margin.undecided.is_none(), "{margin}");
    let [survived, broken] = [&margin.survived, &margin.broken].map(|it| it.as_ref().map(|it| it.length.as_millis()));
    (survived, broken)
}

/// A lease of 30 s that is renewed every 10 s while the holder works.
fn watchdog() -> Scenario {
    let client = |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        if redis.call("SET lock x NX PX 30000").await? == "nil" {
            return Ok(());
        }
        host.mark("holds");
        let mut work = std::pin::pin!(host.work("work"));
        while tokio::time::timeout(secs(10), &mut work).await.is_err() {
            redis.call("PEXPIRE lock 30000").await?;
        }
        host.unmark("holds");
        redis.call("DEL lock").await.map(drop)
    };
    scenario("watchdog").redis().clients(2, client).property(one_holder())
}

#[test]
fn a_watchdog_survives_its_lease_less_one_period() {
    let found = watchdog().margin();
    assert_eq!(found.pause.to_string(), "broken by one pause of 20.001 s; nothing found at 20 s");
    assert_eq!(found.work.to_string(), "nothing found with work() of 120 s");
    assert!(replays(&watchdog(), &found.pause.counterexample().unwrap().trace));
    found.pause.assert_at_least(secs(20));
}

#[test]
fn work_and_a_pause_add_up_against_a_fixed_lease() {
    let found = lease(30_000).key_expiries(1).margin();
    assert_eq!(millis(&found.work), (Some(30_000), Some(30_001)));
    assert_eq!(millis(&found.pause), (Some(30_000), Some(30_001)));
    assert_eq!(millis(&lease(30_000).longest_work(secs(12)).margin().pause), (Some(18_000), Some(18_001)));
}

#[test]
fn skew_shortens_a_lease_that_is_a_timestamp() {
    let skew = stamped_lease().longest_work(secs(4)).margin().skew;
    assert_eq!(millis(&skew), (Some(6_000), Some(6_001)));
}

#[test]
#[should_panic = "not shown to survive one pause of 31 s: broken by one pause of 30.001 s"]
fn a_test_can_demand_a_margin() {
    lease(30_000).margin().pause.assert_at_least(Duration::from_secs(31));
}

#[test]
fn a_model_has_no_margin() {
    let model = scenario("model").clients(2, |_: Context| async {}).property(one_holder());
    assert!(margins(&model, &Options::default()).unwrap_err().contains("its clients are models"));
}

#[test]
fn the_longest_gap_between_heartbeats_decides() {
    let client = |host: Context| async move {
        let mut zookeeper = ZooKeeper::connect(&host, secs(10)).await?;
        zookeeper.create_ephemeral("/lock").await?;
        for gap in [1, 1, 4, 1] {
            tokio::time::sleep(secs(gap)).await;
            zookeeper.ping().await?;
        }
        zookeeper.delete("/lock").await.map(drop)
    };
    let session = scenario("heartbeats").zookeeper().clients(1, client).property(no_program_fails());
    assert_eq!(millis(&session.margin().pause), (Some(6_000), Some(6_001)));
}
