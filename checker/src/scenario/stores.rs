//! What there is beside ZooKeeper, and what it holds at the start.

use overtake_sim::stores::{Documents, HashTable, Queues, Redis, Search, Stores};

use super::Scenario;

/// Programs of a world with stores have no ZooKeeper, unless [`with_zookeeper`](Scenario::with_zookeeper) says otherwise.
impl Scenario {
    /// A hash table that holds these items, or one with rules of its own.
    ///
    /// ```
    /// use overtake_checker::scenario;
    /// use overtake_sim::stores::HashTable;
    /// scenario("a counter").hash_table([("counter", 0)]);
    /// scenario("three nodes").hash_table(HashTable::memcached(3).with("counter", 0));
    /// ```
    pub fn hash_table(mut self, table: impl Into<HashTable>) -> Self {
        self.stores.dht = Some(table.into());
        self
    }

    /// A document store that holds these documents, by their collections; or one with indexes, a replica …
    ///
    /// ```
    /// use overtake_checker::scenario;
    /// use overtake_recipes::client::stores::doc;
    /// use overtake_sim::stores::Documents;
    /// scenario("a cart").documents([("carts", doc([("_id", "c".into()), ("total", 0.into())]))]);
    /// scenario("coupons").documents(Documents::new().unique("coupons", &["code"]));
    /// ```
    pub fn documents(mut self, documents: impl Into<Documents>) -> Self {
        self.stores.documents = Some(documents.into());
        self
    }

    /// Queues that hold these messages, by their queues.
    ///
    /// ```
    /// overtake_checker::scenario("a job").queues([("jobs", "clean up")]);
    /// ```
    pub fn queues(mut self, queues: impl Into<Queues>) -> Self {
        self.stores.messages = Some(queues.into());
        self
    }

    /// A Redis server, to which production code speaks through its own client library: programs run on a machine with a runtime and
    /// sockets, and find the server at [`redis_url`](overtake_sim::program::Context::redis_url).
    ///
    /// ```
    /// overtake_checker::scenario("a stock").redis().clients(2, |host| async move {
    ///     // let client = redis::Client::open(host.redis_url())?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "host")]
    pub fn redis(self) -> Self {
        self.redis_servers(1)
    }

    /// Nodes of memcached, to which production code speaks through its own client library: programs run on a machine with a runtime and
    /// sockets, and find them at [`memcached_addresses`](overtake_sim::program::Context::memcached_addresses).
    ///
    /// ```
    /// overtake_checker::scenario("a counter").memcached(1).clients(2, |host| async move {
    ///     // let client = async_memcached::Client::new(&host.memcached_addresses()[0]).await?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "host")]
    pub fn memcached(self, nodes: u8) -> Self {
        self.hash_table(HashTable::memcached(nodes)).on_machines(overtake_host::machine)
    }

    /// Documents, to which production code speaks through the crate `mongodb`: programs run on a machine with a runtime and sockets, and find
    /// the server at [`mongodb_url`](overtake_sim::program::Context::mongodb_url). A collection's name has its database in front, as in
    /// `shop.items`; [`documents`](Self::documents) says what is there at the start.
    ///
    /// ```
    /// overtake_checker::scenario("a cart").mongodb().clients(2, |host| async move {
    ///     // let client = mongodb::Client::with_uri_str(host.mongodb_url()).await?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "mongodb")]
    pub fn mongodb(mut self) -> Self {
        self.stores.documents = Some(self.stores.documents.unwrap_or_default().for_machines());
        self.on_machines(overtake_host::machine)
    }

    /// ZooKeeper, to which production code speaks through its own client library: programs run on a machine with a runtime and
    /// sockets, and find the server at [`zookeeper_address`](overtake_sim::program::Context::zookeeper_address).
    ///
    /// ```
    /// overtake_checker::scenario("a lock").zookeeper().clients(2, |host| async move {
    ///     // let client = zookeeper_client::Client::connect(&host.zookeeper_address()).await?;
    ///     # drop(host)
    /// });
    /// ```
    #[cfg(feature = "host")]
    pub fn zookeeper(self) -> Self {
        self.with_zookeeper().on_machines(overtake_host::machine)
    }

    /// Several Redis servers that know nothing of each other, as Redlock wants them.
    #[cfg(feature = "host")]
    pub fn redis_servers(self, servers: usize) -> Self {
        // What `with_redis` has put there stays.
        let known = self.stores.redis.clone().into_iter();
        self.with_redis(known.chain(std::iter::repeat_with(Redis::default)).take(servers))
            .on_machines(overtake_host::machine)
    }

    /// Redis servers that hold something at the start.
    ///
    /// ```
    /// use overtake_checker::scenario;
    /// use overtake_sim::stores::Redis;
    /// scenario("a stock").with_redis([Redis::default().with("stock", "3")]);
    /// ```
    pub fn with_redis(mut self, servers: impl IntoIterator<Item = Redis>) -> Self {
        self.stores.redis = servers.into_iter().collect();
        self
    }

    /// A search endpoint.
    pub fn search(mut self) -> Self {
        self.stores.search = Some(Search);
        self
    }

    /// All stores at once.
    pub fn stores(mut self, stores: Stores) -> Self {
        self.stores = stores;
        self
    }

    /// The programs of a world with stores have ZooKeeper, too, and find a session open when they start.
    pub fn with_zookeeper(mut self) -> Self {
        self.zookeeper_too = true;
        self
    }
}
