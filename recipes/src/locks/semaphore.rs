//! The semaphore: at most so many leases at once.
//!
//! The recipe, as Curator's `InterProcessSemaphoreV2` has it:
//!
//! 1. Take the [lock](crate::locks) under `<path>/locks`, so that one client at a time waits for a lease.
//! 2. Create an ephemeral, sequential node under `<path>/leases`.
//! 3. List the leases **with a watch**. When there are no more than allowed, the lease is granted; otherwise wait for a change and repeat
//!    this step.
//! 4. Release the lock. Giving back the lease is deleting its node.
//!
//! How many leases are allowed is each client's own belief. A lost session gives the lease back without asking.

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
    /// A semaphore under `path`, below which `locks` and `leases` must exist or be creatable. Sends nothing.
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

    /// Waits until there are no more leases than permits. `false`: the lease is gone, though the session is not.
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

    /// Deletes the lease's node, over and over until it is gone; in the background if the future is dropped.
    ///
    /// # Errors
    /// When the session is over, and the node with it.
    pub async fn release(&self, lease: Acquired) -> Result<(), LockError> {
        Ok(remove(self.leases.env(), &lease.path).await?)
    }
}
