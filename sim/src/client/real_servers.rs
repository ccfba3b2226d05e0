//! A `Context` for running the same client code against real servers.

use std::cell::RefCell;
use std::rc::Rc;

use super::context::Context;
use super::operations::Inner;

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
        Context::new(Rc::new(RefCell::new(Inner { real: Some(self), ..Inner::default() })))
    }
}
