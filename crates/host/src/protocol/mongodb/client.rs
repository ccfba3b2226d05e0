//! What the connections of a machine, or of a port, share: ids, sessions and cursors.

use std::collections::BTreeMap;

use bson::Bson;
use overtake_recipes::client::stores::Value;
use overtake_recipes::client::stores::documents::Filter;

use super::concerns::Concerns;
use super::sessions::Session;
use super::store::Store;
use super::values::Ids;

/// What a cursor has yet to return.
pub enum Cursor {
    /// Documents that were sorted or computed at once.
    Buffered(Vec<Value>),
    /// A scan that sees later writes.
    Scan(Box<Scan>),
}

pub struct Scan {
    pub filter: Filter,
    /// The ids of the documents in earlier batches.
    pub returned: Vec<Value>,
    /// Later batches are read from the same node, in the same way.
    pub concerns: Concerns,
}

pub struct Client {
    pub(super) store: Box<dyn Store>,
    /// The port that the server announces as its own.
    pub(super) port: u16,
    /// The name of the replica set that it announces.
    pub(super) replica_set: String,
    /// Whether anything but a handshake has come.
    pub(super) has_commanded: bool,
    pub(super) ids: Ids,
    pub(super) sessions: Vec<Session>,
    pub(super) cursors: BTreeMap<i64, Cursor>,
}

impl Client {
    pub fn new(store: impl Store + 'static) -> Self {
        Self {
            store: Box::new(store),
            port: overtake_sim::stores::mongodb::KIND.endpoint().default_port,
            replica_set: "world".into(),
            has_commanded: false,
            ids: Ids::default(),
            sessions: Vec::new(),
            cursors: BTreeMap::new(),
        }
    }

    /// The index of the session with this `lsid`.
    pub(super) fn session(&mut self, id: Bson) -> usize {
        self.sessions.iter().position(|session| session.id == id).unwrap_or_else(|| {
            self.sessions.push(Session::new(id, self.sessions.len()));
            self.sessions.len() - 1
        })
    }

    /// Stores a cursor under `id`, or under the next free one, and returns that.
    pub(super) fn keep(&mut self, id: i64, cursor: Cursor) -> i64 {
        let id = (id.max(1)..).find(|id| !self.cursors.contains_key(id)).expect("an id is free");
        self.cursors.insert(id, cursor);
        id
    }
}
