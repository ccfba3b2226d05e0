//! The small client trait that recipes are written against.
//!
//! A production client implements it by delegation; the simulator implements it in `overtake-sim`.
//! Error codes, create modes and watch rules are ZooKeeper's own (3.8).

use std::fmt;
use std::future::Future;

use thiserror::Error;

/// How a node is created (`CreateMode` of ZooKeeper 3.8, without the TTL modes).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum CreateMode {
    /// Lives until it is deleted.
    Persistent,
    /// Persistent; the server appends the parent's ten-digit counter to the name.
    PersistentSequential,
    /// Deleted when the session that created it ends.
    Ephemeral,
    /// Ephemeral; the server appends the parent's ten-digit counter to the name.
    EphemeralSequential,
    /// Persistent; the server deletes it some time after its last child is deleted.
    Container,
}

impl CreateMode {
    /// Whether the server appends the counter.
    pub fn is_sequential(self) -> bool {
        matches!(self, Self::PersistentSequential | Self::EphemeralSequential)
    }
}

impl fmt::Display for CreateMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Persistent => "persistent",
            Self::PersistentSequential => "persistent, sequential",
            Self::Ephemeral => "ephemeral",
            Self::EphemeralSequential => "ephemeral, sequential",
            Self::Container => "container",
        })
    }
}

/// Why a call failed. The names are ZooKeeper's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Error)]
#[error("{self:?}")]
pub enum ZkError {
    /// The connection broke, so the call may or may not have taken effect. The client library raises this error.
    ConnectionLoss,
    /// The session has expired, and its ephemeral nodes and watches are gone.
    SessionExpired,
    /// The session has moved to another connection.
    SessionMoved,
    /// The node (or, for a create, its parent) does not exist.
    NoNode,
    /// The node exists already.
    NodeExists,
    /// The expected version is not the node's version.
    BadVersion,
    /// The node has children.
    NotEmpty,
    /// The parent is ephemeral.
    NoChildrenForEphemerals,
    /// The path or another argument is malformed.
    BadArguments,
    /// The access control list is empty or malformed.
    InvalidAcl,
    /// The permission is missing.
    NoAuth,
    /// There is no watch to remove.
    NoWatcher,
    /// An earlier operation of the same multi failed.
    RuntimeInconsistency,
    /// The operation is not supported.
    Unimplemented,
}

/// A node's metadata (`Stat`). `cversion` counts creates and deletes of children, and is *not* the counter behind
/// sequential names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Stat {
    /// The transaction that created the node. It is higher each time the node is recreated.
    pub czxid: i64,
    /// Transaction that last changed the data.
    pub mzxid: i64,
    /// Transaction that last created or deleted a direct child.
    pub pzxid: i64,
    /// Number of data changes since the node was created; 32 bits, wraps.
    pub version: i32,
    /// Number of creates plus deletes of direct children.
    pub cversion: i32,
    /// Number of changes of the access control list.
    pub aversion: i32,
    /// The owning session of an ephemeral node, 0 for every other node.
    pub ephemeral_owner: i64,
    /// Length of the data in bytes.
    pub data_length: i32,
    /// Number of direct children.
    pub num_children: i32,
}

/// What happened to a watched node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum EventKind {
    /// The node was created.
    Created,
    /// The node was deleted.
    Deleted,
    /// Its data was set, perhaps to equal bytes.
    DataChanged,
    /// A direct child was created or deleted.
    ChildrenChanged,
}

/// The state of the connection, as the client library sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum SessionState {
    /// Connected, for the first time or again.
    Connected,
    /// Disconnected: the state of the session is unknown.
    Disconnected,
    /// Expired: the session, its ephemeral nodes and its watches are gone, and the handle is unusable.
    Expired,
}

/// An event of a [`Watch`]. Every watch receives session changes, which do not consume it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WatchedEvent {
    /// Something happened to the watched node.
    Node {
        /// The kind of event.
        kind: EventKind,
        /// The full path of the node.
        path: String,
    },
    /// The state of the connection changed.
    Session(SessionState),
}

/// A registered watch. Dropping it discards its notifications, but does not unregister it on the server.
pub trait Watch {
    /// Waits for the next event. A one-shot watch never yields a second node event.
    fn next(&mut self) -> impl Future<Output = WatchedEvent>;
}

