//! Mutants of the election. Its queue is that of the lock, whose mutants are [there](crate::mutants::lock).

use overtake_recipes::client::names::contenders;
use overtake_recipes::client::retry::retry;
use overtake_recipes::locks::leader_election::Election;
use overtake_recipes::{CreateMode, Environment, Lock, LockError, PredecessorLock, Watch, ZooKeeper};

/// What every variant has.
macro_rules! of_candidates {
    () => {
        fn new(env: E, parent: &str) -> Self {
            Self(PredecessorLock::new(env, parent))
        }

        fn candidates(&self) -> &PredecessorLock<E> {
            &self.0
        }
    };
}

/// The node that says who leads outlives the leader, and the next one waits for the vacancy. *Fix:* an ephemeral node.
#[derive(Clone)]
pub struct OfficeOutlivesLeader<E: Environment>(PredecessorLock<E>);

impl<E: Environment> Election<E> for OfficeOutlivesLeader<E> {
    of_candidates!();

    fn office_mode() -> CreateMode {
        CreateMode::Persistent
    }
}

/// Others take the lowest candidate for the leader, which may not know yet that it is the lowest. *Fix:* the leader
/// says so in a node of its own.
#[derive(Clone)]
pub struct SmallestTakenForLeader<E: Environment>(PredecessorLock<E>);

impl<E: Environment> Election<E> for SmallestTakenForLeader<E> {
    of_candidates!();

    async fn leader(&self) -> Result<String, LockError> {
        let (queue, zk) = (self.candidates().queue(), self.env().zookeeper());
        loop {
            let (names, mut watch) = retry(self.env(), || zk.watch_children(queue.parent())).await?;
            if let Some(lowest) = contenders(names).first() {
                return Ok(queue.path(lowest));
            }
            watch.next().await;
        }
    }
}
