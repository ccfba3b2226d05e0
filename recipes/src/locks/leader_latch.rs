//! The leader latch: one candidate leads until it withdraws or loses its connection.
//!
//! The recipe, as Curator's `LeaderLatch` has it:
//!
//! 1. Create an ephemeral, sequential node.
//! 2. List the children. The lowest one leads; every other watches the node before its own and repeats this step after
//!    its event.
//! 3. The leader gives up leadership **as soon as the connection is suspended**, because the session may expire
//!    unnoticed. After reconnecting in the same session, repeat step 2.
//! 4. The candidacy ends with the session.
//!
//! Giving up on suspension prevents two leaders only if the old one stops before its session expires, which a paused
//! process does not. A candidacy lasts for one session, so its node never belongs to an earlier session.

use crate::client::events::node_event;
use crate::client::names::Place;
use crate::locks::{Contender, LockError, Queue, WatchOf};
use crate::{CreateMode, Environment, SessionState, Watch, WatchedEvent, ZooKeeper};

/// Receives changes of leadership.
pub trait Listener {
    /// The candidate has become the leader. `node` is the path of its node.
    fn is_leader(&self, node: &str);
    /// The candidate does not lead any more.
    fn not_leader(&self);
}

/// A leader latch. The provided methods implement the recipe; a variant overrides the step that it changes.
pub trait Latch<E: Environment>: Sized {
    /// A latch on the children of `parent`. Sends nothing.
    fn new(env: E, parent: &str) -> Self;

    /// The queue of candidates.
    fn queue(&self) -> &Queue<E>;

    /// Takes part in the election until the session expires. Dropping the future ends leadership and deletes the node.
    ///
    /// # Errors
    /// [`LockError::SessionLost`] when the session expires, or any error that a retry cannot fix.
    async fn run(&self, listener: &impl Listener) -> Result<(), LockError> {
        let (env, label) = (self.queue().env(), "latch-");
        loop {
            let candidate = self.queue().join_as(label, CreateMode::EphemeralSequential).await?;
            loop {
                // Before the list, so that no loss of the connection goes unseen after it.
                let mut connection = env.zookeeper().session_events();
                match candidate.place().await? {
                    Place::First => Self::lead(&candidate, &mut connection, listener).await?,
                    Place::Behind(predecessor) => {
                        if let Some(mut watch) = candidate.watch(&predecessor).await? {
                            node_event(&mut watch).await?;
                        }
                    }
                    Place::Gone => break candidate.forget(),
                }
            }
        }
    }

    /// Leads until the connection is suspended.
    async fn lead(
        candidate: &Contender<E>,
        connection: &mut WatchOf<E>,
        listener: &impl Listener,
    ) -> Result<(), LockError> {
        let _leading = Leading::begin(candidate, listener);
        loop {
            match connection.next().await {
                WatchedEvent::Session(SessionState::Disconnected) => return Ok(()),
                WatchedEvent::Session(SessionState::Expired) => return Err(LockError::SessionLost),
                _ => {}
            }
        }
    }
}

/// A guard that calls [`Listener::not_leader`] when dropped.
#[derive(Debug)]
pub struct Leading<'a, L: Listener>(&'a L);

impl<'a, L: Listener> Leading<'a, L> {
    /// Calls [`Listener::is_leader`] and returns the guard.
    pub fn begin<E: Environment>(candidate: &Contender<E>, listener: &'a L) -> Self {
        listener.is_leader(&candidate.path());
        Self(listener)
    }
}

impl<L: Listener> Drop for Leading<'_, L> {
    fn drop(&mut self) {
        self.0.not_leader();
    }
}

/// The standard implementation of [`Latch`].
#[derive(Clone, Debug)]
pub struct LeaderLatch<E: Environment>(Queue<E>);

impl<E: Environment> Latch<E> for LeaderLatch<E> {
    fn new(env: E, parent: &str) -> Self {
        Self(Queue::new(env, parent))
    }

    fn queue(&self) -> &Queue<E> {
        &self.0
    }
}
