//! The stores other than ZooKeeper, and their initial contents.

use overtake_sim::stores::dht::ring::MOST_NODES;
use overtake_sim::stores::server::{Kind, ServerSet};
use overtake_sim::stores::{Documents, HashTable, Queues, Redis, Search, Stores, memcached};

use super::Scenario;
use super::error::Mistake;

/// The builder's calls about stores, kept apart until they are [resolved](Self::resolve).
#[derive(Clone, Debug, Default)]
pub(super) struct StoreSettings {
    /// The stores that were set one by one. They take precedence.
    single: Stores,
    /// The argument of [`Scenario::stores`].
    bulk: Stores,
    /// The servers that clients reach through their wire protocols, each with its stated number.
    deployed: Vec<(&'static Kind, Option<usize>)>,
    zookeeper: bool,
}

impl StoreSettings {
    /// The stores in the initial state.
    pub fn resolve(&self) -> ServerSet {
        let (single, bulk) = (self.single.clone(), self.bulk.clone());
        let mut stores = ServerSet::from(Stores {
            dht: single.dht.or(bulk.dht),
            documents: single.documents.or(bulk.documents),
            messages: single.messages.or(bulk.messages),
            search: single.search.or(bulk.search),
            redis: if single.redis.is_empty() { bulk.redis } else { single.redis },
        });
        self.deployed.iter().for_each(|(kind, instances)| stores.deploy(kind, *instances));
        stores
    }

    pub fn has_zookeeper(&self) -> bool {
        self.zookeeper || self.resolve().is_empty()
    }

    pub fn invalid_count(&self) -> Option<Mistake> {
        let (kind, count) = self.deployed.iter().find(|(kind, _)| **kind == memcached::KIND)?;
        let count = count.filter(|count| !(1..=MOST_NODES.into()).contains(count))?;
        Some(Mistake::ServerCount { method: kind.name, count, max: MOST_NODES.into() })
    }
}

/// A scenario with stores has no ZooKeeper unless it calls [`with_zookeeper`](Scenario::with_zookeeper).
impl Scenario {
    /// Adds a key-value store, given as its initial items or as a configured [`HashTable`].
    ///
    /// ```
    /// use overtake_checker::scenario;
    /// use overtake_sim::stores::HashTable;
    /// scenario("a counter").hash_table([("counter", 0)]);
    /// scenario("three nodes").hash_table(HashTable::memcached(3).with("counter", 0));
    /// ```
    pub fn hash_table(mut self, table: impl Into<HashTable>) -> Self {
        self.stores.single.dht = Some(table.into());
        self
    }

    /// Adds a document store, given as `(collection, document)` pairs or as [`Documents`] with indexes or a replica.
    ///
    /// ```
    /// use overtake_checker::scenario;
    /// use overtake_recipes::client::stores::doc;
    /// use overtake_sim::stores::Documents;
    /// scenario("a cart").documents([("carts", doc([("_id", "c".into()), ("total", 0.into())]))]);
    /// scenario("coupons").documents(Documents::new().unique("coupons", &["code"]));
    /// ```
    pub fn documents(mut self, documents: impl Into<Documents>) -> Self {
        self.stores.single.documents = Some(documents.into());
        self
    }

    /// Adds message queues, given as `(queue, message)` pairs.
    ///
    /// ```
    /// overtake_checker::scenario("a job").queues([("jobs", "clean up")]);
    /// ```
    pub fn queues(mut self, queues: impl Into<Queues>) -> Self {
        self.stores.single.messages = Some(queues.into());
        self
    }

    /// Adds a Redis server for production code that uses its own client library. Clients get a simulated runtime and
    /// sockets, and connect to [`redis_url`](overtake_sim::program::Context::redis_url). If
    /// [`with_redis`](Self::with_redis) gives servers, those are used.
    ///
    /// ```
    /// overtake_checker::scenario("a stock").redis().clients(2, |host| async move {
    ///     // let client = redis::Client::open(host.redis_url())?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "host")]
    pub fn redis(self) -> Self {
        self.deploy(&overtake_sim::stores::redis::KIND, None)
    }

    /// Adds memcached nodes for production code that uses its own client library. Clients get a simulated runtime and
    /// sockets, and connect to [`memcached_addresses`](overtake_sim::program::Context::memcached_addresses).
    /// [`hash_table`](Self::hash_table) gives the initial items; a table with more nodes keeps its number.
    ///
    /// ```
    /// overtake_checker::scenario("a counter").memcached(1).clients(2, |host| async move {
    ///     // let client = async_memcached::Client::new(&host.memcached_addresses()[0]).await?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "host")]
    pub fn memcached(self, nodes: u8) -> Self {
        self.server(&memcached::KIND, nodes.into())
    }

