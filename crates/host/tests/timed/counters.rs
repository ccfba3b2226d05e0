//! Random programs that read, write and increment two counters, and their execution as production code on Redis.

use std::io::Result;
use std::time::Duration;

use overtake_checker::{Scenario, scenario};
use overtake_sim::program::Context;
use overtake_sim::stores;
use overtake_sim::time::Rng;

use super::wire::Redis;

/// An operation on the counter with this index, or on the client's one variable. All three start at 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Op {
    /// `GET`, into the variable.
    Read(usize),
    /// `INCR`, into the variable.
    Increment(usize),
    /// `SET` to the variable plus this much.
    Write(usize, i64),
    /// The client ends successfully if the variable has this value.
    StopIf(i64),
    /// So many reads of a key that nobody writes.
    HarmlessReads(usize),
    /// For 10 ms.
    Sleep,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Client {
    pub ops: Vec<Op>,
    /// Whether it declares the last value of its variable as its result.
    pub declares: bool,
}

#[derive(Clone, Debug)]
pub struct Counters {
    pub clients: Vec<Client>,
    pub keys: [&'static str; 2],
    /// What is added to each number that is stored or declared.
    pub offset: i64,
    /// A result that every client declares last, whatever it has read.
    pub constant_result: Option<&'static str>,
}

impl Counters {
    /// In a third of the programs, all clients are the same. With `has_results`, at least the first declares one.
    pub fn random(clients: usize, has_results: bool, seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let mut below = |bound: usize| rng.below(bound as u64) as usize;
        let are_alike = below(3) == 0;
        let clients = (0..clients).map(|who| {
            let mut ops = Vec::new();
            // Three clients with two blocks each have too many histories for a quick test.
            for _ in 0..=below(if clients == 2 || who == 1 { 2 } else { 1 }) {
                let [key, other] = [(); 2].map(|()| below(3) / 2);
                let (amount, stop) = (1 + below(2) as i64, Op::StopIf(1));
                ops.extend(match below(8) {
                    0 => vec![Op::Read(key)],
                    1 => vec![Op::Write(key, amount)],
                    2 | 3 => vec![Op::Increment(key)],
                    4 => vec![Op::Increment(key), Op::Increment(other)],
                    5 => vec![Op::Read(key), Op::Write(other, amount)],
                    _ => vec![Op::Read(key), stop, Op::Increment(other)],
                });
            }
            Client { ops, declares: (below(3) > 0 || who == 0) && has_results }
        });
        let mut clients: Vec<_> = clients.collect();
        if are_alike {
            clients = vec![clients[0].clone(); clients.len()];
        }
        Self { clients, keys: ["x", "y"], offset: 0, constant_result: None }
    }

    pub fn has_results(&self) -> bool {
        self.clients.iter().any(|client| client.declares)
    }

    pub fn scenario(&self) -> Scenario {
        self.without_properties().serializable()
    }

    /// Equal neighbours form one group, so that the checker uses their symmetry.
    pub fn without_properties(&self) -> Scenario {
        let (keys, offset, constant) = (self.keys, self.offset, self.constant_result);
        let data = keys.iter().fold(stores::Redis::default(), |data, key| data.with(key, &offset.to_string()));
        let mut scenario = scenario("counters").with_redis([data]).redis().read_only();
        for (name, group) in ["a", "b", "c"].into_iter().zip(self.clients.chunk_by(|a, b| a == b)) {
            let client = group[0].clone();
            let run = move |host| client.clone().run(host, keys, offset, constant);
            scenario = if group.len() == 1 { scenario.client(name, run) } else { scenario.clients(group.len(), run) };
        }
        scenario
    }
}

impl Client {
    async fn run(self, host: Context, keys: [&str; 2], offset: i64, constant_result: Option<&str>) -> Result<()> {
        let mut redis = Redis::connect(&host).await?;
        let mut variable = offset;
        for op in self.ops {
            match op {
                Op::Read(key) => variable = redis.call(&format!("GET {}", keys[key])).await?.parse().unwrap(),
                Op::Increment(key) => variable = redis.call(&format!("INCR {}", keys[key])).await?.parse().unwrap(),
                Op::Write(key, amount) => _ = redis.call(&format!("SET {} {}", keys[key], variable + amount)).await?,
                Op::StopIf(value) if variable == offset + value => break,
                Op::StopIf(_) => {}
                Op::HarmlessReads(count) => {
                    for read in 0..count {
                        redis.call(&format!("GET setting:{read}")).await?;
                    }
                }
                Op::Sleep => tokio::time::sleep(Duration::from_millis(10)).await,
            }
        }
        if self.declares {
            host.result(variable);
        }
        constant_result.into_iter().for_each(|result| host.result(result));
        Ok(())
    }
}
