//! Checks `src/lock.rs`.

use overtake::recipes::{ZkError, ZooKeeper};
use overtake::{Context, Environment, Scenario, property};
use your_recipe::lock::{NODE, acquire};

async fn works_under_the_lock(ctx: Context) -> Result<(), ZkError> {
    acquire(&ctx.zookeeper()).await?;
    ctx.mark_with("holds", NODE);
    ctx.work("work").await;
    ctx.unmark("holds");
    ctx.zookeeper().delete(NODE, None).await
}

/// Three clients, one of which may lose its session.
pub fn scenario() -> Scenario {
    overtake::scenario("lock")
        .node("/lock")
        .clients(3, works_under_the_lock)
        .may_fail() // A client without a session gives up.
        .expiries(1) // At most one session expires, at any moment.
        .properties(property::lock()) // At most one holder, and nobody waits forever.
}
