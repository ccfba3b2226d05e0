//! Deletes that outlive their caller: Curator's `guaranteed()`, and its background find-and-delete.

use super::{Client, Options};
use crate::client::names::join;
use crate::client::retry::Unless;
use crate::{Environment, ZkError, ZooKeeper};

/// A node that may need to be deleted.
#[derive(Clone, Debug)]
pub enum Remains {
    /// A node whose path is known.
    Node(String),
    /// The node of a create that got no reply. Its name starts with a unique id, and it may not exist.
    Protected {
        /// Path of the parent.
        parent: String,
        /// Start of the name.
        prefix: String,
    },
}

/// A guard that deletes a node in the background when it is dropped, as in a cancelled call, unless it was disarmed. It
/// retries until the node's session ends, which also deletes the node.
#[derive(Debug)]
pub struct CleanUp<E: Environment> {
    client: Client<E>,
    session: i64,
    remains: Option<Remains>,
}

impl<E: Environment> CleanUp<E> {
    /// Creates an armed guard for a node of the current session.
    pub fn new(client: &Client<E>, remains: Remains) -> Self {
        let session = client.zookeeper().session_id();
        Self { client: client.clone(), session, remains: Some(remains) }
    }

    /// Whether the node belongs to the current session.
    pub fn is_of_this_session(&self) -> bool {
        self.client.zookeeper().session_id() == self.session
    }

    /// Disarms the guard, which keeps the node.
    pub fn disarm(mut self) {
        self.remains = None;
    }

    /// Deletes the node now, with the client's retry policy. Like `guaranteed()`, a failure is returned while the
    /// retries continue in the background.
    ///
    /// # Errors
    /// The error of the last attempt. A missing node is not an error.
    pub async fn delete_now(mut self) -> Result<(), ZkError> {
        if let Some(remains) = &self.remains {
            self.client.take_away(remains).await?;
        }
        self.remains = None;
        Ok(())
    }
}

impl<E: Environment> Drop for CleanUp<E> {
    fn drop(&mut self) {
        let Some(remains) = self.remains.take().filter(|_| self.is_of_this_session()) else {
            return;
        };
        let options = Options { policy: Options::within_the_session().policy, ..self.client.options().clone() };
        self.client.env().hand_over(|env| async move {
            // Nobody is left to be told of an error; only the session's end and a missing permission can be one.
            let _ = Client::new(env, options).take_away(&remains).await;
        });
    }
}

impl<E: Environment> Client<E> {
    async fn take_away(&self, remains: &Remains) -> Result<(), ZkError> {
        let path = match remains {
            Remains::Node(path) => path.clone(),
            Remains::Protected { parent, prefix } => match self.call(|| self.look_for(parent, prefix)).await? {
                // The create is never sent again before a search, so one node is all there can be.
                Some(name) => join(parent, &name),
                None => return Ok(()),
            },
        };
        let zk = self.zookeeper();
        // Gone, perhaps, because the last try had been applied. The name is unique: nobody else's node is meant.
        self.call(|| zk.delete(&path, None)).await.unless(ZkError::NoNode)?;
        Ok(())
    }
}

/// Deletes a node of the session, retrying after every connection loss. Continues in the background if the future is
/// dropped.
///
/// # Errors
/// If the session has ended, which also deletes the node, or a permission is missing.
pub async fn remove<E: Environment>(env: &E, path: &str) -> Result<(), ZkError> {
    let client = Client::new(env.clone(), Options::within_the_session());
    CleanUp::new(&client, Remains::Node(path.to_owned())).delete_now().await
}
