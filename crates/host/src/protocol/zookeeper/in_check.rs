//! A client's connections to ZooKeeper in a search.
//!
//! Each socket belongs to one of the client's [sessions](super::sessions). Only requests, replies and watch events
//! reach the world. Pings and request ids are handled here.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use futures_util::FutureExt;
use overtake_recipes::{EventKind, ZkError};
use overtake_sim::names::Text;
use overtake_sim::program::Context;
use overtake_sim::program::machine::{inside, outside};
use overtake_sim::stores::unsupported::Unsupported;
use overtake_sim::zookeeper::{Request, Response, Stat, WatchTable, WatcherType, Write};

use super::sessions::{Answer, Greeting, Handshake, Session, Sessions};
use super::watches::missed_event;
use super::wire::{self, Ask, Connect, Frame, Invalid, unsupported};
use super::{access, reply};
use crate::transport::peer::{Acceptor, Incoming, Peer};
use crate::transport::socket::Socket;

/// The session timeout without the shared clock, in milliseconds: so long that no heartbeat precedes another timer.
const ENDLESS_TIMEOUT: i32 = i32::MAX;

/// Whether a request depends on the server's own nodes, which the tree of a world leaves out.
fn uses_system_nodes(request: &Request) -> bool {
    let is_system = |path: &Text| path.full().split('/').nth(1) == Some("zookeeper");
    let writes_system = |write: &Write| match write {
        Write::Create { path, .. }
        | Write::Delete { path, .. }
        | Write::SetData { path, .. }
        | Write::Check { path, .. } => is_system(path),
    };
    match request {
        Request::Write(write) | Request::Create2(write) => writes_system(write),
        Request::Multi(writes) => writes.iter().any(writes_system),
        Request::Exists { path, .. }
        | Request::GetData { path, .. }
        | Request::GetChildren { path, .. }
        | Request::GetChildren2 { path, .. } => is_system(path),
        _ => false,
    }
}

/// The reply to a read of the ensemble's configuration, which Curator watches. It is empty and never changes.
fn read_config(ask: &Ask) -> Option<Response> {
    let is_config = |path: &Text| path.full() == "/zookeeper/config";
    let stat = Stat {
        czxid: 0,
        mzxid: 0,
        pzxid: 0,
        version: 0,
        cversion: 0,
        aversion: -1,
        owner: None,
        data_length: 0,
        children: 0,
    };
    match ask {
        Ask::Request(Request::GetData { path, .. }) if is_config(path) => {
            Some(Response::Data(Some(Text::new("")), stat))
        }
        Ask::CheckWatches(path, _) | Ask::RemoveWatches(path, _) if is_config(path) => Some(Response::Done),
        _ => None,
    }
}

/// How far a connection is.
enum Stage {
    New,
    /// The library has asked for its session, which may have to be opened.
    Greeting(Connect, Handshake),
    /// It belongs to the session with this index, whose connection in the world had then broken so often.
    Open {
        at: usize,
        since: u32,
    },
}

struct Connection {
    sessions: Rc<RefCell<Sessions>>,
    shares_clock: bool,
    socket: Socket,
    stage: Stage,
    /// Requests that are not answered, the oldest first. One without an answer to wait for is the connection's own business.
    calls: VecDeque<(Frame, Option<Answer>)>,
    /// Watches whose event was lost with an earlier connection, each with a read that tells what the server sends now.
    missed: VecDeque<(WatchTable, Text, Answer)>,
}

pub fn acceptor(ctx: &Context) -> Acceptor {
    let (sessions, shares_clock) = (Rc::new(RefCell::new(Sessions::new(ctx))), ctx.shares_clock());
    Box::new(move |Incoming { socket, .. }| {
        let (calls, missed) = Default::default();
        Box::new(Connection { sessions: sessions.clone(), shares_clock, socket, stage: Stage::New, calls, missed })
    })
}

impl Connection {
    fn close(&mut self) {
        self.socket.is_closed = true;
        self.calls.clear();
        self.missed.clear();
    }

    fn send_event(&mut self, kind: EventKind, path: &str) {
        let mut bytes = reply::event(kind, path);
        outside(&mut bytes);
        self.socket.send(&bytes);
    }

