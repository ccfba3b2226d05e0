//! What a client may know about the servers of its world. None of it changes during a run.

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

use super::{Documents, Redis, Stores};

/// A kind of server that a world may provide.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ServerKind {
    ZooKeeper,
    HashTable,
    Documents,
    Queues,
    Search,
    Redis,
}

impl ServerKind {
    /// The refusal for a client that uses this server in a world without it.
    pub(crate) fn missing(self) -> Refusal {
        let (name, method) = match self {
            Self::ZooKeeper => ("ZooKeeper", "`.with_zookeeper()`, or `.zookeeper()` for production code,"),
            Self::HashTable => ("a hash table", "`.hash_table(…)`, or `.memcached(1)` for production code,"),
            Self::Documents => ("a document store", "`.documents(…)`, or `.mongodb()` for production code,"),
            Self::Queues => ("queues", "`.queues(…)`"),
            Self::Search => ("a search endpoint", "`.search()`"),
            Self::Redis => ("Redis", "`.redis()`"),
        };
        let evidence = format!("the client uses {name}, which the scenario does not have");
        Refusal::new(Cause::MissingServer, "missing server", evidence, format!("add {method} to the scenario"))
    }
}

/// The servers and the network of a world.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Deployment {
    /// A bit set of the kinds of server that the world lacks.
    absent: u8,
    redis_servers: usize,
    hash_table_nodes: usize,
    pub redis_replica: bool,
    pub document_replica: bool,
    /// A client may send a call again because its reply was lost.
    pub repeats: bool,
    /// The network may deliver a call twice.
    pub duplicates: bool,
}

impl Deployment {
    pub fn with_stores(self, stores: &Stores, repeats: bool, duplicates: bool) -> Self {
        let deployment = Self {
            absent: self.absent,
            redis_servers: stores.redis.len(),
            hash_table_nodes: stores.dht.as_ref().map_or(0, |table| table.nodes().len()),
            redis_replica: stores.redis.iter().any(Redis::has_replica),
            document_replica: stores.documents.as_ref().is_some_and(Documents::has_replica),
            repeats,
            duplicates,
        };
        let absent = [
            stores.dht.is_none().then_some(ServerKind::HashTable),
            stores.documents.is_none().then_some(ServerKind::Documents),
            stores.messages.is_none().then_some(ServerKind::Queues),
            stores.search.is_none().then_some(ServerKind::Search),
            stores.redis.is_empty().then_some(ServerKind::Redis),
        ];
        absent.into_iter().flatten().fold(deployment, Self::without)
    }

    pub fn without(self, kind: ServerKind) -> Self {
        Self { absent: self.absent | 1 << kind as u8, ..self }
    }

    pub fn has(&self, kind: ServerKind) -> bool {
        self.absent & 1 << kind as u8 == 0
    }

    /// The number of servers of this kind that a client can address.
    pub fn count(&self, kind: ServerKind) -> usize {
        match kind {
            ServerKind::Redis => self.redis_servers,
            ServerKind::HashTable => self.hash_table_nodes,
            _ => self.has(kind).into(),
        }
    }
}
