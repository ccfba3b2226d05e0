//! A distributed hash table: nodes that know nothing of each other, and clients that know where a key belongs.
//!
//! An item expires in a step of its own, which is indistinguishable from a real server's lazy expiry. A lost node does
//! not reply and keeps its data. A restarted node is empty, and its versions restart.
//!
//! Keys are assigned to nodes by consistent hashing, and each call accesses one key. GET returns the data and a
//! version, and UPDATE succeeds only if that version is current. SET, PUT (if absent), DEL, increment, append and touch
//! are also supported. A client learns only the latest hash ring, never an intermediate one. On a table of several
//! nodes, a key that contains a unique id must be `placed` on one.

mod as_server;
mod deadlines;
mod handover;
mod holders;
#[doc(hidden)]
pub mod metadata;
mod operations;
pub mod ring;
mod rules;

use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::dht::{self as wire, Expiration, Node};
use overtake_recipes::client::stores::{self as plain, Texts};

#[doc(hidden)]
pub use self::as_server::KIND;
use self::deadlines::Deadlines;
use self::holders::Holders;
#[doc(hidden)]
pub use self::metadata as memcached;
pub use self::operations::{Item, NodeState};
pub use self::ring::{Ring, RingVersion};
use self::rules::Rules;
pub use self::rules::{Versions, exptime};
use super::value::{inside, outside};
use super::{Served, Value};
use overtake_base::access_log as looks;
use overtake_base::fault::Fault;
use overtake_base::names::{Id, OwnerId, Text, VisitIds, slot_of};

/// A request.
pub type Request = wire::Request<Text>;
/// A response.
pub type Response = wire::Response<Text>;

/// The items that a batch has read so far.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Progress(Vec<Option<wire::Item<Text>>>);

/// An internal step of the table.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inner {
    /// An item with an expiration expires.
    Expires(Node, Text),
    /// An item is dropped although it has not expired.
    IsEvicted(Node, Text),
    /// A node is lost.
    IsLost(Node),
    /// A lost node returns with its old data.
    ComesBack(Node),
    /// A node starts again, empty.
    StartsAgain(Node),
}

/// The table.
///
/// ```
/// use overtake_stores::HashTable;
/// let table = HashTable::seed(1).with("news", vec!["NewsItem#15", "NewsItem#16"]);
/// assert!(table.data("news").is_some());
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HashTable {
    rules: Arc<Rules>,
    ring: Ring,
    nodes: Vec<NodeState>,
    /// By client, sorted; only where they are counted.
    calls: Vec<(OwnerId, u8)>,
    /// Tracked only on request, because holders distinguish otherwise equal states.
    holders: Option<Box<Holders>>,
    /// Only under the shared clock.
    deadlines: Option<Box<Deadlines>>,
    pub(super) call_log: Option<super::CallLog>,
}

/// Rules and ring are the same all over a world.
impl Hash for HashTable {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.nodes, &self.calls).hash(state);
        self.holders.iter().for_each(|holders| holders.hash(state));
        self.deadlines.iter().for_each(|deadlines| deadlines.hash(state));
        self.call_log.iter().for_each(|log| log.hash(state));
    }
}

/// One node, by the seed's rules.
impl Default for HashTable {
    fn default() -> Self {
        Self::seed(1)
    }
}

impl HashTable {
    /// The API of the posts on distributed hash tables: UPDATE keeps the expiration.
    ///
    /// # Panics
    /// When there is no node, or more than [`ring::MOST_NODES`].
    pub fn seed(nodes: u8) -> Self {
        Self::new(nodes, Rules::SEED)
    }

    /// Memcached: UPDATE is `cas`, which replaces the expiration; append and increment keep it; numbers do not fall
    /// below 0.
    ///
    /// # Panics
    /// When there is no node, or more than [`ring::MOST_NODES`].
    pub fn memcached(nodes: u8) -> Self {
        Self::new(nodes, Rules::MEMCACHED)
    }

    /// The same items and options under memcached's rules, on at least `nodes` nodes.
    #[doc(hidden)]
    pub fn into_memcached(self, nodes: u8) -> Self {
        let Rules { update_keeps, floor, .. } = Rules::MEMCACHED;
        let mut table = self.ruled(|rules| *rules = Rules { update_keeps, floor, ..*rules });
        if usize::from(nodes) > table.nodes.len() {
            let old = std::mem::replace(&mut table.nodes, Self::memcached(nodes).nodes);
            for item in old.iter().flat_map(NodeState::items) {
                let node = table.owner(table.ring_version(), &item.key.to_string());
                table.nodes[usize::from(node.0)].store(&table.rules, item.key, &item.data, item.until);
            }
        }
        table
    }

    fn new(nodes: u8, rules: Rules) -> Self {
        assert!((1..=ring::MOST_NODES).contains(&nodes), "a table has 1 to {} nodes", ring::MOST_NODES);
        Self {
            rules: Arc::new(rules),
            ring: Ring::default(),
            nodes: vec![NodeState::default(); nodes.into()],
            calls: Vec::new(),
            holders: None,
            deadlines: None,
            call_log: None,
        }
    }