    /// The request that the world has to serve for a frame, if any.
    fn request(&self, session: &Session, frame: &Frame) -> Result<Option<Request>, Unsupported> {
        let refuse = |what: &str| Err(unsupported(format!("{what} in a check")));
        match &frame.ask {
            _ if !frame.acls.iter().all(|acls| access::is_open(acls)) => refuse("restrictive ACLs"),
            ask if read_config(ask).is_some() => Ok(None),
            Ask::Request(request) if uses_system_nodes(request) => refuse("the nodes under /zookeeper"),
            Ask::Request(request) => Ok(Some(request.clone())),
            Ask::Auth(scheme, _) if scheme != "digest" => refuse(&format!("the authentication scheme {scheme}")),
            // Every node is open, so credentials make no difference.
            Ask::Ping | Ask::Auth(..) | Ask::SetWatches(..) => Ok(None),
            &(Ask::CheckWatches(path, kind) | Ask::RemoveWatches(path, kind)) => {
                let others: Vec<_> = self.watches_on(session, path).filter(|table| !kind.covers(*table)).collect();
                let is_one_table = matches!(kind, WatcherType::Data | WatcherType::Children);
                if is_one_table && others.iter().any(|table| !table.is_one_shot()) {
                    return refuse(&format!("removeWatches of type {kind:?} on a persistent watch"));
                }
                // The world can only remove all watches of a path. Otherwise a read orders the reply among the events,
                // and the session's list of watches filters those that come later.
                let removes_all = others.is_empty() && matches!(frame.ask, Ask::RemoveWatches(..));
                Ok(Some(if removes_all {
                    Request::RemoveWatches { path }
                } else {
                    Request::Exists { path, watch: false }
                }))
            }
            Ask::GetAcl(_) => refuse("getACL"),
            Ask::SetAcl(..) => refuse("setACL"),
            Ask::MultiRead(_) => refuse("multiRead"),
            Ask::GetEphemerals(_) => refuse("getEphemerals"),
        }
    }

    /// The watches on a path, including those that requests in flight may set.
    fn watches_on(&self, session: &Session, path: Text) -> impl Iterator<Item = WatchTable> {
        let pending = self.calls.iter().filter_map(|(frame, _)| match &frame.ask {
            Ask::Request(request) => request.leaves_watch(&Response::Done),
            _ => None,
        });
        session.watches.held().chain(pending).filter_map(move |(table, watched)| (watched == path).then_some(table))
    }

    /// Takes what has come; answers whether there was anything.
    fn take(&mut self) -> Result<bool, Invalid> {
        match &mut self.stage {
            Stage::New => {
                let Some(frame) = wire::next_frame(&mut self.socket.input)? else { return Ok(false) };
                self.stage = Stage::Greeting(Connect::read(&frame)?, Handshake::default());
            }
            Stage::Greeting(connect, handshake) => {
                let mut sessions = self.sessions.borrow_mut();
                let timeout = if self.shares_clock { connect.negotiated_timeout() } else { ENDLESS_TIMEOUT };
                let Some(greeting) = sessions.greet(connect, timeout, handshake) else { return Ok(false) };
                sessions.release(handshake);
                let id = match greeting {
                    Greeting::Granted(at, id) => {
                        self.stage = Stage::Open { at, since: sessions.get(at).broken };
                        id
                    }
                    Greeting::Expired => 0,
                    Greeting::Failed => return Err(Invalid::Malformed),
                };
                self.socket.send(&Connect::answer(timeout, id, &wire::password(0)));
                drop(sessions);
                if id == 0 {
                    self.close();
                }
            }
            &mut Stage::Open { at, .. } => {
                let Some(mut frame) = wire::next_frame(&mut self.socket.input)? else { return Ok(false) };
                let mut sessions = self.sessions.borrow_mut();
                let session = sessions.get(at);
                session.renew();
                inside(&mut frame);
                let frame = Frame::read(&frame)?;
                match &frame.ask {
                    Ask::Auth(..) => {}
                    Ask::SetWatches(_, listed) => {
                        for (table, path) in session.watches.set(listed) {
                            let read = Request::Exists { path, watch: table == WatchTable::Exist };
                            self.missed.push_back((table, path, Box::pin(session.zk.request(read))));
                        }
                    }
                    _ => session.watches.drop_unset(),
                }
                let request = self.request(session, &frame).map_err(Invalid::Unsupported)?;
                let answer = request.map(|request| Box::pin(session.zk.request(request)) as Answer);
                self.calls.push_back((frame, answer));
            }
        }
        Ok(true)
    }

