//! A client's connections to ZooKeeper in a search.
//!
//! The world gives a client one connection and one session, onto which all of its library's sockets are mapped. Only
//! requests, replies and watch events reach the world. Pings and request ids are handled here.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::pin::Pin;
use std::rc::Rc;

use futures_util::FutureExt;
use overtake_platform::Refusal;
use overtake_recipes::{Environment, EventKind, SessionState, WatchedEvent, ZkError, ZooKeeper as _};
use overtake_sim::names::Text;
use overtake_sim::program::machine::{inside, outside};
use overtake_sim::program::{Context, SimWatch, SimZooKeeper};
use overtake_sim::stores::unsupported::Unsupported;
use overtake_sim::zookeeper::{Request, Response, Stat, WatchTable, WatcherType, Write};

use super::watches::{Watches, missed_event, next};
use super::wire::{self, Ask, Connect, Frame, Invalid, unsupported};
use super::{access, reply};
use crate::transport::peer::{Acceptor, Incoming, Peer};
use crate::transport::socket::Socket;

/// The session timeout without the shared clock, in milliseconds: so long that no heartbeat precedes another timer.
const ENDLESS_TIMEOUT: i32 = i32::MAX;

/// What the connections of a program have in common.
struct Client {
    ctx: Context,
    /// The negotiated session timeout in milliseconds.
    timeout: i32,
    zk: SimZooKeeper,
    /// Tells of the connection in the world.
    changes: SimWatch,
    state: SessionState,
    /// How often the connection in the world has broken.
    broken: u32,
    /// The session that a library has, 0 for none.
    session: i64,
    watches: Watches,
}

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

impl Client {
    fn new(ctx: &Context) -> Self {
        let zk = ctx.zookeeper();
        let state = if zk.session_id() == 0 { SessionState::Expired } else { SessionState::Connected };
        let changes = zk.session_events();
        Self {
            ctx: ctx.clone(),
            timeout: ENDLESS_TIMEOUT,
            zk,
            changes,
            state,
            broken: 0,
            session: 0,
            watches: Watches::default(),
        }
    }

    /// Looks what has become of the connection in the world.
    fn listen(&mut self) -> bool {
        let mut moved = false;
        while let Some(WatchedEvent::Session(state)) = next(&mut self.changes) {
            moved = true;
            if state != SessionState::Connected {
                self.broken += 1;
                self.watches.unset_all();
            }
            self.turns(state);
        }
        moved
    }

    fn turns(&mut self, state: SessionState) {
        self.state = state;
        if state == SessionState::Expired {
            self.session = 0;
            self.watches = Watches::default();
        }
    }

    /// The number of the session that a library gets; `None` while that is not decided.
    fn greet(&mut self, connect: &Connect, opens: &mut Option<Answer>) -> Option<Result<i64, ZkError>> {
        if connect.session != 0 {
            return match self.state {
                _ if connect.password != wire::password(0) => Some(Ok(0)),
                SessionState::Disconnected => None,
                SessionState::Connected if connect.session == self.session => Some(Ok(self.session)),
                _ => Some(Ok(0)),
            };
        }
        if self.state != SessionState::Expired {
            if self.session != 0 {
                Refusal::unsupported(
                    "the client opens a second session while the first is open",
                    "share the library's handle, or give the second session to another client",
                )
                .raise();
            }
            // The one that the program finds at its start.
            return (self.state == SessionState::Connected).then(|| Ok(self.zk.session_id()));
        }
        let opens = opens.get_or_insert_with(|| Box::pin(self.zk.request(Request::OpenSession)));
        let opened = opens.as_mut().now_or_never()?;
        Some(opened.map(|_| {
            self.state = SessionState::Connected;
            self.zk.session_id()
        }))
    }
}

type Answer = Pin<Box<dyn Future<Output = Result<(Response, Option<SimWatch>), ZkError>>>>;

/// How far a connection is.
enum Stage {
    New,
    /// The library has asked for its session, which may have to be opened.
    Greeting(Connect, Option<Answer>),
    /// Open since the connection in the world had broken so often.
    Open(u32),
}

struct Connection {
    client: Rc<RefCell<Client>>,
    socket: Socket,
    stage: Stage,
    /// Requests that are not answered, the oldest first. One without an answer to wait for is the connection's own business.
    calls: VecDeque<(Frame, Option<Answer>)>,
    /// Watches whose event was lost with an earlier connection, each with a read that tells what the server sends now.
    missed: VecDeque<(WatchTable, Text, Answer)>,
}

