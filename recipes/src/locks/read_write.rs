//! The read-write lock: the *shared locks* of the official recipes.
//!
//! To read:
//!
//! 1. Create an ephemeral, sequential node `read-` under the lock.
//! 2. List the children. When no node whose name contains `write-` has a lower number, the lock is granted.
//! 3. Otherwise watch the **nearest lower** node whose name contains `write-`; after its event repeat step 2.
//!
//! To write, the same with `write-`, granted when there is no lower node **of any kind**, and the nearest lower of any
//! kind is watched. Deleting the node releases the lock.
//!
//! Readers do not wait for readers. A release wakes only the next writer, or the readers between two writers.

use std::time::Duration;

use crate::client::events::node_event;
use crate::client::library::remove;
use crate::client::names::leaf;
use crate::locks::{Acquired, Contender, LockError, Queue};
use crate::{CreateMode, Environment};

/// The mode in which the lock is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Access {
    /// Shared with other readers.
    Read,
    /// Exclusive.
    Write,
}

impl Access {
    /// The part of a node's name in front of its sequence number.
    pub fn label(self) -> &'static str {
        match self {
            Self::Read => "read-",
            Self::Write => "write-",
        }
    }

    /// Whether the node with this name asks for this mode.
    pub fn is_of(self, name: &str) -> bool {
        // The id in front of the label has only hexadecimal digits and hyphens.
        name.contains(self.label())
    }
}

/// A read-write lock. The provided methods implement the recipe; a variant overrides the step that it changes.
pub trait ReadWrite<E: Environment>: Sized {
    /// A lock on the children of `parent`. Sends nothing.
    fn new(env: E, parent: &str) -> Self;

    /// The queue of readers and writers.
    fn queue(&self) -> &Queue<E>;

    /// Selects the node to wait for among the predecessors, which are sorted by number. Returns `None` if it is the
    /// caller's turn.
    fn awaited(access: Access, before: &[String]) -> Option<&String> {
        match access {
            Access::Read => before.iter().rfind(|name| Access::Write.is_of(name)),
            Access::Write => before.last(),
        }
    }

    /// Waits until the lock is granted. Dropping the future leaves the queue.
    async fn acquire(&self, access: Access) -> Result<Acquired, LockError> {
        loop {
            let contender = self.queue().join_as(access.label(), CreateMode::EphemeralSequential).await?;
            if let Some(lock) = Self::turn(contender, access).await? {
                return Ok(lock);
            }
            // The node was deleted by another client, so join the queue again.
        }
    }

    /// Waits for the contender's turn. Returns `None` if its node was deleted while the session is alive.
    async fn turn(contender: Contender<E>, access: Access) -> Result<Option<Acquired>, LockError> {
        loop {
            // The list is dropped before the wait, so that it does not distinguish equivalent states.
            let awaited = {
                let names = contender.list().await?;
                let Some(at) = contender.position(&names) else {
                    contender.forget();
                    return Ok(None);
                };
                Self::awaited(access, &names[..at]).cloned()
            };
            let Some(awaited) = awaited else {
                return contender.granted().map(Some);
            };
            if let Some(mut watch) = contender.watch(&awaited).await? {
                node_event(&mut watch).await?;
            }
        }
    }

    /// Like [`acquire`](Self::acquire), but returns `None` after `wait`. A reader that asks to write waits for itself,
    /// so an upgrade always times out.
    async fn acquire_timeout(&self, access: Access, wait: Duration) -> Result<Option<Acquired>, LockError> {
        self.queue().env().within(wait, self.acquire(access)).await.transpose()
    }

    /// Acquires the read lock while holding the write lock. The read node gets the number of the write node, so it
    /// keeps that place in the queue. The caller must still release the write lock.
    async fn downgrade(&self, write: &Acquired) -> Result<Acquired, LockError> {
        let name = leaf(&write.path);
        let label = format!("read-{}", &name[name.len() - 10..]);
        self.queue().join_as(&label, CreateMode::Ephemeral).await?.granted()
    }

    /// Deletes the node, retrying after connection losses. Continues in the background if the future is dropped.
    ///
    /// # Errors
    /// [`LockError::SessionLost`] if the session has expired, which also deletes the node.
    async fn release(&self, lock: Acquired) -> Result<(), LockError> {
        Ok(remove(self.queue().env(), &lock.path).await?)
    }
}

/// The standard implementation of [`ReadWrite`].
#[derive(Clone, Debug)]
pub struct ReadWriteLock<E: Environment>(Queue<E>);

impl<E: Environment> ReadWrite<E> for ReadWriteLock<E> {
    fn new(env: E, parent: &str) -> Self {
        Self(Queue::new(env, parent))
    }

    fn queue(&self) -> &Queue<E> {
        &self.0
    }
}
