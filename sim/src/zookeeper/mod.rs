//! ZooKeeper 3.8 with one server, as a plain deterministic value.
//!
//! [`ZooKeeper`] holds the tree, sessions and watch tables of one standalone server. It applies each request
//! immediately and atomically. The real server's write pipeline, which validates a request against pending changes, is
//! therefore visible only inside a multi. This module does not model connections as streams. The caller delivers
//! replies and [`Notification`]s, with each notification before the reply to the request that caused it.
//!
//! The value is canonical: two servers with equal contents are equal and have the same hash, whatever their histories.
//! A client's view never depends on the order in which the process interned the texts.
//!
//! Deviations from a real server, all on purpose:
//! - the server's own nodes (`/zookeeper` and below) are missing until [`ZooKeeper::seed_system_nodes`] adds them:
//!   reads return `NoNode`, and `/` does not list them. Creating `/zookeeper` returns `NodeExists`, and deleting one of
//!   them `BadArguments`;
//! - permissions are those of everybody, set from outside with [`ZooKeeper::set_permissions`]; as in
//!   3.8.0, `exists` and events need no permission;
//! - there are no quotas, TTL nodes, times or digests.

mod display;
mod effects;
pub mod ensemble;
mod handover;
mod kind;
mod order;
mod protocol;
mod reconnect;
mod records;
mod seed;
mod service;
mod sessions;
mod tree;
mod watches;
mod writes;

pub(crate) use effects::Effects;
#[doc(hidden)]
pub use kind::KIND;
pub use order::orders;
pub use protocol::{Failure, MultiResult, Notification, Reply, Request, Response, Stat, WatchTable, Write};
pub use reconnect::Refused;
pub use seed::permissions;
pub use watches::WatcherType;

use std::hash::{BuildHasher, Hash, Hasher};

use overtake_base::sort::Sort;
use rustc_hash::FxBuildHasher;

use crate::names::{Id, OwnerId, Text, VisitIds};
use overtake_base::access_log as looks;
use sessions::Session;
use tree::Node;
use watches::Watch;

/// The server's configuration.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Config {
    /// Whether transactions are numbered. Otherwise every zxid is 0, which makes more states equal. Turn it off only if
    /// no client can observe a zxid, because a reconnect that has to compare zxids then panics.
    pub track_zxids: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self { track_zxids: true }
    }
}

/// A standalone ZooKeeper 3.8 server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct ZooKeeper {
    /// Sorted by [`order::stored`].
    nodes: Vec<Node>,
    /// Sorted by session, path and table; at most one entry for each such triple.
    watches: Vec<Watch>,
    /// Sorted by id. Closed sessions are forgotten.
    sessions: Vec<Session>,
    last_zxid: u32,
    config: Config,
    order_of_ends: OrderOfEnds,
}

/// The order in which an ending session's nodes are deleted. It is set only while a step is computed, so it never
/// distinguishes two states.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
struct OrderOfEnds(u8);

impl Hash for OrderOfEnds {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Default for ZooKeeper {
    fn default() -> Self {
        Self::new(Config::default())
    }
}

impl ZooKeeper {
    /// Creates a server with only the node `/`, no sessions, and zxid 0.
    pub fn new(config: Config) -> Self {
        Self {
            nodes: vec![Node::new(order::root(), None, tree::Kind::Persistent, 0)],
            watches: Vec::new(),
            sessions: Vec::new(),
            last_zxid: 0,
            config,
            order_of_ends: OrderOfEnds::default(),
        }
    }

    /// Whether transactions are numbered.
    pub fn tracks_zxids(&self) -> bool {
        self.config.track_zxids
    }

    /// Returns a copy of the tree and the sessions without connections and watches, as an up-to-date replica has them.
    pub fn replica(&self) -> Self {
        let mut replica = self.clone();
        replica.restart();
        replica
    }

    /// Restarts the server from its log. Connections and watches are lost, and every session gets a fresh timeout, so
    /// none is closing any more.
    pub fn restart(&mut self) {
        self.watches.clear();
        for session in &mut self.sessions {
            session.connected = false;
            session.closing = false;
        }
    }

    /// Records the transactions up to this zxid as applied, even if they are not (ZOOKEEPER-2355).
    pub fn claim_zxid(&mut self, zxid: u32) {
        self.last_zxid = zxid;
    }

    /// The zxid of the last transaction, 0 where zxids are not tracked.
    pub fn last_zxid(&self) -> u32 {
        self.last_zxid
    }

    /// Takes the next zxid.
    fn next_zxid(&mut self) -> u32 {
        if self.config.track_zxids {
            self.last_zxid += 1;
        }
        self.last_zxid
    }

    /// Restores the canonical order of the contents. Call it after renaming ids through [`VisitIds`], unless the
    /// renaming kept the order of the sequence numbers and did not change owners.
    pub fn normalise(&mut self) {
        // After ids have been merged, several nodes, watches or sessions can have the same key. Their contents then
        // break the tie, so that the order never depends on their earlier ids.
        self.nodes.order_by(|a, b| order::stored(a.path, b.path).then_with(|| print(a).cmp(&print(b))));
        self.watches.order_by(|a, b| Watch::order(a, b).then_with(|| print(a).cmp(&print(b))));
        self.watches.dedup();
        self.sessions.order_by_key(|s| (s.id, s.closing, s.connected));
    }

    /// The Stat of a node, as any client that could read it would see it.
    pub fn node(&self, path: Text) -> Option<Stat> {
        looks::node(path);
        self.find(path).map(|at| self.nodes[at].stat())
    }

    /// The data of a node: `None` for no node, `Some(None)` for null data.
    pub fn data(&self, path: Text) -> Option<Option<Text>> {
        looks::node(path);
        self.find(path).map(|at| self.nodes[at].data)
    }

    /// Iterates over all nodes, including `/`. The order is arbitrary, but fixed within a process.
    pub fn nodes(&self) -> impl Iterator<Item = (Text, Stat)> + '_ {
        self.nodes.iter().map(|node| (node.path, node.stat()))
    }

    /// The full paths of the children, ordered by sequence number.
    pub fn children(&self, path: Text) -> Vec<Text> {
        looks::node(path);
        self.find(path).map(|at| self.sorted_children(at)).unwrap_or_default()
    }

    /// The session that owns an ephemeral node.
    pub fn owner(&self, path: Text) -> Option<OwnerId> {
        looks::node(path);
        self.find(path).and_then(|at| self.nodes[at].kind.owner())
    }

    /// The counter from which a node's sequential children are named: the number of children created since the node
    /// itself was. It is 0 for a missing node.
    pub fn counter(&self, path: Text) -> i32 {
        self.find(path).map_or(0, |at| self.nodes[at].counter)
    }

    /// Whether the node's counter is treated as an id, because a sequential child has been created.
    pub fn counter_is_name(&self, path: Text) -> bool {
        self.find(path).is_some_and(|at| self.nodes[at].sequential)
    }
}

fn print(value: &impl Hash) -> u64 {
    FxBuildHasher.hash_one(value)
}

/// The counter of a node is a name from the first sequential create below it on; the counters of other
/// nodes are plain numbers that nobody can compare with a sequence number. So the first sequential create
/// below a node brings its plain counter into the world as a new name, and that one step need not commute
/// with a renumbering made before it.
impl VisitIds for ZooKeeper {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for node in &mut self.nodes {
            node.names(visit);
        }
        for watch in &mut self.watches {
            watch.names(visit);
        }
        for session in &mut self.sessions {
            visit(Id::Owner(&mut session.id));
        }
        visit(Id::Zxid(&mut self.last_zxid));
    }
}