pub fn acceptor(ctx: &Context) -> Acceptor {
    let client = Rc::new(RefCell::new(Client::new(ctx)));
    Box::new(move |Incoming { socket, .. }| {
        let (calls, missed) = Default::default();
        Box::new(Connection { client: client.clone(), socket, stage: Stage::New, calls, missed })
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
    fn request(&self, client: &Client, frame: &Frame) -> Result<Option<Request>, Unsupported> {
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
                let others: Vec<_> = self.watches_on(client, path).filter(|table| !kind.covers(*table)).collect();
                let is_one_table = matches!(kind, WatcherType::Data | WatcherType::Children);
                if is_one_table && others.iter().any(|table| !table.is_one_shot()) {
                    return refuse(&format!("removeWatches of type {kind:?} on a persistent watch"));
                }
                // The world can only remove all watches of a path. Otherwise a read orders the reply among the events,
                // and the client's list of watches filters those that come later.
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
    fn watches_on(&self, client: &Client, path: Text) -> impl Iterator<Item = WatchTable> {
        let pending = self.calls.iter().filter_map(|(frame, _)| match &frame.ask {
            Ask::Request(request) => request.leaves_watch(&Response::Done),
            _ => None,
        });
        client.watches.held().chain(pending).filter_map(move |(table, watched)| (watched == path).then_some(table))
    }

    /// Takes what has come; answers whether there was anything.
    fn take(&mut self) -> Result<bool, Invalid> {
        match &mut self.stage {
            Stage::New => {
                let Some(frame) = wire::next_frame(&mut self.socket.input)? else { return Ok(false) };
                self.stage = Stage::Greeting(Connect::read(&frame)?, None);
            }
            Stage::Greeting(connect, opens) => {
                let mut client = self.client.borrow_mut();
                let Some(greeting) = client.greet(connect, opens) else { return Ok(false) };
                let Ok(session) = greeting else { return Err(Invalid::Malformed) };
                if client.ctx.shares_clock() {
                    client.timeout = connect.negotiated_timeout();
                }
                if session != 0 {
                    client.ctx.renew_session(client.timeout as u64, session != client.session);
                    client.session = session;
                }
                client.watches.begin_connection();
                self.stage = Stage::Open(client.broken);
                self.socket.send(&Connect::answer(client.timeout, session, &wire::password(0)));
                drop(client);
                if session == 0 {
                    self.close();
                }
            }
            Stage::Open(_) => {
                let Some(mut frame) = wire::next_frame(&mut self.socket.input)? else { return Ok(false) };
                let mut client = self.client.borrow_mut();
                client.ctx.renew_session(client.timeout as u64, false);
                inside(&mut frame);
                let frame = Frame::read(&frame)?;
                match &frame.ask {
                    Ask::Auth(..) => {}
                    Ask::SetWatches(_, listed) => {
                        for (table, path) in client.watches.set(listed) {
                            let read = Request::Exists { path, watch: table == WatchTable::Exist };
                            self.missed.push_back((table, path, Box::pin(client.zk.request(read))));
                        }
                    }
                    _ => client.watches.drop_unset(),
                }
                let request = self.request(&client, &frame).map_err(Invalid::Unsupported)?;
                let answer = request.map(|request| Box::pin(client.zk.request(request)) as Answer);
                self.calls.push_back((frame, answer));
            }
        }
        Ok(true)
    }

    /// Sends the event of the first missed watch, or sets it again. Returns whether its read has completed.
    fn restore_watch(&mut self) -> bool {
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
            (None, Some(events)) => self.client.borrow_mut().watches.add(table, path, events),
            (None, None) => {}
        }
        true
    }

    fn answer(&mut self) -> bool {
        // These events precede the reply to `setWatches`.
        if !self.missed.is_empty() {
            return self.restore_watch();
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
        let mut client = self.client.borrow_mut();
        if let (Some(events), Ask::Request(request), Ok(told)) = (watch, &frame.ask, &answer)
            && let Some((table, path)) = request.leaves_watch(told)
        {
            client.watches.add(table, path, events);
        }
        if let Ask::CheckWatches(path, kind) | Ask::RemoveWatches(path, kind) = frame.ask
            && read_config(&frame.ask).is_none()
        {
            // Events precede the reply, so the list holds exactly the watches that had not fired at the server.
            let is_held = client.watches.held().any(|(table, watched)| watched == path && kind.covers(table));
            answer = is_held.then_some(Response::Done).ok_or(ZkError::NoWatcher);
            if matches!(frame.ask, Ask::RemoveWatches(..)) {
                client.watches.remove(path, kind);
            }
        }
        let zk = client.zk.clone();
        let mut bytes = frame.answer(0, &answer, |stat| (zk.stat(*stat), [0; 2]));
        outside(&mut bytes);
        self.socket.send(&bytes);
        if matches!(frame.ask, Ask::Request(Request::CloseSession)) {
            client.turns(SessionState::Expired);
            drop(client);
            self.close();
        }
        true
    }
}

impl Peer for Connection {
    fn work(&mut self) -> bool {
        let mut moved = self.socket.receive() | self.client.borrow_mut().listen();
        if let Stage::Open(since) = self.stage {
            if since != self.client.borrow().broken {
                self.close();
                return true;
            }
            let events = self.client.borrow_mut().watches.events();
            for (kind, path) in events {
                self.send_event(kind, &path);
                moved = true;
            }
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
        moved
    }

    fn owes_reply(&self) -> bool {
        !self.calls.is_empty() || matches!(self.stage, Stage::Greeting(..))
    }

    fn is_over(&self) -> bool {
        self.socket.is_closed
    }
}
