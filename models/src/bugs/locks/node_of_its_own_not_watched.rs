//! Each waiter watches its predecessor, and the holder watches nothing. If the holder's node is deleted, by the end of
//! its session or by another client, the next waiter gets the lock and the holder is never notified. Watching the
//! session is not enough, because other clients can delete the node too. A client that relies on a node must watch it.

use super::prelude::*;

pub const BUG: Bug = Bug {
    root_cause: "a holder does not watch its own node",
    class: Class::FormerHolder,
    reports: &[
        github!("bonifaido", "rust-zookeeper", 77, "an operator deletes the leader's node, and the leader leads on"),
        github!(
            "docker",
            "libkv",
            156,
            "the channel that tells of a lost lock does not hear of the end of the session"
        ),
        github!("etcd-io", "etcd", 19597, "a waiter whose own key has expired waits on for its predecessor"),
        github!("redisson", "redisson", 3004, "a newcomer removes a live waiter from the queue, and it sleeps forever"),
        github!(
            "kubernetes",
            "kubernetes",
            23731,
            "a leader that lost its record keeps trying to renew it, and leads on"
        ),
    ],
    shown_by: Evidence::Own(scenarios),
};

#[derive(Clone, Copy)]
enum Watches {
    Nothing,
    Session,
    Node,
}

/// Leads until it is told that it does not.
async fn lead(ctx: Context, watches: Watches) -> Result<(), ZkError> {
    let own = enqueue(&ctx, "/latch/n-").await?;
    turn(&ctx, "/latch", &own).await?;
    ctx.mark_with("holds", &own);
    match watches {
        Watches::Nothing => std::future::pending().await,
        Watches::Session => session_lost(&ctx).await,
        // The end of the session ends the wait too.
        Watches::Node => drop(wait_for(&ctx, &own).await),
    }
    ctx.unmark("holds");
    ctx.mark("told");
    Ok(())
}

/// Deletes the first node that it sees.
async fn operator(ctx: Context) -> Result<(), ZkError> {
    match line(&ctx, "/latch").await?.first() {
        Some(first) => match ctx.zookeeper().delete(first, None).await {
            Err(ZkError::NoNode) => Ok(()),
            answer => answer,
        },
        None => Ok(()),
    }
}

fn a_lost_lock_is_noticed() -> Property {
    Property::at_rest("a lost lock is noticed", "rust-zookeeper#77", |view| {
        let is_gone = |path| view.zookeeper().node(path).is_none();
        let is_deposed = |c: &ClientView<'_>| c.mark("holds").flatten().is_some_and(is_gone);
        match view.clients().find(is_deposed) {
            None => Ok(()),
            Some(c) => Err(format!("the node of {} is gone, and it holds on forever", c.name())),
        }
    })
    .where_marked(&["holds"], 1)
    .symmetric()
}

fn scenarios() -> Vec<Scenario> {
    let world = |watches: Watches| {
        scenario("")
            .about("Two candidates that lead for as long as they may. The session of one may end, and an operator deletes a node.")
            .node("/latch")
            .clients(2, move |ctx| async move { give_up_if_lost(lead(ctx, watches).await) })
            .client("operator", operator)
            .spared()
            .expiries(1)
            .properties([a_lost_lock_is_noticed(), somebody_holds()])
    };
    let violated = "a lost lock is noticed";
    vec![
        BUG.faulty(violated, world(Watches::Nothing)),
        BUG.tempting("the session is watched", violated, world(Watches::Session)),
        BUG.repaired(world(Watches::Node).property(somebody_is(&["told"], "a leader is told that it is deposed"))),
    ]
}
