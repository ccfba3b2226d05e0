//! The wire protocols, and the table that registers them.
//!
//! A protocol translates between bytes and the requests of a store in `overtake-sim`, which holds the rules. Its
//! `search` module sends those requests to the world, and its `port` module applies them to a store of its own.

pub mod memcached;
#[cfg(feature = "mongodb")]
pub mod mongodb;
pub mod redis;
mod zookeeper;

use std::convert::Infallible;
use std::io;

use overtake_sim::program::Context;
use overtake_sim::stores::deployment::Endpoint;

use crate::transport::event_loop::Listeners;
use crate::transport::peer::Acceptor;

pub struct Protocol {
    /// The argument of `overtake serve`.
    pub name: &'static str,
    /// Where a client in a search finds the servers.
    pub endpoint: Endpoint,
    /// Called at the start of each run of a client whose world has such a server.
    pub acceptor: fn(&Context) -> Acceptor,
    /// Runs a standalone server with this random seed.
    pub serve: fn(Listeners, u64) -> io::Result<Infallible>,
}

pub const PROTOCOLS: &[Protocol] = &[
    Protocol {
        name: "memcached",
        endpoint: Endpoint::MEMCACHED,
        acceptor: memcached::search::acceptor,
        serve: |listeners, _| listeners.run(memcached::port::Server::default()),
    },
    #[cfg(feature = "mongodb")]
    Protocol {
        name: "mongodb",
        endpoint: Endpoint::MONGODB,
        acceptor: mongodb::search::acceptor,
        serve: |listeners, _| listeners.run(mongodb::port::Server::default()),
    },
    Protocol {
        name: "redis",
        endpoint: Endpoint::REDIS,
        acceptor: redis::search::acceptor,
        serve: |listeners, seed| listeners.run(redis::port::Server::new(seed)),
    },
    Protocol {
        name: "zookeeper",
        endpoint: Endpoint::ZOOKEEPER,
        acceptor: zookeeper::search::acceptor,
        serve: |listeners, seed| listeners.run(zookeeper::port::Server::new(seed)),
    },
];
