//! Rate limits in Redis. The calls of `redis-rate` block their thread, so each client is a process.

use std::time::Duration;

use overtake::{Context, Property, Scenario, property};
use redis_rate::{Limit, Limiter};
use redis_rate_redis::{Client, RedisResult};

use crate::scenario;

const BURST: usize = 2;
const WITHIN: &str = "no more requests are admitted than the burst";
const RETRY: &str = "a request is admitted after retry_after";

/// Makes one request. The quota takes longer to refill than a run lasts.
async fn asks(host: Context) -> RedisResult<()> {
    let limiter = Limiter::new(Client::open(host.redis_url())?);
    if !limiter.allow("orders", &Limit::new(1, BURST, 3600))?.limited {
        host.mark("admitted");
    }
    Ok(())
}

/// Uses up the quota, asks again too soon, waits for `retry_after` plus `extra`, and asks a third time.
async fn is_limited_after_waiting(url: &str, extra: Duration) -> RedisResult<bool> {
    let (limiter, limit) = (Limiter::new(Client::open(url)?), Limit::new(1, 1, 2));
    limiter.allow("orders", &limit)?;
    tokio::time::sleep(Duration::from_millis(100)).await;
    let retry_after = limiter.allow("orders", &limit)?.retry_after.unwrap_or_default();
    tokio::time::sleep(retry_after + extra).await;
    Ok(limiter.allow("orders", &limit)?.limited)
}

fn retries(name: &str, extra: Duration) -> Scenario {
    let client = move |host: Context| async move {
        if is_limited_after_waiting(&host.redis_url(), extra).await? {
            host.mark("is still limited");
        }
        RedisResult::Ok(())
    };
    let is_admitted =
        Property::always(RETRY, "", |world| match world.clients().any(|client| client.is_marked("is still limited")) {
            true => Err("the only client has waited as long as it was told to, and is still limited".into()),
            false => Ok(()),
        });
    world(name)
        .about("A client is limited, waits for retry_after and asks again.")
        .clients(1, client)
        .property(is_admitted.even_without(&["is still limited"]))
}

fn world(name: &str) -> Scenario {
    let world = scenario(format!("redis-rate 0.1.1{name}")).redis().key_expiries(0);
    world.subject("rate limit").property(property::everybody_is_done())
}

/// All of them.
pub fn scenarios() -> Vec<Scenario> {
    let three = |name: &str| {
        world(name)
            .about("Three clients make one request each, and the burst is two.")
            .clients(3, asks)
            .always(WITHIN, |world| match world.clients().filter(|client| client.is_marked("admitted")).count() {
                ..=BURST => Ok(()),
                admitted => Err(format!("{admitted} requests were admitted")),
            })
            .seen_to_fail()
    };
    vec![
        three(""),
        three(", a process pauses").pauses(1),
        three(", a process dies").crashes(1),
        three(", a connection is lost").may_fail().connection_losses(1),
        three(", the key expires").key_expiries(1).expect_violation(WITHIN).kept_within_bounds_of("redis-rate 0.1.1"),
        retries(", retry_after", Duration::ZERO)
            .source("tests/checked-crates/findings/redis-rate.md")
            .expect_violation(RETRY)
            .fixed_by("redis-rate 0.1.1, retry_after, repaired"),
        retries(", retry_after, repaired", Duration::from_secs(1)),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    #[ignore = "needs a real server"]
    async fn a_real_server_limits_the_retry_as_well() {
        for (extra, is_limited) in [(Duration::ZERO, true), (Duration::from_secs(1), false)] {
            let (_server, port) = crate::real::server().await;
            let url = format!("redis://127.0.0.1:{port}");
            assert_eq!(is_limited_after_waiting(&url, extra).await.unwrap(), is_limited);
        }
    }
}
