//! A `Context` for running the same client code against real servers.

use std::cell::RefCell;
use std::rc::Rc;

use super::context::Context;
use super::operations::Inner;

/// Where real servers are.
#[derive(Clone, Debug, Default)]
pub struct RealServers {
    /// URLs of Redis servers.
    pub redis: Vec<String>,
    /// `host:port` of ZooKeeper servers, with commas between.
    pub zookeeper: Option<String>,
    /// The URL of a MongoDB server.
    pub mongodb: Option<String>,
    /// `host:port` of memcached servers.
    pub memcached: Vec<String>,
}

impl RealServers {
    /// What a program is given that runs outside of all worlds, with its own runtime, against these servers: the code is the same.
    /// Marks are kept for nobody, and work takes no time.
    pub fn host(self) -> Context {
        Context::new(Rc::new(RefCell::new(Inner { real: Some(self), ..Inner::default() })))
    }
}
