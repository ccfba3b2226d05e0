//! The programs of the [tutorial](../docs/tutorial.md): a lock on ZooKeeper, from the first idea to one that protects data.
//!
//! ```text
//! cargo run --release --example tutorial -- check "look, then create"
//! ```

use std::time::Duration;

use overtake::recipes::{CreateMode, FencedResource, Token, Watch, ZkError, ZooKeeper};
use overtake::{Context, Environment, Scenario, property, scenario};

/// Waits until nobody has a node, and then creates one.
async fn look_then_create(ctx: &Context) -> Result<String, ZkError> {
    let zk = ctx.zookeeper();
    while !zk.children("/lock").await?.is_empty() {
        ctx.sleep(Duration::from_secs(1)).await;
    }
    zk.create("/lock/node-", b"", CreateMode::EphemeralSequential).await
}

/// What every client does once it has the lock.
async fn work(ctx: &Context, node: &str) -> Result<(), ZkError> {
    ctx.mark_with("holds", node);
    ctx.work("work").await;
    ctx.unmark("holds");
    ctx.zookeeper().delete(node, None).await
}

/// Creates a node, and then waits until it is the lowest.
async fn watch_the_parent(ctx: &Context) -> Result<String, ZkError> {
    let zk = ctx.zookeeper();
    let mine = zk.create("/lock/node-", b"", CreateMode::EphemeralSequential).await?;
    loop {
        let (names, mut changed) = zk.watch_children("/lock").await?;
        if names.iter().all(|name| format!("/lock/{name}") >= mine) {
            return Ok(mine);
        }
        changed.next().await;
    }
}

/// The node before one's own.
async fn predecessor(ctx: &Context, mine: &str) -> Result<Option<String>, ZkError> {
    let names = ctx.zookeeper().children("/lock").await?;
    Ok(names.iter().map(|name| format!("/lock/{name}")).filter(|node| **node < *mine).max())
}

/// Waits until the node is gone.
async fn gone(ctx: &Context, node: &str) -> Result<(), ZkError> {
    let (exists, mut changed) = ctx.zookeeper().watch_exists(node).await?;
    if exists.is_some() {
        changed.next().await;
    }
    Ok(())
}

/// Creates a node, and waits until the one before it is gone.
async fn watch_the_predecessor(ctx: &Context) -> Result<String, ZkError> {
    let mine = ctx.zookeeper().create("/lock/node-", b"", CreateMode::EphemeralSequential).await?;
    if let Some(node) = predecessor(ctx, &mine).await? {
        gone(ctx, &node).await?;
    }
    Ok(mine)
}

/// The same, and looks again: the one before may have gone without ever having had the lock.
async fn look_again(ctx: &Context) -> Result<String, ZkError> {
    let mine = ctx.zookeeper().create("/lock/node-", b"", CreateMode::EphemeralSequential).await?;
    while let Some(node) = predecessor(ctx, &mine).await? {
        gone(ctx, &node).await?;
    }
    Ok(mine)
}

/// Writes to a storage under the lock.
async fn write(ctx: &Context, node: &str) -> Result<(), ZkError> {
    ctx.mark_with("holds", node);
    let _ = ctx.resource().write(node, Token::None).await;
    ctx.unmark("holds");
    ctx.zookeeper().delete(node, None).await
}

/// Writes with a number that grows from holder to holder. The storage refuses a lower one than it has seen.
async fn write_fenced(ctx: &Context, node: &str) -> Result<(), ZkError> {
    ctx.mark_with("holds", node);
    let stat = ctx.zookeeper().exists(node).await?.ok_or(ZkError::NoNode)?;
    if ctx.resource().write(node, Token::Czxid(stat.czxid)).await.is_err() {
        ctx.mark("refused");
    }
    ctx.unmark("holds");
    ctx.zookeeper().delete(node, None).await
}

fn main() -> std::process::ExitCode {
    overtake::command_line(scenarios())
}

/// A scenario for each step, and what is expected of it.
pub fn scenarios() -> Vec<Scenario> {
    vec![
        scenario("look, then create")
            .node("/lock")
            .clients(2, async |ctx| work(&ctx, &look_then_create(&ctx).await?).await)
            .properties(property::lock())
            .expect_violation("at most one live holder")
            .fixed_by("watch the parent"),
        scenario("watch the parent")
            .node("/lock")
            .clients(3, async |ctx| work(&ctx, &watch_the_parent(&ctx).await?).await)
            .properties(property::lock()),
        scenario("herd")
            .node("/lock")
            .clients(3, async |ctx| work(&ctx, &watch_the_parent(&ctx).await?).await)
            .properties(property::lock())
            .property(property::wake_ups_per_release_at_most(1))
            .expect_violation("a release wakes no herd")
            .fixed_by("watch the predecessor"),
        scenario("watch the predecessor")
            .node("/lock")
            .clients(3, async |ctx| work(&ctx, &watch_the_predecessor(&ctx).await?).await)
            .may_fail()
            .properties(property::lock())
            .property(property::wake_ups_per_release_at_most(1)),
        scenario("look again")
            .node("/lock")
            .clients(3, async |ctx| work(&ctx, &look_again(&ctx).await?).await)
            .may_fail()
            .expiries(1)
            .properties(property::lock())
            .property(property::wake_ups_per_release_at_most(1)),
        scenario("write")
            .node("/lock")
            .clients(2, async |ctx| write(&ctx, &look_again(&ctx).await?).await)
            .may_fail()
            .expiries(1)
            .resource()
            .properties(property::lock())
            .property(property::no_overtaken_write())
            .expect_violation("no earlier holder writes after a later one")
            .fixed_by("write with a fencing token"),
        scenario("write with a fencing token")
            .node("/lock")
            .clients(2, async |ctx| write_fenced(&ctx, &look_again(&ctx).await?).await)
            .may_fail()
            .expiries(1)
            .resource()
            .properties(property::lock())
            .properties([
                property::no_overtaken_write(),
                property::somebody_is(&["refused"], "a late write is refused"),
            ]),
    ]
}
