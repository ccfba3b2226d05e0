//! Random timed lock programs, and their execution as production code. All times are ticks of one second.

use std::io::Result;
use std::time::Duration;

use overtake_checker::scenario::Policy;
use overtake_checker::{Property, Scenario, scenario};
use overtake_sim::program::Context;
use overtake_sim::time::Rng;

use super::wire::{Redis, ZooKeeper};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Server {
    Redis,
    ZooKeeper,
}

/// A client ends when `Acquire`, `Check` or `Renew` fails, or when it finds its session expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Op {
    Sleep(u8),
    Work,
    /// `SET NX PX`, or the creation of an ephemeral node. The client then believes that it holds the lock.
    Acquire {
        retries: u8,
        backoff: u8,
    },
    /// `GET` and a comparison, or `exists`.
    Check,
    /// A read of something else, which never fails.
    Read,
    /// `PEXPIRE`, whoever holds the key, or a heartbeat.
    Renew,
    /// The client stops believing, and deletes the lock, whoever holds it.
    Release,
}

#[derive(Clone, Debug)]
pub struct Client {
    /// The TTL or the session timeout.
    pub lease: u8,
    pub ops: Vec<Op>,
}

#[derive(Clone, Debug)]
pub struct Case {
    pub server: Server,
    /// Two or three.
    pub clients: Vec<Client>,
    pub longest_pause: u8,
    pub longest_work: u8,
    pub start_window: u8,
}

fn ticks(ticks: u8) -> Duration {
    Duration::from_secs(ticks.into())
}

impl Case {
    pub fn random(server: Server, seed: u64) -> Self {
        Self::random_of(2, server, seed)
    }

    pub fn random_of(clients: usize, server: Server, seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let mut between = |low: u8, high: u8| low + rng.below(u64::from(high - low) + 1) as u8;
        let clients = (0..clients).map(|_| {
            let mut ops = Vec::from_iter((between(0, 2) == 0).then(|| Op::Sleep(between(1, 6))));
            ops.push(Op::Acquire { retries: between(0, 2), backoff: between(1, 4) });
            ops.extend((0..between(1, 3)).map(|_| match between(0, 7) {
                0..=3 => Op::Sleep(between(1, 4)),
                4 => Op::Work,
                5 => Op::Check,
                _ => Op::Renew,
            }));
            // A heartbeat is not a step of the search, so a mark that spans only heartbeats would be invisible.
            if ops.iter().rev().take_while(|op| !matches!(op, Op::Acquire { .. })).all(|op| *op == Op::Renew) {
                ops.push(Op::Check);
            }
            ops.push(Op::Release);
            Client { lease: between(4, 6), ops }
        });
        let clients = clients.collect();
        let longest_pause = between(0, 11).saturating_sub(8) * 2;
        Self { server, clients, longest_pause, longest_work: between(0, 5), start_window: between(0, 7) }
    }

    /// Lets the first client read so often after it has taken the lock.
    pub fn with_reads(mut self, reads: usize) -> Self {
        let ops = &mut self.clients[0].ops;
        let at = 1 + ops.iter().position(|op| matches!(op, Op::Acquire { .. })).unwrap();
        ops.splice(at..at, vec![Op::Read; reads]);
        self
    }

    /// With every bound stated.
    pub fn scenario(&self) -> Scenario {
        let timed = self.unbounded().longest_pause(ticks(self.longest_pause)).longest_work(ticks(self.longest_work));
        timed.start_window(ticks(self.start_window)).long_waits(10).depth(64)
    }

    /// With no bound but the number of pauses.
    pub fn default_scenario(&self) -> Scenario {
        if self.longest_pause > 0 { self.unbounded().pauses(1) } else { self.unbounded() }
    }

    fn unbounded(&self) -> Scenario {
        let mut scenario = match self.server {
            Server::Redis => scenario("random").redis(),
            Server::ZooKeeper => scenario("random").zookeeper(),
        };
        for (name, client) in ["a", "b", "c"].into_iter().zip(self.clients.clone()) {
            let server = self.server;
            scenario = scenario.client(name, move |host| {
                let client = client.clone();
                async move {
                    _ = client.run(&host, server, name).await;
                    host.unmark("holds");
                }
            });
        }
        // The interpreter knows no waits between its ticks.
        let mut policy = Policy::default();
        policy.instants_budget = 0;
        scenario.property(one_holder()).with_policy(policy)
    }
}

pub fn one_holder() -> Property {
    let check = Property::always("one holder", "", |view| {
        match view.clients().filter(|client| client.is_marked("holds")).count() {
            0 | 1 => Ok(()),
            _ => Err("two clients hold the lock".into()),
        }
    });
    check.seen_to_fail().symmetric().monotone()
}

enum Connection {
    Redis(Redis),
    ZooKeeper(ZooKeeper),
}

impl Client {
    async fn run(&self, host: &Context, server: Server, name: &str) -> Result<()> {
        let mut connection = None;
        for &op in &self.ops {
            match op {
                Op::Sleep(length) => tokio::time::sleep(ticks(length)).await,
                Op::Work => host.work("work").await,
                Op::Acquire { mut retries, backoff } => {
                    let connection = connection.insert(match server {
                        Server::Redis => Connection::Redis(Redis::connect(host).await?),
                        Server::ZooKeeper => Connection::ZooKeeper(ZooKeeper::connect(host, ticks(self.lease)).await?),
                    });
                    while !self.request(connection, op, name).await? {
                        let Some(left) = retries.checked_sub(1) else { return Ok(()) };
                        retries = left;
                        tokio::time::sleep(ticks(backoff)).await;
                    }
                    host.mark("holds");
                }
                Op::Check | Op::Read | Op::Renew | Op::Release => {
                    if op == Op::Release {
                        host.unmark("holds");
                    }
                    if !self.request(connection.as_mut().unwrap(), op, name).await? {
                        return Ok(());
                    }
                }
            }
        }
        Ok(())
    }

    async fn request(&self, connection: &mut Connection, op: Op, name: &str) -> Result<bool> {
        let ttl = ticks(self.lease).as_millis();
        match (connection, op) {
            (Connection::Redis(redis), Op::Check) => Ok(redis.call("GET lock").await? == name),
            (Connection::Redis(redis), Op::Read) => redis.call("GET other").await.map(|_| true),
            (Connection::Redis(redis), Op::Renew) => Ok(redis.call(&format!("PEXPIRE lock {ttl}")).await? == "1"),
            (Connection::Redis(redis), Op::Release) => Ok(redis.call("DEL lock").await? == "1"),
            (Connection::Redis(redis), _) => Ok(redis.call(&format!("SET lock {name} NX PX {ttl}")).await? == "OK"),
            (Connection::ZooKeeper(zookeeper), Op::Check) => zookeeper.exists("/lock").await,
            (Connection::ZooKeeper(zookeeper), Op::Read) => zookeeper.exists("/other").await.map(|_| true),
            (Connection::ZooKeeper(zookeeper), Op::Renew) => zookeeper.ping().await,
            (Connection::ZooKeeper(zookeeper), Op::Release) => zookeeper.delete("/lock").await,
            (Connection::ZooKeeper(zookeeper), _) => zookeeper.create_ephemeral("/lock").await,
        }
    }
}