/// The scope of a watch set by [`ZooKeeper::add_watch`] (`AddWatchMode`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum AddWatchMode {
    /// The node's data and its list of children.
    Persistent,
    /// The node and everything below it, without `ChildrenChanged`.
    PersistentRecursive,
}

/// An operation of a [`ZooKeeper::multi`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Op {
    /// Creates a node.
    Create {
        /// Full path, without the counter.
        path: String,
        /// Data.
        data: Vec<u8>,
        /// Mode.
        mode: CreateMode,
    },
    /// Deletes a node; `None` matches any version.
    Delete {
        /// Full path.
        path: String,
        /// Expected data version.
        version: Option<i32>,
    },
    /// Sets a node's data; `None` matches any version.
    SetData {
        /// Full path.
        path: String,
        /// Data.
        data: Vec<u8>,
        /// Expected data version.
        version: Option<i32>,
    },
    /// Checks that a node exists and has the version; `None` matches any version.
    Check {
        /// Full path.
        path: String,
        /// Expected data version.
        version: Option<i32>,
    },
}

/// The result of one operation of a successful [`ZooKeeper::multi`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum OpResult {
    /// The path of the created node, with its counter.
    Created(String),
    /// The Stat after the data was set.
    Set(Stat),
    /// A delete or a check succeeded.
    Done,
}

/// A connection to ZooKeeper with one session. Requests of one session take effect in the order in
/// which they are *made* (the call, not the first poll of its future, sends the request).
pub trait ZooKeeper: Clone {
    /// The type of this client's watches.
    type Watch: Watch;

    /// Creates a node and returns its path, which includes the counter for sequential modes.
    fn create(&self, path: &str, data: &[u8], mode: CreateMode) -> impl Future<Output = Result<String, ZkError>>;
    /// Deletes a node; `None` matches any version.
    fn delete(&self, path: &str, version: Option<i32>) -> impl Future<Output = Result<(), ZkError>>;
    /// Sets a node's data; `None` matches any version.
    fn set_data(&self, path: &str, data: &[u8], version: Option<i32>) -> impl Future<Output = Result<Stat, ZkError>>;
    /// Reads a node.
    fn get_data(&self, path: &str) -> impl Future<Output = Result<(Vec<u8>, Stat), ZkError>>;
    /// Reads a node and watches its data and its deletion. Sets no watch when the node is missing.
    fn watch_data(&self, path: &str) -> impl Future<Output = Result<(Vec<u8>, Stat, Self::Watch), ZkError>>;
    /// Checks whether a node exists.
    fn exists(&self, path: &str) -> impl Future<Output = Result<Option<Stat>, ZkError>>;
    /// Checks whether a node exists and watches it, **even if it is missing**.
    fn watch_exists(&self, path: &str) -> impl Future<Output = Result<(Option<Stat>, Self::Watch), ZkError>>;
    /// Returns the names (not paths) of the direct children, in no particular order.
    fn children(&self, path: &str) -> impl Future<Output = Result<Vec<String>, ZkError>>;
    /// Like [`children`](Self::children), and watches the list.
    fn watch_children(&self, path: &str) -> impl Future<Output = Result<(Vec<String>, Self::Watch), ZkError>>;
    /// Runs the operations atomically. The error is that of the first operation that fails.
    fn multi(&self, ops: Vec<Op>) -> impl Future<Output = Result<Vec<OpResult>, ZkError>>;
    /// Waits until the server has applied all that the leader had proposed.
    fn sync(&self, path: &str) -> impl Future<Output = Result<(), ZkError>>;
    /// Sets a persistent watch, which its events do not consume.
    fn add_watch(&self, path: &str, mode: AddWatchMode) -> impl Future<Output = Result<Self::Watch, ZkError>>;
    /// Removes every watch of this session on the path. Fails with `NoWatcher` if there is none.
    fn remove_watches(&self, path: &str) -> impl Future<Output = Result<(), ZkError>>;
    /// Returns the id of the current session, or 0 without one.
    fn session_id(&self) -> i64;
    /// Subscribes to future session changes, like Java's default watcher.
    fn session_events(&self) -> Self::Watch;
    /// Closes the session, which deletes its ephemeral nodes. The handle is unusable until [`connect`](Self::connect).
    fn close(&self) -> impl Future<Output = Result<(), ZkError>>;
    /// Opens a new session after the last one was closed or expired.
    fn connect(&self) -> impl Future<Output = Result<(), ZkError>>;
}
