//! The native code of “Distributed Locks with ZooKeeper” (ThinkerQAQ), as it is written and mistake by mistake.

use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::client::connection::{connect, connect_in_background};
use overtake_recipes::locks::{Lock, LockError, Queue};
use overtake_recipes::{CreateMode, Environment, PredecessorLock, Watch, ZkError, ZooKeeper};
use overtake_sim::program::Context;

use super::matrix::lock_properties;
use super::programs::{Call, LOCK, PATIENCE, section};
use crate::mutants::lock::Mistake;
use crate::properties::*;

const SOURCE: &str = "“Distributed Locks with ZooKeeper” (ThinkerQAQ), section 1.2.2";

/// `lock()` sends its create and returns, whatever the answer is; the path has no separator, the name of the node is thrown away, and
/// `unlock()` deletes a path that is not the node.
async fn as_written(ctx: Context) {
    let (zk, path) = (ctx.zookeeper(), format!("{LOCK}/1"));
    let (sends, node) = (zk.clone(), path.clone());
    ctx.spawn(async move {
        // The callback prints "acquired the lock successfully", and that is all.
        let _ = sends.create(&node, b"", CreateMode::EphemeralSequential).await;
    });
    ctx.mark_with("holds", &path);
    section(&ctx).await;
    ctx.unmark("holds");
    let _ = zk.delete(&path, None).await;
}

/// The recipe with one of the mistakes.
fn mutant(mistake: Mistake, name: &str) -> Scenario {
    let program = move |ctx| mistake.client(ctx, Call::Waits);
    scenario(name).source(SOURCE).node(LOCK).clients(2, program).properties(lock_properties())
}

/// Locks an order under a parent: its own, or that of all orders.
async fn of_order(ctx: Context, order: &'static str, parent: String, label: &str) -> Result<(), LockError> {
    ctx.mark_with("order", order);
    let contender = Queue::new(ctx.clone(), &parent).join_as(label, CreateMode::EphemeralSequential).await?;
    contender.turn().await?;
    ctx.mark_with("holds", &contender.path());
    ctx.work("work").await;
    ctx.unmark("holds");
    contender.leave().await
}

fn orders(name: &str) -> Scenario {
    scenario(name).source(SOURCE).node(LOCK).properties([
        orders_are_independent(),
        nobody_waits_forever(),
        no_program_fails(),
        somebody_holds(),
        everybody_is_done(),
    ])
}

/// `try { lock; section } finally { unlock }`, where `unlock` deletes the lowest node, whosever it is.
async fn unlocks_in_finally(ctx: Context) -> Result<(), LockError> {
    let lock = PredecessorLock::new(ctx.clone(), LOCK);
    if let Some(granted) = lock.acquire_timeout(PATIENCE).await? {
        ctx.mark_with("holds", &granted.path);
        section(&ctx).await;
        ctx.unmark("holds");
    }
    let queue = lock.queue();
    let mut names = overtake_recipes::client::names::contenders(ctx.zookeeper().children(LOCK).await?).into_iter();
    if let Some(lowest) = names.next() {
        match ctx.zookeeper().delete(&queue.path(&lowest), None).await {
            Ok(()) | Err(ZkError::NoNode) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// Waits for the connection and uses it. The latch of `connect()` opens when the client is connected, or at any event.
async fn connects(ctx: Context, at_any_event: bool) -> Result<(), LockError> {
    if at_any_event {
        let mut events = ctx.zookeeper().session_events();
        connect_in_background(&ctx);
        events.next().await;
    } else if connect(&ctx).await.is_err() {
        return Ok(());
    }
    match ctx.zookeeper().exists("/").await {
        Err(ZkError::SessionExpired) => Err(LockError::SessionLost),
        _ => Ok(()),
    }
}

fn connecting(name: &str, at_any_event: bool) -> Scenario {
    scenario(name)
        .source(SOURCE)
        .clients(1, move |ctx| connects(ctx, at_any_event))
        .unconnected()
        .disconnects(1)
        .properties([nobody_waits_forever(), no_program_fails(), everybody_is_done()])
}

/// The scenarios.
pub fn scenarios() -> Vec<Scenario> {
    const NO_NODE: &str = "the holder's lock node exists and belongs to its session";
    let as_written = |name: &str| scenario(name).source(SOURCE).clients(2, as_written).properties(lock_properties());
    vec![
        as_written("native code as written")
            .node(LOCK)
            .about("lock() sends its create and returns, so the critical section starts before the lock is held.")
            .expect_violation(NO_NODE)
            .fixed_by("predecessor lock"),
        as_written("native code, parent missing")
            .about("The parent does not exist and create returns NoNode. The error is ignored, and the critical \
                 section runs.")
            .expect_violation(NO_NODE)
            .fixed_by("predecessor lock, no parent"),
        mutant(Mistake::PathThrownAway, "native code, another path unlocked")
            .about("unlock deletes the requested path instead of the sequential node that was created.")
            .expect_violation("nobody waits forever")
            .fixed_by("predecessor lock"),
        mutant(Mistake::WaitsInsideCallback, "native code, waiting inside the callback")
            .about("The callback waits for the predecessor's event, which only the thread that it blocks can deliver.")
            .expect_violation("nobody waits forever")
            .fixed_by("predecessor lock"),
        mutant(Mistake::WaitsForDataChange, "native code, waiting for a change of data")
            .about("The waiter waits for its predecessor's data to change, but the predecessor is deleted instead.")
            .expect_violation("nobody waits forever")
            .fixed_by("predecessor lock"),
        mutant(Mistake::ChildrenNotSorted, "native code, children not sorted")
            .about("The client takes the first child for the lowest, but the server lists children in any order.")
            .expect_violation("the lock is granted in queue order")
            .fixed_by("predecessor lock"),
        mutant(Mistake::WakeUpTakenForMyTurn, "wake-up taken for my turn")
            .about("The waiter treats an event on its predecessor as the grant, although an earlier node may still \
                 exist.")
            .with_clients(3)
            .expiries(1)
            .expect_violation("the lock is granted in queue order")
            .fixed_by("predecessor lock, 1 expiry"),
        orders("native code, one queue for all orders")
            .about("The path has no separator before the order's number, so orders 1 and 2 share a queue, and 2 waits for 1.")
            .client("order 1", |ctx| of_order(ctx, "1", LOCK.into(), "1"))
            .client("order 2", |ctx| of_order(ctx, "2", LOCK.into(), "2"))
            .expect_violation("no order waits for another")
            .fixed_by("a parent for each order"),
        orders("a parent for each order")
            .about("Orders 1 and 2 lock under separate parents.")
            .node("/lock/1")
            .node("/lock/2")
            .client("order 1", |ctx| of_order(ctx, "1", format!("{LOCK}/1"), "lock-"))
            .client("order 2", |ctx| of_order(ctx, "2", format!("{LOCK}/2"), "lock-")),
        scenario("native code, unlock without the lock")
            .about("The finally block unlocks although the wait timed out, and deletes the holder's node.")
            .source(SOURCE)
            .node(LOCK)
            .clients(3, unlocks_in_finally)
            .properties(lock_properties())
            .expect_violation(NO_NODE)
            .fixed_by("predecessor lock, time-out"),
        connecting("native code, latch on any event", true)
            .about("The latch in connect() opens on any event, including a lost connection.")
            .expect_violation("no program fails")
            .fixed_by("latch on connected"),
        connecting("latch on connected", false)
            .about("connect() waits until the client is connected, however often the connection is lost first."),
    ]
}
