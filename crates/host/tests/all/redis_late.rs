//! A request that reaches Redis after its connection broke or its process died keeps the connection's state.

use overtake_checker::property::Property;
use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use overtake_sim::world::View;
use redis::{AsyncCommands, RedisResult};

const FAULTS: [fn(Scenario) -> Scenario; 2] = [|it| it.connection_losses(1), |it| it.crashes(1)];

/// Adds the client's name to a value by compare-and-set. The mutant reads before it watches.
async fn join(host: Context, name: &str, watches_first: bool) -> RedisResult<()> {
    let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    loop {
        let watch = redis::cmd("WATCH").arg("members").clone();
        if watches_first {
            watch.exec_async(&mut redis).await?;
        }
        let members: Option<String> = redis.get("members").await?;
        if !watches_first {
            watch.exec_async(&mut redis).await?;
        }
        let mut commit = redis::pipe();
        commit.atomic().set("members", members.unwrap_or_default() + name).incr("commits", 1);
        if commit.query_async::<Option<()>>(&mut redis).await?.is_some() {
            return Ok(());
        }
    }
}

#[test]
fn a_late_exec_keeps_its_watch() {
    let group = |watches_first| {
        let nothing_lost = Property::always("no commit is lost", "", |view| {
            let members = view.redis("members").unwrap_or_default();
            let commits = view.redis("commits").map_or(0, |commits| commits.parse().unwrap());
            if members.len() == commits { Ok(()) } else { Err(format!("{members} after {commits} commits")) }
        });
        scenario("group")
            .redis()
            .pauses(0)
            .client("a", move |host| join(host, "a", watches_first))
            .may_fail()
            .client("b", move |host| join(host, "b", watches_first))
            .may_fail()
            .property(nothing_lost)
    };
    for fault in FAULTS {
        fault(group(true)).prove();
        fault(group(false)).falsify("no commit is lost");
    }
}

/// Writes to one database, then reconnects and writes to another, whatever became of the first connection.
async fn write_to(host: Context, databases: [u8; 2]) -> RedisResult<()> {
    for (db, key) in databases.into_iter().zip(["1", "2"]) {
        let url = format!("{}/{db}", host.redis_url().trim_end_matches('/'));
        let mut redis = redis::Client::open(url)?.get_multiplexed_async_connection().await?;
        if redis.exists::<_, bool>(key).await.is_ok() {
            let _: RedisResult<()> = redis.set(key, "x").await;
        }
    }
    Ok(())
}

#[test]
fn a_late_write_keeps_its_database() {
    fn in_place(view: &View<'_>) -> Result<(), String> {
        let stray = view.stores().redis[0].items().find(|(db, key, _)| key.text() != db.to_string());
        stray.map_or(Ok(()), |(db, key, _)| Err(format!("{key:?} is in database {db}")))
    }
    let writer = |databases| {
        scenario("databases")
            .redis()
            .pauses(0)
            .clients(1, move |host| write_to(host, databases))
            .property(Property::always("keys are in place", "", in_place).seen_to_fail())
    };
    for fault in FAULTS {
        fault(writer([1, 2])).prove();
        fault(writer([0, 2])).falsify("keys are in place");
    }
}
