//! The runtime services that a recipe needs: time, ids and background tasks.

use std::future::Future;
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};

use crate::client::zookeeper::ZooKeeper;

/// The environment of a recipe. In production, it is a thin layer over the async runtime. In the simulator, it is the
/// client's context, and the only source of nondeterminism.
pub trait Environment: Clone + 'static {
    /// The ZooKeeper client.
    type ZooKeeper: ZooKeeper + 'static;

    /// Returns the ZooKeeper client, which has one session.
    fn zookeeper(&self) -> Self::ZooKeeper;
    /// Completes after the duration. The untimed search lets it complete at any moment.
    fn sleep(&self, duration: Duration) -> impl Future<Output = ()>;
    /// Runs the future with a timeout. Drops it and returns `None` if the timeout elapses first.
    async fn within<T>(&self, time: Duration, future: impl Future<Output = T>) -> Option<T> {
        match select(pin!(future), pin!(self.sleep(time))).await {
            Either::Left((done, _)) => Some(done),
            Either::Right(_) => None,
        }
    }
    /// Returns a unique id: 36 characters in the form of a UUID.
    fn unique_id(&self) -> String;
    /// Returns a random number below `below`, for retry delays. The default implementation returns 0. So does the
    /// untimed search, in which a timer can fire at any moment.
    fn jitter(&self, below: u32) -> u32 {
        let _ = below;
        0
    }
    /// Runs a future to completion, concurrently with the caller.
    fn spawn(&self, task: impl Future<Output = ()> + 'static);
    /// Like [`spawn`](Self::spawn), for a task that outlives the caller's thread. Only the closure is sent to the
    /// background thread, which then creates and runs the task.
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
