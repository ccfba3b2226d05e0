//! The facts about the servers that a client may know. They are constant during a run.

use std::sync::Arc;

use overtake_stores::server::{Kind, ServerSet};

use crate::zookeeper;

/// The servers and the network of a world.
#[derive(Clone, Debug, Default)]
pub(crate) struct Deployment {
    pub lacks_zookeeper: bool,
    /// `None` outside a world, where a client may use any store.
    stores: Option<Arc<[Deployed]>>,
    /// A client may send a call again because its reply was lost.
    pub repeats: bool,
    /// The network may deliver a call twice.
    pub duplicates: bool,
}

#[derive(Debug)]
struct Deployed {
    kind: &'static Kind,
    instances: usize,
    has_replica: bool,
}

impl Deployment {
    pub fn with_stores(&self, stores: &ServerSet, repeats: bool, duplicates: bool) -> Self {
        let stores = stores.iter().map(|server| Deployed {
            kind: server.kind(),
            instances: server.instances(),
            has_replica: server.has_replica(),
        });
        Self { lacks_zookeeper: self.lacks_zookeeper, stores: Some(stores.collect()), repeats, duplicates }
    }

    fn store(&self, kind: &Kind) -> Option<&Deployed> {
        self.stores.as_ref()?.iter().find(|store| store.kind == kind)
    }

    /// The kind with this name, for one that is defined in a later crate.
    pub fn named(&self, name: &str) -> Option<&'static Kind> {
        self.stores.as_ref()?.iter().map(|store| store.kind).find(|kind| kind.name == name)
    }

    pub fn has(&self, kind: &Kind) -> bool {
        match *kind == zookeeper::KIND {
            true => !self.lacks_zookeeper,
            false => self.stores.is_none() || self.store(kind).is_some(),
        }
    }

    /// The number of servers of this kind that a client can address.
    pub fn instances(&self, kind: &Kind) -> usize {
        match *kind == zookeeper::KIND {
            true => self.has(kind).into(),
            false => self.store(kind).map_or(0, |store| store.instances),
        }
    }

    pub fn has_replica(&self, kind: &Kind) -> bool {
        self.store(kind).is_some_and(|store| store.has_replica)
    }
}
