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

/// What a lock may have wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mistake {
    /// After a lost connection the sequential create is sent again at once. If the first one had been applied there are two nodes, and the
    /// client waits behind its own ghost. A call that ends between the request and the reply leaves a ghost, too. *Cure:* put an id into the
    /// name, and look for it.
    BlindCreateRetry,
    /// The node outlives its client. *Cure:* an ephemeral node.
    PersistentNode,
    /// The first name of the list is taken for the lowest; the server lists in no order. *Cure:* sort by number.
    ChildrenNotSorted,
    /// The search for "the largest number below mine" begins at 0, so a holder with number 0 is not found, and the waiter asks again at full
    /// speed. *Cure:* begin below every number that the server can give.
    HotSpinFromZero,
    /// The event on the predecessor is taken for the grant, although an earlier node may still be there. *Cure:* list again.
    WakeUpTakenForMyTurn,
    /// `exists` answers that the predecessor is gone, and its event is waited for all the same. *Cure:* list again.
    PredecessorGoneIgnored,
    /// `exists` on a predecessor that is gone leaves a watch for its creation, which never comes. *Cure:* watch with `getData`.
    ExistsLeavesWatches,
    /// "When data changes, check again": nobody ever writes that node. *Cure:* take any event as a reason to list again.
    WaitsForDataChange,
    /// The create's callback watches the predecessor and waits there for a latch, which a watcher on the same thread would open: it never
    /// runs. *Cure:* never wait in a callback.
    WaitsInsideCallback,
    /// A waiter whose time is up leaves its node in the queue. *Cure:* delete it on the way out.
    NodeLeftAfterTimeout,
    /// Whatever the delete answers, the release is taken for done. *Cure:* repeat it until it is answered.
    ReleaseWithoutRetry,
    /// The path that was asked for is deleted, not the one that the server answered. *Cure:* keep what the create answers.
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
