//! A lock: whoever creates the node holds it, the others wait until it is gone.

use overtake::recipes::{CreateMode, Watch, ZkError, ZooKeeper};
use overtake::{Context, Environment, Scenario, property};

const NODE: &str = "/lock/held";

/// Waits until the lock is granted.
pub async fn acquire(zk: &impl ZooKeeper) -> Result<(), ZkError> {
    loop {
        match zk.create(NODE, b"", CreateMode::Ephemeral).await {
            Err(ZkError::NodeExists) => {}
            answer => return answer.map(drop),
        }
        let (there, mut gone) = zk.watch_exists(NODE).await?;
        if there.is_some() {
            gone.next().await;
        }
    }
}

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
