//! Mutants of the semaphore.

use overtake_recipes::client::events::node_event;
use overtake_recipes::client::names::contenders;
use overtake_recipes::client::retry::retry;
use overtake_recipes::locks::{Acquired, LockError, Queue};
use overtake_recipes::{CreateMode, Environment, Watch, ZooKeeper};
use overtake_sim::program::Context;

/// Counts the leases before it creates one, without the lock. *Fix:* create first, then count.
pub async fn counts_before_creating(leases: &Queue<Context>, permits: usize) -> Result<Acquired, LockError> {
    let zk = leases.env().zookeeper();
    loop {
        let (names, mut watch) = retry(leases.env(), || zk.watch_children(leases.parent())).await?;
        if contenders(names).len() < permits {
            return leases.join_as("lease-", CreateMode::EphemeralSequential).await?.granted();
        }
        watch.next().await;
    }
}

/// Generalises the lock's rule: a waiter watches the lease that is as many places ahead as there are permits. Leases
/// are returned in any order, so it misses the release of another one. Curator's first semaphore did this. *Fix:* watch
/// the list of leases.
pub async fn waits_by_index(leases: &Queue<Context>, permits: usize) -> Result<Acquired, LockError> {
    let lease = leases.join_as("lease-", CreateMode::EphemeralSequential).await?;
    loop {
        let names = lease.list().await?;
        let at = lease.position(&names).ok_or(LockError::SessionLost)?;
        if at < permits {
            return lease.granted();
        }
        if let Some(mut watch) = lease.watch(&names[at - permits]).await? {
            node_event(&mut watch).await?;
        }
    }
}
