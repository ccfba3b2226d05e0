//! The watches of one session in a search, across the connections of its library.

use futures_util::FutureExt;
use overtake_recipes::{EventKind, Watch, WatchedEvent};
use overtake_sim::names::Text;
use overtake_sim::program::SimWatch;
use overtake_sim::zookeeper::{WatchTable, WatcherType};

/// A watch that the server holds for the client.
struct Watched {
    table: WatchTable,
    path: Text,
    events: SimWatch,
    /// The library has registered it with its last connection.
    is_set: bool,
}

#[derive(Default)]
pub struct Watches {
    held: Vec<Watched>,
    /// The one-shot watches whose event was sent on the current connection, and that were not set again.
    told: Vec<(WatchTable, Text)>,
    /// Those whose event was sent on an earlier connection, or on none. The library may have missed it.
    fired: Vec<(WatchTable, Text)>,
}

fn is_same(one: (WatchTable, Text), two: (WatchTable, Text)) -> bool {
    let is_data = |table| matches!(table, WatchTable::Data | WatchTable::Exist);
    one.1 == two.1 && (one.0 == two.0 || is_data(one.0) && is_data(two.0))
}

/// The next event of a watch, if it has one.
pub fn next(watch: &mut SimWatch) -> Option<WatchedEvent> {
    watch.next().now_or_never()
}

/// The event that a server sends when a library registers a watch again that has already fired.
pub fn missed_event(table: WatchTable, node_exists: bool) -> Option<EventKind> {
    match (table, node_exists) {
        (WatchTable::Data | WatchTable::Child, false) => Some(EventKind::Deleted),
        (WatchTable::Data, true) => Some(EventKind::DataChanged),
        (WatchTable::Child, true) => Some(EventKind::ChildrenChanged),
        (WatchTable::Exist, true) => Some(EventKind::Created),
        (WatchTable::Exist, false) | (WatchTable::Persistent | WatchTable::Recursive, _) => None,
    }
}

impl Watches {
    pub fn add(&mut self, table: WatchTable, path: Text, events: SimWatch) {
        self.held.retain(|watched| !is_same((watched.table, watched.path), (table, path)));
        self.told.retain(|told| !is_same(*told, (table, path)));
        self.fired.retain(|fired| !is_same(*fired, (table, path)));
        self.held.push(Watched { table, path, events, is_set: true });
    }

    pub fn held(&self) -> impl Iterator<Item = (WatchTable, Text)> {
        self.held.iter().map(|watched| (watched.table, watched.path))
    }

    pub fn remove(&mut self, path: Text, kind: WatcherType) {
        self.held.retain(|watched| watched.path != path || !kind.covers(watched.table));
    }

    /// The events that the server sends: one for each change, however many watches have seen it.
    pub fn events(&mut self) -> Vec<(EventKind, String)> {
        let mut events = Vec::new();
        self.held.retain_mut(|watched| {
            while let Some(event) = next(&mut watched.events) {
                let WatchedEvent::Node { kind, path } = event else { continue };
                let event = (kind, path);
                if watched.is_set && !events.contains(&event) {
                    events.push(event);
                }
                if watched.table.is_one_shot() {
                    let list = if watched.is_set { &mut self.told } else { &mut self.fired };
                    list.push((watched.table, watched.path));
                    return false;
                }
            }
            true
        });
        events
    }

    pub fn begin_connection(&mut self) {
        self.fired.append(&mut self.told);
    }

    /// Notes that the connection has broken, so that the library must register its watches again.
    pub fn unset_all(&mut self) {
        self.held.iter_mut().for_each(|watched| watched.is_set = false);
    }

    /// Handles `setWatches`, and returns those of its watches whose event the library has missed.
    pub fn set(&mut self, listed: &[(WatchTable, Text)]) -> Vec<(WatchTable, Text)> {
        for watched in &mut self.held {
            watched.is_set |= listed.iter().any(|it| is_same(*it, (watched.table, watched.path)));
        }
        listed.iter().copied().filter(|it| self.fired.iter().any(|fired| is_same(*fired, *it))).collect()
    }

    /// Drops the watches that the library has not registered again.
    pub fn drop_unset(&mut self) {
        self.held.retain(|watched| watched.is_set);
    }
}
