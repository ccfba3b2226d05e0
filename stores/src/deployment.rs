//! The facts about the servers that a client may know. They are constant during a run.

use std::ops::RangeInclusive;

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

use super::{Documents, Redis, Stores};

/// A kind of server that a world may provide.
#[derive(Clone, Copy, Debug)]
#[doc(hidden)]
pub enum ServerKind {
    ZooKeeper,
    HashTable,
    Documents,
    Queues,
    Search,
    Redis,
}

impl ServerKind {
    /// The refusal for a client that uses this server in a world without it.
    #[doc(hidden)]
    pub fn missing(self) -> Refusal {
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

/// The loopback ports at which clients reach the servers of one kind.
#[derive(Clone, Debug)]
pub struct Endpoint {
    #[doc(hidden)]
    pub kind: ServerKind,
    /// The ports that a `Context` hands out, one for each server. They are privileged and not assigned by IANA, so an
    /// address that leaks out of the sandbox does not lead to a developer's real server.
    advertised: RangeInclusive<u16>,
    /// The real server's default port. Inside the sandbox it reaches the first server, and the others follow.
    pub default_port: u16,
}

impl Endpoint {
    pub const MONGODB: Self = Self { kind: ServerKind::Documents, advertised: 834..=834, default_port: 27017 };
    pub const ZOOKEEPER: Self = Self { kind: ServerKind::ZooKeeper, advertised: 835..=835, default_port: 2181 };
    pub const MEMCACHED: Self = Self { kind: ServerKind::HashTable, advertised: 916..=952, default_port: 11211 };
    pub const REDIS: Self = Self { kind: ServerKind::Redis, advertised: 954..=988, default_port: 6379 };

    /// The ports that reach the server with this index inside the sandbox.
    pub fn ports(&self, server: u8) -> impl Iterator<Item = u16> {
        self.advertised.clone().nth(server.into()).into_iter().chain([self.default_port + u16::from(server)])
    }

    /// The `host:port` to hand out for the server with this index.
    #[doc(hidden)]
    pub fn address(&self, server: usize) -> String {
        let Some(port) = self.advertised.clone().nth(server) else {
            let max = self.advertised.len();
            let evidence = format!("the client asks for the address of server {server}, but only {max} have one");
            Refusal::limit(evidence, "use fewer servers").raise()
        };
        format!("127.0.0.1:{port}")
    }
}

/// The servers and the network of a world.
#[derive(Clone, Copy, Debug, Default)]
#[doc(hidden)]
pub struct Deployment {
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
