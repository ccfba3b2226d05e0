//! Mutants of the lock.

use std::future::pending;

use overtake_recipes::client::events::node_event;
use overtake_recipes::client::library::remove;
use overtake_recipes::client::names::{leaf, suffix};
use overtake_recipes::client::retry::retry;
use overtake_recipes::locks::{Acquired, Contender, Lock, LockError, Patience, Queue};
use overtake_recipes::{CreateMode, Environment, EventKind, ZooKeeper};
use overtake_sim::program::Context;

use crate::lock_programs::{Call, LOCK, take};
use Mistake::*;

/// A bug in a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mistake {
    /// The sequential create is retried immediately after a connection loss. If the first one was applied, the client
    /// waits behind its own orphaned node. A call that is cancelled between request and reply also orphans a node.
    /// *Fix:* put an id into the name, and search for it.
    BlindCreateRetry,
    /// The node outlives its client. *Fix:* an ephemeral node.
    PersistentNode,
    /// The client treats the first child as the lowest, although the server lists them in no order. *Fix:* sort by
    /// number.
    ChildrenNotSorted,
    /// The search for the largest lower number starts at 0, so it misses a holder with number 0, and the waiter spins.
    /// *Fix:* start below every number that the server can assign.
    HotSpinFromZero,
    /// The client treats the event on its predecessor as the grant, although an earlier node may still exist. *Fix:*
    /// list again.
    WakeUpTakenForMyTurn,
    /// `exists` reports that the predecessor is gone, but the client still waits for its event. *Fix:* list again.
    PredecessorGoneIgnored,
    /// `exists` on a deleted predecessor leaves a watch for a creation that never happens. *Fix:* watch with `getData`.
    ExistsLeavesWatches,
    /// The client waits for a data change, but nobody writes that node. *Fix:* list again after any event.
    WaitsForDataChange,
    /// The create's callback watches the predecessor and waits there for a latch, which a watcher on the same thread
    /// would open: it never runs. *Fix:* never wait in a callback.
    WaitsInsideCallback,
    /// A waiter that times out leaves its node in the queue. *Fix:* delete it before returning.
    NodeLeftAfterTimeout,
    /// The release ignores the result of the delete. *Fix:* retry until the server replies.
    ReleaseWithoutRetry,
    /// The client deletes the path that it requested, instead of the one that the server returned. *Fix:* keep the
    /// result of the create.
    PathThrownAway,
}

impl Mistake {
    /// The program of a client that takes a lock with this mistake once.
    pub async fn client(self, ctx: Context, call: Call) -> Result<(), LockError> {
        take(&ctx, &Mutant { mistake: Some(self), ..Mutant::new(ctx.clone(), LOCK) }, call).await
    }
}

/// [`PredecessorLock`](overtake_recipes::PredecessorLock) step by step, but for the mistake.
struct Mutant {
    queue: Queue<Context>,
    mistake: Option<Mistake>,
}

impl Mutant {
    /// Creates the node.
    async fn join(&self) -> Result<Contender<Context>, LockError> {
        let queue = &self.queue;
        match self.mistake {
            Some(BlindCreateRetry) => {
                let (zk, path) = (queue.env().zookeeper(), queue.path("lock-"));
                let made = retry(queue.env(), || zk.create(&path, b"", CreateMode::EphemeralSequential)).await?;
                Ok(queue.place_of(leaf(&made)))
            }
            Some(PersistentNode) => queue.join_as("lock-", CreateMode::PersistentSequential).await,
            _ => queue.join().await,
        }
    }

    /// Waits for the contender's turn.
    async fn turn(&self, contender: &Contender<Context>) -> Result<(), LockError> {
        let (env, zk) = (self.queue.env(), self.queue.env().zookeeper());
        loop {
            let names = match self.mistake {
                Some(ChildrenNotSorted) => retry(env, || zk.children(self.queue.parent())).await?,
                _ => contender.list().await?,
            };
            // Nobody deletes another's node here: it goes with its session only.
            let own = contender.position(&names).ok_or(LockError::SessionLost)?;
            let Some(predecessor) = names[..own].last() else { return Ok(()) };
            let is_overlooked = self.mistake == Some(HotSpinFromZero) && suffix(predecessor) == Some(0);
            if !is_overlooked && self.wait_for(contender, predecessor).await? {
                return Ok(());
            }
        }
    }

    /// Waits for the event on the other's node. `true`: that is taken for the grant.
    async fn wait_for(&self, contender: &Contender<Context>, other: &str) -> Result<bool, LockError> {
        let watch = match self.mistake {
            // `exists` sets a watch also when the node is gone.
            Some(mistake @ (PredecessorGoneIgnored | ExistsLeavesWatches)) => {
                let (zk, path) = (self.queue.env().zookeeper(), self.queue.path(other));
                let (stat, watch) = retry(self.queue.env(), || zk.watch_exists(&path)).await?;
                (stat.is_some() || mistake == PredecessorGoneIgnored).then_some(watch)
            }
            _ => contender.watch(other).await?,
        };
        let Some(mut watch) = watch else { return Ok(false) };
        match self.mistake {
            Some(WaitsForDataChange) => while node_event(&mut watch).await? != EventKind::DataChanged {},
            Some(WaitsInsideCallback) => pending().await,
            _ => drop(node_event(&mut watch).await?),
        }
        Ok(self.mistake == Some(WakeUpTakenForMyTurn))
    }
}

impl Lock<Context> for Mutant {
    fn new(ctx: Context, parent: &str) -> Self {
        Self { queue: Queue::new(ctx, parent), mistake: None }
    }

    async fn acquire_within(&self, patience: Patience) -> Result<Option<Acquired>, LockError> {
        // Outlives the wait, which a time-out drops.
        let mut place = None;
        let wait = async {
            self.turn(place.insert(self.join().await?)).await?;
            place.take().expect("it has joined").granted()
        };
        let granted = patience.wait(&self.queue, wait).await?;
        match place {
            Some(contender) if self.mistake == Some(NodeLeftAfterTimeout) => contender.forget(),
            Some(contender) => contender.leave().await?,
            None => {}
        }
        Ok(granted)
    }

    async fn release(&self, lock: Acquired) -> Result<(), LockError> {
        let env = self.queue.env();
        match self.mistake {
            Some(ReleaseWithoutRetry) => drop(env.zookeeper().delete(&lock.path, None).await),
            Some(PathThrownAway) => remove(env, &self.queue.path("1")).await?,
            _ => remove(env, &lock.path).await?,
        }
        Ok(())
    }
}
