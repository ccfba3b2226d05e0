//! The addresses of real servers as a struct, and the ports of simulated ones as constants.

use overtake_stores::server::Kind;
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

/// The loopback ports at which clients reach the servers of one kind.
#[derive(Clone, Debug)]
pub struct Endpoint {
    kind: &'static Kind,
    /// The real server's default port.
    pub default_port: u16,
}

#[doc(hidden)]
impl Endpoint {
    pub const MONGODB: Self = Self::of(&mongodb::KIND);
    pub const ZOOKEEPER: Self = Self::of(&zookeeper::KIND);
    pub const MEMCACHED: Self = Self::of(&memcached::KIND);
    pub const REDIS: Self = Self::of(&redis::KIND);

    const fn of(kind: &'static Kind) -> Self {
        Self { kind, default_port: kind.endpoint().default_port }
    }

    /// The ports that reach the server with this index inside the sandbox.
    pub fn ports(&self, server: u8) -> impl Iterator<Item = u16> {
        self.kind.endpoint().ports(server)
    }
}

impl Context {
    /// The number of servers that the world has at this endpoint.
    #[doc(hidden)]
    pub fn servers_at(&self, endpoint: &Endpoint) -> usize {
        self.instances(endpoint.kind)
    }
}
