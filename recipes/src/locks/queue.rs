//! The queue of contenders: the children of one node, lowest sequence number first.

use super::{Acquired, LockError};
use crate::client::events::node_event;
use crate::client::library::{CleanUp, Client, Created, Options, Remains};
use crate::client::names::{self, Place, contenders, place};
use crate::client::retry::Unless;
use crate::{CreateMode, Environment, ZkError, ZooKeeper};

/// The kind of watch that an environment's client hands out.
pub type WatchOf<E> = <<E as Environment>::ZooKeeper as ZooKeeper>::Watch;

/// Where contenders stand in line.
#[derive(Clone, Debug)]
pub struct Queue<E: Environment> {
    client: Client<E>,
    parent: String,
}

impl<E: Environment> Queue<E> {
    /// The queue under `parent`, whose requests are made again for as long as the session lives. Sends nothing.
    pub fn new(env: E, parent: &str) -> Self {
        Self::over(Client::new(env, Options::within_the_session()), parent)
    }

    /// The queue under `parent`, with a client of another kind.
    pub fn over(client: Client<E>, parent: &str) -> Self {
        Self { client, parent: parent.to_owned() }
    }

    /// The client that the requests go through.
    pub fn client(&self) -> &Client<E> {
        &self.client
    }

    /// The surroundings.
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

    /// Creates an ephemeral, sequential node, and the parent where it is missing.
    pub async fn join(&self) -> Result<Contender<E>, LockError> {
        self.join_as("lock-", CreateMode::EphemeralSequential).await
    }

    /// As [`join`](Self::join), with another text before the number and another mode.
    pub async fn join_as(&self, label: &str, mode: CreateMode) -> Result<Contender<E>, LockError> {
        let Created { name, guard } = self.client.create_protected(&self.parent, label, mode).await?;
        Ok(Contender { queue: self.clone(), name, guard })
    }

    /// The place in line of a node that was created in the current session.
    pub fn place_of(&self, name: &str) -> Contender<E> {
        let guard = CleanUp::new(&self.client, Remains::Node(self.path(name)));
        Contender { queue: self.clone(), name: name.to_owned(), guard }
    }
}

/// A place in the queue. Dropped, it is given up in the background.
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

    /// The contenders, lowest sequence number first, without a watch.
    pub async fn list(&self) -> Result<Vec<String>, LockError> {
        let (client, parent) = (&self.queue.client, self.queue.parent());
        let zk = client.zookeeper();
        // Only an empty parent can go.
        let children = client.call(|| zk.children(parent)).await.unless(ZkError::NoNode)?;
        Ok(contenders(children.unwrap_or_default()))
    }

    /// Where the contender stands among the names, 0 for the first. `None`: its node is gone.
    pub fn position(&self, names: &[String]) -> Option<usize> {
        names.iter().position(|name| *name == self.name)
    }

    /// Lists the contenders and answers the place of this one.
    pub async fn place(&self) -> Result<Place, LockError> {
        Ok(place(self.list().await?, &self.name))
    }

    /// Watches another contender's node. `None`: it is gone, and no watch is set. (`exists` would leave a watch for the creation of a
    /// node that is never created again.)
    pub async fn watch(&self, other: &str) -> Result<Option<WatchOf<E>>, LockError> {
        let (client, path) = (&self.queue.client, self.queue.path(other));
        let zk = client.zookeeper();
        let read = client.call(|| zk.watch_data(&path)).await.unless(ZkError::NoNode)?;
        Ok(read.map(|(.., watch)| watch))
    }

    /// Waits until the node is the first in line. `false`: it is gone, though the session is not.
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

    /// It is the contender's turn: keeps the node.
    ///
    /// # Errors
    /// [`LockError::SessionLost`] when the node is of a former session: it goes any moment.
    pub fn granted(self) -> Result<Acquired, LockError> {
        if !self.guard.is_of_this_session() {
            return Err(LockError::SessionLost);
        }
        let path = self.path();
        self.guard.disarm();
        Ok(Acquired { path })
    }

    /// Takes the node away and waits until it is gone; in the background if the future is dropped.
    pub async fn leave(self) -> Result<(), LockError> {
        Ok(self.guard.delete_now().await?)
    }

    /// Lets the node be, if there is one.
    pub fn forget(self) {
        self.guard.disarm();
    }
}