    fn ruled(mut self, change: impl FnOnce(&mut Rules)) -> Self {
        change(Arc::make_mut(&mut self.rules));
        self
    }

    /// Clients hash keys again over the nodes that are there, each from when it learns of it. Otherwise they keep the
    /// ring.
    pub fn rehashing(self) -> Self {
        self.ruled(|rules| rules.rehashes = true)
    }

    /// Sets how versions are assigned.
    pub fn versions(self, versions: Versions) -> Self {
        self.ruled(|rules| rules.versions = versions)
    }

    /// Counts the calls of each client.
    pub fn counting_calls(self) -> Self {
        self.ruled(|rules| rules.counts = true)
    }

    /// Whether a decrement stops at 0, as in memcached.
    pub fn stops_at_zero(&self) -> bool {
        self.rules.floor
    }

    /// Whether the table [counts calls](Self::counting_calls).
    pub fn counts_calls(&self) -> bool {
        self.rules.counts
    }

    /// Assigns keys that start with `prefix` to this node, without hashing. Call it before adding items.
    ///
    /// # Panics
    /// When something is stored already.
    pub fn placed(mut self, prefix: &str, node: u8) -> Self {
        assert!(self.nodes.iter().all(NodeState::is_fresh), "say where keys belong before they are stored");
        self.ring = self.ring.placed(prefix, Node(node));
        self
    }

    /// Stores an item that does not expire.
    pub fn with(self, key: &str, data: impl Into<plain::Value>) -> Self {
        self.stored(key, data.into(), Expiration::Never)
    }

    /// Stores an item that expires. Under a clock, its time to live is one hour.
    pub fn with_expiring(self, key: &str, data: impl Into<plain::Value>) -> Self {
        self.stored(key, data.into(), Expiration::After(Duration::from_secs(3600)))
    }

    fn stored(mut self, key: &str, data: plain::Value, until: Expiration) -> Self {
        let node = self.owner(self.ring_version(), key);
        let rules = Arc::clone(&self.rules);
        self.nodes[usize::from(node.0)].store(&rules, Text::new(key), &inside(data), until);
        self
    }

    /// The newest ring. Clients that keep the ring never hear of another.
    pub fn ring_version(&self) -> RingVersion {
        let all = ring::of(self.nodes.len() as u8);
        let lost = |(at, node): (usize, &NodeState)| if node.is_lost() { 1 << at } else { 0 };
        let left = all & !self.nodes.iter().enumerate().map(lost).fold(0, |lost, node| lost | node);
        if self.rules.rehashes && left != 0 { left } else { all }
    }

    /// Whether the ring changes when a node leaves or returns.
    pub fn ring_changes(&self) -> bool {
        self.rules.rehashes && self.nodes.len() > 1
    }

    /// The node that owns a key by a ring.
    ///
    /// # Panics
    /// When the key would be hashed and holds a name.
    pub fn owner(&self, version: RingVersion, key: &str) -> Node {
        self.ring.owner(version, key)
    }

    /// How owners are found.
    pub fn ring(&self) -> &Ring {
        &self.ring
    }

    /// The nodes, by number.
    pub fn nodes(&self) -> &[NodeState] {
        &self.nodes
    }

    /// All items, by node and key.
    pub fn items(&self) -> impl Iterator<Item = (Node, &Item)> {
        self.nodes.iter().zip(0..).flat_map(|(node, at)| node.items().iter().map(move |item| (Node(at), item)))
    }

    pub(super) fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        self.nodes.iter_mut().for_each(|node| node.retain(keep));
    }

    /// The item of a key at its owner by the newest ring, whether or not the node is lost.
    pub fn item(&self, key: &str) -> Option<&Item> {
        let name = Text::new(key);
        looks::key(name);
        self.nodes[usize::from(self.owner(self.ring_version(), key).0)].item(name)
    }

    /// The data of a key at its owner by the newest ring.
    pub fn data(&self, key: &str) -> Option<&Value> {
        self.item(key).map(|item| &item.data)
    }

    /// The data of a key at its owner by the newest ring, as programs see it.
    pub fn value(&self, key: &str) -> Option<plain::Value> {
        self.data(key).map(|data| outside(data.clone()))
    }

    /// How many calls the client at the slot has made; 0 where they are not counted.
    pub fn calls(&self, slot: usize) -> usize {
        self.calls.iter().filter(|(who, _)| slot_of(*who) == slot).map(|(_, calls)| usize::from(*calls)).sum()
    }

    fn count(&mut self, caller: OwnerId) {
        match self.calls.binary_search_by_key(&caller, |(who, _)| *who) {
            Ok(at) => self.calls[at].1 = self.calls[at].1.saturating_add(1),
            Err(at) => self.calls.insert(at, (caller, 1)),
        }
    }
}

