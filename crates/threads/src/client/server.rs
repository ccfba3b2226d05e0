//! The simulated ZooKeeper, its clients' pending events and watches, and its faults.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::task::Waker;

use overtake_recipes::client::library::{ConnectionState, States};
use overtake_recipes::{CreateMode, SessionState, WatchedEvent, ZkError};
use overtake_sim::names::{OwnerId, Text, many_ids, session_number, slot_of, unique_id, who};
use overtake_sim::zookeeper::{Notification, Request, Response, WatchTable, ZooKeeper};

use super::waits::short;
use crate::sync::{Condvar, Mutex, Part, Shuttle, Threads};

/// How a client is connected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Link {
    /// Connected.
    Up,
    /// Disconnected: calls fail, but the session may be alive.
    Down,
    /// No session.
    #[default]
    Off,
    /// The client was closed.
    Closed,
}

pub(super) struct Watching {
    /// `None` if it receives only session changes.
    pub table: Option<WatchTable>,
    pub path: Text,
    pub unread: VecDeque<WatchedEvent>,
    pub waker: Option<Waker>,
    /// The thread that waits for it now.
    pub waits: Option<String>,
}

/// The state of a client library.
#[derive(Default)]
pub(crate) struct Member {
    /// The events in flight to the client's event thread.
    events: VecDeque<WatchedEvent>,
    /// Indexed by ids that are never reused.
    pub(super) watches: BTreeMap<u64, Watching>,
    watches_so_far: u64,
    pub(super) link: Link,
    states: States,
    /// 0 for none.
    session: OwnerId,
    sessions: usize,
    ids: usize,
    /// The last zxid of a reply, for watches that are set again.
    zxid: u32,
}

/// The actions that a delivered event needs outside the lock.
pub(super) type Delivered = (Vec<Waker>, Option<ConnectionState>);

impl Member {
    /// The number of its session, 0 for none.
    pub(super) fn session_id(&self) -> i64 {
        if self.session == 0 { 0 } else { session_number(self.session) }
    }

    pub(super) fn watch(&mut self, table: Option<WatchTable>, path: Text) -> u64 {
        let watching = Watching { table, path, unread: VecDeque::new(), waker: None, waits: None };
        self.watches_so_far += 1;
        self.watches.insert(self.watches_so_far, watching);
        self.watches_so_far
    }

    /// Dispatches an event.
    fn deliver(&mut self, event: &WatchedEvent) -> Delivered {
        let mut wakers = Vec::new();
        for watch in self.watches.values_mut() {
            let is_over = match event {
                WatchedEvent::Session(state) => *state == SessionState::Expired,
                WatchedEvent::Node { kind, path } => match watch.table {
                    Some(table) if table.hears(watch.path, *kind, Text::new(path)) => table.is_one_shot(),
                    _ => continue,
                },
            };
            if is_over {
                watch.table = None;
            }
            watch.unread.push_back(event.clone());
            wakers.extend(watch.waker.take());
        }
        let change = if let WatchedEvent::Session(state) = event { self.states.on(*state) } else { None };
        (wakers, change)
    }
}

/// The parts of the shared state. The search reorders two clients' operations only if they conflict on a part.
pub(crate) mod part {
    /// The tree. Reading it and setting a watch both count as reads.
    pub const TREE: u32 = 0;

    /// How a client is connected, and its session.
    pub const fn link(client: usize) -> u32 {
        1 + 3 * client as u32
    }

    /// A client's pending events and watches.
    pub const fn inbox(client: usize) -> u32 {
        2 + 3 * client as u32
    }

    /// The ids that a client draws.
    pub const fn ids(client: usize) -> u32 {
        3 + 3 * client as u32
    }
}

pub(crate) struct Shared {
    zk: ZooKeeper,
    pub(super) members: Vec<Member>,
    /// The thread that created each node, to explain a deadlock.
    pub(super) makers: Vec<(String, String)>,
    /// The clients that were sent an event in the current step.
    told: Vec<usize>,
}

/// A simulated ZooKeeper and its clients.
pub struct Server {
    shared: Mutex<Shared>,
    /// For each client, signals that an event is pending.
    arrivals: Vec<Condvar>,
}

