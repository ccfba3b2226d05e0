//! Sessions: opening, the three stages of their end, and their cleanup.

use overtake_base::sort::Sort;

use super::protocol::Notification;
use super::tree::Kind;
use super::{Effects, ZooKeeper, order};
use crate::names::{OwnerId, Text, slot_of};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Session {
    pub(super) id: OwnerId,
    /// Marked for its end: every request is refused, nothing is deleted yet.
    pub(super) closing: bool,
    /// Whether a connection serves it.
    pub(super) connected: bool,
}

impl ZooKeeper {
    pub(super) fn session(&self, id: OwnerId) -> Option<&Session> {
        self.sessions.iter().find(|s| s.id == id)
    }

    pub(super) fn session_mut(&mut self, id: OwnerId) -> Option<&mut Session> {
        self.sessions.iter_mut().find(|s| s.id == id)
    }

    /// Opens a connected session with the given id. Returns the zxid that this uses.
    ///
    /// # Panics
    /// If there is such a session.
    pub fn open_session(&mut self, session: OwnerId) -> u32 {
        let at = match self.sessions.binary_search_by_key(&session, |s| s.id) {
            Ok(_) => panic!("session {session} is open already"),
            Err(at) => at,
        };
        self.sessions.insert(at, Session { id: session, closing: false, connected: true });
        self.next_zxid()
    }

    /// Whether requests of the session are served.
    pub fn is_alive(&self, session: OwnerId) -> bool {
        self.session(session).is_some_and(|s| !s.closing)
    }

    /// Whether the session is marked as closing, while its ephemeral nodes still exist.
    pub fn is_closing(&self, session: OwnerId) -> bool {
        self.session(session).is_some_and(|s| s.closing)
    }

    /// Whether the session is alive or closing.
    pub fn is_known(&self, session: OwnerId) -> bool {
        self.session(session).is_some()
    }

    /// Whether a connection serves the session: only such a session holds watches.
    pub fn is_connected(&self, session: OwnerId) -> bool {
        self.session(session).is_some_and(|s| s.connected)
    }

    /// The ids of all sessions that are alive or closing.
    pub fn sessions(&self) -> impl Iterator<Item = OwnerId> + '_ {
        self.sessions.iter().map(|s| s.id)
    }

    /// Marks the session as closing, which is the first stage of an expiry. Its requests are refused from then on. Its
    /// nodes stay visible and its watches fire until [`apply_close`](Self::apply_close). Does nothing if the session is
    /// closing or gone.
    pub fn begin_expiry(&mut self, session: OwnerId) {
        if let Some(session) = self.session_mut(session) {
            session.closing = true;
        }
    }

    /// Applies the closeSession transaction, the last stage of an expiry. It removes the session and all its ephemeral
    /// nodes with **one** zxid. The nodes fire their watches in the order of their sequence numbers, unless [another
    /// order](Self::set_order_of_ends) is set. The session itself gets no events, because its connection closes in the
    /// same step. Does nothing if the session is gone.
    pub fn apply_close(&mut self, session: OwnerId, out: &mut Vec<Notification>) {
        if self.is_known(session) {
            self.forget_watches(session);
            self.close(session, out);
        }
    }

    /// The closeSession transaction. The session's own watches still fire.
    pub(super) fn close(&mut self, session: OwnerId, out: &mut Vec<Notification>) {
        let zxid = self.next_zxid();
        let mut owned: Vec<Text> =
            self.nodes.iter().filter(|node| node.kind == Kind::Ephemeral(session)).map(|node| node.path).collect();
        owned.order_by(|a, b| order::listed(*a, *b));
        order::arrange(&mut owned, self.order_of_ends.0);
        for path in owned {
            let at = self.find(path).expect("an ephemeral node has no children");
            // An ephemeral node has no children, and thus no counter to report.
            Effects::send_to(out, |out| self.remove(at, zxid, out));
        }
        self.forget_watches(session);
        self.sessions.retain(|s| s.id != session);
    }

    /// Sets the order in which the nodes of an ending session are deleted. A real server keeps them in a hash set, so
    /// any order is possible. Reset it to 0 before comparing the server with another.
    pub fn set_order_of_ends(&mut self, order: u8) {
        self.order_of_ends.0 = order;
    }

    /// Returns the number of orders in which an ending session's nodes can be deleted, or 1 if no other session can
    /// observe the order.
    pub fn orders_of_end(&self, session: OwnerId) -> u8 {
        let owned = self.nodes.iter().filter(|node| node.kind == Kind::Ephemeral(session)).count();
        if owned < 2 || self.watches.is_empty() {
            return 1;
        }
        let heard = |order| {
            let (mut server, mut events) = (self.clone(), Vec::new());
            server.set_order_of_ends(order);
            server.close(session, &mut events);
            events.retain(|event| event.session != session);
            // Stable: what counts is the order in which each of them hears.
            events.order_by_key(|event| event.session);
            events
        };
        let first = heard(0);
        let orders = order::orders(owned);
        if (1..orders).any(|order| heard(order) != first) { orders } else { 1 }
    }

    /// Drops any connection of the client at this slot, as [`disconnect`](Self::disconnect) does.
    pub fn disconnect_slot(&mut self, slot: usize) {
        self.disconnect_all(|session| slot_of(session) == slot);
    }

    pub(super) fn disconnect_all(&mut self, is_meant: impl Fn(OwnerId) -> bool) {
        let here = |s: &Session| s.connected && is_meant(s.id);
        while let Some(session) = self.sessions.iter().find(|s| here(s)).map(|s| s.id) {
            self.disconnect(session);
        }
    }

    /// Drops the session's connection and its watches. The session and its ephemeral nodes remain.
    pub fn disconnect(&mut self, session: OwnerId) {
        if let Some(session) = self.session_mut(session) {
            session.connected = false;
        }
        self.forget_watches(session);
    }
}
