//! Mutants of the semaphore.

use overtake_recipes::client::events::node_event;
use overtake_recipes::client::names::contenders;
use overtake_recipes::client::retry::retry;
use overtake_recipes::locks::semaphore::{LeaseSemaphore, Semaphore};
use overtake_recipes::locks::{Acquired, LockError, PredecessorLock, Queue};
use overtake_recipes::{Environment, Watch, ZooKeeper};

/// What every variant has.
macro_rules! with_leases {
    () => {
        fn new(env: E, path: &str, permits: usize) -> Self {
            Self(LeaseSemaphore::new(env, path, permits))
        }

        fn leases(&self) -> (&Queue<E>, usize) {
            self.0.leases()
        }

        fn mutex(&self) -> &PredecessorLock<E> {
            self.0.mutex()
        }
    };
}

/// The leases are counted before one is made, without the lock. *Cure:* create first, then count.
#[derive(Clone)]
pub struct CountsBeforeCreating<E: Environment>(LeaseSemaphore<E>);

impl<E: Environment> Semaphore<E> for CountsBeforeCreating<E> {
    with_leases!();

    async fn acquire(&self) -> Result<Acquired, LockError> {
        let (leases, permits) = self.leases();
        let zk = leases.env().zookeeper();
        loop {
            let (names, mut watch) = retry(leases.env(), || zk.watch_children(leases.parent())).await?;
            if contenders(names).len() < permits {
                return self.join().await?.granted();
            }
            watch.next().await;
        }
    }
}

/// The lock's rule made general: who finds no room watches the lease so many places before its own. Leases are given back in any order,
/// and when another one goes nobody says so. Curator's first semaphore waited like that. *Cure:* watch the list of leases.
#[derive(Clone)]
pub struct WaitsByIndex<E: Environment>(LeaseSemaphore<E>);

impl<E: Environment> Semaphore<E> for WaitsByIndex<E> {
    with_leases!();

    async fn acquire(&self) -> Result<Acquired, LockError> {
        let lease = self.join().await?;
        loop {
            let (names, (_, permits)) = (lease.list().await?, self.leases());
            let at = lease.position(&names).ok_or(LockError::SessionLost)?;
            if at < permits {
                return lease.granted();
            }
            if let Some(mut watch) = lease.watch(&names[at - permits]).await? {
                node_event(&mut watch).await?;
            }
        }
    }
}