impl Server {
    /// Creates a server with these nodes and this number of client slots.
    ///
    /// # Panics
    /// If a node is listed before its parent.
    pub fn new(clients: usize, nodes: &[&str]) -> Arc<Self> {
        let mut zk = ZooKeeper::default();
        for node in nodes {
            zk.seed_node(Text::new(node), None, CreateMode::Persistent);
        }
        let members = (0..clients).map(|_| Member::default()).collect();
        Arc::new(Self {
            shared: Shuttle::mutex("server", Shared { zk, members, makers: Vec::new(), told: Vec::new() }),
            arrivals: (0..clients).map(|_| Shuttle::condvar("event queue")).collect(),
        })
    }

    /// Inspects the server in one step.
    pub fn with<R>(&self, what: &str, look: impl FnOnce(&ZooKeeper) -> R) -> R {
        self.step(&[], || what.to_owned(), |shared| look(&shared.zk))
    }

    /// Runs one step that accesses only these parts, or all if none is given. Wakes the event threads of the notified
    /// clients.
    pub(crate) fn step<R>(
        &self,
        parts: &[Part],
        what: impl FnOnce() -> String,
        act: impl FnOnce(&mut Shared) -> R,
    ) -> R {
        let mut shared = Shuttle::lock_parts(&self.shared, parts, what);
        let done = act(&mut shared);
        let mut told = std::mem::take(&mut shared.told);
        told.sort_unstable();
        told.dedup();
        told.iter().for_each(|client| Shuttle::wrote(&self.shared, part::inbox(*client)));
        drop(shared);
        told.iter().for_each(|client| Shuttle::notify_all(&self.arrivals[*client]));
        done
    }

    /// Serves a client's request, which `what` describes. `more` runs in the same step.
    pub(super) fn serve<R>(
        &self,
        client: usize,
        what: &str,
        request: &Request,
        more: impl FnOnce(&mut Shared, &Result<Response, ZkError>) -> R,
    ) -> (Result<Response, ZkError>, R) {
        use Request::{AddWatch, CloseSession, Exists, GetChildren, GetData, OpenSession, Sync};
        let reads = matches!(request, GetData { .. } | Exists { .. } | GetChildren { .. } | AddWatch { .. } | Sync);
        let watches = matches!(
            request,
            GetData { watch: true, .. }
                | Exists { watch: true, .. }
                | GetChildren { watch: true, .. }
                | AddWatch { .. }
        );
        let link = Part { number: part::link(client), writes: matches!(request, OpenSession | CloseSession) };
        let parts = [Part { number: part::TREE, writes: !reads }, link, Part::written(part::inbox(client))];
        let parts = if watches { &parts[..] } else { &parts[..2] };
        let what = || format!("→ {}", short(what));
        self.step(parts, what, |shared| {
            let before = shared.members[client].link;
            let answer = shared.serve(client, request);
            if shared.members[client].link != before {
                Shuttle::wrote(&self.shared, part::link(client));
            }
            let done = more(shared, &answer);
            (answer, done)
        })
    }

    /// Waits for the next event for a client and delivers it; `None` when the client is closed.
    pub(super) fn next_event(&self, client: usize) -> Option<Delivered> {
        let inbox = [Part::written(part::inbox(client))];
        let mut shared = Shuttle::lock_parts(&self.shared, &inbox, || "looks for events".into());
        while shared.members[client].events.is_empty() && shared.members[client].link != Link::Closed {
            shared = Shuttle::wait(&self.arrivals[client], shared);
        }
        let event = shared.members[client].events.pop_front()?;
        Some(shared.members[client].deliver(&event))
    }

    /// Breaks a client's connection.
    pub fn disconnect(&self, client: usize) {
        let parts = [Part::read(part::TREE), Part::written(part::link(client))];
        let what = || format!("the connection of client {} breaks", client + 1);
        self.step(&parts, what, |shared| {
            if shared.members[client].link == Link::Up {
                shared.zk.disconnect(shared.members[client].session);
                shared.break_connection(client);
            }
        });
    }

