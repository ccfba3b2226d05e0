//! Locks in Redis. Two clients want the same one; each must get it some time, and never both at once.

use std::sync::Arc;
use std::time::Duration;

use overtake::{Context, Property, Scenario, property};

use tokio::sync::Mutex;

use crate::repaired;
use crate::scenario;

/// What a program does while it holds the lock.
pub async fn works(host: &Context) {
    host.mark("holds");
    host.work("work").await;
    host.unmark("holds");
}

/// Redlock over one server, or over several. By itself `lock` tries three times.
async fn rslock(host: Context, servers: u16, tries: u32) {
    let mut manager = rslock::LockManager::new((0..servers).map(|at| host.redis_url_of(at)).collect());
    manager.set_retry(tries, Duration::from_millis(200));
    if let Ok(lock) = manager.lock("orders", Duration::from_secs(10)).await {
        works(&host).await;
        manager.unlock(&lock).await;
    }
}

/// A lock that a background task extends.
async fn async_redis_lock(host: Context) -> Result<(), async_redis_lock::Error> {
    let locker = async_redis_lock::Locker::from_redis_url(&host.redis_url()).await?;
    let patient = async_redis_lock::Options::new().timeout(None);
    let lock = locker.acquire_with_options(&patient, "orders").await?;
    works(&host).await;
    lock.release().await
}

/// A closure that runs under the lock.
pub async fn redis_lock(host: Context, servers: u16, tries: u32) -> Result<(), String> {
    let mut connections = Vec::new();
    for at in 0..servers {
        let client = redis_lock_redis::Client::open(host.redis_url_of(at)).map_err(|error| error.to_string())?;
        let connection = client.get_multiplexed_async_connection().await.map_err(|error| error.to_string())?;
        connections.push(Arc::new(Mutex::new(connection)));
    }
    let options = redis_lock::LockAcrossOptions {
        ttl: Duration::from_secs(10),
        duration: redis_lock::DEFAULT_RETRY_DELAY * tries,
        ..Default::default()
    };
    let work = {
        let host = host.clone();
        async move { works(&host).await }
    };
    let done = redis_lock::lock_across(&connections, "orders", work, options).await;
    done.map_err(|error| error.to_string())
}

/// Two clients that take a lock, and what must hold of it.
pub fn judged(name: &str, scenario: Scenario) -> Scenario {
    scenario.called(name).about("Two clients take the lock, work and give it back.").subject("lock").properties([
        property::at_most_one_believer(),
        property::somebody_holds(),
        property::everybody_is_done(),
    ])
}

pub const ONE: &str = "at most one client believes it holds the lock";

/// A pause outlasts the lease. With a stated length of work, the rival can start late in the same run.
pub fn paused(name: &str, world: Scenario) -> Scenario {
    judged(&format!("{name}, a process pauses"), world.pauses(1).longest_work(Duration::ZERO)).expect_violation(ONE)
}

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    const LEFT: &str = "nothing is left behind";
    let rslock = |servers: u16, tries| {
        scenario("").redis_servers(servers.into()).key_expiries(0).clients(2, move |host| rslock(host, servers, tries))
    };
    let redis_lock = |servers: u16, tries| {
        scenario("")
            .redis_servers(servers.into())
            .key_expiries(0)
            .clients(2, move |host| redis_lock(host, servers, tries))
            .may_fail()
    };
    let repaired = scenario("").redis_servers(2).key_expiries(0).clients(2, repaired::redis_lock).may_fail();
    let async_redis_lock = || scenario("").redis().key_expiries(0).clients(2, async_redis_lock).may_fail();
    let expires = |name: &str, world: Scenario| {
        let expires = judged(&format!("{name}, the key expires"), world.key_expiries(1));
        expires.expect_violation(ONE).kept_within_bounds_of(name)
    };
    let cleans_up = |scenario: Scenario| {
        // Not at rest: by then the keys have expired.
        let cleaned_up = Property::always(LEFT, "", |world| {
            match world.stores().redis.iter().flat_map(|redis| redis.items()).next() {
                Some((_, key, _)) if world.everybody_is_done() => {
                    Err(format!("everybody is done, and {} is still taken", key.text()))
                }
                _ => Ok(()),
            }
        });
        scenario.property(cleaned_up.seen_to_fail())
    };
    vec![
        cleans_up(judged("rslock 0.9.1", rslock(1, 3))),
        expires("rslock 0.9.1", rslock(1, 3)),
        judged("rslock 0.9.1, a process dies", rslock(1, 3).crashes(1)),
        paused("rslock 0.9.1", rslock(1, 3)),
        cleans_up(judged("rslock 0.9.1, 2 servers and one try", rslock(2, 1))),
        cleans_up(judged("rslock 0.9.1, 3 servers and one try", rslock(3, 1))),
        judged("rslock 0.9.1, one try, a connection is lost", rslock(1, 1).connection_losses(1)),
        cleans_up(judged("async-redis-lock 0.4.0", async_redis_lock())),
        expires("async-redis-lock 0.4.0", async_redis_lock()),
        judged("async-redis-lock 0.4.0, no long waits, a process dies", async_redis_lock().crashes(1).long_waits(0)),
        judged(
            "async-redis-lock 0.4.0, no long waits, a connection is lost",
            async_redis_lock().connection_losses(1).long_waits(0),
        ),
        paused("async-redis-lock 0.4.0", async_redis_lock()),
        cleans_up(judged("redis-lock 0.5.1", redis_lock(1, 2))),
        expires("redis-lock 0.5.1", redis_lock(1, 2)),
        judged("redis-lock 0.5.1, a process dies", redis_lock(1, 2).crashes(1)),
        paused("redis-lock 0.5.1", redis_lock(1, 2)),
        judged("redis-lock 0.5.1, one try, a connection is lost", redis_lock(1, 1).connection_losses(1)),
        cleans_up(judged("redis-lock 0.5.1, 2 servers and one try", redis_lock(2, 1)))
            .source("tests/checked-crates/findings/redis-lock.md")
            .expect_violation(LEFT)
            .fixed_by("redis-lock 0.5.1, 2 servers and one try, repaired"),
        cleans_up(judged("redis-lock 0.5.1, 2 servers and one try, repaired", repaired)),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs a real server"]
    fn a_real_server_stays_locked_as_well() {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let ((_one, free), (_two, taken)) = (crate::real::server().await, crate::real::server().await);
            let url = |port| format!("redis://127.0.0.1:{port}");
            let exists = async |port, sets: bool| {
                let client = redis::Client::open(url(port)).unwrap();
                let mut connection = client.get_multiplexed_async_connection().await.unwrap();
                if sets {
                    redis::cmd("SET").arg("redlock:orders").arg("another").exec_async(&mut connection).await.unwrap();
                }
                redis::cmd("EXISTS").arg("redlock:orders").query_async::<bool>(&mut connection).await.unwrap()
            };
            assert!(exists(taken, true).await);
            for (repaired, stays) in [(false, true), (true, false)] {
                let host = overtake::RealServers { redis: vec![url(free), url(taken)], ..Default::default() }.host();
                let locked = if repaired { repaired::redis_lock(host).await } else { redis_lock(host, 2, 1).await };
                assert!(locked.is_err(), "one of two servers is no majority");
                assert_eq!(exists(free, false).await, stays);
                let client = redis::Client::open(url(free)).unwrap();
                let mut connection = client.get_multiplexed_async_connection().await.unwrap();
                redis::cmd("FLUSHALL").exec_async(&mut connection).await.unwrap();
            }
        });
    }
}
