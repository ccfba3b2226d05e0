//! The Redis methods of [`Context`] and [`View`].

use overtake_recipes::StoreError;
use overtake_stores::redis::{self, KIND, Redis};

use crate::names::Text;
use crate::program::Context;
use crate::world::{View, looks};

impl Context {
    /// How many Redis servers the world has.
    pub fn redis_servers(&self) -> usize {
        self.instances(&KIND)
    }

    /// Whether a Redis server can fail over to a replica, which closes all connections.
    pub fn redis_fails_over(&self) -> bool {
        self.has_replica(&KIND)
    }

    /// The URL of the first Redis server, to pass to a client library.
    pub fn redis_url(&self) -> String {
        self.redis_url_of(0)
    }

    /// The URL of the Redis server with this index.
    pub fn redis_url_of(&self, server: u16) -> String {
        self.address(&KIND, server.into())
    }

    /// Sends a request to a Redis server. The host runtime calls this on behalf of client libraries.
    pub fn redis(&self, request: redis::Request) -> impl Future<Output = Result<redis::Response, StoreError>> + use<> {
        self.request::<Vec<Redis>>(request)
    }
}

impl<'a> View<'a> {
    /// Returns the string value of a key on the first Redis server.
    ///
    /// # Panics
    /// If the scenario has no Redis server.
    pub fn redis(&self, key: &str) -> Option<String> {
        self.servers().released().redis.first().expect("the world has a Redis server").get(key)
    }

    /// Returns the items stored under a key on all Redis servers, each with the index of its database.
    pub fn redis_items(&self, key: &str) -> Vec<(usize, &'a redis::Item)> {
        looks::key(Text::new(key));
        let items = self.servers().released().redis.iter().flat_map(|redis| redis.items());
        items.filter(|(_, name, _)| ***name == *key.as_bytes()).map(|(database, _, item)| (database, item)).collect()
    }

    /// Returns the keys with this prefix on the first Redis server.
    ///
    /// # Panics
    /// If the scenario has no Redis server.
    pub fn redis_keys(&self, prefix: &str) -> Vec<String> {
        let redis = self.servers().released().redis.first().expect("the world has a Redis server");
        redis.items().map(|(_, key, _)| key.text().into_owned()).filter(|key| key.starts_with(prefix)).collect()
    }
}
