//! Random runs of a Redis lock whose holder renews its lease. Usage: `watchdog CLIENTS RUNS FOLDER`

use std::time::Duration;

use overtake::checker::hunt::{Hunt, hunt};
use overtake::{Context, property, scenario};
use overtake_workloads::argument;
use redis::{RedisResult, Script};
use tokio::time::{sleep, timeout};
use uuid::Uuid;

const LEASE_MS: u64 = 30_000;
const RENEW: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end";
const RELEASE: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";

async fn client(host: Context) -> RedisResult<()> {
    let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    let token = Uuid::new_v4().to_string();
    let mut acquire = redis::cmd("SET");
    acquire.arg("lock").arg(&token).arg("NX").arg("PX").arg(LEASE_MS);
    while !acquire.query_async::<bool>(&mut redis).await? {
        sleep(Duration::from_secs(1)).await;
    }
    host.mark("holds");
    let mut work = std::pin::pin!(host.work("work"));
    while timeout(Duration::from_millis(LEASE_MS / 3), &mut work).await.is_err() {
        Script::new(RENEW).key("lock").arg(&token).arg(LEASE_MS).invoke_async::<()>(&mut redis).await?;
    }
    host.unmark("holds");
    Script::new(RELEASE).key("lock").arg(&token).invoke_async(&mut redis).await
}

fn main() {
    let clients = argument(1, "the number of clients");
    let lock = scenario("a watchdog lock").redis().clients(clients, client).properties(property::lock());
    let hunted = hunt(&Hunt {
        scenario: &lock,
        repair: None,
        seed: 1,
        from: 0,
        runs: Some(argument(2, "the number of runs")),
        time: None,
        threads: 1,
        folder: argument(3, "a folder for the results"),
        command: "watchdog".into(),
        stop: Default::default(),
        watched: Default::default(),
        shrink: None,
    })
    .expect("the hunt ends normally");
    assert_eq!(hunted.resumed, 0, "the folder holds earlier runs");
    println!("{} steps", hunted.tally.steps);
    println!("{} runs, {} properties violated", hunted.tally.runs, hunted.findings.len());
}
