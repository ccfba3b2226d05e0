//! Waiting for a watch event or a node.

use crate::client::lock_error::LockError;
use crate::client::retry::retry;
use crate::{Environment, EventKind, SessionState, Watch, WatchedEvent, ZooKeeper};

/// Waits for an event on the watched node.
///
/// # Errors
/// [`LockError::SessionLost`] if the session expires first.
pub async fn node_event(watch: &mut impl Watch) -> Result<EventKind, LockError> {
    loop {
        match watch.next().await {
            WatchedEvent::Node { kind, .. } => return Ok(kind),
            WatchedEvent::Session(SessionState::Expired) => return Err(LockError::SessionLost),
            // Nothing is known while disconnected, and nothing is lost: connected again, the client sets the watch again,
            // and the server tells what was missed.
            WatchedEvent::Session(_) => {}
        }
    }
}

/// Waits until the node exists. Sets a watch only while the node is missing.
///
/// # Errors
/// [`LockError::SessionLost`] if the session expires first.
pub async fn appears<E: Environment>(env: &E, path: &str) -> Result<(), LockError> {
    let zk = env.zookeeper();
    if retry(env, || zk.exists(path)).await?.is_none() {
        let (there, mut watch) = retry(env, || zk.watch_exists(path)).await?;
        if there.is_none() {
            node_event(&mut watch).await?;
        }
    }
    Ok(())
}
