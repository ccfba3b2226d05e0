//! Production code with a race on each server. Commit 95dcd2ce checked it and wrote the frozen traces.

use async_memcached::AsciiProtocol;
use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use redis::aio::MultiplexedConnection;
use redis::{AsyncCommands, RedisResult};
use tokio_zookeeper::{Acl, CreateMode, ZooKeeper};

pub const ONE_WINNER: &str = "at most one client wins";

pub fn with_one_winner(scenario: Scenario) -> Scenario {
    scenario.pauses(0).always(ONE_WINNER, |view| match view.clients().filter(|it| it.is_marked("wins")).count() {
        0 | 1 => Ok(()),
        winners => Err(format!("{winners} clients have won")),
    })
}

/// Versions of a service that claims a key in Redis.
#[derive(Clone, Copy)]
pub struct Service {
    pub key: &'static str,
    /// Whether each connection is checked before use, as in a pool.
    pub pooled: bool,
    /// Whether the race is fixed.
    pub atomic: bool,
}

impl Service {
    pub const ORIGINAL: Self = Self { key: "claim", pooled: false, atomic: false };

    pub fn scenario(self) -> Scenario {
        with_one_winner(scenario("a claim in Redis").redis().clients(2, move |host| self.claim(host)))
    }

    async fn connect(self, host: &Context) -> RedisResult<MultiplexedConnection> {
        let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
        if self.pooled {
            redis::cmd("PING").exec_async(&mut redis).await?;
            let _: bool = redis.exists("health").await?;
        }
        Ok(redis)
    }

    async fn claim(self, host: Context) -> RedisResult<()> {
        let mut redis = self.connect(&host).await?;
        if redis.get::<_, Option<String>>(self.key).await?.is_some() {
            return Ok(());
        }
        let value = "{\"owner\":\n\"a\\b\"}";
        let won = if self.atomic { redis.set_nx(self.key, value).await? } else { redis.set(self.key, value).await? };
        if won {
            host.mark("wins");
        }
        Ok(())
    }
}

pub fn memcached() -> Scenario {
    with_one_winner(scenario("a claim in memcached").memcached(1).clients(2, |host: Context| async move {
        let mut client = async_memcached::Client::new(format!("tcp://{}", host.memcached_addresses()[0])).await?;
        if client.get("claim").await?.is_none() {
            client.set("claim", "mine", None, None).await?;
            host.mark("wins");
        }
        Ok::<_, async_memcached::Error>(())
    }))
}

pub fn zookeeper() -> Scenario {
    let servers = scenario("a claim in ZooKeeper").zookeeper().node("/claims");
    with_one_winner(servers.clients(2, |host: Context| async move {
        let (zk, _events) = ZooKeeper::connect(&host.zookeeper_address().parse().expect("an address")).await?;
        if zk.get_children("/claims").await?.unwrap_or_default().is_empty() {
            let created = zk.create("/claims/n-", &b""[..], Acl::open_unsafe(), CreateMode::PersistentSequential);
            if created.await?.is_ok() {
                host.mark("wins");
            }
        }
        Ok::<_, tokio_zookeeper::error::Error>(())
    }))
}
