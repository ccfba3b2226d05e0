//! The time after a client's last write does not hide a lost update of a timestamp.

use std::time::{SystemTime, UNIX_EPOCH};

use tokio::time::sleep;

use super::*;

fn now() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64
}

/// Two clients that update a time, which is 0 at first, and then sleep.
fn updates(update: fn(i64) -> i64, tail: fn() -> Duration) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let time = update(number(&mut redis, "time").await?);
        redis.call(&format!("SET time {time}")).await?;
        sleep(tail()).await;
        Ok(())
    };
    on_redis(2, client).serializable()
}

fn minute() -> Duration {
    60 * SECOND
}

fn until_the_half_minute() -> Duration {
    Duration::from_millis(60_000 - (now() + 30_000) as u64 % 60_000)
}

#[test]
fn a_lost_update_of_a_deadline_is_a_warning() {
    let extends = |time: i64| time.max(now() + 86_400_000) + 20_000;
    let shortens = |time| if time == 0 { now() + 86_400_000 } else { time - 20_000 };
    let reserves_a_slot = |time: i64| time.max(now()) + 1_000;
    assert_eq!(warnings_of(&updates(extends, minute)), ["timestamp"]);
    assert_eq!(warnings_of(&updates(extends, until_the_half_minute)), ["timestamp"]);
    assert_eq!(warnings_of(&updates(shortens, minute)), ["timestamp"]);
    assert_eq!(warnings_of(&updates(reserves_a_slot, || 2 * SECOND)), ["timestamp"]);
}

#[test]
fn the_time_of_a_write_before_a_sleep_is_no_warning() {
    for tail in [minute, until_the_half_minute] {
        let stamps = updates(|_| now(), tail);
        assert!(warnings_of(&stamps).is_empty());
        assert!(warnings_of(&stamps.start_window(20 * SECOND)).is_empty());
    }
    assert!(warnings_of(&updates(|_| now(), minute).pauses(1)).is_empty());
}

#[test]
fn rounding_does_not_hide_a_lost_second_in_milliseconds() {
    let reserves_a_slot = |time: i64| time.max(now()) + 1_000;
    assert_eq!(warnings_of(&works_and_updates(reserves_a_slot)), ["timestamp"]);
    assert!(warnings_of(&works_and_updates(|_| now())).is_empty());
    assert!(warnings_of(&works_and_updates(|_| now() / 1_000)).is_empty());
}

/// Two clients that update a time, with 5 ms between the read and the write.
fn works_and_updates(update: fn(i64) -> i64) -> Scenario {
    let client = move |host: Context| async move {
        let mut redis = Redis::connect(&host).await?;
        let time = update(number(&mut redis, "time").await?);
        sleep(Duration::from_millis(5)).await;
        redis.call(&format!("SET time {time}")).await.map(drop)
    };
    on_redis(2, client).serializable()
}
