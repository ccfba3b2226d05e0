//! A client's sessions in a search. Each has a connection in the world, onto which its library's sockets are mapped.

use std::pin::Pin;

use futures_util::FutureExt;
use overtake_recipes::{SessionState, WatchedEvent, ZkError};
use overtake_sim::program::machine::SimConnection;
use overtake_sim::program::{Context, SimWatch};
use overtake_sim::zookeeper::{Request, Response};

use super::watches::{Watches, next};
use super::wire::{self, Connect};

pub type Answer = Pin<Box<dyn Future<Output = Result<(Response, Option<SimWatch>), ZkError>>>>;

/// A connection in the world, and the session that it has now.
pub struct Session {
    pub zk: SimConnection,
    /// The negotiated timeout in milliseconds.
    timeout: i32,
    /// How often the connection has broken.
    pub broken: u32,
    pub watches: Watches,
    /// Tells of the connection.
    changes: SimWatch,
    /// `Expired` also while the connection has no session yet.
    state: SessionState,
    /// The id that a library has been given, 0 for none.
    id: i64,
    /// The request that opens the next session, while it is in flight.
    opens: Option<Answer>,
    /// Whether a socket waits for the next session.
    is_reserved: bool,
}

/// How far the handshake of a socket is.
#[derive(Default)]
pub struct Handshake {
    /// The index of the connection that is reserved for it.
    reserved: Option<usize>,
    /// Whether a session is being opened for it.
    has_asked: bool,
}

/// The outcome of a handshake.
pub enum Greeting {
    /// The socket belongs to the session with this index and id.
    Granted(usize, i64),
    /// The session that the library wants to resume is over.
    Expired,
    /// The connection broke before a session was opened.
    Failed,
}

impl Session {
    fn new(zk: SimConnection) -> Self {
        let state = if zk.session_id() == 0 { SessionState::Expired } else { SessionState::Connected };
        let (changes, watches) = (zk.session_events(), Watches::default());
        Self { zk, timeout: 0, broken: 0, watches, changes, state, id: 0, opens: None, is_reserved: false }
    }

    /// Looks what has become of the connection in the world. Returns whether anything has.
    pub fn listen(&mut self) -> bool {
        let opened = self.opens.as_mut().and_then(|opens| opens.as_mut().now_or_never());
        let mut moved = opened.is_some();
        if let Some(opened) = opened {
            self.opens = None;
            self.state = if opened.is_ok() { SessionState::Connected } else { SessionState::Expired };
        }
        while let Some(WatchedEvent::Session(state)) = next(&mut self.changes) {
            moved = true;
            if state != SessionState::Connected {
                self.broken += 1;
                self.watches.unset_all();
            }
            match state {
                SessionState::Expired => self.end(),
                // Nothing comes back to a connection that has broken without a session.
                _ if self.state == SessionState::Expired => {}
                _ => self.state = state,
            }
        }
        moved
    }

    /// Notes that the session is over, which frees the connection for another.
    pub fn end(&mut self) {
        (self.state, self.id, self.watches) = (SessionState::Expired, 0, Watches::default());
        // No socket of this session may be taken for one of the next.
        self.broken += 1;
    }

    /// Tells the world that the server has heard from the library.
    pub fn renew(&self) {
        self.zk.renew_session(self.timeout as u64, false);
    }

    /// Asks for a session, unless an earlier socket has done that and given up.
    fn open(&mut self) {
        if self.opens.is_none() {
            // A watch ends with the session that has expired.
            self.changes = self.zk.session_events();
            self.opens = Some(Box::pin(self.zk.request(Request::OpenSession)));
            self.listen();
        }
    }
}

/// The sessions of one client, by the index of their connection.
pub struct Sessions(Vec<Session>);

impl Sessions {
    pub fn new(ctx: &Context) -> Self {
        Self(vec![Session::new(SimConnection::first(ctx))])
    }

    pub fn get(&mut self, at: usize) -> &mut Session {
        &mut self.0[at]
    }

    /// [Listens](Session::listen) to all, since a handshake may concern any of them.
    pub fn listen(&mut self) -> bool {
        self.0.iter_mut().fold(false, |moved, session| moved | session.listen())
    }

    /// Decides a handshake; `None` while that must wait for the world.
    pub fn greet(&mut self, connect: &Connect, timeout: i32, handshake: &mut Handshake) -> Option<Greeting> {
        let at = if connect.session == 0 {
            let at = *handshake.reserved.get_or_insert_with(|| self.reserve());
            let session = &mut self.0[at];
            if session.state == SessionState::Expired && session.opens.is_none() && handshake.has_asked {
                return Some(Greeting::Failed);
            } else if session.state == SessionState::Expired {
                handshake.has_asked = true;
                session.open();
            }
            at
        } else {
            let known = self.0.iter().position(|session| session.id == connect.session);
            let Some(at) = known.filter(|_| connect.password == wire::password(0)) else {
                return Some(Greeting::Expired);
            };
            at
        };
        let session = Some(&mut self.0[at]).filter(|session| session.state == SessionState::Connected)?;
        let is_new = session.id == 0;
        (session.id, session.timeout) = (session.zk.session_id(), timeout);
        session.zk.renew_session(timeout as u64, is_new);
        session.watches.begin_connection();
        Some(Greeting::Granted(at, session.id))
    }

    /// Reserves the first connection that no library uses, or a new one.
    fn reserve(&mut self) -> usize {
        let at = self.0.iter().position(|session| session.id == 0 && !session.is_reserved).unwrap_or_else(|| {
            self.0.push(Session::new(self.0[0].zk.another()));
            self.0.len() - 1
        });
        self.0[at].is_reserved = true;
        at
    }

    /// Ends the reservation of a handshake that is decided, or whose socket is closed.
    pub fn release(&mut self, handshake: &mut Handshake) {
        handshake.reserved.take().into_iter().for_each(|at| self.0[at].is_reserved = false);
    }
}
