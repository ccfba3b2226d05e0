//! A connection that is kept up: calls that are made again, creates that find their node again, deletes that insist.
//!
//! Curator's framework is the model (`CuratorFrameworkImpl`, `RetryLoop`, `CreateBuilderImpl`).

mod clean_up;
mod policy;
mod protected;
mod states;

use std::time::Duration;

pub use clean_up::{CleanUp, Remains, remove};
pub use policy::RetryPolicy;
pub use protected::Created;
pub use states::{ConnectionState, States};

use crate::client::retry::{PAUSE, retry};
use crate::{Environment, ZkError, ZooKeeper};

/// How a [`Client`] behaves.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Options {
    /// When a call is made again.
    pub policy: RetryPolicy,
    /// Whether a `sync` goes before the search for the node of an unanswered create. Without it the server that the client is
    /// connected to now may not know yet of a create that the leader has accepted, and a second node is made. Neither Curator nor
    /// kazoo does it.
    pub syncs_before_search: bool,
}

/// Curator's `ExponentialBackoffRetry(1000, 3)`, and a `sync` before each search.
impl Default for Options {
    fn default() -> Self {
        Self { policy: RetryPolicy::exponential(Duration::from_secs(1), 3), syncs_before_search: true }
    }
}

impl Options {
    /// Tries for as long as the session lives, and never in another one.
    pub fn within_the_session() -> Self {
        let policy = RetryPolicy::SessionFailed(Box::new(RetryPolicy::Forever { pause: PAUSE }));
        Self { policy, syncs_before_search: true }
    }
}

/// A connection that is kept up: calls are made again by a policy, in a new session if need be.
#[derive(Clone, Debug)]
pub struct Client<E> {
    env: E,
    options: Options,
}

impl<E: Environment> Client<E> {
    /// A client with the options. Sends nothing.
    pub fn new(env: E, options: Options) -> Self {
        Self { env, options }
    }

    /// The surroundings.
    pub fn env(&self) -> &E {
        &self.env
    }

    /// The bare connection.
    pub fn zookeeper(&self) -> E::ZooKeeper {
        self.env.zookeeper()
    }

    /// How it behaves.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Makes a call, and makes it again as the policy says; after the end of the session in a new one. The call may be applied more
    /// than once.
    ///
    /// # Errors
    /// The last error, when it is none to be retried or when the policy has had enough.
    pub async fn call<T, F: Future<Output = Result<T, ZkError>>>(
        &self,
        mut request: impl FnMut() -> F,
    ) -> Result<T, ZkError> {
        let mut tries = self.tries();
        loop {
            match request().await {
                Err(error) if tries.again(error).await => {}
                answer => return answer,
            }
        }
    }

    /// The bookkeeping of something that is tried again by hand.
    pub fn tries(&self) -> Tries<E> {
        Tries { client: self.clone(), retries: 0 }
    }

    /// Opens a new session after the last one is over, as often as it takes. Two tasks that do it open two.
    async fn open(&self) -> Result<(), ZkError> {
        let zk = self.zookeeper();
        retry(&self.env, || zk.connect()).await
    }
}

/// How often something was tried.
#[derive(Debug)]
pub struct Tries<E> {
    client: Client<E>,
    retries: u32,
}

impl<E: Environment> Tries<E> {
    /// After a failed try: pauses, opens a new session if the old one is over, and answers `true` when it is worth another try.
    pub async fn again(&mut self, error: ZkError) -> bool {
        self.client.options.policy.retries(error) && self.pause(error).await
    }

    /// As [`again`](Self::again), whatever the reason: a lock that starts again at the end of the queue.
    pub async fn from_the_start(&mut self) -> bool {
        self.pause(ZkError::ConnectionLoss).await
    }

    async fn pause(&mut self, error: ZkError) -> bool {
        let Client { env, options } = &self.client;
        let Some(pause) = options.policy.pause(self.retries, |below| env.jitter(below)) else {
            return false;
        };
        env.sleep(pause).await;
        if options.policy.has_a_limit() {
            self.retries += 1;
        }
        error != ZkError::SessionExpired || self.client.open().await.is_ok()
    }
}
