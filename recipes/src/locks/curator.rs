//! Curator's `InterProcessMutex`, with the checks that its bug reports ask for.

use super::{Acquired, Lock, LockError, Patience, Queue};
use crate::client::library::{CleanUp, Client, Options, Remains, RetryPolicy};
use crate::{Environment, ZkError};

/// A [`PredecessorLock`](super::PredecessorLock) that behaves like Curator's. It retries requests by a policy, and
/// fails when the retries are exhausted. A waiter whose session expires rejoins the end of the queue in a new session.
///
/// Unlike this lock, Curator's adopts a node of an earlier session (CURATOR-604), and does not `sync` before it
/// searches for the node of a lost create. This lock is not re-entrant; `overtake-threads` tracks the owning thread and
/// its hold count.
#[derive(Clone, Debug)]
pub struct CuratorMutex<E: Environment>(Queue<E>);

impl<E: Environment> CuratorMutex<E> {
    /// Creates a lock with another retry policy than that of [`Options::default`].
    pub fn with_policy(env: E, parent: &str, policy: RetryPolicy) -> Self {
        Self(Queue::over(Client::new(env, Options { policy, ..Options::default() }), parent))
    }

    async fn wait(&self) -> Result<Acquired, LockError> {
        let mut tries = self.0.client().tries();
        loop {
            match self.attempt().await {
                // The node is gone, alone or with its session: again, at the end of the queue.
                Err(LockError::SessionLost | LockError::Zk(ZkError::NoNode)) if tries.from_the_start().await => {}
                ended => return ended,
            }
        }
    }

    /// One attempt, from the creation of a node until it is granted or deleted.
    async fn attempt(&self) -> Result<Acquired, LockError> {
        let contender = self.0.join().await?;
        if contender.turn().await? {
            return contender.granted();
        }
        contender.forget();
        Err(ZkError::NoNode.into())
    }
}

impl<E: Environment> Lock<E> for CuratorMutex<E> {
    fn new(env: E, parent: &str) -> Self {
        Self::with_policy(env, parent, Options::default().policy)
    }

    async fn acquire_within(&self, patience: Patience) -> Result<Option<Acquired>, LockError> {
        patience.wait(&self.0, self.wait()).await
    }

    /// Deletes the node, without checking the caller. A failure is returned while the retries continue in the
    /// background.
    async fn release(&self, lock: Acquired) -> Result<(), LockError> {
        let remains = Remains::Node(lock.path);
        Ok(CleanUp::new(self.0.client(), remains).delete_now().await?)
    }
}
