//! Writes of a holder that pauses for longer than its session timeout, as in a Full GC.

use futures_util::future::{Either, select};
use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::client::retry::{PAUSE, is_loss};
use overtake_recipes::locks::fencing;
use overtake_recipes::{Acquired, CreateMode, Environment, Lock, LockError, PredecessorLock, ZkError, ZooKeeper};
use overtake_sim::program::Context;

use super::programs::{LOCK, or_give_up, session_lost};
use crate::mutants::fencing as wrong;
use crate::properties::*;

/// The node whose version is the holders' own counter.
const COUNTER: &str = "/counter";
/// The node under which entries are written.
const LOG: &str = "/log";
const SOURCE: &str = "https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html";

/// How a holder writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    NoToken,
    AfterALook,
    WhileNotTold,
    Suffix,
    Czxid,
    Counter,
}

/// Acquires the lock, writes to the resource, releases the lock. A paused holder is one whose next steps do not come
/// while others' do.
async fn writer(ctx: Context, way: Way) -> Result<(), LockError> {
    let lock = PredecessorLock::new(ctx.clone(), LOCK);
    let held = match lock.acquire().await {
        Ok(held) => held,
        Err(LockError::SessionLost) => return Ok(()),
        Err(error) => return Err(error),
    };
    ctx.mark_with("holds", &held.path);
    let resource = ctx.resource();
    let written = match way {
        Way::NoToken => Ok(wrong::write_without_token(&resource, &held).await),
        Way::AfterALook => wrong::write_after_a_look(&ctx, &resource, &held).await,
        Way::WhileNotTold => {
            // Works first, and writes unless it has been told that the session is over.
            let told = std::pin::pin!(session_lost(&ctx));
            match select(std::pin::pin!(ctx.work("work")), told).await {
                Either::Left(_) => Ok(wrong::write_without_token(&resource, &held).await),
                Either::Right(_) => Err(LockError::SessionLost),
            }
        }
        Way::Suffix => Ok(wrong::write_with_suffix(&resource, &held).await),
        Way::Czxid => fencing::write_with_czxid(&ctx, &resource, &held).await,
        Way::Counter => fencing::write_with_counter(&ctx, &resource, &held, COUNTER).await,
    };
    match written {
        Ok(Ok(())) => ctx.mark("wrote"),
        Ok(Err(_)) => ctx.mark("refused"),
        Err(LockError::SessionLost) => {}
        Err(error) => return Err(error),
    }
    ctx.unmark("holds");
    or_give_up(lock.release(held).await)
}

/// Acquires the lock and writes an entry into a log in ZooKeeper, in a new session if the old one is over.
async fn logger(ctx: Context, guarded: bool) -> Result<(), LockError> {
    let lock = PredecessorLock::new(ctx.clone(), LOCK);
    let held = match lock.acquire().await {
        Ok(held) => held,
        Err(LockError::SessionLost) => return Ok(()),
        Err(error) => return Err(error),
    };
    let written = loop {
        match enter(&ctx, &held, guarded).await {
            Err(error) if is_loss(error) => ctx.sleep(PAUSE).await,
            Err(ZkError::SessionExpired) => ctx.zookeeper().connect().await?,
            written => break written?,
        }
    };
    ctx.mark(if written { "wrote" } else { "refused" });
    or_give_up(lock.release(held).await)
}

async fn enter(ctx: &Context, held: &Acquired, guarded: bool) -> Result<bool, ZkError> {
    let (entry, data, mode) = ("/log/entry-", held.path.as_bytes(), CreateMode::PersistentSequential);
    match guarded {
        true => fencing::guarded_create(ctx, held, entry, data, mode).await,
        false => wrong::create_after_a_look(ctx, held, entry, data, mode).await,
    }
}

fn world(name: &str, about: &str, way: Way) -> Scenario {
    scenario(name)
        .about(about)
        .source(SOURCE)
        .node(LOCK)
        .clients(2, move |ctx| writer(ctx, way))
        .resource()
        .expiries(1)
        .properties([nobody_waits_forever(), no_overtaken_write(), everybody_is_done()])
        .property(somebody_is(&["wrote"], "somebody writes"))
}

