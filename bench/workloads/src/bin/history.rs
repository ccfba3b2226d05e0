//! Checks one client that sends many requests in a row. Usage: `history REQUESTS`

use overtake::{Context, Options, Verdict, check, property, scenario};
use overtake_workloads::argument;
use redis::{AsyncCommands, RedisResult};

async fn count(host: Context, requests: u16) -> RedisResult<()> {
    let mut redis = redis::Client::open(host.redis_url())?.get_multiplexed_async_connection().await?;
    for expected in 1..=requests {
        let count: u16 = redis.incr("count", 1).await?;
        assert_eq!(count, expected);
    }
    Ok(())
}

fn main() {
    let requests: u16 = argument(1, "the number of requests");
    let counter = scenario("a long history").redis().clients(1, move |host| count(host, requests));
    // Connecting takes a few steps as well. A proof requires that the client reaches its end.
    let counter = counter.depth(requests + 16).properties(property::data());
    let checked = check(&counter, &Options::default()).expect("the scenario is valid");
    assert!(matches!(checked.verdict, Verdict::Proved), "{:?}", checked.verdict);
    println!("proved, {} states", checked.seen.states);
}
