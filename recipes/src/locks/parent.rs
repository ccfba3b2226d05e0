//! The lock whose waiters watch the parent's children. It is correct, but has the herd effect.

use super::{Acquired, Lock, LockError, Patience, Queue};
use crate::client::events::node_event;
use crate::client::library::remove;
use crate::client::names::contenders;
use crate::client::retry::{Unless, retry};
use crate::{Environment, ZkError, ZooKeeper};

/// A lock whose waiters watch for changes among the parent's children. Every arrival and departure wakes all waiters
/// (the herd effect), and the holder's watch stays set until the next change. Prefer
/// [`PredecessorLock`](super::PredecessorLock).
#[derive(Clone, Debug)]
pub struct ParentLock<E: Environment>(Queue<E>);

impl<E: Environment> ParentLock<E> {
    async fn wait(&self) -> Result<Acquired, LockError> {
        let (env, parent) = (self.0.env(), self.0.parent());
        let zk = env.zookeeper();
        loop {
            let contender = self.0.join().await?;
            // List and watch in one request: between two of them a change would go unseen. Only an empty parent can go, so the contender's
            // node is gone with it.
            while let Some((children, mut watch)) =
                retry(env, || zk.watch_children(parent)).await.unless(ZkError::NoNode)?
            {
                match contender.position(&contenders(children)) {
                    Some(0) => return contender.granted(),
                    Some(_) => drop(node_event(&mut watch).await?),
                    None => break,
                }
            }
            // Somebody deleted its node: again, at the end of the queue.
            contender.forget();
        }
    }
}

impl<E: Environment> Lock<E> for ParentLock<E> {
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
