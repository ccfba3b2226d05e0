//! The lock whose waiters watch their predecessor, which avoids the herd effect.

use super::{Acquired, Lock, LockError, Patience, Queue};
use crate::Environment;
use crate::client::library::remove;

/// A lock whose waiters create an ephemeral sequential node, and watch the node immediately before it. A release wakes
/// one waiter.
#[derive(Clone, Debug)]
pub struct PredecessorLock<E: Environment>(Queue<E>);

impl<E: Environment> PredecessorLock<E> {
    /// The queue of contenders.
    pub fn queue(&self) -> &Queue<E> {
        &self.0
    }

    async fn wait(&self) -> Result<Acquired, LockError> {
        loop {
            let contender = self.0.join().await?;
            if contender.turn().await? {
                return contender.granted();
            }
            // Somebody deleted its node: again, at the end of the queue.
            contender.forget();
        }
    }
}

impl<E: Environment> Lock<E> for PredecessorLock<E> {
    fn new(env: E, parent: &str) -> Self {
        Self(Queue::new(env, parent))
    }

    async fn acquire_within(&self, patience: Patience) -> Result<Option<Acquired>, LockError> {
        patience.wait(&self.0, self.wait()).await
    }

    async fn release(&self, lock: Acquired) -> Result<(), LockError> {
        Ok(remove(self.0.env(), &lock.path).await?)
    }
}
