//! Waiting until the connection is made.

use crate::client::lock_error::LockError;
use crate::client::retry::retry;
use crate::{Environment, SessionState, Watch, WatchedEvent, ZooKeeper};

/// Opens a session, in the background, and waits until the client says that it is connected.
///
/// For a client without a session (not yet, or not any more): one that is connected already has nothing to say. If no server is ever
/// reached no event comes at all, so put a time limit on it.
///
/// # Errors
/// [`LockError::SessionLost`] when the session is over as soon as it was there.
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

/// Connects in the background, again and again until the server answers, as the real libraries do.
pub fn connect_in_background<E: Environment>(env: &E) {
    let (zk, env) = (env.zookeeper(), env.clone());
    env.clone().spawn(async move {
        // What comes of it is told by the session's events.
        let _ = retry(&env, || zk.connect()).await;
    });
}
