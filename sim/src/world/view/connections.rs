//! What a view shows of a client's connections to ZooKeeper.

use super::ClientView;
use crate::names::{OwnerId, Text, VisitIds, who};
use crate::world::connection::Connection;
use crate::world::state::Row;
use crate::world::trace_line::session_text;
use crate::world::{Frame, Link, looks};
use crate::zookeeper::Request;

impl<'a> ClientView<'a> {
    /// The connections that the view shows, with their indices.
    fn shown_connections(&self) -> impl Iterator<Item = (u8, &'a Connection)> + use<'a> {
        let only = self.connection;
        self.client.connections().filter(move |(at, _)| only.is_none_or(|only| only == *at))
    }

    fn first_shown(&self) -> Option<&'a Connection> {
        self.shown_connections().next().map(|(_, connection)| connection)
    }

    fn with_world_ids<T: VisitIds>(&self, mut value: T) -> T {
        self.world.own_names(&mut value, self.slot, false);
        value
    }

    /// The same client with only the connection that has this index, or with none if it has no such connection.
    #[doc(hidden)]
    pub fn on(&self, connection: u8) -> Self {
        Self { connection: Some(connection), ..*self }
    }

    /// The indices of the client's connections to ZooKeeper.
    #[doc(hidden)]
    pub fn connections(&self) -> std::ops::RangeInclusive<u8> {
        0..=self.client.further.len() as u8
    }

    /// Whether the client has opened a ZooKeeper session beside another one.
    #[doc(hidden)]
    pub fn has_several_sessions(&self) -> bool {
        !self.client.further.is_empty()
    }

    /// The ZooKeeper server that the client is connected to, or was last connected to. Of several connections, the
    /// first counts.
    pub fn server(&self) -> u8 {
        self.first_shown().unwrap_or(&self.client.first).server
    }

    /// The state of the ZooKeeper connection, as the client's library sees it. Of several, the best counts.
    pub fn link(&self) -> Link {
        self.shown_connections().map(|(_, connection)| connection.link).min().unwrap_or(Link::Off)
    }

    /// The ZooKeeper session that the client's library holds, if any. It is the first of [`sessions`](Self::sessions).
    pub fn session(&self) -> Option<OwnerId> {
        self.sessions().next()
    }

    /// The ZooKeeper sessions that the client's libraries hold. Only production code can have several.
    pub fn sessions(&self) -> impl Iterator<Item = OwnerId> + use<'a> {
        let (world, slot) = (self.world, self.slot);
        self.shown_connections().map(move |(_, it)| world.session_of(it, slot)).filter(|session| *session != 0)
    }

    /// Whether the client has a session, and none of its sessions has expired without being replaced.
    #[doc(hidden)]
    pub fn keeps_its_sessions(&self) -> bool {
        let zookeeper = self.world.services.get(self.row.services()).zookeeper();
        self.session().is_some()
            && self.sessions().all(|session| zookeeper.is_alive(session))
            && self.shown_connections().all(|(_, connection)| !connection.has_expired)
    }

    /// What follows the client's name to tell this session from its others. It is empty if there are none.
    #[doc(hidden)]
    pub fn label_of(&self, session: OwnerId) -> String {
        if self.has_several_sessions() { format!(" (session {})", session_text(session)) } else { String::new() }
    }

    /// The [label](Self::label_of) of the first connection that the view shows.
    #[doc(hidden)]
    pub fn session_label(&self) -> String {
        match self.first_shown().filter(|_| self.has_several_sessions()) {
            None => String::new(),
            Some(it) if it.latest == 0 || it.out.first() == Some(&Request::OpenSession) => " (new session)".into(),
            Some(it) => self.label_of(who(self.slot, it.latest.into())),
        }
    }

    /// The paths that the client watches, with the world's ids.
    pub fn watched_paths(&self) -> Vec<Text> {
        looks::details();
        let watches = self.shown_connections().flat_map(|(at, _)| self.client.watches(&self.world.automaton, at));
        watches.map(|(_, path)| self.with_world_ids(path)).collect()
    }

    /// The frames in flight from ZooKeeper on the client's first connection. The client's own ids are in the relative
    /// form of [`Client`](crate::world::Client).
    pub fn frames(&self) -> &'a [Frame] {
        looks::details();
        self.first_shown().map_or(&[], |connection| &connection.incoming)
    }

    /// The requests on the client's first connection that ZooKeeper has not served yet. The client's own ids are in the
    /// relative form of [`Client`](crate::world::Client).
    pub fn requests(&self) -> &'a [Request] {
        looks::details();
        self.first_shown().map_or(&[], |connection| &connection.out)
    }

    /// The frames in flight from ZooKeeper to the client, with the world's ids. Those of each connection are in
    /// delivery order.
    pub fn incoming(&self) -> Vec<Frame> {
        looks::details();
        let frames = self.shown_connections().flat_map(|(_, connection)| &connection.incoming);
        frames.map(|frame| self.with_world_ids(frame.clone())).collect()
    }

    /// Describes the requests that ZooKeeper has not served yet.
    pub fn outgoing(&self) -> Vec<String> {
        looks::details();
        let requests = self.shown_connections().flat_map(|(_, connection)| &connection.out);
        requests.map(|request| self.with_world_ids(request.clone()).to_string()).collect()
    }
}
