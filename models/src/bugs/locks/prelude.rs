//! What the programs of this folder share, among it the steps of clients without a library. It is right; what is wrong is in the bugs.

pub use overtake_recipes::client::names::{contenders, join, leaf};
pub use overtake_recipes::client::retry::retry;
pub use overtake_recipes::{CreateMode, Environment, LockError, SessionState, Watch, WatchedEvent, ZkError, ZooKeeper};
use overtake_recipes::{EventKind, Lock, PredecessorLock};
pub use overtake_sim::program::Context;
pub use overtake_sim::world::{ClientView, View};
pub use overtake_sim::zookeeper::ensemble::Quirks;

pub use crate::bugs::{Bug, Class, Evidence, report};
use crate::locks::programs;
pub use crate::locks::programs::{Call, LOCK, session_lost};
pub use crate::mutants::lock::Mistake;
pub use crate::properties::*;
pub use crate::{Scenario, scenario};

/// Two clients that take a lock once each: the mutant with that mistake, or the recipe.
pub fn two_users(mistake: Option<Mistake>, call: Call) -> Scenario {
    let world = scenario("").node(LOCK).properties(lock());
    match mistake {
        Some(mistake) => world.clients(2, move |ctx| mistake.client(ctx, call)),
        None => world.clients(2, move |ctx: Context| async move {
            programs::take(&ctx, &PredecessorLock::new(ctx.clone(), LOCK), call).await
        }),
    }
}

/// Creates an ephemeral sequential node and answers its path.
pub async fn enqueue(ctx: &Context, path: &str) -> Result<String, ZkError> {
    let zk = ctx.zookeeper();
    zk.create(path, b"", CreateMode::EphemeralSequential).await
}

/// The paths of the numbered children, lowest number first.
pub async fn line(ctx: &Context, parent: &str) -> Result<Vec<String>, ZkError> {
    let names = contenders(ctx.zookeeper().children(parent).await?);
    Ok(names.iter().map(|name| join(parent, name)).collect())
}

/// Where a path stands in the line.
pub fn place(line: &[String], path: &str) -> Option<usize> {
    line.iter().position(|other| other == path)
}

/// The node event of a watch; `None` when the session is over first. Broken connections do not matter to it.
pub async fn node_event(watch: &mut impl Watch) -> Option<EventKind> {
    overtake_recipes::client::events::node_event(watch).await.ok()
}

/// Waits until the node is gone, or until its data or the session has changed.
pub async fn wait_for(ctx: &Context, path: &str) -> Result<(), ZkError> {
    match ctx.zookeeper().watch_data(path).await {
        Ok((_, _, mut watch)) => {
            node_event(&mut watch).await;
            Ok(())
        }
        Err(ZkError::NoNode) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Waits until the client's node is the first in line. `false`: it is gone.
pub async fn turn(ctx: &Context, parent: &str, own: &str) -> Result<bool, ZkError> {
    loop {
        let line = line(ctx, parent).await?;
        match place(&line, own) {
            Some(0) => return Ok(true),
            Some(at) => wait_for(ctx, &line[at - 1]).await?,
            None => return Ok(false),
        }
    }
}

/// Waits until the client can create the one node that is the lock.
pub async fn take(ctx: &Context, path: &str) -> Result<(), ZkError> {
    while let Err(error) = ctx.zookeeper().create(path, b"", CreateMode::Ephemeral).await {
        match error {
            ZkError::NodeExists => wait_for(ctx, path).await?,
            error => return Err(error),
        }
    }
    Ok(())
}

/// Holds by the node, works, and takes the node away.
pub async fn hold(ctx: &Context, own: &str) -> Result<(), ZkError> {
    ctx.mark_with("holds", own);
    ctx.work("work").await;
    ctx.unmark("holds");
    ctx.zookeeper().delete(own, None).await
}

/// Deletes the node for certain: until the connection holds, and whether or not the last try had done it.
pub async fn delete_surely(ctx: &Context, path: &str) -> Result<(), ZkError> {
    let zk = ctx.zookeeper();
    match retry(ctx, || zk.delete(path, None)).await {
        Err(ZkError::NoNode) => Ok(()),
        answer => answer,
    }
}

/// A client whose connection or session is lost gives up; it has told its caller.
pub fn give_up_if_lost(result: Result<(), ZkError>) -> Result<(), ZkError> {
    match result {
        Err(ZkError::ConnectionLoss | ZkError::SessionExpired) => Ok(()),
        other => other,
    }
}
