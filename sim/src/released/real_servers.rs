//! The addresses of real servers, as a struct.

use overtake_stores::{memcached, mongodb, redis};

use crate::client::addresses::Addresses;
use crate::program::Context;
use crate::zookeeper;

/// The addresses of real servers.
#[derive(Clone, Debug, Default)]
pub struct RealServers {
    /// URLs of Redis servers.
    pub redis: Vec<String>,
    /// A comma-separated list of the `host:port` of ZooKeeper servers.
    pub zookeeper: Option<String>,
    /// The URL of a MongoDB server.
    pub mongodb: Option<String>,
    /// `host:port` of memcached servers.
    pub memcached: Vec<String>,
}

impl RealServers {
    /// Creates a context for running client code against these servers, on the caller's runtime. Marks have no effect,
    /// and work completes immediately.
    pub fn host(self) -> Context {
        let addresses = vec![
            (&redis::KIND, self.redis),
            (&zookeeper::KIND, self.zookeeper.into_iter().collect()),
            (&mongodb::KIND, self.mongodb.into_iter().collect()),
            (&memcached::KIND, self.memcached),
        ];
        Addresses(addresses).host()
    }
}
