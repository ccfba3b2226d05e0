//! The servers that production code can use. The builder, processes, `serve` and the command line all read this table.

use std::convert::Infallible;
use std::io;
use std::sync::OnceLock;

use overtake_sim::program::Context;
use overtake_sim::stores::server::{Endpoint, Kind};
use overtake_sim::{stores, zookeeper};

use crate::protocol;
use crate::transport::event_loop::Listeners;
use crate::transport::peer::Acceptor;

/// Runs a standalone server with this random seed.
pub type Serve = fn(Listeners, u64) -> io::Result<Infallible>;

/// A kind of server, and its wire protocol.
#[derive(Debug)]
pub struct Entry {
    /// The name, ports, variables and faults.
    pub kind: &'static Kind,
    /// Called at the start of each run of a client whose world has such a server.
    pub acceptor: fn(&Context) -> Acceptor,
    /// What `overtake serve` runs.
    pub serve: Option<Serve>,
}

/// In the order of `run --help`.
static BUILT_IN: &[Entry] = &[
    Entry {
        kind: &stores::redis::KIND,
        acceptor: protocol::redis::in_check::acceptor,
        serve: Some(|listeners, seed| listeners.run(protocol::redis::port::Server::new(seed))),
    },
    Entry {
        kind: &zookeeper::KIND,
        acceptor: protocol::zookeeper::in_check::acceptor,
        serve: Some(|listeners, seed| listeners.run(protocol::zookeeper::port::Server::new(seed))),
    },
    #[cfg(feature = "mongodb")]
    Entry {
        kind: &stores::mongodb::KIND,
        acceptor: protocol::mongodb::in_check::acceptor,
        serve: Some(|listeners, _| listeners.run(protocol::mongodb::port::Server::default())),
    },
    Entry {
        kind: &stores::memcached::KIND,
        acceptor: protocol::memcached::in_check::acceptor,
        serve: Some(|listeners, _| listeners.run(protocol::memcached::port::Server::default())),
    },
    #[cfg(feature = "postgres")]
    Entry { kind: &overtake_postgres::KIND, acceptor: protocol::postgres::in_check::acceptor, serve: None },
];

overtake_platform::internal_static! {
    static ADDED: OnceLock<&'static [Entry]> = OnceLock::new();
}

/// Adds rows for the rest of this process, as a test does. Only the first call has an effect.
pub fn add(entries: &'static [Entry]) {
    ADDED.get_or_init(|| entries);
}

/// All rows.
pub fn entries() -> impl Iterator<Item = &'static Entry> {
    BUILT_IN.iter().chain(ADDED.get().copied().unwrap_or_default())
}

/// The row with this name.
pub fn find(name: &str) -> Option<&'static Entry> {
    entries().find(|entry| entry.kind.name == name)
}

impl Entry {
    /// Where clients find the servers.
    pub fn endpoint(&self) -> &'static Endpoint {
        self.kind.endpoint()
    }
}