impl HashTable {
    pub(crate) fn serve(
        &mut self,
        caller: OwnerId,
        request: &Request,
        progress: Option<&Progress>,
    ) -> Served<Response, Progress> {
        if self.rules.counts && progress.is_none() {
            self.count(caller);
        }
        let rules = Arc::clone(&self.rules);
        let node = self.nodes.get_mut(usize::from(request.node().0)).filter(|node| !node.is_lost());
        let Some(node) = node else { return Served::Done(Err(StoreError::Unavailable)) };
        match request {
            Request::GetMany(_, keys) if keys.iter().any(|key| operations::is_too_long(&rules, *key)) => {
                Served::Done(Err(StoreError::BadRequest))
            }
            Request::GetMany(_, keys) if !keys.is_empty() => {
                let mut read = progress.map(|read| read.0.clone()).unwrap_or_default();
                read.push(node.read(keys[read.len()]));
                match read.len() == keys.len() {
                    true => Served::Done(Ok(Response::Items(read))),
                    false => Served::Going(Progress(read)),
                }
            }
            _ => {
                let reply = node.apply(&rules, request);
                if let (Some(holders), Ok(reply)) = (&mut self.holders, &reply) {
                    holders.record(caller, request, reply, node);
                }
                if let (Some(deadlines), Ok(reply)) = (&mut self.deadlines, &reply) {
                    deadlines.record(caller, request, reply, &self.nodes);
                }
                Served::Done(reply)
            }
        }
    }

    pub(crate) fn normalise(&mut self) {
        self.nodes.iter_mut().for_each(NodeState::normalise);
        self.calls.sort_unstable();
        self.holders.iter_mut().for_each(|holders| holders.normalise());
        self.deadlines.iter_mut().for_each(|deadlines| deadlines.normalise());
    }

    pub(crate) fn inner(&self) -> Vec<Inner> {
        let mut inner = Vec::new();
        for (node, at) in self.nodes.iter().zip(0..).map(|(node, at)| (node, Node(at))) {
            if node.is_lost() {
                inner.push(Inner::ComesBack(at));
                continue;
            }
            for item in node.items() {
                if item.until != Expiration::Never {
                    inner.push(Inner::Expires(at, item.key));
                }
                inner.push(Inner::IsEvicted(at, item.key));
            }
            inner.push(Inner::IsLost(at));
            if !node.is_fresh() {
                inner.push(Inner::StartsAgain(at));
            }
        }
        inner
    }

    pub(crate) fn fault(inner: &Inner) -> Option<Fault> {
        Some(match inner {
            Inner::Expires(..) => Fault::KeyExpiry,
            Inner::IsEvicted(..) => Fault::Eviction,
            Inner::IsLost(_) => Fault::NodeLoss,
            Inner::ComesBack(_) => Fault::NodeReturn,
            Inner::StartsAgain(_) => Fault::NodeRestart,
        })
    }

    pub(crate) fn take(&mut self, inner: &Inner) {
        let (Inner::Expires(node, _)
        | Inner::IsEvicted(node, _)
        | Inner::IsLost(node)
        | Inner::ComesBack(node)
        | Inner::StartsAgain(node)) = inner;
        let node = &mut self.nodes[usize::from(node.0)];
        match inner {
            Inner::Expires(_, key) | Inner::IsEvicted(_, key) => {
                node.remove(*key);
            }
            Inner::IsLost(_) => node.lost = true,
            Inner::ComesBack(_) => node.lost = false,
            Inner::StartsAgain(_) => *node = NodeState::default(),
        }
        self.holders.iter_mut().for_each(|holders| holders.forget_missing(&self.nodes));
        self.deadlines.iter_mut().for_each(|deadlines| deadlines.forget_missing(&self.nodes));
    }

    pub(crate) fn describe(&self, inner: &Inner) -> String {
        let at = |node: &Node| if self.nodes.len() == 1 { String::new() } else { format!(" at node {}", node.0 + 1) };
        match inner {
            Inner::Expires(node, key) => format!("{} expires{}", key.short(), at(node)),
            Inner::IsEvicted(node, key) => format!("{} is evicted{}", key.short(), at(node)),
            Inner::IsLost(node) => format!("node {} is lost", node.0 + 1),
            Inner::ComesBack(node) => format!("node {} comes back with what it had", node.0 + 1),
            Inner::StartsAgain(node) => format!("node {} starts again, empty", node.0 + 1),
        }
    }
}

impl VisitIds for HashTable {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.nodes.names(visit);
        self.holders.iter_mut().for_each(|holders| holders.names(visit));
        self.deadlines.iter_mut().for_each(|deadlines| deadlines.names(visit));
        for (who, _) in &mut self.calls {
            visit(Id::Owner(who));
        }
    }
}

impl VisitIds for Progress {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.0.iter_mut().flatten().for_each(|item| item.texts(&mut |text| text.names(visit)));
    }
}

/// One node with these items.
impl<K: AsRef<str>, V: Into<plain::Value>, const N: usize> From<[(K, V); N]> for HashTable {
    fn from(items: [(K, V); N]) -> Self {
        items.into_iter().fold(Self::default(), |table, (key, data)| table.with(key.as_ref(), data))
    }
}
