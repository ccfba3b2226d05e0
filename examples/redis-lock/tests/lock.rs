//! What a lock in Redis promises, and what it does not.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::time::Duration;

use overtake::{Context, Scenario, property, scenario};
use redis::{AsyncCommands, RedisResult};
use redis_lock_example::{Lock, write};

async fn works(host: Context, at_once: bool) -> RedisResult<()> {
    let lock = Lock::acquire(&host.redis_url(), "lock").await?;
    host.mark("holds");
    host.work("work").await;
    host.unmark("holds");
    if at_once { lock.release().await } else { lock.release_in_two_steps().await }
}

#[test]
fn one_at_a_time_while_nothing_fails() {
    let two = scenario("a lock in Redis").redis().clients(2, |host| works(host, true));
    two.properties(property::lock()).property(property::everybody_ends()).prove();
}

#[test]
fn a_pause_must_be_shorter_than_the_lease() {
    let two = scenario("a lock and a pause").redis().clients(2, |host| works(host, true)).properties(property::lock());
    let margins = two.may_fail().margin();
    println!("{margins}");
    margins.pause.assert_at_least(Duration::from_secs(30));
    assert!(margins.pause.counterexample().is_some());
}

#[test]
fn two_hold_it_when_its_key_expires_too_soon() {
    let two = scenario("a lock that expires").redis().clients(2, |host| works(host, true)).key_expiries(1);
    two.properties(property::lock()).falsify("at most one live holder");
}

/// Two write a document under the lock, each its own name, and the key of one may expire too soon.
fn document(compares: bool) -> Scenario {
    let two = scenario("a document under the lock").redis().key_expiries(1).clients(2, move |host| async move {
        let (lock, number) = Lock::acquire_numbered(&host.redis_url(), "lock").await?;
        let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
        if !compares {
            let () = redis.set("document", number).await?;
        } else if !write(&mut redis, "document", &number.to_string(), number).await? {
            return Ok(());
        }
        host.mark_with("wrote", &number.to_string());
        lock.release().await
    });
    two.always(LATER, |world| {
        let last = world.redis("document").map_or(0, |number| number.parse().expect("a number"));
        let written = world.clients().filter_map(|client| client.shown("wrote")?.parse::<u64>().ok()).max();
        if written.unwrap_or(0) <= last { Ok(()) } else { Err(format!("holder {last} has written over a later one")) }
    })
}

const LATER: &str = "the last holder's text stays";

#[test]
fn a_late_holder_writes_over_the_next_one() {
    document(false).falsify(LATER);
}

#[test]
fn a_number_that_grows_keeps_it_out() {
    document(true).prove();
}

/// A key may expire while its holder works; what does its release do to the next holder?
fn late_release(at_once: bool) -> Scenario {
    let two = scenario("a late release").redis().clients(2, move |host| works(host, at_once)).key_expiries(1);
    two.property(property::nobody_takes_anothers_key())
}

#[test]
fn a_release_in_two_steps_deletes_the_next_holders_key() {
    late_release(false).falsify("nobody takes another's key");
}

#[test]
fn a_release_at_once_does_not() {
    late_release(true).prove();
}

#[test]
fn the_lock_of_a_dead_holder_is_free_some_time() {
    let two = scenario("a holder dies").redis().clients(2, |host| works(host, true)).crashes(1);
    two.property(property::everybody_ends()).prove();
}

/// The server fails, and its replica takes over. It may lack what was written last: the key of the holder.
fn fails_over(waits: bool) -> Scenario {
    let two = scenario("Redis fails over").redis().clients(2, move |host| async move {
        let mut lock = Lock::acquire(&host.redis_url(), "lock").await?;
        if waits {
            lock.replicated().await?;
        }
        host.mark("holds");
        host.work("work").await;
        host.unmark("holds");
        lock.release().await
    });
    two.failovers(1).may_fail().properties(property::lock())
}

#[test]
fn a_replica_that_lags_gives_the_lock_away_again() {
    fails_over(false).falsify("at most one live holder");
}

/// The model has one replica and always promotes it. Real Redis can lose a write that `WAIT` has acknowledged.
#[test]
fn waiting_keeps_the_lock_if_that_replica_is_promoted() {
    fails_over(true).prove();
}

/// Has the lock by a key that never expires.
async fn stays(host: Context) -> RedisResult<()> {
    let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    if redis.set_nx("lock", "stays").await? {
        host.work("work").await;
        let () = redis.del("lock").await?;
    }
    Ok(())
}

#[test]
fn a_key_that_never_expires_outlives_its_dead_holder() {
    let two = scenario("a holder without an expiration dies").redis().client("first", stays).crashes(1);
    two.client("next", |host| works(host, true)).property(property::everybody_ends()).falsify("everybody ends");
}
