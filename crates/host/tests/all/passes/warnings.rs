//! Each leniency gives a warning, and a program without ambiguity gets none.

use overtake_checker::Property;

use super::*;

/// Adds 1 under a lock, and gives up silently if that is taken.
async fn tries_once(host: Context) -> Result<()> {
    if send(&host, "SETNX lock 1").await? == "1" {
        lose_an_update(&host).await?;
        send(&host, "DEL lock").await?;
    }
    Ok(())
}

#[test]
fn a_client_that_is_left_out_is_a_warning_and_can_be_denied() {
    let scenario = on_redis(2, tries_once).serializable();
    assert_eq!(warnings_of(&scenario), ["left-out"]);
    assert_eq!(violation(&scenario.deny_warnings()).property, "no successful client is left out");
    let atomic = on_redis(2, |host| async move { send(&host, "INCR count").await.map(drop) });
    assert!(warnings_of(&atomic.serializable().deny_warnings()).is_empty());
}

#[test]
fn a_value_that_is_random_as_a_whole_is_a_warning() {
    let scenario = |separator: &'static str| {
        on_redis(2, move |host| async move {
            let count = send(&host, "GET session").await?.chars().next().and_then(|it| it.to_digit(10)).unwrap_or(0);
            let token = std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), 0);
            send(&host, &format!("SET session {}{separator}{token:016x}", count + 1)).await.map(drop)
        })
        .serializable()
    };
    assert_eq!(warnings_of(&scenario("")), ["random"]);
    assert!(violation(&scenario(":")).because.starts_with("no serial order leaves this data"));
}

#[test]
fn a_race_within_the_only_client_is_a_warning() {
    let twice = |host: Context| async move { tokio::try_join!(lose_an_update(&host), lose_an_update(&host)).map(drop) };
    assert_eq!(warnings_of(&on_redis(1, twice).serializable()), ["own-concurrency"]);
    violation(&on_redis(2, twice).serializable());
    assert!(warnings_of(&on_redis(1, |host| async move { lose_an_update(&host).await }).serializable()).is_empty());
}

#[test]
fn every_order_of_a_clients_own_tasks_is_serial_and_a_race_among_them_is_a_warning() {
    let scenario =
        on_redis(
            2,
            |host| async move { tokio::try_join!(send(&host, "SET last a"), send(&host, "SET last b")).map(drop) },
        );
    assert_eq!(warnings_of(&scenario.serializable()), ["own-concurrency"]);
    let commuting =
        on_redis(2, |host| async move { tokio::try_join!(send(&host, "INCR a"), send(&host, "INCR b")).map(drop) });
    assert!(warnings_of(&commuting.serializable()).is_empty());
}

#[test]
fn two_tasks_of_one_client_are_two_holders() {
    let one_holder = Property::always("one holder", "", |view| {
        match view.clients().flat_map(|client| client.holder_marks()).count() {
            0 | 1 => Ok(()),
            _ => Err("there are two".into()),
        }
    });
    let holds = |host: Context| async move {
        host.mark("holds");
        send(&host, "INCR count").await?;
        host.unmark("holds");
        Result::Ok(())
    };
    let together = on_redis(1, move |host| async move { tokio::try_join!(holds(host.clone()), holds(host)).map(drop) });
    violation(&together.property(one_holder.clone().seen_to_fail().where_marked(&["holds"], 2)));
    let in_turn = on_redis(1, move |host| async move { holds(host.clone()).await.and(holds(host).await) });
    pass(&in_turn.property(one_holder.seen_to_fail()));
}

/// Clients that count in a window of 60 s, and then work for so many seconds.
fn count_in_a_window(clients: usize, is_atomic: bool, work: u32) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        if is_atomic {
            redis.call("INCR count").await?;
            redis.call("EXPIRE count 60 NX").await?;
        } else {
            let count = number(&mut redis, "count").await?;
            redis.call(&format!("SET count {} EX 60", count + 1)).await?;
        }
        tokio::time::sleep(work * SECOND).await;
        Ok(())
    };
    on_redis(clients, client).serializable()
}

#[test]
fn a_value_that_only_an_expiry_could_explain_is_a_warning() {
    for work in [25, 31] {
        assert_eq!(warnings_of(&count_in_a_window(2, false, work)), ["expiry"]);
        assert!(warnings_of(&count_in_a_window(2, true, work)).is_empty());
    }
    assert!(warnings_of(&count_in_a_window(4, true, 25).long_waits(0)).is_empty());
}
