//! The state of one client: its program, its connection, and its messages in flight.

use overtake_recipes::{EventKind, SessionState, StoreError};
use smallvec::SmallVec;

use crate::names::{Id, OwnerId, Text, VisitIds, slot_of, who};
use crate::program::{Automaton, Bind, NodeId, OWN, Observation, Operation, ProgramState, Unread};
use crate::released::{Cached, Client};
use crate::world::resource::{Effect, Receipts};
use crate::zookeeper::ensemble::Quirks;
use crate::zookeeper::{Failure, Reply, Request, Response, WatchTable};
use overtake_stores::server::{AnyProgress, AnyReply, AnyRequest};

/// The automaton node of a crashed client.
pub const CRASHED: NodeId = NodeId::MAX;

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

/// The state of one client. Its own ids are stored in a relative form, as [`OWN`], so that clients in the same state
/// are equal whatever their slots.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ClientState {
    /// The program's node in the automaton.
    pub node: NodeId,
    /// Maps the node's ids to those of the world.
    pub bind: Bind,
    /// The connection.
    pub link: Link,
    /// The server that the client connects to, or last connected to.
    pub server: u8,
    /// The library's session, or 0 if it has none.
    pub session: OwnerId,
    /// The number of sessions opened so far.
    pub sessions: u8,
    /// The number of restarts. It is counted only in worlds with stores, which distinguish a process's incarnations.
    pub lives: u8,
    /// The requests that were sent and not served yet.
    pub out: SmallVec<[Request; 1]>,
    /// The frames that have not been delivered yet.
    pub incoming: SmallVec<[Frame; 1]>,
    /// The zxid of the last ordinary reply, or 0 if zxids are not tracked.
    pub last_zxid: u32,
    /// The writes to the resource that the process sent before it crashed.
    pub late: SmallVec<[Effect; 1]>,
    /// The resource's replies in flight.
    pub receipts: Receipts,
    /// The status of each of the node's pending store calls, in the node's order.
    pub flights: Vec<CallStatus>,
    /// The calls in flight that no client waits for: those of a crashed process, abandoned ones, and duplicates.
    pub late_calls: Vec<AbandonedCall>,
    pub(crate) view: Cached<Client>,
}

/// The status of a store call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum CallStatus {
    /// The request is in flight.
    Sent,
    /// The store has begun to execute the call.
    Going(AnyProgress),
    /// The reply is in flight.
    Answered(Result<AnyReply, StoreError>),
}

/// A call in flight that no client waits for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct AbandonedCall {
    /// The call.
    pub call: AnyRequest,
    /// The store's progress on the call.
    pub progress: Option<AnyProgress>,
    /// The incarnation of the process that made the call.
    pub life: u8,
}

impl VisitIds for CallStatus {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            CallStatus::Sent | CallStatus::Answered(Err(_)) => {}
            CallStatus::Going(progress) => progress.names(visit),
            CallStatus::Answered(Ok(answer)) => answer.names(visit),
        }
    }
}

impl VisitIds for AbandonedCall {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.call.names(visit);
        self.progress.names(visit);
    }
}

impl VisitIds for ClientState {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.bind.seq.iter_mut().for_each(|v| visit(Id::Sequence(v)));
        self.bind.zxid.iter_mut().for_each(|v| visit(Id::Zxid(v)));
        for slot in &mut self.bind.who {
            let mut w = who(*slot as usize, 0);
            visit(Id::Owner(&mut w));
            *slot = slot_of(w) as u16;
        }
        if self.session != 0 {
            visit(Id::Owner(&mut self.session));
        }
        self.out.iter_mut().for_each(|r| r.names(visit));
        self.incoming.iter_mut().for_each(|f| f.names(visit));
        visit(Id::Zxid(&mut self.last_zxid));
        self.late.iter_mut().for_each(|effect| effect.names(visit));
        self.flights.iter_mut().for_each(|flight| flight.names(visit));
        self.late_calls.iter_mut().for_each(|late| late.names(visit));
    }
}

/// What moving a client along an edge did.
#[derive(Clone, Copy, Debug)]
pub struct Moved {
    /// Marks and outcome stayed as they were.
    pub silent: bool,
    /// How many of the last waits of the program's own are new.
    pub made: u8,
}

impl ClientState {
    /// Creates a client at the start of its program, with its first session open.
    pub fn start(automaton: &Automaton, program: u16, slot: usize, session: u8, lives: u8, server: u8) -> Self {
        Self::launch(automaton, program, slot, (session, lives), server, |born| automaton.start(program, slot, born))
    }

