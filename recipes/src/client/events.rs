//! Waiting for the event of a watch, and for a node.

use crate::client::lock_error::LockError;
use crate::client::retry::retry;
use crate::{Environment, EventKind, SessionState, Watch, WatchedEvent, ZooKeeper};

/// Waits until something happens to the watched node.
///
/// # Errors
/// [`LockError::SessionLost`] when the session is over first, since no event comes any more.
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

/// Waits until the node exists. A watch is set only while it does not.
///
/// # Errors
/// [`LockError::SessionLost`] when the session is over first.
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
