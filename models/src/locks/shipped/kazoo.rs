//! kazoo's `Lock`: a model of [`recipe/lock.py`](https://github.com/python-zk/kazoo/blob/master/kazoo/recipe/lock.py)
//! in 2.10. One id for the life of the object, and everything in one function that is tried again as a whole.
//!
//! It has three bugs. It adopts any node that starts with the object's id, whichever session owns it. An interrupted
//! call does not clean up. After a lost reply, it searches for its node on a server that may not know of it yet.

use std::cell::{Cell, RefCell};
use std::pin::pin;
use std::rc::Rc;

use futures_util::future::{Either, select};
use overtake_recipes::client::library::{Client, Options, RetryPolicy};
use overtake_recipes::client::names::{Place, join, leaf, place};
use overtake_recipes::client::retry::PAUSE;
use overtake_recipes::locks::{Acquired, Lock, LockError, Patience};
use overtake_recipes::{CreateMode, Environment, Watch, ZkError, ZooKeeper};

use super::time_is_up;

/// The lock.
#[derive(Clone)]
pub struct KazooLock<E: Environment> {
    client: Client<E>,
    parent: String,
    prefix: String,
    /// A create may have been sent: look for the id before sending another.
    tried: Rc<Cell<bool>>,
    assured_path: Rc<Cell<bool>>,
    acquired: Rc<RefCell<Option<String>>>,
}

/// How a try of the whole ended without an error of the service.
enum Ended {
    Granted(String),
    TimedOut,
    /// Its node is not among the children (`ForceRetryError`).
    Again,
}

impl<E: Environment> KazooLock<E> {
    /// The whole of it once; no call in here is repeated by itself.
    async fn attempt(&self, patience: Patience) -> Result<Ended, ZkError> {
        let zk = self.client.zookeeper();
        if !self.assured_path.get() {
            self.ensure_path().await?;
        }
        let found = if self.tried.replace(true) { self.find().await? } else { None };
        let name = match found {
            Some(name) => name,
            None => {
                let path = join(&self.parent, &self.prefix);
                leaf(&zk.create(&path, b"", CreateMode::EphemeralSequential).await?).to_owned()
            }
        };
        loop {
            let predecessor = match place(zk.children(&self.parent).await?, &name) {
                Place::First => return Ok(Ended::Granted(name)),
                Place::Behind(_) if patience == Patience::None => return Ok(Ended::TimedOut),
                Place::Behind(predecessor) => join(&self.parent, &predecessor),
                Place::Gone => return Ok(Ended::Again),
            };
            let mut watch = match zk.watch_data(&predecessor).await {
                Ok((_, _, watch)) => watch,
                Err(ZkError::NoNode) => continue,
                Err(error) => return Err(error),
            };
            // Session listeners set the same flag. Each wait has the whole time.
            if let Either::Left(_) = select(time_is_up(self.client.env(), patience), pin!(watch.next())).await {
                return Ok(Ended::TimedOut);
            }
        }
    }

    async fn ensure_path(&self) -> Result<(), ZkError> {
        let zk = self.client.zookeeper();
        if zk.exists(&self.parent).await?.is_none() {
            match zk.create(&self.parent, b"", CreateMode::Persistent).await {
                Ok(_) | Err(ZkError::NodeExists) => {}
                Err(error) => return Err(error),
            }
        }
        self.assured_path.set(true);
        Ok(())
    }

    /// The node with the object's id.
    async fn find(&self) -> Result<Option<String>, ZkError> {
        self.client.look_for(&self.parent, &self.prefix).await
    }

    /// Deletes the node if it can be found; whatever goes wrong is not looked at.
    async fn clean_up(&self) {
        if let Ok(Some(name)) = self.find().await {
            let _ = self.client.zookeeper().delete(&join(&self.parent, &name), None).await;
        }
    }
}

impl<E: Environment> Lock<E> for KazooLock<E> {
    fn new(env: E, parent: &str) -> Self {
        let prefix = format!("{}__lock__", env.unique_id());
        let options = Options { policy: RetryPolicy::Forever { pause: PAUSE }, syncs_before_search: false };
        Self {
            client: Client::new(env, options),
            parent: parent.to_owned(),
            prefix,
            tried: Rc::default(),
            assured_path: Rc::default(),
            acquired: Rc::default(),
        }
    }

    async fn acquire_within(&self, patience: Patience) -> Result<Option<Acquired>, LockError> {
        let mut tries = self.client.tries();
        loop {
            match self.attempt(patience).await {
                Ok(Ended::Granted(name)) => {
                    let path = join(&self.parent, &name);
                    *self.acquired.borrow_mut() = Some(path.clone());
                    return Ok(Some(Acquired { path }));
                }
                Ok(Ended::TimedOut) => {
                    self.clean_up().await;
                    return Ok(None);
                }
                Ok(Ended::Again) if tries.from_the_start().await => {}
                Ok(Ended::Again) => return Ok(None),
                Err(error) if tries.again(error).await => {}
                Err(error) => {
                    self.clean_up().await;
                    return Err(error.into());
                }
            }
        }
    }

    /// Releasing a lock that is not held is no error in kazoo.
    async fn release(&self, _: Acquired) -> Result<(), LockError> {
        let Some(path) = self.acquired.borrow().clone() else { return Ok(()) };
        let zk = self.client.zookeeper();
        match self.client.call(|| zk.delete(&path, None)).await {
            Ok(()) | Err(ZkError::NoNode) => {
                *self.acquired.borrow_mut() = None;
                Ok(())
            }
            Err(error) => Err(error.into()),
        }
    }
}
