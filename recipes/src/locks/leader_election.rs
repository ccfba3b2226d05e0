//! Leader election, with a node that names the leader.
//!
//! The official recipe:
//!
//! 1. Create an ephemeral, sequential node `ELECTION/n_`.
//! 2. List the children. The lowest one is elected; every other watches the node before its own and repeats this step
//!    after its event.
//! 3. **The creator of the lowest node may not know yet that it is elected.** It therefore runs the leader's procedure
//!    first, and then creates the ephemeral node `ELECTION-leader` for the others to read. Its data is the path of the
//!    elected node.
//! 4. To step down, delete that node, then the candidate's.

use crate::client::events::node_event;
use crate::client::library::remove;
use crate::client::retry::{Unless, retry};
use crate::locks::{Acquired, Lock, LockError, PredecessorLock};
use crate::{CreateMode, Environment, ZkError, ZooKeeper};

/// A leader election. The provided methods implement the recipe; a variant overrides the step that it changes.
pub trait Election<E: Environment>: Sized {
    /// Creates an election among the children of `parent`. The leader node is a sibling of the parent. Sends no
    /// request.
    fn new(env: E, parent: &str) -> Self;

    /// The queue of candidates, which is that of a lock.
    fn candidates(&self) -> &PredecessorLock<E>;

    /// The environment.
    fn env(&self) -> &E {
        self.candidates().queue().env()
    }

    /// The path of the node that names the leader.
    fn office(&self) -> String {
        format!("{}-leader", self.candidates().queue().parent())
    }

    /// Waits until the candidate is elected. The others do not know that yet.
    async fn volunteer(&self) -> Result<Acquired, LockError> {
        self.candidates().acquire().await
    }

    /// The create mode of the leader node.
    fn office_mode() -> CreateMode {
        CreateMode::Ephemeral
    }

    /// Announces that the elected candidate is ready to lead.
    async fn proclaim(&self, elected: &Acquired) -> Result<(), LockError> {
        let (env, office) = (self.env(), self.office());
        let zk = env.zookeeper();
        loop {
            let created = retry(env, || zk.create(&office, elected.path.as_bytes(), Self::office_mode())).await;
            if created.unless(ZkError::NodeExists)?.is_some() {
                return Ok(());
            }
            match retry(env, || zk.watch_data(&office)).await.unless(ZkError::NoNode)? {
                // The reply of the first create was lost.
                Some((leader, ..)) if leader == elected.path.as_bytes() => return Ok(()),
                // The node belongs to the previous leader.
                Some((.., mut watch)) => drop(node_event(&mut watch).await?),
                None => {}
            }
        }
    }

    /// Steps down: withdraws the announcement, then lets the next candidate in.
    async fn resign(&self, elected: Acquired) -> Result<(), LockError> {
        remove(self.env(), &self.office()).await?;
        self.candidates().release(elected).await
    }

    /// Waits for a leader and returns the path of its node. The leader may have stepped down since.
    async fn leader(&self) -> Result<String, LockError> {
        let (env, zk, office) = (self.env(), self.env().zookeeper(), self.office());
        loop {
            if let Some((leader, _)) = retry(env, || zk.get_data(&office)).await.unless(ZkError::NoNode)? {
                return Ok(String::from_utf8_lossy(&leader).into_owned());
            }
            // Watches also when the node is missing. It may have come in between.
            let (there, mut watch) = retry(env, || zk.watch_exists(&office)).await?;
            if there.is_none() {
                node_event(&mut watch).await?;
            }
        }
    }
}

/// The standard implementation of [`Election`].
#[derive(Clone, Debug)]
pub struct LeaderElection<E: Environment>(PredecessorLock<E>);

impl<E: Environment> Election<E> for LeaderElection<E> {
    fn new(env: E, parent: &str) -> Self {
        Self(PredecessorLock::new(env, parent))
    }

    fn candidates(&self) -> &PredecessorLock<E> {
        &self.0
    }
}
