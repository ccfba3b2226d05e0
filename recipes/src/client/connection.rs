//! Connecting, and waiting for the connection.

use crate::client::lock_error::LockError;
use crate::client::retry::retry;
use crate::{Environment, SessionState, Watch, WatchedEvent, ZooKeeper};

/// Opens a session in the background, and waits until the client reports that it is connected.
///
/// Call this only on a client without a session, because a connected client reports nothing. No event arrives while the
/// servers are unreachable, so add a timeout.
///
/// # Errors
/// [`LockError::SessionLost`] if the new session expires immediately.
pub async fn connect<E: Environment>(env: &E) -> Result<(), LockError> {
    // Before connecting, so that no event is missed.
    let mut events = env.zookeeper().session_events();
    connect_in_background(env);
    loop {
        match events.next().await {
            WatchedEvent::Session(SessionState::Connected) => return Ok(()),
            WatchedEvent::Session(SessionState::Expired) => return Err(LockError::SessionLost),
            _ => {}
        }
    }
}

/// Connects in the background and retries until the server replies, as real libraries do.
pub fn connect_in_background<E: Environment>(env: &E) {
    let (zk, env) = (env.zookeeper(), env.clone());
    env.clone().spawn(async move {
        // What comes of it is told by the session's events.
        let _ = retry(&env, || zk.connect()).await;
    });
}