    /// Reconnects a client, which either resumes its session or learns that it has expired.
    pub fn reconnect(&self, client: usize) {
        let parts = [Part::read(part::TREE), Part::written(part::link(client)), Part::written(part::inbox(client))];
        let what = || format!("client {} reaches the server again", client + 1);
        self.step(&parts, what, |shared| {
            let member = &mut shared.members[client];
            if member.link != Link::Down {
                return;
            }
            let watches: Vec<(WatchTable, Text)> =
                member.watches.values().filter_map(|watch| Some((watch.table?, watch.path))).collect();
            let mut events = Vec::new();
            let lives = shared.zk.reconnect(member.session, &watches, member.zxid, &mut events).is_ok();
            if !lives {
                member.session = 0;
            }
            member.link = if lives { Link::Up } else { Link::Off };
            shared.notify(events);
            shared.send_state(client, if lives { SessionState::Connected } else { SessionState::Expired });
        });
    }

    /// Expires a client's session and deletes its ephemeral nodes. The client learns that when it
    /// [reconnects](Self::reconnect).
    pub fn expire(&self, client: usize) {
        let parts = [part::TREE, part::link(client)].map(Part::written);
        let what = || format!("the session of client {} expires", client + 1);
        self.step(&parts, what, |shared| {
            let mut events = Vec::new();
            shared.zk.apply_close(shared.members[client].session, &mut events);
            shared.notify(events);
            shared.break_connection(client);
        });
    }
}

impl Shared {
    /// Serves a request, and sends the resulting events.
    fn serve(&mut self, client: usize, request: &Request) -> Result<Response, ZkError> {
        let (opens, closes) = (*request == Request::OpenSession, *request == Request::CloseSession);
        let member = &mut self.members[client];
        match member.link {
            Link::Closed => return Err(ZkError::SessionExpired),
            Link::Down => return Err(ZkError::ConnectionLoss),
            Link::Off if !opens => return Err(ZkError::SessionExpired),
            // Another thread was faster.
            Link::Up if opens => return Ok(Response::Done),
            _ => {}
        }
        if opens {
            member.sessions += 1;
            member.session = who(client, member.sessions);
        }
        let mut events = Vec::new();
        let reply = self.zk.apply(member.session, request, &mut events);
        member.zxid = member.zxid.max(reply.zxid);
        if closes {
            member.session = 0;
        }
        let answer = reply.result.map_err(|failure| failure.error);
        self.notify(events);
        if answer.is_ok() && opens {
            self.members[client].link = Link::Up;
            self.send_state(client, SessionState::Connected);
        } else if answer.is_ok() && closes {
            self.members[client].link = Link::Off;
        } else if answer == Err(ZkError::SessionExpired) {
            // The service does not know the session any more: it closes the connection.
            self.break_connection(client);
            return Err(ZkError::ConnectionLoss);
        }
        answer
    }

    /// Closes a client, and returns the wakers of its waiting threads.
    pub(super) fn close(&mut self, client: usize) -> Vec<Waker> {
        // Whatever the answer, the client is gone.
        let _ = self.serve(client, &Request::CloseSession);
        self.told.push(client);
        self.members[client].link = Link::Closed;
        self.members[client].watches.values_mut().filter_map(|watch| watch.waker.take()).collect()
    }

    /// Returns a unique id.
    pub(super) fn unique_id(&mut self, client: usize) -> String {
        let member = &mut self.members[client];
        member.ids += 1;
        unique_id(many_ids(client, member.ids - 1))
    }

    fn break_connection(&mut self, client: usize) {
        if self.members[client].link == Link::Up {
            self.members[client].link = Link::Down;
            self.send_state(client, SessionState::Disconnected);
        }
    }

    fn notify(&mut self, events: Vec<Notification>) {
        for Notification { session, kind, path } in events {
            self.send(slot_of(session), WatchedEvent::Node { kind, path: path.full() });
        }
    }

    fn send_state(&mut self, client: usize, state: SessionState) {
        self.send(client, WatchedEvent::Session(state));
    }

    fn send(&mut self, client: usize, event: WatchedEvent) {
        self.members[client].events.push_back(event);
        self.told.push(client);
    }
}