    /// Sends the event of the first missed watch, or sets it again. Returns whether its read has completed.
    fn restore_watch(&mut self, at: usize) -> bool {
        let Some(result) = self.missed.front_mut().and_then(|(.., read)| read.as_mut().now_or_never()) else {
            return false;
        };
        let (table, path, _) = self.missed.pop_front().expect("it was read");
        let Ok((response, events)) = result else {
            self.close();
            return true;
        };
        match (missed_event(table, response != Response::Exists(None)), events) {
            (Some(kind), _) => self.send_event(kind, &path.full()),
            (None, Some(events)) => self.sessions.borrow_mut().get(at).watches.add(table, path, events),
            (None, None) => {}
        }
        true
    }

    fn answer(&mut self) -> bool {
        let Stage::Open { at, .. } = self.stage else { return false };
        // These events precede the reply to `setWatches`.
        if !self.missed.is_empty() {
            return self.restore_watch(at);
        }
        let Some((frame, answer)) = self.calls.front_mut() else { return false };
        let answer = match answer {
            None => Ok((read_config(&frame.ask).unwrap_or(Response::Done), None)),
            Some(answer) => match answer.as_mut().now_or_never() {
                Some(answer) => answer,
                None => return false,
            },
        };
        let (frame, _) = self.calls.pop_front().expect("it was answered");
        let (mut answer, watch) = match answer {
            Ok((answer, watch)) => (Ok(answer), watch),
            // The server closes the connection, and says why when the library comes back.
            Err(ZkError::ConnectionLoss | ZkError::SessionExpired | ZkError::SessionMoved) => {
                self.close();
                return true;
            }
            Err(error) => (Err(error), None),
        };
        let mut sessions = self.sessions.borrow_mut();
        let session = sessions.get(at);
        if let (Some(events), Ask::Request(request), Ok(told)) = (watch, &frame.ask, &answer)
            && let Some((table, path)) = request.leaves_watch(told)
        {
            session.watches.add(table, path, events);
        }
        if let Ask::CheckWatches(path, kind) | Ask::RemoveWatches(path, kind) = frame.ask
            && read_config(&frame.ask).is_none()
        {
            // Events precede the reply, so the list holds exactly the watches that had not fired at the server.
            let is_held = session.watches.held().any(|(table, watched)| watched == path && kind.covers(table));
            answer = is_held.then_some(Response::Done).ok_or(ZkError::NoWatcher);
            if matches!(frame.ask, Ask::RemoveWatches(..)) {
                session.watches.remove(path, kind);
            }
        }
        let mut bytes = frame.answer(0, &answer, |stat| (session.zk.stat(*stat), [0; 2]));
        outside(&mut bytes);
        self.socket.send(&bytes);
        if matches!(frame.ask, Ask::Request(Request::CloseSession)) {
            session.end();
            drop(sessions);
            self.close();
        }
        true
    }
}

impl Peer for Connection {
    fn work(&mut self) -> bool {
        let mut moved = self.socket.receive();
        if let Stage::Open { at, since } = self.stage {
            moved |= self.sessions.borrow_mut().get(at).listen();
            if since != self.sessions.borrow_mut().get(at).broken {
                self.close();
                return true;
            }
            let events = self.sessions.borrow_mut().get(at).watches.events();
            for (kind, path) in events {
                self.send_event(kind, &path);
                moved = true;
            }
        } else {
            moved |= self.sessions.borrow_mut().listen();
        }
        while !self.socket.is_closed {
            match self.take() {
                Ok(true) => moved = true,
                Ok(false) if self.answer() => moved = true,
                Ok(false) => break,
                Err(Invalid::Unsupported(what)) => what.end_check(),
                Err(Invalid::Malformed) => {
                    self.close();
                    moved = true;
                }
            }
        }
        if let (Stage::Greeting(_, handshake), true) = (&mut self.stage, self.socket.is_closed) {
            self.sessions.borrow_mut().release(handshake);
        }
        moved
    }

    fn owes_reply(&self) -> bool {
        !self.calls.is_empty() || matches!(self.stage, Stage::Greeting(..))
    }

    fn backlog(&self) -> usize {
        self.socket.input.len()
    }

    fn is_over(&self) -> bool {
        self.socket.is_closed
    }
}
