//! A lock: whoever creates the node holds it, the others wait until it is gone.

use overtake_recipes::{CreateMode, Watch, ZkError, ZooKeeper};

/// The node whose creator holds the lock.
pub const NODE: &str = "/lock/held";

/// Waits until the lock is granted.
pub async fn acquire(zk: &impl ZooKeeper) -> Result<(), ZkError> {
    loop {
        match zk.create(NODE, b"", CreateMode::Ephemeral).await {
            Err(ZkError::NodeExists) => {}
            answer => return answer.map(drop),
        }
        let (there, mut gone) = zk.watch_exists(NODE).await?;
        if there.is_some() {
            gone.next().await;
        }
    }
}
