//! Mutants of the leader latch.

use overtake_recipes::client::events::node_event;
use overtake_recipes::client::names::Place;
use overtake_recipes::locks::leader_latch::{Latch, Leading, Listener};
use overtake_recipes::locks::{Contender, LockError, Queue, WatchOf};
use overtake_recipes::{CreateMode, Environment, SessionState, Watch, WatchedEvent, ZooKeeper};

/// The candidate correctly gives up leadership on suspension, but never resumes it. *Fix:* list again after
/// reconnecting.
#[derive(Clone)]
pub struct GivesUpForGood<E: Environment>(Queue<E>);

impl<E: Environment> Latch<E> for GivesUpForGood<E> {
    in_queue!();

    async fn lead(
        candidate: &Contender<E>,
        connection: &mut WatchOf<E>,
        listener: &impl Listener,
    ) -> Result<(), LockError> {
        let mut leading = Some(Leading::begin(candidate, listener));
        loop {
            match connection.next().await {
                WatchedEvent::Session(SessionState::Disconnected) => drop(leading.take()),
                WatchedEvent::Session(SessionState::Expired) => return Err(LockError::SessionLost),
                _ => {}
            }
        }
    }
}

/// Leadership ends only with the session, which a suspended client learns long after another was elected. Curator's
/// `SessionConnectionStateErrorPolicy` does this on purpose. *Fix:* give up leadership on suspension.
#[derive(Clone)]
pub struct LeadsThroughSuspension<E: Environment>(Queue<E>);

impl<E: Environment> Latch<E> for LeadsThroughSuspension<E> {
    in_queue!();

    async fn lead(
        candidate: &Contender<E>,
        connection: &mut WatchOf<E>,
        listener: &impl Listener,
    ) -> Result<(), LockError> {
        let _leading = Leading::begin(candidate, listener);
        while connection.next().await != WatchedEvent::Session(SessionState::Expired) {}
        Err(LockError::SessionLost)
    }
}

/// The candidate mistakes a lost connection for a lost session, and queues again behind its old node. *Fix:* keep the
/// node as long as the session lives.
#[derive(Clone)]
pub struct OldNodeKept<E: Environment>(Queue<E>);

impl<E: Environment> Latch<E> for OldNodeKept<E> {
    in_queue!();

    async fn run(&self, listener: &impl Listener) -> Result<(), LockError> {
        let env = self.0.env();
        loop {
            let candidate = self.0.join_as("latch-", CreateMode::EphemeralSequential).await?;
            loop {
                let mut connection = env.zookeeper().session_events();
                match candidate.place().await? {
                    Place::First => break Self::lead(&candidate, &mut connection, listener).await?,
                    Place::Behind(predecessor) => {
                        if let Some(mut watch) = candidate.watch(&predecessor).await? {
                            node_event(&mut watch).await?;
                        }
                    }
                    Place::Gone => break,
                }
            }
            candidate.forget();
        }
    }
}
