//! The read-write lock and its mutants.

use overtake_checker::scenario::{Scenario, scenario};
use overtake_recipes::locks::read_write::{Access, ReadWrite, ReadWriteLock};
use overtake_recipes::locks::{Acquired, LockError};
use overtake_sim::program::Context;

use super::programs::{LOCK, PATIENCE, or_give_up, section};
use crate::mutants::read_write::*;
use crate::properties::*;

/// Acquires the lock to read, reads, releases it.
async fn reader<L: ReadWrite<Context>>(ctx: Context) -> Result<(), LockError> {
    let lock = L::new(ctx.clone(), LOCK);
    ctx.mark("wants to read");
    let granted = lock.acquire(Access::Read).await;
    ctx.unmark("wants to read");
    or_give_up(async { read(&ctx, &lock, granted?).await }.await)
}

async fn read<L: ReadWrite<Context>>(ctx: &Context, lock: &L, granted: Acquired) -> Result<(), LockError> {
    ctx.mark_with("reads", &granted.path);
    section(ctx).await;
    ctx.unmark("reads");
    lock.release(granted).await
}

/// Acquires the lock to write, writes, releases it.
async fn writer<L: ReadWrite<Context>>(ctx: Context) -> Result<(), LockError> {
    let lock = L::new(ctx.clone(), LOCK);
    ctx.mark("wants to write");
    let granted = lock.acquire(Access::Write).await;
    ctx.unmark("wants to write");
    let work = async {
        let granted = granted?;
        ctx.mark_with("writes", &granted.path);
        section(&ctx).await;
        ctx.unmark("writes");
        lock.release(granted).await
    };
    or_give_up(work.await)
}

/// Writes, then reads on what it has written, without a gap.
async fn downgrader<L: ReadWrite<Context>>(ctx: Context) -> Result<(), LockError> {
    let lock = L::new(ctx.clone(), LOCK);
    let work = async {
        let write = lock.acquire(Access::Write).await?;
        ctx.mark_with("writes", &write.path);
        ctx.work("write").await;
        let read_on = lock.downgrade(&write).await?;
        ctx.unmark("writes");
        ctx.mark_with("reads", &read_on.path);
        lock.release(write).await?;
        read(&ctx, &lock, read_on).await
    };
    or_give_up(work.await)
}

/// Reads, and asks to write meanwhile: for a time, or forever.
async fn upgrader<const FOREVER: bool>(ctx: Context) -> Result<(), LockError> {
    let lock = ReadWriteLock::new(ctx.clone(), LOCK);
    let work = async {
        let granted = lock.acquire(Access::Read).await?;
        ctx.mark_with("reads", &granted.path);
        let write = match FOREVER {
            true => Some(lock.acquire(Access::Write).await?),
            false => lock.acquire_timeout(Access::Write, PATIENCE).await?,
        };
        match write {
            Some(write) => ctx.mark_with("writes", &write.path),
            None => ctx.mark("refused"),
        }
        ctx.unmark("reads");
        lock.release(granted).await
    };
    or_give_up(work.await)
}

/// What every read-write lock must keep.
fn properties() -> Vec<Property> {
    vec![
        readers_and_writers_apart(),
        shared_grants_in_order(),
        readers_wait_for_writers_only(),
        nobody_waits_forever(),
        no_orphan_node(LOCK),
        no_orphan_watch(),
        no_program_fails(),
        somebody_is(&["reads"], "somebody reads"),
        everybody_is_done(),
    ]
}

fn two_read_together() -> Property {
    let two = |view: &overtake_sim::world::View<'_>| view.clients().filter(|c| c.is_marked("reads")).count() >= 2;
    Property::sometimes("two read together", two).where_marked(&["reads"], 2)
}

fn somebody_writes() -> Property {
    somebody_is(&["writes"], "somebody writes")
}

const OFFICIAL: &str = "https://zookeeper.apache.org/doc/r3.8.0/recipes.html#Shared+Locks";

/// Readers and writers that each take the lock once.
fn shared<L: ReadWrite<Context> + 'static>(name: &str, readers: usize, writers: usize) -> Scenario {
    scenario(name)
        .source(OFFICIAL)
        .node(LOCK)
        .clients(readers, reader::<L>)
        .clients(writers, writer::<L>)
        .properties(properties())
        .properties((readers > 1).then(two_read_together))
        .property(somebody_writes())
        .about(
            "Each reader waits for the nearest writer ahead of it, and each writer for the nearest node of any kind. \
             A client with no such node reads or writes, then deletes its own.",
        )
}

