//! Curator's protected mode: a create that recovers its node after a lost reply.

use super::clean_up::{CleanUp, Remains};
use super::{Client, Tries};
use crate::client::names::{join, leaf};
use crate::client::retry::Unless;
use crate::{CreateMode, Environment, ZkError, ZooKeeper};

/// A node that was created with protection.
#[derive(Debug)]
pub struct Created<E: Environment> {
    /// The name, including the sequence number.
    pub name: String,
    /// Deletes the node in the background, unless it is disarmed.
    pub guard: CleanUp<E>,
}

/// One attempt to create the node, with a unique id.
struct Sent<E: Environment> {
    prefix: String,
    guard: CleanUp<E>,
}

impl<E: Environment> Client<E> {
    /// Creates `parent/_c_<id>-<label><number>`. A missing parent is created as a container, which the server deletes
    /// once it is unused.
    ///
    /// After a lost reply, it searches for the id before it retries, because a second sequential create would add a
    /// second node. It never adopts the node of an earlier session, which is deleted with that session. If all attempts
    /// fail or the future is dropped, it finds and deletes the node in the background.
    pub async fn create_protected(&self, parent: &str, label: &str, mode: CreateMode) -> Result<Created<E>, ZkError> {
        let zk = self.zookeeper();
        let mut tries = self.tries();
        let mut sent = self.protect(parent);
        loop {
            if !sent.guard.is_of_this_session() {
                sent = self.protect(parent);
            }
            let path = join(parent, &format!("{}{label}", sent.prefix));
            let name = match zk.create(&path, b"", mode).await {
                Ok(path) => Some(leaf(&path).to_owned()),
                Err(ZkError::NoNode) => {
                    self.make_parent(parent).await?;
                    None
                }
                Err(error) => self.find_again(error, parent, &sent.prefix, &mut tries).await?,
            };
            match name {
                Some(name) if sent.guard.is_of_this_session() => return Ok(Created { name, guard: sent.guard }),
                // Made just as the session changed: it goes any moment, and must not be taken for one's own (CURATOR-498).
                Some(name) => drop(CleanUp::new(self, Remains::Node(join(parent, &name)))),
                None => {}
            }
        }
    }

    /// Searches for the node of a failed attempt. Returns `None` if the create must be sent again.
    async fn find_again(
        &self,
        mut error: ZkError,
        parent: &str,
        prefix: &str,
        tries: &mut Tries<E>,
    ) -> Result<Option<String>, ZkError> {
        loop {
            if !tries.again(error).await {
                return Err(error);
            }
            match self.look_for(parent, prefix).await {
                Ok(found) => return Ok(found),
                Err(again) => error = again,
            }
        }
    }

    /// Returns the child whose name starts with the prefix.
    ///
    /// # Errors
    /// The error of a single attempt. A missing parent counts as having no children.
    pub async fn look_for(&self, parent: &str, prefix: &str) -> Result<Option<String>, ZkError> {
        let zk = self.zookeeper();
        if self.options().syncs_before_search {
            zk.sync(parent).await?;
        }
        let names = zk.children(parent).await.unless(ZkError::NoNode)?.unwrap_or_default();
        Ok(names.into_iter().find(|name| name.starts_with(prefix)))
    }

    async fn make_parent(&self, path: &str) -> Result<(), ZkError> {
        let zk = self.zookeeper();
        self.call(|| zk.create(path, b"", CreateMode::Container)).await.unless(ZkError::NodeExists)?;
        Ok(())
    }

    fn protect(&self, parent: &str) -> Sent<E> {
        let prefix = format!("_c_{}-", self.env().unique_id());
        let remains = Remains::Protected { parent: parent.to_owned(), prefix: prefix.clone() };
        Sent { prefix, guard: CleanUp::new(self, remains) }
    }
}
