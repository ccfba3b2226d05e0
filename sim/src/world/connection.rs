//! A client's connection to ZooKeeper: its session, and its messages in flight.

use overtake_recipes::{EventKind, SessionState};
use smallvec::SmallVec;

use crate::names::{Id, OwnerId, PER_CLIENT, Text, VisitIds};
use crate::zookeeper::{Reply, Request};

/// The state of a client's ZooKeeper connection, as its library sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Link {
    /// The client is connected, and has a session or is about to open one.
    Up,
    /// The connection is broken, and the library will try to reconnect.
    Down,
    /// The client has no session: it was closed or has expired, or the process has crashed.
    Off,
}

/// A message in flight to a program, from ZooKeeper or from the client library itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Frame {
    /// The reply to the oldest pending request.
    Reply(Reply),
    /// A watch event.
    Event(EventKind, Text),
    /// A change of the connection state.
    Session(SessionState),
}

impl VisitIds for Frame {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Frame::Reply(reply) => reply.names(visit),
            Frame::Event(_, path) => path.names(visit),
            Frame::Session(_) => {}
        }
    }
}

/// A connection has one session at a time. A client that opens a session beside a live one gets a further connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Connection {
    pub link: Link,
    /// The server that it leads to, or last led to.
    pub server: u8,
    /// The library's session, or 0 if it has none.
    pub session: OwnerId,
    /// The index of the last session that was opened on it, even if the library has yet to learn that.
    pub latest: u8,
    /// Whether that session has expired. It is recorded only in a client with several connections.
    pub has_expired: bool,
    /// The requests that were sent and not served yet.
    pub out: SmallVec<[Request; 1]>,
    /// The frames that have not been delivered yet.
    pub incoming: SmallVec<[Frame; 1]>,
    /// The zxid of the last ordinary reply, or 0 if zxids are not tracked.
    pub last_zxid: u32,
}

impl VisitIds for Connection {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if self.session != 0 {
            visit(Id::Owner(&mut self.session));
        }
        self.out.iter_mut().for_each(|r| r.names(visit));
        self.incoming.iter_mut().for_each(|f| f.names(visit));
        visit(Id::Zxid(&mut self.last_zxid));
    }
}

impl Connection {
    /// A connection without a session.
    pub fn closed(server: u8, latest: u8) -> Self {
        let (out, incoming) = Default::default();
        Self { link: Link::Off, server, session: 0, latest, has_expired: false, out, incoming, last_zxid: 0 }
    }

    /// The index of the library's session among those of its client, or 0 if it has none.
    pub fn session_index(&self) -> u8 {
        (self.session % PER_CLIENT) as u8
    }

    /// Whether nothing is in flight, and the library is not about to reconnect.
    pub fn is_quiet(&self) -> bool {
        self.out.is_empty() && self.incoming.is_empty() && self.link != Link::Down
    }

    /// Makes the library treat its session as expired. The program is notified later.
    pub fn loses_session(&mut self) {
        self.link = Link::Off;
        self.incoming.push(Frame::Session(SessionState::Expired));
    }

    /// Breaks the connection, which loses the messages in flight.
    pub fn cut(&mut self) {
        self.incoming.clear();
        self.closed_by_server();
    }

    /// Closes the connection from the server's side. Frames that the server has already sent still arrive.
    pub fn closed_by_server(&mut self) {
        self.out.clear();
        self.link = if self.session == 0 { Link::Off } else { Link::Down };
        self.incoming.push(Frame::Session(SessionState::Disconnected));
    }

    /// The library learns that its session is over. It fails what is pending by itself.
    pub(super) fn end_session(&mut self) {
        self.out.clear();
        (self.link, self.session, self.last_zxid) = (Link::Off, 0, 0);
    }
}
