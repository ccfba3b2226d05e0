//! Mutants of the read-write lock.

use overtake_recipes::client::events::node_event;
use overtake_recipes::locks::read_write::{Access, ReadWrite, ReadWriteLock};
use overtake_recipes::locks::{Acquired, Contender, LockError, Queue};
use overtake_recipes::{CreateMode, Environment};

/// A downgrade makes an ordinary read node, behind a writer that waits. *Fix:* give it the number of the write node.
#[derive(Clone)]
pub struct DowngradeAtTheEnd<E: Environment>(Queue<E>);

impl<E: Environment> ReadWrite<E> for DowngradeAtTheEnd<E> {
    in_queue!();

    async fn downgrade(&self, _: &Acquired) -> Result<Acquired, LockError> {
        self.0.join_as(Access::Read.label(), CreateMode::EphemeralSequential).await?.granted()
    }
}

/// A reader directly behind a reader proceeds, although that one may be waiting for a writer. *Fix:* check all earlier
/// nodes.
#[derive(Clone)]
pub struct ReaderFollowsReader<E: Environment>(Queue<E>);

impl<E: Environment> ReadWrite<E> for ReaderFollowsReader<E> {
    in_queue!();

    fn awaited(access: Access, before: &[String]) -> Option<&String> {
        before.last().filter(|name| access == Access::Write || Access::Write.is_of(name))
    }
}

/// A reader proceeds as soon as the writer that it watches is gone. *Fix:* list again after every event.
#[derive(Clone)]
pub struct ReaderWakesAsOwner<E: Environment>(Queue<E>);

impl<E: Environment> ReadWrite<E> for ReaderWakesAsOwner<E> {
    in_queue!();

    async fn turn(contender: Contender<E>, access: Access) -> Result<Option<Acquired>, LockError> {
        if access == Access::Write {
            return ReadWriteLock::turn(contender, access).await;
        }
        let mut names = contender.list().await?;
        names.truncate(contender.position(&names).unwrap_or(0));
        if let Some(awaited) = Self::awaited(access, &names)
            && let Some(mut watch) = contender.watch(awaited).await?
        {
            node_event(&mut watch).await?;
        }
        contender.granted().map(Some)
    }
}

/// A reader watches the first writer instead of the nearest, as Curator's does: each writer that leaves wakes all
/// readers. *Fix:* watch the nearest.
#[derive(Clone)]
pub struct ReaderWatchesFirstWriter<E: Environment>(Queue<E>);

impl<E: Environment> ReadWrite<E> for ReaderWatchesFirstWriter<E> {
    in_queue!();

    fn awaited(access: Access, before: &[String]) -> Option<&String> {
        match access {
            Access::Read => before.iter().find(|name| Access::Write.is_of(name)),
            Access::Write => before.last(),
        }
    }
}

/// A reader watches the node before its own, of whatever kind, and waits until another reader is done. *Fix:* watch the
/// nearest writer.
#[derive(Clone)]
pub struct ReaderWatchesNeighbour<E: Environment>(Queue<E>);

impl<E: Environment> ReadWrite<E> for ReaderWatchesNeighbour<E> {
    in_queue!();

    fn awaited(access: Access, before: &[String]) -> Option<&String> {
        match access {
            Access::Read if !before.iter().any(|name| Access::Write.is_of(name)) => None,
            Access::Read | Access::Write => before.last(),
        }
    }
}

/// A writer waits for writers only. *Fix:* it waits for the nearest node of any kind.
#[derive(Clone)]
pub struct WriterMindsWritersOnly<E: Environment>(Queue<E>);

impl<E: Environment> ReadWrite<E> for WriterMindsWritersOnly<E> {
    in_queue!();

    fn awaited(_: Access, before: &[String]) -> Option<&String> {
        before.iter().rfind(|name| Access::Write.is_of(name))
    }
}
