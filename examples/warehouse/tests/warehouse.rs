//! The service as it runs in production, while a session may expire under a holder that stands still (a Full GC).
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::error::Error;

use overtake::{Context, RealServers, Scenario, scenario};
use redis::AsyncCommands;
use warehouse::{Warehouse, Writes};
use zookeeper_client::{Acls, Client, CreateMode, Error as ZkError};

async fn receives(host: Context, writes: Writes) -> Result<(), Box<dyn Error>> {
    let warehouse = Warehouse::connect(&host.zookeeper_address(), &host.redis_url()).await?;
    if warehouse.receive("nails", 100, writes).await? {
        host.mark("received");
    }
    Ok(())
}

/// Two instances receive a hundred nails each.
fn nails(writes: Writes) -> Scenario {
    let two = scenario("nails").zookeeper().redis().node("/locks").clients(2, move |host| receives(host, writes));
    // The program hands on the numbers of transactions.
    two.zxids().literal_numbers().may_fail().expiries(1).always("what was received is counted", |world| {
        let received = 100 * world.clients().filter(|client| client.is_marked("received")).count() as i64;
        let counted = world.redis("nails").map_or(0, |count| count.parse().expect("a number"));
        if counted >= received { Ok(()) } else { Err(format!("{received} nails were received, {counted} are counted")) }
    })
}

#[test]
fn a_lock_alone_loses_nails() {
    println!("{}", nails(Writes::ByTheLockAlone).falsify("what was received is counted").because);
}

#[test]
fn a_trace_of_an_earlier_release_replays() {
    let trace =
        overtake::Trace::read("../../tests/compat/95dcd2ce/traces/production/zookeeper-and-redis.trace").unwrap();
    let replayed = overtake::traces::replay(&[nails(Writes::ByTheLockAlone)], &trace);
    assert!(matches!(replayed, Ok(overtake::traces::Replayed::Violates(_))));
}

#[test]
fn a_token_keeps_them() {
    nails(Writes::ByToken).prove();
}

/// What runs in the checker runs outside of it.
#[tokio::test]
#[ignore = "needs servers: REDIS_URL=redis://127.0.0.1:6379 ZOOKEEPER=127.0.0.1:2181 cargo test -- --ignored"]
async fn real_servers_count_the_same_nails() -> Result<(), Box<dyn Error>> {
    let [redis, zookeeper] = ["REDIS_URL", "ZOOKEEPER"].map(|name| std::env::var(name).expect("where the server is"));
    let mut counts = redis::Client::open(&*redis)?.get_multiplexed_async_connection().await?;
    let () = counts.del(&["nails", "nails:holder"]).await?;
    let locks = CreateMode::Persistent.with_acls(Acls::anyone_all());
    match Client::connect(&zookeeper).await?.create("/locks", b"", &locks).await {
        Ok(_) | Err(ZkError::NodeExists) => {}
        Err(error) => return Err(error.into()),
    }
    let host = RealServers { redis: vec![redis], zookeeper: Some(zookeeper), ..Default::default() }.host();
    let both = tokio::join!(receives(host.clone(), Writes::ByToken), receives(host, Writes::ByToken));
    both.0.and(both.1)?;
    assert_eq!(counts.get::<_, i64>("nails").await?, 200);
    Ok(())
}
