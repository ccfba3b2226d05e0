//! A managed connection with retries, protected creates and guaranteed deletes.
//!
//! It follows Curator's framework (`CuratorFrameworkImpl`, `RetryLoop`, `CreateBuilderImpl`).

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

/// The options of a [`Client`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Options {
    /// The retry policy.
    pub policy: RetryPolicy,
    /// Whether to `sync` before searching for the node of a create that got no reply. Without it, the client's new
    /// server may not yet know of a create that the leader has accepted, and the client creates a second node. Neither
    /// Curator nor kazoo syncs.
    pub syncs_before_search: bool,
}

/// Curator's `ExponentialBackoffRetry(1000, 3)`, and a `sync` before each search.
impl Default for Options {
    fn default() -> Self {
        Self { policy: RetryPolicy::exponential(Duration::from_secs(1), 3), syncs_before_search: true }
    }
}

impl Options {
    /// Retries as long as the session is alive, and never in a new session.
    pub fn within_the_session() -> Self {
        let policy = RetryPolicy::SessionFailed(Box::new(RetryPolicy::Forever { pause: PAUSE }));
        Self { policy, syncs_before_search: true }
    }
}

/// A managed connection. It retries calls by a policy, in a new session if necessary.
#[derive(Clone, Debug)]
pub struct Client<E> {
    env: E,
    options: Options,
}

impl<E: Environment> Client<E> {
    /// Creates a client with these options. Sends no request.
    pub fn new(env: E, options: Options) -> Self {
        Self { env, options }
    }

    /// Returns the environment.
    pub fn env(&self) -> &E {
        &self.env
    }

    /// Returns the underlying connection.
    pub fn zookeeper(&self) -> E::ZooKeeper {
        self.env.zookeeper()
    }

    /// Returns the options.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Makes a call and retries it by the policy, in a new session if the old one has expired. The call may take effect
    /// more than once.
    ///
    /// # Errors
    /// The last error, if it is not retryable or the retries are exhausted.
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

    /// Returns a retry counter for a loop that the caller writes.
    pub fn tries(&self) -> Tries<E> {
        Tries { client: self.clone(), retries: 0 }
    }

    /// Replaces an expired session, retrying until it succeeds. Two concurrent callers open two sessions.
    async fn open(&self) -> Result<(), ZkError> {
        let zk = self.zookeeper();
        retry(&self.env, || zk.connect()).await
    }
}

/// The state of a retry loop.
#[derive(Debug)]
pub struct Tries<E> {
    client: Client<E>,
    retries: u32,
}

impl<E: Environment> Tries<E> {
    /// Returns whether to retry after a failed attempt. If so, it first waits, and replaces an expired session.
    pub async fn again(&mut self, error: ZkError) -> bool {
        self.client.options.policy.retries(error) && self.pause(error).await
    }

    /// Like [`again`](Self::again), but for any cause, such as a lock that has to rejoin the queue.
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