fn correct() -> Vec<Scenario> {
    let lock =
        |what: &str, readers, writers| shared::<ReadWriteLock<_>>(&format!("read-write lock{what}"), readers, writers);
    vec![
        lock("", 2, 1),
        // Two readers together, the writer after both, the third reader after the writer.
        lock(", 3 readers and a writer", 3, 1).property(Property::sometimes(
            "a reader waits behind a writer that waits for two readers",
            |view| {
                let count = |mark| view.clients().filter(|c| c.is_marked(mark)).count();
                let behind = |c: &overtake_sim::world::ClientView<'_>| {
                    c.is_marked("wants to read") && !c.watched_paths().is_empty()
                };
                count("reads") == 2 && count("wants to write") == 1 && view.clients().any(|c| behind(&c))
            },
        )),
        lock(", 2 readers and 2 writers", 2, 2).property(wake_ups_per_release_at_most(2)),
        lock(", 1 expiry", 1, 1).expiries(1),
        lock(", 2 writers, 1 expiry", 1, 2).expiries(1),
        lock(", 1 disconnect", 1, 1).disconnects(1),
        lock(", 1 crash", 2, 1).crashes(1),
        scenario("read-write lock, downgrade")
            .about("A writer downgrades to a reader and keeps its place in the queue, while another writer waits.")
            .source("Curator TestInterProcessReadWriteLock: testContendingDowngrading")
            .node(LOCK)
            .client("downgrader", downgrader::<ReadWriteLock<_>>)
            .client("writer", writer::<ReadWriteLock<_>>)
            .disconnects(1)
            // Nobody asks to read.
            .properties(properties().into_iter().filter(|p| p.name != "readers wait for writers only"))
            .property(somebody_writes()),
        scenario("read-write lock, upgrade")
            .about("A reader asks for the write lock, which it cannot get while it still reads, and times out.")
            .source("Curator TestInterProcessReadWriteLock: testThatUpgradingIsDisallowed")
            .node(LOCK)
            .client("upgrader", upgrader::<false>)
            .client("reader", reader::<ReadWriteLock<_>>)
            .properties(properties())
            .property(nobody_writes())
            .property(somebody_is(&["refused"], "the upgrade is refused")),
        lock(", container swept", 2, 1)
            .without_nodes()
            .container(LOCK)
            .sweeps(1)
            .about(
                "The lock's parent is a container, which the server may delete whenever it is empty, even between the \
                 check for the parent and the create. The create then returns NoNode, and the client recreates the \
                 parent.",
            )
            .source("https://zookeeper.apache.org/doc/r3.8.0/zookeeperProgrammers.html#Container+Nodes"),
    ]
}

/// Nobody gets to write beside its own read lock.
fn nobody_writes() -> Property {
    Property::always("an upgrade is never granted", "Curator TestInterProcessReadWriteLock", |view| {
        match view.clients().find(|c| c.is_marked("writes")) {
            Some(c) => Err(format!("{} writes while it reads", c.name())),
            None => Ok(()),
        }
    })
    .even_without(&["writes"])
    .where_marked(&["writes"], 1)
}

/// Checks mutual exclusion alone, so that the search does not stop earlier, at a grant out of order.
fn exclusion_only<L: ReadWrite<Context> + 'static>(name: &str) -> Scenario {
    let clients = scenario(name).source(OFFICIAL).node(LOCK).clients(2, reader::<L>).clients(1, writer::<L>);
    clients.properties([readers_and_writers_apart(), somebody_writes()])
}

fn mutants() -> Vec<Scenario> {
    vec![
        shared::<ReaderWatchesNeighbour<_>>("reader watches its neighbour", 2, 1)
            .about("A reader behind a reader behind a writer waits for the reader, not for the writer.")
            .expect_violation("readers wait for writers only")
            .fixed_by("read-write lock"),
        shared::<ReaderWatchesFirstWriter<_>>("reader watches the first writer", 2, 2)
            .property(wake_ups_per_release_at_most(2))
            .about("Each writer's release wakes the next writer and all readers, who then wait for that one.")
            .source("Curator InterProcessReadWriteLock, against the official text")
            .expect_violation("a release wakes no herd")
            .fixed_by("read-write lock, 2 readers and 2 writers"),
        exclusion_only::<ReaderFollowsReader<_>>("reader follows a reader")
            .about("A reader assumes that the reader ahead of it holds the lock, but that one is waiting for a writer.")
            .expect_violation("readers and writers apart")
            .fixed_by("read-write lock"),
        exclusion_only::<WriterMindsWritersOnly<_>>("writer minds writers only")
            .about("A writer checks only for writers ahead of it and misses the readers.")
            .expect_violation("readers and writers apart")
            .fixed_by("read-write lock"),
        shared::<ReaderWakesAsOwner<_>>("reader wakes as owner", 2, 2)
            .about("A reader waits for a writer that is itself waiting, and that writer's session expires.")
            .expiries(1)
            .expect_violation("shared grants in order")
            .fixed_by("read-write lock, 2 writers, 1 expiry"),
        scenario("downgrade at the end of the queue")
            .about("A downgrade queues its read node behind a waiting writer, which then writes.")
            .source("Curator TestInterProcessReadWriteLock: testContendingDowngrading")
            .node(LOCK)
            .client("downgrader", downgrader::<DowngradeAtTheEnd<_>>)
            .client("writer", writer::<DowngradeAtTheEnd<_>>)
            .disconnects(1)
            .properties([readers_and_writers_apart(), somebody_writes()])
            .expect_violation("readers and writers apart")
            .fixed_by("read-write lock, downgrade"),
        scenario("upgrade without a time-out")
            .about("A reader waits to write until nobody reads, itself included.")
            .source("Curator TestInterProcessReadWriteLock: testThatUpgradingIsDisallowed")
            .node(LOCK)
            .client("upgrader", upgrader::<true>)
            .client("reader", reader::<ReadWriteLock<_>>)
            .properties(properties())
            .property(nobody_writes())
            .expect_violation("nobody waits forever")
            .fixed_by("read-write lock, upgrade"),
    ]
}

/// The scenarios.
pub fn scenarios() -> Vec<Scenario> {
    let mut all = correct();
    all.extend(mutants());
    all
}
