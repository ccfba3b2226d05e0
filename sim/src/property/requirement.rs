//! What a scenario must provide for a property to mean anything.

/// A part of a scenario that a property reads. See [`Property::requires`](super::Property::requires).
// A new variant needs an arm in the checker's `scenario/requirements.rs`, which the compiler does not enforce.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Requirement {
    /// ZooKeeper's nodes, watches or sessions.
    ZooKeeper,
    /// ZooKeeper nodes whose paths are the values of the marks given to [`where_marked`](super::Property::where_marked).
    MarkedNodes,
    /// At least two ZooKeeper servers.
    Ensemble,
    /// Keys in Redis, memcached or a hash table.
    Keys,
    /// The holders of expiring keys in Redis, memcached or a hash table.
    ExpiringKeys,
    /// MongoDB or a document store.
    Documents,
    /// The number of calls that each client has made to the hash table.
    CallCounts,
    /// The number of requests that each client has made since its last event.
    RequestCounts,
    /// The history of calls to Redis, memcached, a hash table or a document store.
    RecordedCalls,
}

impl Requirement {
    /// What is missing, and what the user can do about it.
    #[doc(hidden)]
    pub fn explain(self) -> (&'static str, &'static str) {
        const OWN_INVARIANT: &str = "state the invariant for your store with `.always(…)` or `.at_rest(…)`";
        match self {
            Self::ZooKeeper => ("ZooKeeper", OWN_INVARIANT),
            Self::MarkedNodes => (
                "lock nodes in ZooKeeper",
                "use `at_most_one_live_holder()`, `at_most_one_leader()` or `readers_and_writers_apart()` on any store",
            ),
            Self::Ensemble => (
                "at least two ZooKeeper servers",
                "add `.servers(3)`, and `.with_zookeeper()` if the scenario has another store",
            ),
            Self::Keys => ("Redis, memcached or a hash table", OWN_INVARIANT),
            Self::ExpiringKeys => (
                "expiring keys in Redis, memcached or a hash table",
                "use `holder_owns_a_live_node()` on ZooKeeper, or `at_most_one_believer()` on any store",
            ),
            Self::Documents => ("MongoDB or a document store", OWN_INVARIANT),
            Self::CallCounts => ("a hash table that counts calls", "build the table with `.counting_calls()`"),
            Self::RequestCounts => ("request counts", "add `.count_requests()`"),
            Self::RecordedCalls => (
                "Redis, memcached, a hash table or a document store, without `.calls_are_steps()`",
                "record a history and check it with `overtake linearizable`",
            ),
        }
    }
}
