//! Curator's `InterProcessMutex`, as one thread sees it: a model of
//! [`LockInternals`](https://github.com/apache/curator/blob/master/curator-recipes/src/main/java/org/apache/curator/framework/recipes/locks/LockInternals.java)
//! in Curator 5.9.
//!
//! It has two bugs. A waiter whose session expires continues in the next one, and can mistake its old node for its own
//! (CURATOR-604). After a lost reply, it searches for its node on a server that may not know of it yet.

use std::pin::pin;

use futures_util::future::{Either, select};
use overtake_recipes::client::library::{CleanUp, Client, Options, Remains, RetryPolicy};
use overtake_recipes::client::names::Place;
use overtake_recipes::locks::{Acquired, Lock, LockError, Patience, Queue};
use overtake_recipes::{Environment, Watch, ZkError};

use super::time_is_up;

/// The lock.
#[derive(Clone, Debug)]
pub struct CuratorMutex<E: Environment>(Queue<E>);

impl<E: Environment> CuratorMutex<E> {
    /// With another retry policy than that of Curator's own examples.
    pub fn with_policy(env: E, parent: &str, policy: RetryPolicy) -> Self {
        Self(Queue::over(Client::new(env, Options { policy, syncs_before_search: false }), parent))
    }

    /// One node, from its creation until it is granted or gone.
    async fn attempt(&self, patience: Patience) -> Result<Option<Acquired>, LockError> {
        let contender = self.0.join().await?;
        let mut time_is_up = time_is_up(self.0.env(), patience);
        loop {
            match contender.place().await? {
                Place::First => {
                    // Nobody asks whether the node is of this session.
                    let path = contender.path();
                    contender.forget();
                    return Ok(Some(Acquired { path }));
                }
                Place::Behind(predecessor) => {
                    let Some(mut watch) = contender.watch(&predecessor).await? else { continue };
                    // Any event wakes, those of the session too.
                    if let Either::Left(_) = select(&mut time_is_up, pin!(watch.next())).await {
                        break;
                    }
                }
                Place::Gone => return Err(ZkError::NoNode.into()),
            }
        }
        contender.leave().await.map(|()| None)
    }
}

impl<E: Environment> Lock<E> for CuratorMutex<E> {
    fn new(env: E, parent: &str) -> Self {
        Self::with_policy(env, parent, Options::default().policy)
    }

    async fn acquire_within(&self, patience: Patience) -> Result<Option<Acquired>, LockError> {
        let mut tries = self.0.client().tries();
        loop {
            match self.attempt(patience).await {
                // The node is gone with its session: again, at the end of the queue.
                Err(LockError::Zk(ZkError::NoNode)) if tries.from_the_start().await => {}
                ended => return ended,
            }
        }
    }

    async fn release(&self, lock: Acquired) -> Result<(), LockError> {
        Ok(CleanUp::new(self.0.client(), Remains::Node(lock.path)).delete_now().await?)
    }
}
