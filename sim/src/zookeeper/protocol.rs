//! The messages between a client and ZooKeeper, with their ids tracked separately.

use overtake_recipes::{AddWatchMode, CreateMode, EventKind, Op, OpResult, ZkError};

use super::order::arrange;
use crate::names::{Id, OwnerId, Text, VisitIds, shown_session};

/// A node's Stat, as the server keeps it. Zxids are 0 where they are not tracked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Stat {
    /// Transaction of the create.
    pub czxid: u32,
    /// Transaction of the last change of data.
    pub mzxid: u32,
    /// Transaction of the last create or delete of a direct child.
    pub pzxid: u32,
    /// Data version.
    pub version: i32,
    /// Creates plus deletes of children, as shown (not the counter of sequential names).
    pub cversion: i32,
    /// Version of the access control list.
    pub aversion: i32,
    /// Owning session, as shown: `None` also for containers.
    pub owner: Option<OwnerId>,
    /// Length of the data.
    pub data_length: u32,
    /// Number of direct children.
    pub children: u32,
}

impl Stat {
    /// Converts to the form that programs see, mapping zxids with `zxid`.
    pub fn outside(self, mut zxid: impl FnMut(u32) -> i64) -> overtake_recipes::Stat {
        overtake_recipes::Stat {
            czxid: zxid(self.czxid),
            mzxid: zxid(self.mzxid),
            pzxid: zxid(self.pzxid),
            version: self.version,
            cversion: self.cversion,
            aversion: self.aversion,
            ephemeral_owner: self.owner.map_or(0, shown_session),
            data_length: self.data_length as i32,
            num_children: self.children as i32,
        }
    }
}

impl VisitIds for Stat {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Zxid(&mut self.czxid));
        visit(Id::Zxid(&mut self.mzxid));
        visit(Id::Zxid(&mut self.pzxid));
        if let Some(owner) = &mut self.owner {
            visit(Id::Owner(owner));
        }
    }
}

/// A member of a multi, or a write on its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Write {
    /// Create a node.
    Create {
        /// Path without the counter.
        path: Text,
        /// Data, `None` for null.
        data: Option<Text>,
        /// Mode.
        mode: CreateMode,
    },
    /// Delete a node.
    Delete {
        /// Path.
        path: Text,
        /// Expected version.
        version: Option<i32>,
    },
    /// Set data.
    SetData {
        /// Path.
        path: Text,
        /// Data, `None` for null.
        data: Option<Text>,
        /// Expected version.
        version: Option<i32>,
    },
    /// Check a version (in a multi).
    Check {
        /// Path.
        path: Text,
        /// Expected version.
        version: Option<i32>,
    },
}

impl From<Op> for Write {
    fn from(op: Op) -> Self {
        match op {
            Op::Create { path, data, mode } => {
                Self::Create { path: Text::new(&path), data: Some(Text::from_bytes(&data)), mode }
            }
            Op::Delete { path, version } => Self::Delete { path: Text::new(&path), version },
            Op::SetData { path, data, version } => {
                Self::SetData { path: Text::new(&path), data: Some(Text::from_bytes(&data)), version }
            }
            Op::Check { path, version } => Self::Check { path: Text::new(&path), version },
        }
    }
}

/// A request of a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Request {
    /// A single write.
    Write(Write),
    /// `create2`: a create that also returns the new node's Stat.
    Create2(Write),
    /// An atomic sequence of operations.
    Multi(Vec<Write>),
    /// `exists`, perhaps with a watch.
    Exists {
        /// Path.
        path: Text,
        /// Set a watch.
        watch: bool,
    },
    /// `getData`, perhaps with a watch.
    GetData {
        /// Path.
        path: Text,
        /// Set a watch.
        watch: bool,
    },
    /// `getChildren`, perhaps with a watch.
    GetChildren {
        /// Path.
        path: Text,
        /// Set a watch.
        watch: bool,
    },
    /// `getChildren2`: also returns the node's Stat.
    GetChildren2 {
        /// Path.
        path: Text,
        /// Set a watch.
        watch: bool,
    },
    /// `sync`.
    Sync,
    /// `addWatch`.
    AddWatch {
        /// Path.
        path: Text,
        /// Mode.
        mode: AddWatchMode,
    },
    /// `removeWatches` with type Any.
    RemoveWatches {
        /// Path.
        path: Text,
    },
    /// Opens a session for a client that has none. The request carries the session's id.
    OpenSession,
    /// Closes the session.
    CloseSession,
}

/// A successful reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Response {
    /// The path of the created node.
    Created(Text),
    /// The path of the created node, and its Stat.
    Created2(Text, Stat),
    /// Deleted, checked, synced, watch set or removed, session closed.
    Done,
    /// Data was set.
    Set(Stat),
    /// Data of a node.
    Data(Option<Text>, Stat),
    /// Whether a node exists. A missing node is `None` here, though an error on the wire.
    Exists(Option<Stat>),
    /// Names of the children, in the order in which this server happens to list them.
    Children(Vec<Text>),
    /// The same, and the Stat of the node.
    Children2(Vec<Text>, Stat),
    /// Results of a multi that succeeded.
    Multi(Vec<MultiResult>),
    /// The error of each operation of a failed multi, as libraries receive them.
    Refused(Vec<Option<ZkError>>),
    /// A session was opened.
    Opened(OwnerId),
}

impl Response {
    /// Permutes the list of children; 1 reverses it. A real server lists them in any order, so a program must not
    /// depend on it.
    ///
    /// ```
    /// use overtake_sim::{names::Text, zookeeper::Response};
    ///
    /// let mut listed = Response::Children(["n-0000000001", "n-0000000000"].map(Text::new).to_vec());
    /// listed.reorder_children(1);
    /// assert_eq!(listed.to_string(), "children [n-0, n-1]");
    /// ```
    pub fn reorder_children(&mut self, order: u8) {
        if let Self::Children(names) | Self::Children2(names, _) = self {
            arrange(names, order);
        }
    }
}

