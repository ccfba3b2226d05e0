//! The lock with ephemeral sequential nodes.
//!
//! The recipe:
//!
//! 1. The client connects to ZooKeeper and creates an **ephemeral, sequential** child node under
//!    `/lock`. *Ephemeral*, so that a crash does not make the lock impossible to release; *sequential*,
//!    because the smallest node acquires the lock.
//! 2. The client gets the child-node list under `/lock` and determines whether the child node it
//!    created has the smallest sequence number. If so, it has acquired the lock. Otherwise it watches
//!    for child-node changes under `/lock` ([`ParentLock`]) or, to prevent the herd effect, for the
//!    deletion of the child node immediately before its own ([`PredecessorLock`]). After a
//!    notification it repeats this step.
//! 3. Execute the business code.
//! 4. Delete the corresponding child node to release the lock.
//!
//! [`client::library`](crate::client::library) handles what the recipe omits: the lost reply to a create, and cleanup.
//! No ZooKeeper lock keeps a paused client out of its critical section by itself, so the resource must compare
//! `fencing_token`s.
//!
//! ```
//! use overtake_recipes::{Environment, Lock, LockError, PredecessorLock};
//!
//! async fn work<E: Environment>(env: E) -> Result<(), LockError> {
//!     let lock = PredecessorLock::new(env, "/lock");
//!     let held = lock.acquire().await?;
//!     println!("the business code, under {}", held.path);
//!     lock.release(held).await
//! }
//! ```
mod curator;
pub mod fencing;
pub mod leader_election;
pub mod leader_latch;
mod parent;
mod predecessor;
mod queue;
pub mod read_write;
pub mod semaphore;

use std::time::Duration;

pub use crate::client::lock_error::LockError;
pub use curator::CuratorMutex;
pub use parent::ParentLock;
pub use predecessor::PredecessorLock;
pub use queue::{Contender, Queue, WatchOf};

use crate::Environment;
use crate::client::names::Place;

/// A granted lock. Dropping it has no effect, so pass it to [`Lock::release`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Acquired {
    /// The full path of the granted node.
    pub path: String,
}

/// A lock on the children of a node.
pub trait Lock<E: Environment>: Sized {
    /// Creates a lock on the children of `parent`. Sends no request.
    fn new(env: E, parent: &str) -> Self;

    /// Waits for the lock within the given limit. After `None`, the lock can no longer be granted. Dropping the future
    /// leaves the queue, and so does an error.
    async fn acquire_within(&self, patience: Patience) -> Result<Option<Acquired>, LockError>;

    /// Deletes the node. `SessionLost` means that the session's end has deleted it or will, possibly during the
    /// critical section.
    ///
    /// # Errors
    /// If the node may still exist.
    async fn release(&self, lock: Acquired) -> Result<(), LockError>;

    /// Waits until the lock is granted.
    async fn acquire(&self) -> Result<Acquired, LockError> {
        self.acquire_within(Patience::Forever).await?.ok_or(LockError::NotHeld)
    }

    /// Tries to acquire the lock without waiting. Returns `None` if another client holds it.
    async fn try_acquire(&self) -> Result<Option<Acquired>, LockError> {
        self.acquire_within(Patience::None).await
    }

    /// Waits for the lock with a timeout.
    async fn acquire_timeout(&self, wait: Duration) -> Result<Option<Acquired>, LockError> {
        self.acquire_within(Patience::For(wait)).await
    }
}

/// How long a caller waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Patience {
    /// Waits forever.
    Forever,
    /// Waits at most this long.
    For(Duration),
    /// Checks once, without waiting.
    None,
}

impl Patience {
    /// Applies the limit to a wait. After a timeout, the wait is dropped and its node is deleted in the background.
    /// Without any waiting time, a node checks its position once, and is deleted before `None` is returned.
    pub async fn wait<E: Environment>(
        self,
        queue: &Queue<E>,
        wait: impl Future<Output = Result<Acquired, LockError>>,
    ) -> Result<Option<Acquired>, LockError> {
        match self {
            Self::Forever => wait.await.map(Some),
            Self::For(time) => queue.env().within(time, wait).await.transpose(),
            Self::None => {
                let contender = queue.join().await?;
                if contender.place().await? == Place::First {
                    return contender.granted().map(Some);
                }
                contender.leave().await.map(|()| None)
            }
        }
    }
}