    /// Like [`start`](Self::start), at the initial node that `start` returns for an incarnation.
    pub(super) fn launch(
        automaton: &Automaton,
        program: u16,
        slot: usize,
        (session, lives): (u8, u8),
        server: u8,
        start: impl FnOnce(u8) -> (NodeId, Bind, SmallVec<[u8; 2]>),
    ) -> Self {
        let literal = automaton.naming().literal_owners;
        let connected = automaton.starts_connected(program);
        // Without a session it is the life that keeps the ids of one from those of the next.
        let born = if connected { session } else { session.max(lives + 1) };
        let (node, bind, sent) = start(born);
        let own = if literal { slot } else { OWN };
        let mut client = Self {
            node,
            bind,
            link: if connected { Link::Up } else { Link::Off },
            server,
            session: if connected { who(own, session as usize) } else { 0 },
            sessions: if connected { session } else { session - 1 },
            lives,
            out: SmallVec::new(),
            incoming: SmallVec::new(),
            last_zxid: 0,
            late: SmallVec::new(),
            receipts: Receipts::default(),
            flights: Vec::new(),
            late_calls: Vec::new(),
            view: Cached::default(),
        };
        client.send(automaton, &sent);
        client
    }

    /// The contents of the program's node, or `None` if the process has crashed.
    pub fn key<'a>(&self, automaton: &'a Automaton) -> Option<&'a ProgramState> {
        (self.node != CRASHED).then(|| automaton.state(self.node))
    }

    /// Whether the program has finished or crashed. Background tasks may still wait.
    pub fn is_over(&self, automaton: &Automaton) -> bool {
        self.key(automaton).is_none_or(|key| key.idle)
    }

    /// Whether the program has finished and has no tasks left.
    pub fn has_ended(&self, automaton: &Automaton) -> bool {
        self.key(automaton).is_none_or(|key| key.ended && key.ops.is_empty())
    }

    /// Translates the ids in a value from the node's numbering to the world's.
    pub fn resolve<T: VisitIds>(&self, automaton: &Automaton, value: &mut T) {
        let naming = automaton.naming();
        value.names(&mut |name| match name {
            Id::Sequence(v) if !naming.literal_numbers => *v = self.bind.seq[*v as usize],
            Id::Zxid(v) if !naming.literal_numbers && *v != 0 => {
                *v = self.bind.zxid[*v as usize - 1];
            }
            Id::Owner(w) if !naming.literal_owners => {
                let (local, index) = (slot_of(*w), *w as usize % 16);
                let slot = if local == 0 { OWN } else { self.bind.who[local - 1] as usize };
                *w = who(slot, index);
            }
            _ => {}
        });
    }

    fn send(&mut self, automaton: &Automaton, sent: &[u8]) {
        let key = automaton.state(self.node);
        for &pos in sent {
            let Operation::Request(request, _) = &key.ops[pos as usize] else {
                self.flights.push(CallStatus::Sent);
                continue;
            };
            let mut request = request.clone();
            self.resolve(automaton, &mut request);
            if matches!(request, Request::OpenSession) {
                self.link = Link::Up;
                self.session = 0;
            }
            self.out.push(request);
        }
    }

    /// Passes an observation to the program. An observation that the program can see together with the next one is not
    /// silent, because it must not be moved ahead of that one.
    pub fn observe(&mut self, automaton: &Automaton, obs: Observation) -> Moved {
        // When a program has broken a rule nothing counts any more, and what stands for it cannot go on.
        let nothing = Moved { silent: true, made: 0 };
        if automaton.error().is_some() {
            return nothing;
        }
        let coalesces = automaton.coalesces_at(self.node, &obs);
        let step = automaton.transition(self.node, &self.bind, obs);
        if automaton.error().is_some() {
            return nothing;
        }
        self.bind = step.bind;
        self.node = step.to;
        self.send(automaton, &step.sent);
        Moved { silent: step.silent && !coalesces, made: step.made }
    }

    /// Delivers the reply to the oldest pending request.
    pub fn receive_reply(&mut self, automaton: &Automaton, reply: Reply) -> Moved {
        let obs = self.take_reply(automaton, reply);
        self.observe(automaton, obs)
    }

    fn take_reply(&mut self, automaton: &Automaton, reply: Reply) -> Observation {
        // The answer to a connect request bears no zxid, and a new handle has seen nothing.
        match reply.result {
            Ok(Response::Opened(_)) => self.last_zxid = 0,
            _ => self.last_zxid = self.last_zxid.max(reply.zxid),
        }
        let key = automaton.state(self.node);
        let pos = key.first_request().expect("a reply answers an open request");
        let Operation::Request(request, dropped) = &key.ops[pos as usize] else { unreachable!() };
        let closes = matches!(request, Request::CloseSession) && reply.result.is_ok();
        // What becomes of the session the library learns in any case.
        let waits = !*dropped || matches!(request, Request::OpenSession | Request::CloseSession);
        if let Ok(Response::Opened(session)) = &reply.result {
            self.session = *session;
        }
        if closes {
            self.link = Link::Off;
            self.session = 0;
            self.last_zxid = 0;
            // Nothing goes on behind it, in either direction: the library fails what is open by itself.
            self.out.clear();
            self.incoming.clear();
        }
        let result = match reply.result {
            // Libraries are told which member it was.
            Err(Failure { members, .. })
                if !members.is_empty() && automaton.profile(automaton.state(self.node).program).wire_protocols =>
            {
                Ok(Response::Refused(members))
            }
            result => result.map_err(|failure| failure.error),
        };
        Observation::Reply(pos, waits.then_some(result))
    }

    /// Delivers the oldest frame in flight.
    pub fn deliver(&mut self, automaton: &Automaton, quirks: Quirks) -> Moved {
        match self.take_frame(automaton, quirks) {
            Some(obs) => self.observe(automaton, obs),
            // Nobody looks any more: the library drops the event.
            None => Moved { silent: true, made: 0 },
        }
    }

    pub(super) fn take_frame(&mut self, automaton: &Automaton, quirks: Quirks) -> Option<Observation> {
        Some(match self.incoming.remove(0) {
            Frame::Reply(reply) => self.take_reply(automaton, reply),
            Frame::Event(kind, path) => {
                if quirks.events_reset_zxid {
                    self.last_zxid = 0;
                }
                return self.take_event(automaton, kind, path);
            }
            Frame::Session(state) => self.take_news(state),
        })
    }

    fn take_event(&mut self, automaton: &Automaton, kind: EventKind, path: Text) -> Option<Observation> {
        let key = automaton.state(self.node);
        let mut positions = SmallVec::new();
        let mut foreign = false;
        for (pos, op) in key.ops.iter().enumerate() {
            let Operation::Watch(Some(table), own, unread) = op else {
                continue;
            };
            if is_spent(*table, unread) {
                continue;
            }
            let mut own = *own;
            self.resolve(automaton, &mut own);
            if table.hears(own, kind, path) {
                positions.push(pos as u8);
                foreign |= own != path;
            }
        }
        (!positions.is_empty()).then(|| Observation::Event(positions, kind, foreign.then_some(path)))
    }

    /// Reports a change of the connection state to the program. Pending requests fail if the new state requires it.
    pub fn receive_session(&mut self, automaton: &Automaton, state: SessionState) -> Moved {
        let obs = self.take_news(state);
        self.observe(automaton, obs)
    }

    fn take_news(&mut self, state: SessionState) -> Observation {
        match state {
            SessionState::Connected => {}
            SessionState::Disconnected => {
                self.out.clear();
                if self.session != 0 && self.link == Link::Off {
                    // The connection broke while the answer that opened the session was on its way.
                    self.link = Link::Down;
                }
            }
            SessionState::Expired => {
                self.out.clear();
                self.link = Link::Off;
                self.session = 0;
                self.last_zxid = 0;
            }
        }
        Observation::Session(state)
    }

    /// Crashes the process. Its writes to the resource stay in flight.
    pub fn dies(&mut self, automaton: &Automaton, server: u8) {
        let ops = self.key(automaton).map_or(&[][..], |key| &key.ops);
        let mut late = self.late.clone();
        for (pos, op) in (0..).zip(ops) {
            if let Operation::Effect(effect) = op
                && self.receipt(automaton, pos).is_none()
            {
                let mut effect = *effect;
                self.resolve(automaton, &mut effect);
                late.push(effect);
            }
        }
        let mut late_calls = std::mem::take(&mut self.late_calls);
        late_calls.extend((0..self.flights.len()).filter_map(|at| self.late_call(automaton, at)));
        *self = Self {
            node: CRASHED,
            bind: Bind::default(),
            link: Link::Off,
            server,
            session: 0,
            sessions: self.sessions,
            lives: self.lives,
            out: SmallVec::new(),
            incoming: SmallVec::new(),
            last_zxid: 0,
            late,
            receipts: Receipts::default(),
            flights: Vec::new(),
            late_calls,
            view: Cached::default(),
        };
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

    /// The paths that the library registers again on reconnecting (`setWatches`).
    pub fn watches(&self, automaton: &Automaton) -> Vec<(WatchTable, Text)> {
        let Some(key) = self.key(automaton) else {
            return Vec::new();
        };
        let mut watches: Vec<_> = key
            .ops
            .iter()
            .filter_map(|op| {
                let Operation::Watch(Some(table), path, unread) = op else {
                    return None;
                };
                if is_spent(*table, unread) {
                    return None;
                }
                let mut path = *path;
                self.resolve(automaton, &mut path);
                Some((*table, path))
            })
            .collect();
        watches.dedup();
        watches
    }
}

/// Whether a one-shot watch has had its event, which the program has not read yet.
fn is_spent(table: WatchTable, unread: &[Unread]) -> bool {
    table.is_one_shot() && unread.iter().any(|event| matches!(event, Unread::Node(..)))
}

/// Puts the client's own place in where its values say "own".
pub fn to_world<T: VisitIds>(value: &mut T, slot: usize) {
    value.names(&mut |name| {
        if let Id::Owner(w) = name
            && slot_of(*w) == OWN
        {
            *w = who(slot, *w as usize % 16);
        }
    });
}

/// Puts "own" in where a value names the client at the slot.
pub fn to_client<T: VisitIds>(value: &mut T, slot: usize) {
    value.names(&mut |name| {
        if let Id::Owner(w) = name
            && slot_of(*w) == slot
        {
            *w = who(OWN, *w as usize % 16);
        }
    });
}