/// The result of a member of a multi that succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MultiResult {
    /// The path of the created node.
    Created(Text),
    /// Data was set.
    Set(Stat),
    /// Deleted or checked.
    Done,
}

impl MultiResult {
    /// Converts to the form that programs see, mapping Stats with `stat`.
    pub fn outside(self, stat: impl FnOnce(Stat) -> overtake_recipes::Stat) -> OpResult {
        match self {
            Self::Created(path) => OpResult::Created(path.full()),
            Self::Set(set) => OpResult::Set(stat(set)),
            Self::Done => OpResult::Done,
        }
    }
}

/// An error reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Failure {
    /// The code (for a multi: of the member that failed).
    pub error: ZkError,
    /// For a multi, the code of each operation. `None` means OK, for the operations before the failed one.
    pub members: Vec<Option<ZkError>>,
}

/// A server's reply to a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Reply {
    /// The zxid in the header: the last one that this server had applied. 0 where not tracked.
    pub zxid: u32,
    /// The result.
    pub result: Result<Response, Failure>,
}

/// A watch event in flight to a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Notification {
    /// The session that receives it.
    pub session: OwnerId,
    /// The kind of event.
    pub kind: EventKind,
    /// The path of the node.
    pub path: Text,
}

/// The tables of a reconnecting client (`setWatches2`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum WatchTable {
    /// Set by `getData`, or by `exists` on a node that was there.
    Data,
    /// Set by `exists` on a node that was missing.
    Exist,
    /// Set by `getChildren`.
    Child,
    /// Set by `addWatch`.
    Persistent,
    /// Set by `addWatch`, recursive.
    Recursive,
}

impl WatchTable {
    /// Whether a watch in this table, set on the path `own`, receives the event.
    pub fn hears(self, own: Text, kind: EventKind, path: Text) -> bool {
        match self {
            Self::Data | Self::Exist => own == path && kind != EventKind::ChildrenChanged,
            Self::Child => own == path && matches!(kind, EventKind::ChildrenChanged | EventKind::Deleted),
            Self::Persistent => own == path,
            Self::Recursive => kind != EventKind::ChildrenChanged && (own == path || super::order::is_below(path, own)),
        }
    }

    /// Whether an event consumes the watch.
    pub fn is_one_shot(self) -> bool {
        matches!(self, Self::Data | Self::Exist | Self::Child)
    }
}

impl VisitIds for Write {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Write::Create { path, data, .. } | Write::SetData { path, data, .. } => {
                path.names(visit);
                data.names(visit);
            }
            Write::Delete { path, .. } | Write::Check { path, .. } => path.names(visit),
        }
    }
}

impl Request {
    /// Whether the request goes through the leader, because it uses a zxid or, like `sync`, waits for earlier ones.
    pub fn is_write(&self) -> bool {
        use Request::{CloseSession, Create2, Multi, OpenSession, Sync, Write};
        matches!(self, Write(_) | Create2(_) | Multi(_) | Sync | OpenSession | CloseSession)
    }

    /// Returns the watch that the client registers after this reply. `exists` also registers one on a missing node.
    pub fn leaves_watch(&self, answer: &Response) -> Option<(WatchTable, Text)> {
        match self {
            Request::Exists { path, watch: true } if *answer == Response::Exists(None) => {
                Some((WatchTable::Exist, *path))
            }
            Request::Exists { path, watch: true } | Request::GetData { path, watch: true } => {
                Some((WatchTable::Data, *path))
            }
            Request::GetChildren { path, watch: true } | Request::GetChildren2 { path, watch: true } => {
                Some((WatchTable::Child, *path))
            }
            Request::AddWatch { path, mode: AddWatchMode::Persistent } => Some((WatchTable::Persistent, *path)),
            Request::AddWatch { path, mode: AddWatchMode::PersistentRecursive } => Some((WatchTable::Recursive, *path)),
            _ => None,
        }
    }
}

impl VisitIds for Request {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Request::Write(write) | Request::Create2(write) => write.names(visit),
            Request::Multi(writes) => writes.names(visit),
            Request::Exists { path, .. }
            | Request::GetData { path, .. }
            | Request::GetChildren { path, .. }
            | Request::GetChildren2 { path, .. }
            | Request::AddWatch { path, .. }
            | Request::RemoveWatches { path } => path.names(visit),
            Request::Sync | Request::OpenSession | Request::CloseSession => {}
        }
    }
}

impl VisitIds for MultiResult {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            MultiResult::Created(path) => path.names(visit),
            MultiResult::Set(stat) => stat.names(visit),
            MultiResult::Done => {}
        }
    }
}

impl VisitIds for Response {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Response::Created(path) => path.names(visit),
            Response::Created2(path, stat) => {
                path.names(visit);
                stat.names(visit);
            }
            Response::Set(stat) => stat.names(visit),
            Response::Data(data, stat) => {
                data.names(visit);
                stat.names(visit);
            }
            Response::Exists(stat) => stat.names(visit),
            Response::Children(names) => names.names(visit),
            Response::Children2(names, stat) => {
                names.names(visit);
                stat.names(visit);
            }
            Response::Multi(results) => results.names(visit),
            Response::Opened(session) => visit(Id::Owner(session)),
            Response::Done | Response::Refused(_) => {}
        }
    }
}

impl VisitIds for Reply {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Zxid(&mut self.zxid));
        if let Ok(response) = &mut self.result {
            response.names(visit);
        }
    }
}

impl VisitIds for Notification {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Owner(&mut self.session));
        self.path.names(visit);
    }
}
