//! The test that docs/production.md shows.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use overtake::{Context, property, scenario};
use redis_lock_example::Lock;

async fn client(host: Context) -> redis::RedisResult<()> {
    let lock = Lock::acquire(&host.redis_url(), "lock").await?;
    host.mark("holds");
    host.work("work").await;
    host.unmark("holds");
    lock.release().await
}

#[test]
fn one_holder_at_a_time() {
    let lock = scenario("a lock in Redis").redis().clients(2, client).properties(property::lock());
    lock.prove();
}
