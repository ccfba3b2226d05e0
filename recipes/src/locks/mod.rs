//! The lock with ephemeral sequential nodes.
//!
//! The recipe, in the words of its text:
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
//! What the text leaves out is in [`client::library`](crate::client::library): the lost reply of a create, and leaving without a
//! trace.
//! No lock on ZooKeeper keeps a paused client out of its section by itself: the resource has to
//! compare `fencing_token`s.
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

/// A granted lock. Plain data: it has to be given back with [`Lock::release`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Acquired {
    /// The full path of the granted node.
    pub path: String,
}

/// A lock on the children of a node.
pub trait Lock<E: Environment>: Sized {
    /// A lock on the children of `parent`. Sends nothing.
    fn new(env: E, parent: &str) -> Self;

    /// Waits for the lock for as long as the patience lasts. After `None` no grant can come any more. Dropping the future leaves the
    /// queue; after an error nothing is left behind either.
    async fn acquire_within(&self, patience: Patience) -> Result<Option<Acquired>, LockError>;

    /// Deletes the node. `SessionLost` says that it went, or will go, with the session: perhaps during the section.
    ///
    /// # Errors
    /// When the node may still be there.
    async fn release(&self, lock: Acquired) -> Result<(), LockError>;

    /// Waits until the lock is granted.
    async fn acquire(&self) -> Result<Acquired, LockError> {
        self.acquire_within(Patience::Forever).await?.ok_or(LockError::NotHeld)
    }

    /// Takes one look. `None`: somebody else has the lock.
    async fn try_acquire(&self) -> Result<Option<Acquired>, LockError> {
        self.acquire_within(Patience::None).await
    }

    /// Waits for so long at most.
    async fn acquire_timeout(&self, wait: Duration) -> Result<Option<Acquired>, LockError> {
        self.acquire_within(Patience::For(wait)).await
    }
}

/// How long a caller waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Patience {
    /// Without end.
    Forever,
    /// So long at most.
    For(Duration),
    /// Not at all: one look.
    None,
}

impl Patience {
    /// Lets the wait go on for so long. When the time is up it is dropped, and the node is taken away in the background; when there is
    /// none, a node of its own takes one look and is gone before `None` comes.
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
