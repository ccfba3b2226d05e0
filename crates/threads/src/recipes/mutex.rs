//! `InterProcessMutex`: re-entrant, owned by a thread.

use std::collections::HashMap;
use std::time::Duration;

use overtake_recipes::Lock;
use overtake_recipes::client::library::{Options, RetryPolicy};
use overtake_recipes::locks::{CuratorMutex, Patience};

use crate::client::Client;
use crate::error::Error;
use crate::executor::Interrupt;
use crate::sync::{Mutex, Shuttle, Threads};

/// A lock that a thread of this process can hold.
pub trait InterProcessLock: Send + Sync {
    /// Waits until the calling thread holds the lock.
    fn acquire(&self) -> Result<(), Error>;
    /// Releases one hold on the lock.
    ///
    /// # Errors
    /// If the calling thread does not own the lock, or the server did not reply.
    fn release(&self) -> Result<(), Error>;
}

/// Curator's re-entrant mutex for threads.
///
/// - The holder can acquire it again without a request, as long as its session is alive. Each acquire needs a release.
/// - Each *object* tracks its own owners, so a thread that acquires a second object on the same path deadlocks.
/// - The object still reports the lock as held after its session has expired. Use a connection listener to detect that.
pub struct InterProcessMutex {
    client: Client,
    base: String,
    /// A thread changes its own entry only.
    owners: Mutex<HashMap<usize, Hold>>,
    policy: RetryPolicy,
    /// Whether a holder can re-enter in any session, as in Curator.
    pub(crate) reenters_in_any_session: bool,
}

/// A thread's hold on the lock.
struct Hold {
    node: String,
    /// The session that the node belongs to.
    session: i64,
    /// The hold count.
    times: usize,
}

fn patience(time: Option<Duration>) -> Patience {
    match time {
        None => Patience::Forever,
        Some(Duration::ZERO) => Patience::None,
        Some(time) => Patience::For(time),
    }
}

impl InterProcessMutex {
    /// Creates a mutex on the path. Sends no request.
    pub fn new(client: &Client, base: &str) -> Self {
        Self::with_policy(client, base, Options::default().policy)
    }

    /// Like [`new`](Self::new), with another retry policy.
    pub fn with_policy(client: &Client, base: &str, policy: RetryPolicy) -> Self {
        let owners = Shuttle::mutex("owner table", HashMap::new());
        Self { client: client.clone(), base: base.into(), owners, policy, reenters_in_any_session: false }
    }

    /// Whether any thread of this process holds it, as far as the object knows.
    pub fn is_acquired_in_this_process(&self) -> bool {
        !Shuttle::lock(&self.owners).is_empty()
    }

    /// Whether the calling thread holds it, as far as the object knows.
    pub fn is_owned_by_current_thread(&self) -> bool {
        Shuttle::lock(&self.owners).contains_key(&Shuttle::id())
    }

    /// Like [`acquire`](InterProcessLock::acquire), with a timeout. Returns `false` after the timeout, or if the client
    /// was closed.
    pub fn acquire_timeout(&self, time: Duration) -> Result<bool, Error> {
        self.acquire_or(None, Some(time))
    }

    /// Like [`acquire_timeout`](Self::acquire_timeout), but the timeout is optional and an interrupt ends the wait. The
    /// node is then deleted in the background, and the interrupt stays set.
    pub fn acquire_or(&self, interrupt: Option<&Interrupt<Shuttle>>, time: Option<Duration>) -> Result<bool, Error> {
        let held_in = Shuttle::lock(&self.owners).get(&Shuttle::id()).map(|hold| hold.session);
        if let Some(session) = held_in {
            if self.reenters_in_any_session || session == self.client.session() {
                Shuttle::lock(&self.owners).entry(Shuttle::id()).and_modify(|hold| hold.times += 1);
                return Ok(true);
            }
            Shuttle::lock(&self.owners).remove(&Shuttle::id());
        }
        let attempt = self.client.run_or(interrupt, |env| async move {
            let lock = CuratorMutex::with_policy(env.clone(), &self.base, self.policy.clone());
            match lock.acquire_within(patience(time)).await {
                // A timed wait ends quietly when the client is closed.
                Err(_) if self.client.is_closed() && time.is_some() => Ok(None),
                Err(_) if self.client.is_closed() => Err(Error::Lost(self.base.clone())),
                // By now the client may have another session than the one that was granted.
                granted => {
                    Ok(granted?.map(|acquired| Hold { node: acquired.path, session: env.created_in(), times: 1 }))
                }
            }
        });
        let Some(hold) = attempt?? else { return Ok(false) };
        Shuttle::lock(&self.owners).insert(Shuttle::id(), hold);
        Ok(true)
    }
}

impl InterProcessLock for InterProcessMutex {
    fn acquire(&self) -> Result<(), Error> {
        self.acquire_or(None, None).map(drop)
    }

    fn release(&self) -> Result<(), Error> {
        let node = match Shuttle::lock(&self.owners).get_mut(&Shuttle::id()) {
            None => return Err(Error::NotOwner(self.base.clone())),
            Some(hold) if hold.times > 1 => {
                hold.times -= 1;
                return Ok(());
            }
            Some(hold) => hold.node.clone(),
        };
        let options = Options { policy: self.policy.clone(), ..Options::default() };
        let deleted = self.client.delete_for_certain(node, options);
        // Whatever became of the delete, the thread holds no more.
        Shuttle::lock(&self.owners).remove(&Shuttle::id());
        deleted
    }
}