    /// Adds a document store for production code that uses the `mongodb` crate. Clients get a simulated runtime and
    /// sockets, and connect to [`mongodb_url`](overtake_sim::program::Context::mongodb_url). Collection names include
    /// the database, as in `shop.items`; [`documents`](Self::documents) sets the initial contents.
    ///
    /// ```
    /// overtake_checker::scenario("a cart").mongodb().clients(2, |host| async move {
    ///     // let client = mongodb::Client::with_uri_str(host.mongodb_url()).await?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "mongodb")]
    pub fn mongodb(self) -> Self {
        self.server(&overtake_sim::stores::mongodb::KIND, 1)
    }

    /// Adds a real, throw-away PostgreSQL for production code that uses its own driver. Clients get a simulated runtime
    /// and sockets, and connect to [`postgres_url`](overtake_sim::program::Context::postgres_url). The
    /// [`setup`](Self::setup) creates the schema. The check needs an installed server of version 15 or later.
    ///
    /// ```
    /// overtake_checker::scenario("a stock").postgres().clients(2, |host| async move {
    ///     // let (client, connection) = tokio_postgres::connect(&host.postgres_url(), NoTls).await?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "postgres")]
    pub fn postgres(self) -> Self {
        self.server(overtake_host::registry::find("postgres").expect("the feature adds the row").kind, 1)
    }

    /// Adds ZooKeeper for production code that uses its own client library. Clients get a simulated runtime and
    /// sockets, and connect to [`zookeeper_address`](overtake_sim::program::Context::zookeeper_address).
    ///
    /// ```
    /// overtake_checker::scenario("a lock").zookeeper().clients(2, |host| async move {
    ///     // let client = zookeeper_client::Client::connect(&host.zookeeper_address()).await?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "host")]
    pub fn zookeeper(self) -> Self {
        self.with_zookeeper().hosted()
    }

    /// Adds several independent Redis servers, as Redlock requires. [`with_redis`](Self::with_redis) gives the initial
    /// contents of the first ones.
    #[cfg(feature = "host")]
    pub fn redis_servers(self, servers: usize) -> Self {
        self.server(&overtake_sim::stores::redis::KIND, servers)
    }

    /// Adds this number of servers of a kind from the registry, for production code.
    #[cfg(feature = "host")]
    #[doc(hidden)]
    pub fn server(self, kind: &'static Kind, instances: usize) -> Self {
        if *kind == overtake_sim::zookeeper::KIND { self.zookeeper() } else { self.deploy(kind, Some(instances)) }
    }

    #[cfg(feature = "host")]
    fn deploy(mut self, kind: &'static Kind, instances: Option<usize>) -> Self {
        self.stores.deployed.retain(|(other, _)| *other != kind);
        self.stores.deployed.push((kind, instances));
        self.hosted()
    }

    /// Adds Redis servers with initial contents.
    ///
    /// ```
    /// use overtake_checker::scenario;
    /// use overtake_sim::stores::Redis;
    /// scenario("a stock").with_redis([Redis::default().with("stock", "3")]);
    /// ```
    pub fn with_redis(mut self, servers: impl IntoIterator<Item = Redis>) -> Self {
        self.stores.single.redis = servers.into_iter().collect();
        self.stores.bulk.redis.clear();
        self
    }

    /// Adds a search endpoint.
    pub fn search(mut self) -> Self {
        self.stores.single.search = Some(Search);
        self
    }

    /// Sets several stores at once, replacing an earlier call. A store that is left out keeps what its own method set.
    pub fn stores(mut self, stores: Stores) -> Self {
        let single = &mut self.stores.single;
        single.dht.take_if(|_| stores.dht.is_some());
        single.documents.take_if(|_| stores.documents.is_some());
        single.messages.take_if(|_| stores.messages.is_some());
        if !stores.redis.is_empty() {
            single.redis.clear();
        }
        self.stores.bulk = stores;
        self
    }

    /// Keeps ZooKeeper in a scenario that has other stores. Each client starts with an open session.
    pub fn with_zookeeper(mut self) -> Self {
        self.stores.zookeeper = true;
        self
    }
}
