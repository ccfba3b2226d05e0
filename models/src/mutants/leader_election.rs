//! Mutants of the election. Its queue is that of the lock, whose mutants are [there](crate::mutants::lock).

use overtake_recipes::client::names::contenders;
use overtake_recipes::client::retry::retry;
use overtake_recipes::locks::leader_election::Election;
use overtake_recipes::{CreateMode, Environment, Lock, LockError, PredecessorLock, Watch, ZooKeeper};

/// The methods that every variant shares.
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

/// The leader node outlives the leader, so the next one waits forever. *Fix:* an ephemeral node.
#[derive(Clone)]
pub struct OfficeOutlivesLeader<E: Environment>(PredecessorLock<E>);

impl<E: Environment> Election<E> for OfficeOutlivesLeader<E> {
    of_candidates!();

    fn office_mode() -> CreateMode {
        CreateMode::Persistent
    }
}

/// Others treat the lowest candidate as the leader, although it may not know that yet. *Fix:* the leader announces
/// itself in a separate node.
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
