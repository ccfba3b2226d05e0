//! The watch tables.

use std::cmp::Ordering;

use overtake_recipes::{AddWatchMode, EventKind};

use super::protocol::{Notification, WatchTable};
use super::{ZooKeeper, order};
use crate::names::{Id, OwnerId, Text, VisitIds};

/// The server's two tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(super) enum Table {
    /// Filled by `exists`, `getData` and `addWatch`.
    Data,
    /// Filled by `getChildren` and `addWatch`.
    Child,
}

/// How a watch fires. 3.8 keeps one mode for each connection, path and table: the last one wins
///.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Mode {
    OneShot,
    Persistent,
    Recursive,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Watch {
    pub(super) session: OwnerId,
    pub(super) path: Text,
    pub(super) table: Table,
    pub(super) mode: Mode,
}

/// The watches that `removeWatches` and `checkWatches` refer to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum WatcherType {
    /// Watches on the list of children.
    Children,
    /// Watches on a node's data or existence.
    Data,
    /// All watches.
    Any,
    /// Persistent watches, as in ZooKeeper 3.9.
    Persistent,
    /// Persistent recursive watches, as in ZooKeeper 3.9.
    Recursive,
}

impl WatcherType {
    /// Whether the type covers the whole of a watch. `Data` and `Children` each cover only half of a persistent one.
    pub fn covers(self, table: WatchTable) -> bool {
        match self {
            Self::Children => table == WatchTable::Child,
            Self::Data => matches!(table, WatchTable::Data | WatchTable::Exist),
            Self::Any => true,
            Self::Persistent => table == WatchTable::Persistent,
            Self::Recursive => table == WatchTable::Recursive,
        }
    }
}

impl Watch {
    fn matches(&self, session: OwnerId, path: Text, kind: WatcherType) -> bool {
        let is_of_kind = match kind {
            WatcherType::Children => self.table == Table::Child,
            WatcherType::Data => self.table == Table::Data,
            WatcherType::Any => true,
            WatcherType::Persistent => self.mode == Mode::Persistent,
            WatcherType::Recursive => self.mode == Mode::Recursive,
        };
        is_of_kind && self.session == session && self.path == path
    }

    pub(super) fn order(a: &Self, b: &Self) -> Ordering {
        (a.session.cmp(&b.session)).then_with(|| order::stored(a.path, b.path)).then(a.table.cmp(&b.table))
    }
}

impl VisitIds for Watch {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Owner(&mut self.session));
        self.path.names(visit);
    }
}

impl ZooKeeper {
    /// Returns the server's watches by session. A persistent watch is listed once, although it is in both tables. A
    /// one-shot data watch is an `Exist` watch while its node is missing.
    pub fn watches(&self) -> impl Iterator<Item = (OwnerId, WatchTable, Text)> + '_ {
        self.watches.iter().filter_map(|watch| {
            let table = match (watch.mode, watch.table) {
                (Mode::OneShot, Table::Data) if self.find(watch.path).is_none() => WatchTable::Exist,
                (Mode::OneShot, Table::Data) => WatchTable::Data,
                (Mode::OneShot, Table::Child) => WatchTable::Child,
                (_, Table::Child) if self.has_twin(watch) => return None,
                (Mode::Persistent, _) => WatchTable::Persistent,
                (Mode::Recursive, _) => WatchTable::Recursive,
            };
            Some((watch.session, table, watch.path))
        })
    }

    /// Whether the data table holds the same watch.
    fn has_twin(&self, watch: &Watch) -> bool {
        let twin = Watch { table: Table::Data, ..*watch };
        self.watches.contains(&twin)
    }

    /// Registers a watch, if the session has a connection to hold it. The mode replaces that of a watch
    /// that is already there.
    pub(super) fn watch(&mut self, session: OwnerId, path: Text, table: Table, mode: Mode) {
        if !self.is_connected(session) {
            return;
        }
        let watch = Watch { session, path, table, mode };
        match self.watches.binary_search_by(|w| Watch::order(w, &watch)) {
            Ok(at) => self.watches[at] = watch,
            Err(at) => self.watches.insert(at, watch),
        }
    }

    /// `addWatch`: both tables, for recursive watches too.
    pub(super) fn add_watch(&mut self, session: OwnerId, path: Text, mode: AddWatchMode) {
        let mode = match mode {
            AddWatchMode::Persistent => Mode::Persistent,
            AddWatchMode::PersistentRecursive => Mode::Recursive,
        };
        self.watch(session, path, Table::Child, mode);
        self.watch(session, path, Table::Data, mode);
    }

    /// `checkWatches`: whether the session has a watch of that type on the path.
    pub fn has_watch(&self, session: OwnerId, path: Text, kind: WatcherType) -> bool {
        self.watches.iter().any(|watch| watch.matches(session, path, kind))
    }

    /// `removeWatches`: removes the session's watches of that type from the path. Returns whether there were any.
    pub fn remove_watches(&mut self, session: OwnerId, path: Text, kind: WatcherType) -> bool {
        let before = self.watches.len();
        self.watches.retain(|watch| !watch.matches(session, path, kind));
        self.watches.len() < before
    }

    pub(super) fn forget_watches(&mut self, session: OwnerId) {
        self.watches.retain(|w| w.session != session);
    }

    /// Fires the watches of one table. A session that has an event behind `since` in `out` gets no
    /// second one, which is how a delete tells a session once that has watches in both tables.
    fn fire(&mut self, table: Table, path: Text, kind: EventKind, since: usize, out: &mut Vec<Notification>) {
        self.watches.retain(|watch| {
            if watch.table != table {
                return true;
            }
            let here = watch.path == path;
            let hit = match watch.mode {
                Mode::OneShot | Mode::Persistent => here,
                // Never ChildrenChanged.
                Mode::Recursive => kind != EventKind::ChildrenChanged && (here || order::is_below(path, watch.path)),
            };
            if !hit {
                return true;
            }
            if out[since..].iter().all(|n| n.session != watch.session) {
                out.push(Notification { session: watch.session, kind, path });
            }
            watch.mode != Mode::OneShot
        });
    }

    /// The events of a create: the node first, then its parent.
    pub(super) fn fire_created(&mut self, path: Text, parent: Text, out: &mut Vec<Notification>) {
        self.fire(Table::Data, path, EventKind::Created, out.len(), out);
        self.fire_children(parent, out);
    }

    /// The events of a delete: the node first, then its parent.
    pub(super) fn fire_deleted(&mut self, path: Text, parent: Text, out: &mut Vec<Notification>) {
        let since = out.len();
        self.fire(Table::Data, path, EventKind::Deleted, since, out);
        self.fire(Table::Child, path, EventKind::Deleted, since, out);
        self.fire_children(parent, out);
    }

    /// The event of a change of data.
    pub(super) fn fire_data(&mut self, path: Text, out: &mut Vec<Notification>) {
        self.fire(Table::Data, path, EventKind::DataChanged, out.len(), out);
    }

    fn fire_children(&mut self, parent: Text, out: &mut Vec<Notification>) {
        self.fire(Table::Child, parent, EventKind::ChildrenChanged, out.len(), out);
    }
}
