//! The Redis methods of [`Context`].

use overtake_recipes::StoreError;

use super::context::{Context, Give as _};
use crate::stores::deployment::{Endpoint, ServerKind};
use crate::stores::{Answer, Call, redis};

impl Context {
    /// How many Redis servers the world has.
    pub fn redis_servers(&self) -> usize {
        self.inner.borrow().deployment.count(ServerKind::Redis)
    }

    /// Whether a Redis server can fail over to a replica, which closes all connections.
    pub fn redis_fails_over(&self) -> bool {
        self.inner.borrow().deployment.redis_replica
    }

    /// The URL of the first Redis server, to pass to a client library.
    pub fn redis_url(&self) -> String {
        self.redis_url_of(0)
    }

    /// The URL of the Redis server with this index.
    pub fn redis_url_of(&self, server: u16) -> String {
        if let Some(real) = &self.inner.borrow().real {
            return real.redis.get(usize::from(server)).expect("an address of a Redis server is given").clone();
        }
        self.needs(ServerKind::Redis);
        format!("redis://{}", Endpoint::REDIS.address(server.into()))
    }

    /// Sends a request to a Redis server. The host runtime calls this on behalf of client libraries.
    pub fn redis(&self, request: redis::Request) -> impl Future<Output = Result<redis::Response, StoreError>> + use<> {
        self.needs(ServerKind::Redis);
        let call = self.call(|| Call::Redis(request));
        call.give(|answer| match answer? {
            Answer::Redis(replies) => Ok(replies),
            other => unreachable!("Redis answered with {other}"),
        })
    }
}
