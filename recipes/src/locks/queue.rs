//! The queue of contenders: the children of one node, lowest sequence number first.

use super::{Acquired, LockError};
use crate::client::events::node_event;
use crate::client::library::{CleanUp, Client, Created, Options, Remains};
use crate::client::names::{self, Place, contenders, place};
use crate::client::retry::Unless;
use crate::{CreateMode, Environment, ZkError, ZooKeeper};

/// The watch type of an environment's client.
pub type WatchOf<E> = <<E as Environment>::ZooKeeper as ZooKeeper>::Watch;

/// A queue of contenders.
#[derive(Clone, Debug)]
pub struct Queue<E: Environment> {
    client: Client<E>,
    parent: String,
}

impl<E: Environment> Queue<E> {
    /// Creates the queue under `parent`. It retries requests as long as the session is alive. Sends no request.
    pub fn new(env: E, parent: &str) -> Self {
        Self::over(Client::new(env, Options::within_the_session()), parent)
    }

    /// Creates the queue under `parent` with the given client.
    pub fn over(client: Client<E>, parent: &str) -> Self {
        Self { client, parent: parent.to_owned() }
    }

    /// The client that the requests go through.
    pub fn client(&self) -> &Client<E> {
        &self.client
    }

    /// Returns the environment.
    pub fn env(&self) -> &E {
        self.client.env()
    }

    /// The path of the parent.
    pub fn parent(&self) -> &str {
        &self.parent
    }

    /// The path of a child.
    pub fn path(&self, name: &str) -> String {
        names::join(&self.parent, name)
    }

    /// Creates an ephemeral sequential node, and the parent if it is missing.
    pub async fn join(&self) -> Result<Contender<E>, LockError> {
        self.join_as("lock-", CreateMode::EphemeralSequential).await
    }

    /// Like [`join`](Self::join), with another name prefix and mode.
    pub async fn join_as(&self, label: &str, mode: CreateMode) -> Result<Contender<E>, LockError> {
        let Created { name, guard } = self.client.create_protected(&self.parent, label, mode).await?;
        Ok(Contender { queue: self.clone(), name, guard })
    }

    /// Returns the contender for a node that was created in the current session.
    pub fn place_of(&self, name: &str) -> Contender<E> {
        let guard = CleanUp::new(&self.client, Remains::Node(self.path(name)));
        Contender { queue: self.clone(), name: name.to_owned(), guard }
    }
}

/// A position in the queue. Dropping it deletes the node in the background.
#[derive(Debug)]
pub struct Contender<E: Environment> {
    queue: Queue<E>,
    name: String,
    guard: CleanUp<E>,
}

impl<E: Environment> Contender<E> {
    /// The full path of its node.
    pub fn path(&self) -> String {
        self.queue.path(&self.name)
    }

    /// Lists the contenders, lowest sequence number first, without setting a watch.
    pub async fn list(&self) -> Result<Vec<String>, LockError> {
        let (client, parent) = (&self.queue.client, self.queue.parent());
        let zk = client.zookeeper();
        // Only an empty parent can go.
        let children = client.call(|| zk.children(parent)).await.unless(ZkError::NoNode)?;
        Ok(contenders(children.unwrap_or_default()))
    }

    /// Returns the contender's index among the names, or `None` if its node is missing.
    pub fn position(&self, names: &[String]) -> Option<usize> {
        names.iter().position(|name| *name == self.name)
    }

    /// Lists the contenders and returns the position of this one.
    pub async fn place(&self) -> Result<Place, LockError> {
        Ok(place(self.list().await?, &self.name))
    }

    /// Watches another contender's node. Returns `None` and sets no watch if the node is missing. (`exists` would leave
    /// a watch for a node that is never created again.)
    pub async fn watch(&self, other: &str) -> Result<Option<WatchOf<E>>, LockError> {
        let (client, path) = (&self.queue.client, self.queue.path(other));
        let zk = client.zookeeper();
        let read = client.call(|| zk.watch_data(&path)).await.unless(ZkError::NoNode)?;
        Ok(read.map(|(.., watch)| watch))
    }

    /// Waits until the node is first. Returns `false` if it was deleted while the session is alive.
    pub async fn turn(&self) -> Result<bool, LockError> {
        loop {
            match self.place().await? {
                Place::First => return Ok(true),
                Place::Behind(predecessor) => {
                    if let Some(mut watch) = self.watch(&predecessor).await? {
                        node_event(&mut watch).await?;
                    }
                    // Released, or given up while others still hold, or gone before it could be watched: in each case only the list
                    // tells whose turn it is.
                }
                Place::Gone => return Ok(false),
            }
        }
    }

    /// Keeps the node, once it is the contender's turn.
    ///
    /// # Errors
    /// [`LockError::SessionLost`] if the node belongs to an earlier session, and is about to be deleted.
    pub fn granted(self) -> Result<Acquired, LockError> {
        if !self.guard.is_of_this_session() {
            return Err(LockError::SessionLost);
        }
        let path = self.path();
        self.guard.disarm();
        Ok(Acquired { path })
    }

    /// Deletes the node and waits until it is gone. Continues in the background if the future is dropped.
    pub async fn leave(self) -> Result<(), LockError> {
        Ok(self.guard.delete_now().await?)
    }

    /// Disarms the cleanup, which keeps the node.
    pub fn forget(self) {
        self.guard.disarm();
    }
}
