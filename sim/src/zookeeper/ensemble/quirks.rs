//! Bugs of real servers and client libraries, for the scenarios that reproduce them.

/// The bugs of the servers or the client library. The default has none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Quirks {
    /// Only a deposed leader expires sessions. Follower 1 was the leader and stalled during an election, and its
    /// session timers keep running until it notices. This is not a bug by itself, but the situation of etcd#15247.
    pub deposed_leader: bool,
    /// A deposed leader's proposal is accepted after its term has ended (etcd#15247). ZooKeeper's new leader rejects
    /// it, and has given every session a fresh timeout.
    pub old_terms_are_taken: bool,
    /// A client can disconnect while a follower revalidates its session, so that the request reaches the leader late.
    /// This is a rarely relevant fault, and not a bug of the server.
    pub asks_and_leaves: bool,
    /// A write of a session that has moved fails with `SessionMoved`, and the connection stays open (ZOOKEEPER-710).
    pub moved_keeps_connection: bool,
    /// A request sent directly after closeSession is still accepted (ZOOKEEPER-1208).
    pub close_checked_late: bool,
    /// A resynchronising follower claims the leader's zxid before it has the transactions up to it (ZOOKEEPER-2355).
    pub resync_trusts_zxid: bool,
    /// The client library treats the placeholder zxid in an event's header as the last zxid seen (rust-zookeeper
    /// 49c272a).
    pub events_reset_zxid: bool,
}
