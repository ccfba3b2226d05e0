//! What a recipe needs of its surroundings beside the client: time, ids, background work.

use std::future::Future;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};

use crate::client::zookeeper::ZooKeeper;

/// The surroundings of a recipe. In production a thin layer over the async runtime; in the simulator
/// the program's context, so that nothing else can make a difference.
pub trait Environment: Clone + 'static {
    /// The client.
    type ZooKeeper: ZooKeeper + 'static;

    /// The client, with its one session.
    fn zookeeper(&self) -> Self::ZooKeeper;
    /// Completes after the duration. The untimed search lets it complete at any moment.
    fn sleep(&self, duration: Duration) -> impl Future<Output = ()>;
    /// What comes of the future, if it does within that time. `None`: the time was up, and the future is dropped.
    async fn within<T>(&self, time: Duration, future: impl Future<Output = T>) -> Option<T> {
        match select(pin!(future), pin!(self.sleep(time))).await {
            Either::Left((done, _)) => Some(done),
            Either::Right(_) => None,
        }
    }
    /// An id that nobody else has: 36 characters in the form of a UUID.
    fn unique_id(&self) -> String;
    /// A random number below `below`, for the pauses of retries. The default, and the untimed search, always give 0: there
    /// a timer fires at any moment, whatever its length.
    fn jitter(&self, below: u32) -> u32 {
        let _ = below;
        0
    }
    /// Runs a future beside the caller, until it is done.
    fn spawn(&self, task: impl Future<Output = ()> + 'static);
    /// As [`spawn`](Self::spawn), for a task that outlives the caller's thread: only what the maker holds crosses over, the
    /// task itself is made and run wherever the surroundings do their background work.
    fn hand_over<F: Future<Output = ()> + 'static>(&self, make: impl FnOnce(Self) -> F + Send + 'static) {
        self.spawn(make(self.clone()));
    }
    /// Does nothing.
    #[deprecated(note = "remove the call: the checker now finds equivalent states by itself")]
    fn checkpoint(&self, _place: &'static str, _key: &[&str]) {}
    /// Returns `call` unchanged.
    #[deprecated(note = "await the future directly")]
    fn keeping<F: Future>(&self, _key: &[&str], call: F) -> impl Future<Output = F::Output> {
        call
    }
}
