//! Helpers that the programs share: clients, plain calls and monitors.

use std::sync::Arc;

use overtake_recipes::client::library::RetryPolicy;
use overtake_recipes::{CreateMode, Environment, ZkError, ZooKeeper as _};
use overtake_sim::names::Text;
use overtake_sim::zookeeper::ZooKeeper;

use crate::checker::{explain, holds, in_the_end, settle};
use crate::client::{Client, Server, short};
use crate::recipes::mutex::InterProcessMutex;
use crate::sync::{Condvar, Mutex, Shuttle, Threads};

/// The path of the lock.
pub const LOCK: &str = "/curator/lock";

/// The property of a lock.
pub(super) const ONE_HOLDER: &str = "at most one live holder";
/// The property of a recipe that cleans up.
pub(super) const NO_ORPHAN: &str = "no node is left behind";

/// Creates a server with the lock's node, and connected clients.
pub fn clients(number: usize) -> (Arc<Server>, Vec<Client>) {
    let server = Server::new(number, &["/curator", LOCK]);
    let clients: Vec<Client> = (0..number).map(|place| Client::start(&server, place)).collect();
    for client in clients.clone() {
        in_the_end(move || client.close());
    }
    let waits = server.clone();
    explain(move || waits.who_waits());
    settle();
    (server, clients)
}

/// A mutex without retries: fewer steps, the same rules.
pub fn mutex(client: &Client) -> InterProcessMutex {
    InterProcessMutex::with_policy(client, LOCK, RetryPolicy::never())
}

/// Creates a node.
pub fn create(client: &Client, path: &str, mode: CreateMode) -> Result<String, ZkError> {
    client.run(|env| async move { env.zookeeper().create(path, b"", mode).await })
}

/// Deletes a node.
pub fn delete(client: &Client, path: &str) -> Result<(), ZkError> {
    client.run(|env| async move { env.zookeeper().delete(path, None).await })
}

/// The names of the nodes below the path.
pub fn below(server: &Server, path: &str) -> Vec<String> {
    let names = |zk: &ZooKeeper| zk.children(Text::new(path)).iter().map(|child| child.leaf().full()).collect();
    server.with("looks at the nodes", names)
}

/// Asserts that no node is left below the path at the end.
pub fn no_orphan(server: &Server, path: &str) {
    let left = below(server, path);
    holds(left.is_empty(), NO_ORPHAN, || format!("everybody is done, and {} is still there", short(&left.join(", "))));
}

/// A monitor: a mutex and its condition variable.
pub struct Monitor<T: Send + 'static> {
    guarded: Mutex<T>,
    changed: Condvar,
}

/// A locked monitor.
pub type Locked<'a, T> = <Shuttle as Threads>::Guard<'a, T>;

impl<T: Send + 'static> Monitor<T> {
    /// A monitor with that name.
    pub fn new(name: &'static str, value: T) -> Arc<Self> {
        Arc::new(Self { guarded: Shuttle::mutex(name, value), changed: Shuttle::condvar(name) })
    }

    /// Locks the monitor.
    pub fn lock(&self) -> Locked<'_, T> {
        Shuttle::lock(&self.guarded)
    }

    /// Waits for a notification.
    pub fn wait<'a>(&'a self, locked: Locked<'a, T>) -> Locked<'a, T> {
        Shuttle::wait(&self.changed, locked)
    }

    /// Locks the monitor once the condition holds.
    pub fn until(&self, condition: impl Fn(&T) -> bool) -> Locked<'_, T> {
        let mut locked = self.lock();
        while !condition(&locked) {
            locked = self.wait(locked);
        }
        locked
    }

    /// Changes the guarded value, and wakes all waiters.
    pub fn change(&self, change: impl FnOnce(&mut T)) {
        change(&mut self.lock());
        Shuttle::notify_all(&self.changed);
    }
}