/// A holder's session expires during a pause, with remedies that work and ones that do not.
pub fn scenarios() -> Vec<Scenario> {
    let refused = || somebody_is(&["refused"], "a late write is refused");
    let log = |name: &str, about: &str, guarded| {
        scenario(name)
            .about(about)
            .source("https://zookeeper.apache.org/doc/r3.8.0/zookeeperProgrammers.html")
            .node(LOCK)
            .node(LOG)
            .clients(2, move |ctx| logger(ctx, guarded))
            .resource()
            .expiries(1)
            .properties([log_in_order_of_grants(LOG), somebody_is(&["wrote"], "somebody writes"), everybody_is_done()])
    };
    let recreated = |name: &str, way| {
        let about = "The lock's parent is a container. The only holder is paused and its session expires. The server \
             deletes the empty container and the next holder recreates it, so sequence numbers restart at 0.";
        world(name, about, way).without_nodes().container(LOCK).counting_from(5).sweeps(1).literal_numbers()
    };
    vec![
        world(
            "a pause within the session",
            "The holder is paused but its session survives, so no other client gets the lock.",
            Way::NoToken,
        )
        .expiries(0)
        .property(at_most_one_believer()),
        world(
            "a lock alone",
            "The holder is paused, its session expires and the next client gets the lock. Both believe that they hold \
             it.",
            Way::NoToken,
        )
        .property(at_most_one_believer())
        .expect_violation("at most one client believes it holds the lock")
        .kept_within_bounds_of("a pause within the session"),
        world(
            "a write without a token",
            "The holder's session expires while its write is in flight or its process is paused (a Full GC). The next \
             holder writes, and then the old holder's write arrives.",
            Way::NoToken,
        )
        .expect_violation("no earlier holder writes after a later one")
        .fixed_by("fenced by czxid"),
        world(
            "a look before the write",
            "The holder checks that its node still exists, and is paused between the check and the write.",
            Way::AfterALook,
        )
        .expect_violation("no earlier holder writes after a later one")
        .fixed_by("fenced by czxid"),
        world(
            "a write unless told of the expiry",
            "The holder stops as soon as it learns that its session has expired. A paused holder learns too late.",
            Way::WhileNotTold,
        )
        .expect_violation("no earlier holder writes after a later one")
        .fixed_by("fenced by czxid"),
        world(
            "a session that expires by the client's clock",
            "The disconnected library expires the session by its own clock, before or after the server does, and the \
             holder stops at once. A write that is already in flight still arrives.",
            Way::WhileNotTold,
        )
        .expires_locally()
        .disconnects(1)
        .expect_violation("no earlier holder writes after a later one")
        .fixed_by("fenced by czxid, 1 disconnect"),
        recreated("fenced by suffix, parent created again", Way::Suffix)
            .expect_violation("no earlier holder writes after a later one")
            .fixed_by("fenced by czxid, parent created again"),
        recreated("fenced by suffix, rightful holder", Way::Suffix)
            .property(no_rightful_write_refused())
            .expect_violation("the current holder's write is never refused")
            .fixed_by("fenced by czxid, parent created again"),
        recreated("fenced by czxid, parent created again", Way::Czxid)
            .properties([no_rightful_write_refused(), refused()]),
        world(
            "fenced by suffix",
            "Sequence numbers order the holders as long as the lock's parent is never deleted.",
            Way::Suffix,
        )
        .properties([refused(), no_rightful_write_refused()]),
        world(
            "fenced by czxid",
            "Each write carries the czxid of the lock node, and the storage refuses a lower one than it has seen.",
            Way::Czxid,
        )
        .properties([refused(), no_rightful_write_refused()]),
        world(
            "fenced by czxid, 1 disconnect",
            "Fencing by czxid, with a library that expires the session by its own clock.",
            Way::Czxid,
        )
        .expires_locally()
        .disconnects(1)
        .properties([refused(), no_rightful_write_refused()]),
        world(
            "fenced by a counter",
            "Each holder increments a counter in ZooKeeper and uses the value as its fencing token.",
            Way::Counter,
        )
        .node(COUNTER)
        .properties([refused(), no_rightful_write_refused()]),
        log(
            "a look before the entry",
            "The data is in ZooKeeper. The holder checks that its lock node exists and then writes. If its session \
             expires in between, it writes in a new one.",
            false,
        )
        .expect_violation("the log is in the order of the holders")
        .fixed_by("an entry guarded by the lock node"),
        log(
            "an entry guarded by the lock node",
            "The data is in ZooKeeper. One transaction checks that the lock node exists and writes.",
            true,
        )
        .property(refused()),
    ]
}
