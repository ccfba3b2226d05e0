//! A master's session ends, and its work is reassigned. The old master opens a new session on a lagging follower, reads
//! there that it is still the master, and acts alongside the new one.
//!
//! A `sync` before the first read prevents that stale read. It does not help if the assignment changes between the read
//! and the write, so the resource must also compare fencing tokens: the czxid of the assignment.

use overtake_recipes::client::events::appears;
use overtake_recipes::{FencedResource, Token};

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a new session acts on a read from a server that lags",
    class: Class::StaleRead,
    reports: &[github!("apache", "helix", 1118, "two masters, because a new session reads its old assignment")],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy, PartialEq)]
enum Care {
    None,
    Syncs,
    Fenced,
}

async fn assign(ctx: &Context, name: &str) -> Result<String, ZkError> {
    let (zk, path) = (ctx.zookeeper(), join("/assignments", name));
    retry(ctx, || zk.create(&path, b"", CreateMode::PersistentSequential)).await
}

/// Writes to the resource as the master by the assignment.
async fn act(ctx: &Context, assignment: &str, care: Care) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    let token = match care {
        Care::Fenced => Token::Czxid(zk.exists(assignment).await?.ok_or(ZkError::NoNode)?.czxid),
        _ => Token::None,
    };
    let written = ctx.resource().write(assignment, token).await;
    ctx.mark(if written.is_ok() { "wrote" } else { "refused" });
    Ok(())
}

/// The master until its session is over; then what the assignments say.
async fn first(ctx: Context, care: Care) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    let own = assign(&ctx, "a-").await?;
    zk.create("/master", b"", CreateMode::Ephemeral).await?;
    session_lost(&ctx).await;
    zk.connect().await?;
    if care != Care::None {
        zk.sync("/assignments").await?;
    }
    match line(&ctx, "/assignments").await?.last() {
        Some(latest) if *latest == own => act(&ctx, &own, care).await,
        _ => {
            ctx.mark("knows that it is deposed");
            Ok(())
        }
    }
}

/// Takes over when the first master is gone.
async fn second(ctx: Context, care: Care) -> Result<(), LockError> {
    appears(&ctx, "/master").await?;
    wait_for(&ctx, "/master").await?;
    let own = assign(&ctx, "b-").await?;
    Ok(act(&ctx, &own, care).await?)
}

fn scenarios() -> Vec<Scenario> {
    let world = |care: Care| {
        scenario("")
            .about("A master's session ends and another takes over, while the first comes back at a follower that may be behind.")
            .node("/assignments")
            .servers(2)
            .resource()
            .client("first", move |ctx| async move { give_up_if_lost(first(ctx, care).await) })
            .attached_to(1)
            .client("second", move |ctx| second(ctx, care))
            .spared()
            .expiries(1)
            .properties([no_overtaken_write(), somebody_is(&["wrote"], "a master writes")])
            .property(somebody_is(&["knows that it is deposed"], "a deposed master knows it"))
    };
    vec![
        BUG.faulty("no earlier holder writes after a later one", world(Care::None)),
        BUG.tempting("sync before the read", "no earlier holder writes after a later one", world(Care::Syncs)),
        BUG.repaired(world(Care::Fenced).property(somebody_is(&["refused"], "a deposed master is refused"))),
    ]
}
