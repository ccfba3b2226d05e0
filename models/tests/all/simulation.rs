//! Simulated runs: what they find can be replayed, and virtual time keeps the rules of timers and stores.

use std::ops::Range;
use std::time::Duration;

use futures_util::future::{Either, select};
use overtake_checker::finding::replay::{judge, replay};
use overtake_checker::simulation::{Execution, Monitor, Run, Timing, in_time, random_walk};
use overtake_models::{Expected, Scenario, all, scenario};
use overtake_recipes::client::stores::HashTableClient as _;
use overtake_recipes::client::stores::dht::Expiration;
use overtake_recipes::{AddWatchMode, DataEnvironment, Environment, StoreError, Watch, ZkError, ZooKeeper};
use overtake_sim::program::Context;
use overtake_sim::stores::HashTable;
use overtake_sim::time::duration::{MILLISECOND, SECOND};
use overtake_sim::time::{Distribution, Rng};
use overtake_sim::world::{Engine, Reductions, World};

fn runs(scenario: &Scenario, world: &World, numbers: Range<u64>) -> Vec<Run> {
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
    let seed = |number| Rng::new(1).fork(number).next_u64();
    numbers.map(|number| random_walk(Execution::new(&mut engine, &mut monitor), seed(number))).collect()
}

#[test]
fn whatever_violates_can_be_replayed() {
    let mut found = 0;
    let broken = all().into_iter().filter(|s| matches!(s.expected(), Expected::Falsified(_)));
    for scenario in broken.step_by(8) {
        let world = scenario.world().unwrap();
        let runs = runs(&scenario, &world, 0..50);
        let Some(run) = runs.iter().find(|run| run.violated.is_some()) else { continue };
        let property = &scenario.all_properties()[run.violated.unwrap()];
        let fresh = scenario.world().unwrap();
        let taken =
            replay(&fresh, &run.describe(&world)).unwrap_or_else(|stale| panic!("{}: {stale:?}", scenario.name()));
        assert!(judge(&fresh, &taken, 0, property).is_some(), "{}: {:?}", scenario.name(), property.name);
        found += 1;
    }
    assert!(found > 10, "{found}");
}

/// One run in virtual time, on a network of a millisecond each way: its steps with their moments in milliseconds.
fn simulate(scenario: &Scenario, work: u64) -> Vec<(u64, String)> {
    let [latency, work] = [MILLISECOND, work].map(Distribution::Constant);
    let timing = Timing { latency, work, ..Timing::default() };
    let world = scenario.world().unwrap();
    let run = {
        let mut engine = Engine::new(&world, Reductions::NONE);
        let mut monitor = Monitor::new(&mut engine, scenario.all_properties());
        in_time(Execution::new(&mut engine, &mut monitor), &timing, 1, &[])
    };
    assert!(world.error().is_none() && run.moments.is_sorted(), "{:?}", world.error());
    let moments = run.moments.iter().map(|moment| moment / MILLISECOND);
    moments.zip(run.describe(&world)).collect()
}

const VALUE: &str = "/value";

/// Waits for a change of the value for five seconds, and again from the beginning after each change.
async fn waits(ctx: Context) -> Result<(), ZkError> {
    let mut watch = ctx.zookeeper().add_watch(VALUE, AddWatchMode::Persistent).await?;
    loop {
        let changed = std::pin::pin!(watch.next());
        let timer = std::pin::pin!(ctx.sleep(Duration::from_secs(5)));
        if let Either::Right(_) = select(changed, timer).await {
            return Ok(());
        }
    }
}

async fn changes(ctx: Context) -> Result<(), ZkError> {
    for _ in 0..3 {
        ctx.work("think").await;
        ctx.zookeeper().set_data(VALUE, b"new", None).await?;
    }
    Ok(())
}

/// A timer that is dropped and set again in one step starts from the beginning; others run on whatever happens.
#[test]
fn timers_take_their_time() {
    let scenario = scenario("waits").node(VALUE).client("waiter", waits).client("writer", changes).timed();
    let steps = simulate(&scenario, 3 * SECOND);
    // The waiter hears of changes at 3.002 s, 6.004 s and 9.006 s.
    let timers: Vec<_> = steps.iter().filter(|(_, step)| step.contains("timer runs out")).collect();
    assert_eq!(timers, [&(14_006, "waiter: timer runs out".into())], "{steps:#?}");
}

/// Puts a lock that expires after 30 ms, and touches it after 10 ms or only looks at it.
async fn keeps_a_lock(ctx: Context, touches: bool) -> Result<(), StoreError> {
    let (dht, lease) = (ctx.hash_table(), Expiration::After(Duration::from_millis(30)));
    dht.put("lock", 1.into(), lease).await?;
    ctx.work("work").await;
    if touches {
        dht.touch("lock", lease).await?;
    } else {
        dht.get("lock").await?;
    }
    ctx.sleep(Duration::from_millis(60)).await;
    Ok(())
}

#[test]
fn an_item_expires_its_duration_after_it_was_last_touched() {
    for (touches, expected) in [(false, 31), (true, 43)] {
        let lease = scenario("lease").client("a", move |ctx| keeps_a_lock(ctx, touches)).hash_table(HashTable::seed(1));
        let steps = simulate(&lease.key_expiries(3).timed(), 10 * MILLISECOND);
        let expiry = steps.iter().find(|(_, step)| step.contains("expires")).unwrap_or_else(|| panic!("{steps:#?}"));
        assert_eq!(expiry.0, expected, "{steps:#?}");
    }
}
