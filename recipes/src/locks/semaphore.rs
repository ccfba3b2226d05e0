//! The semaphore, which grants a limited number of leases at once.
//!
//! The recipe, as Curator's `InterProcessSemaphoreV2` has it:
//!
//! 1. Take the [lock](crate::locks) under `<path>/locks`, so that one client at a time waits for a lease.
//! 2. Create an ephemeral, sequential node under `<path>/leases`.
//! 3. List the leases **with a watch**. If their number is within the limit, the lease is granted. Otherwise, wait for
//!    a change and repeat this step.
//! 4. Release the lock. To return the lease, delete its node.
//!
//! Each client is configured with its own limit. An expired session returns the lease automatically.

use crate::client::events::node_event;
use crate::client::library::{CleanUp, Remains, remove};
use crate::client::names::{contenders, join};
use crate::client::retry::{Unless, retry};
use crate::locks::{Acquired, Contender, Lock, LockError, PredecessorLock, Queue};
use crate::{CreateMode, Environment, ZkError, ZooKeeper};

/// A semaphore.
#[derive(Clone, Debug)]
pub struct Semaphore<E: Environment> {
    /// Held while waiting for a lease.
    mutex: PredecessorLock<E>,
    leases: Queue<E>,
    permits: usize,
}

impl<E: Environment> Semaphore<E> {
    /// Creates a semaphore under `path`, below which `locks` and `leases` must exist or be creatable. Sends no request.
    pub fn new(env: E, path: &str, permits: usize) -> Self {
        let mutex = PredecessorLock::new(env.clone(), &join(path, "locks"));
        Self { mutex, leases: Queue::new(env, &join(path, "leases")), permits }
    }

    /// Waits for a lease. Dropping the future leaves nothing behind.
    pub async fn acquire(&self) -> Result<Acquired, LockError> {
        let turn = self.mutex.acquire().await?;
        // Given back on every way out.
        let guard = CleanUp::new(self.leases.client(), Remains::Node(turn.path));
        let lease = loop {
            let lease = self.leases.join_as("lease-", CreateMode::EphemeralSequential).await?;
            if self.turn(&lease).await? {
                break lease;
            }
            lease.forget();
        };
        guard.delete_now().await?;
        lease.granted()
    }

    /// Waits until there are no more leases than permits. Returns `false` if the lease was deleted while the session is
    /// alive.
    async fn turn(&self, lease: &Contender<E>) -> Result<bool, LockError> {
        let (env, parent, zk) = (self.leases.env(), self.leases.parent(), self.leases.env().zookeeper());
        loop {
            let listed = retry(env, || zk.watch_children(parent)).await.unless(ZkError::NoNode)?;
            let Some((names, mut watch)) = listed else { return Ok(false) };
            // Every child counts, whoever made it.
            let children = names.len();
            if lease.position(&contenders(names)).is_none() {
                return Ok(false);
            }
            if children <= self.permits {
                break;
            }
            node_event(&mut watch).await?;
        }
        // The last count has left a watch, unless it has fired in between, or did not outlive the connection.
        retry(env, || zk.remove_watches(parent)).await.unless(ZkError::NoWatcher)?;
        Ok(true)
    }

    /// Deletes the lease's node, retrying until it is gone. Continues in the background if the future is dropped.
    ///
    /// # Errors
    /// If the session has expired, which also deletes the node.
    pub async fn release(&self, lease: Acquired) -> Result<(), LockError> {
        Ok(remove(self.leases.env(), &lease.path).await?)
    }
}
