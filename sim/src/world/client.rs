//! The state of one client: its program, its connections, and its messages in flight.

use std::hash::{Hash, Hasher};

use overtake_base::identified::Identified;
use overtake_recipes::{EventKind, SessionState, StoreError};
use smallvec::SmallVec;

use super::connection::{Connection, Frame, Link};
use crate::names::{Id, Text, VisitIds, slot_of, who};
use crate::program::{Automaton, Bind, Declared, NodeId, OWN, Observation, Operation, ProgramState, Unread};
use crate::released::{Cached, Client};
use crate::world::resource::{Effect, Receipts};
use crate::zookeeper::ensemble::Quirks;
use crate::zookeeper::{Failure, Reply, Request, Response, WatchTable};
use overtake_stores::server::{AnyProgress, AnyReply, AnyRequest};

/// The automaton node of a crashed client.
pub const CRASHED: NodeId = NodeId::MAX;

/// The state of one client. Its own ids are stored in a relative form, as [`OWN`], so that clients in the same state
/// are equal whatever their slots.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientState {
    /// The program's node in the automaton.
    pub node: NodeId,
    /// Maps the node's ids to those of the world.
    pub bind: Bind,
    /// The connection to ZooKeeper that the client has from its start.
    pub first: Connection,
    /// Those that production code has added, in order to have several sessions at once.
    pub further: Vec<Connection>,
    /// The number of sessions opened so far.
    pub sessions: u8,
    /// The number of restarts. It is counted only in worlds with stores, which distinguish a process's incarnations.
    pub lives: u8,
    /// The writes to the resource that the process sent before it crashed.
    pub late: SmallVec<[Effect; 1]>,
    /// The resource's replies in flight.
    pub receipts: Receipts,
    /// The status of each of the node's pending store calls, in the node's order.
    pub flights: Vec<CallStatus>,
    /// The calls in flight that no client waits for: those of a crashed process, abandoned ones, and duplicates.
    pub late_calls: Vec<AbandonedCall>,
    /// The effects that the process declared before it crashed.
    pub past_effects: Vec<Identified>,
    pub(crate) view: Cached<Client>,
}

/// Hashes break ties between counterexamples, so what only a client with several connections needs comes last, and
/// hashes nothing for the others.
impl Hash for ClientState {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { node, bind, first, further, sessions, lives, late, receipts, flights, late_calls, .. } = self;
        let Connection { link, server, session, latest, has_expired, out, incoming, last_zxid } = first;
        (node, bind, link, server, session, sessions, lives, out, incoming, last_zxid).hash(state);
        (late, receipts, flights, late_calls).hash(state);
        if !further.is_empty() {
            (latest, has_expired, further).hash(state);
        }
        self.past_effects.iter().for_each(|effect| effect.hash(state));
    }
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
        self.first.names(visit);
        self.further.iter_mut().for_each(|connection| connection.names(visit));
        self.late.iter_mut().for_each(|effect| effect.names(visit));
        self.flights.iter_mut().for_each(|flight| flight.names(visit));
        self.late_calls.iter_mut().for_each(|late| late.names(visit));
        self.past_effects.iter_mut().for_each(|effect| effect.names(visit));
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
        let sessions = if connected { session } else { session - 1 };
        let mut first = Connection::closed(server, sessions);
        if connected {
            (first.link, first.session) = (Link::Up, who(own, session.into()));
        }
        let mut client = Self {
            node,
            bind,
            first,
            further: Vec::new(),
            sessions,
            lives,
            late: SmallVec::new(),
            receipts: Receipts::default(),
            flights: Vec::new(),
            late_calls: Vec::new(),
            past_effects: Vec::new(),
            view: Cached::default(),
        };
        client.send(automaton, &sent);
        client
    }

    /// The connection to ZooKeeper with this index. The first has 0.
    #[inline]
    pub fn connection(&self, at: u8) -> &Connection {
        if at == 0 { &self.first } else { &self.further[usize::from(at) - 1] }
    }

    #[inline]
    pub fn connection_mut(&mut self, at: u8) -> &mut Connection {
        if at == 0 { &mut self.first } else { &mut self.further[usize::from(at) - 1] }
    }

    /// All connections to ZooKeeper, with their indices.
    pub fn connections(&self) -> impl Iterator<Item = (u8, &Connection)> + Clone {
        (0..).zip(std::iter::once(&self.first).chain(&self.further))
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
            let at = key.further.of_operation(pos.into());
            if self.further.len() < at.into() {
                self.further.resize(at.into(), Connection::closed(self.first.server, 0));
            }
            let connection = self.connection_mut(at);
            if matches!(request, Request::OpenSession) {
                (connection.link, connection.session, connection.has_expired) = (Link::Up, 0, false);
            }
            connection.out.push(request);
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

    /// Delivers the reply to the oldest pending request of a connection.
    pub fn receive_reply(&mut self, automaton: &Automaton, at: u8, reply: Reply) -> Moved {
        let obs = self.take_reply(automaton, at, reply);
        self.observe(automaton, obs)
    }

    fn take_reply(&mut self, automaton: &Automaton, at: u8, reply: Reply) -> Observation {
        let key = automaton.state(self.node);
        let (pos, request, dropped) = key.first_request(at).expect("a reply answers an open request");
        let connection = self.connection_mut(at);
        match reply.result {
            // The answer to a connect request bears no zxid, and a new handle has seen nothing.
            Ok(Response::Opened(session)) => (connection.session, connection.last_zxid) = (session, 0),
            _ => connection.last_zxid = connection.last_zxid.max(reply.zxid),
        }
        // What becomes of the session the library learns in any case.
        let waits = !dropped || matches!(request, Request::OpenSession | Request::CloseSession);
        if matches!(request, Request::CloseSession) && reply.result.is_ok() {
            // Nothing goes on behind it, in either direction.
            connection.end_session();
            connection.incoming.clear();
        }
        let result = match reply.result {
            // Libraries are told which member it was.
            Err(Failure { members, .. }) if !members.is_empty() && automaton.profile(key.program).wire_protocols => {
                Ok(Response::Refused(members))
            }
            result => result.map_err(|failure| failure.error),
        };
        Observation::Reply(pos, waits.then_some(result))
    }

    /// Delivers the oldest frame in flight on a connection.
    pub fn deliver(&mut self, automaton: &Automaton, at: u8, quirks: Quirks) -> Moved {
        match self.take_frame(automaton, at, quirks) {
            Some(obs) => self.observe(automaton, obs),
            // Nobody looks any more: the library drops the event.
            None => Moved { silent: true, made: 0 },
        }
    }

    pub(super) fn take_frame(&mut self, automaton: &Automaton, at: u8, quirks: Quirks) -> Option<Observation> {
        Some(match self.connection_mut(at).incoming.remove(0) {
            Frame::Reply(reply) => self.take_reply(automaton, at, reply),
            Frame::Event(kind, path) => {
                if quirks.events_reset_zxid {
                    self.connection_mut(at).last_zxid = 0;
                }
                return self.take_event(automaton, at, kind, path);
            }
            Frame::Session(state) => self.take_news(at, state),
        })
    }

    fn take_event(&self, automaton: &Automaton, at: u8, kind: EventKind, path: Text) -> Option<Observation> {
        let key = automaton.state(self.node);
        let mut positions = SmallVec::new();
        let mut foreign = false;
        for (pos, op) in key.operations_on(at) {
            let Operation::Watch(Some(table), own, unread) = op else {
                continue;
            };
            if is_spent(*table, unread) {
                continue;
            }
            let mut own = *own;
            self.resolve(automaton, &mut own);
            if table.hears(own, kind, path) {
                positions.push(pos);
                foreign |= own != path;
            }
        }
        (!positions.is_empty()).then(|| Observation::Event(positions, kind, foreign.then_some(path)))
    }

    /// Reports a change of a connection's state to the program. Pending requests fail if the new state requires it.
    pub fn receive_session(&mut self, automaton: &Automaton, at: u8, state: SessionState) -> Moved {
        let obs = self.take_news(at, state);
        self.observe(automaton, obs)
    }

    fn take_news(&mut self, at: u8, state: SessionState) -> Observation {
        let has_several = !self.further.is_empty();
        let connection = self.connection_mut(at);
        match state {
            SessionState::Connected => {}
            SessionState::Disconnected => {
                connection.out.clear();
                if connection.session != 0 && connection.link == Link::Off {
                    // The connection broke while the answer that opened the session was on its way.
                    connection.link = Link::Down;
                }
            }
            SessionState::Expired => {
                connection.end_session();
                connection.has_expired = has_several;
            }
        }
        if at == 0 { Observation::Session(state) } else { Observation::FurtherSession(at, state) }
    }

    /// The results of the current process, and the effects of all of the client's processes.
    pub fn declared(&self, automaton: &Automaton) -> Declared {
        let mut declared = self.key(automaton).map(|key| key.output().declared.clone()).unwrap_or_default();
        self.resolve(automaton, &mut declared);
        declared.effects.splice(..0, self.past_effects.iter().cloned());
        declared
    }

    /// Takes over what outlives a crash from the state before the restart.
    pub fn after(self, crashed: &Self) -> Self {
        let (late, late_calls) = (crashed.late.clone(), crashed.late_calls.clone());
        Self { late, late_calls, past_effects: crashed.past_effects.clone(), ..self }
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
            first: Connection::closed(server, self.sessions),
            further: vec![Connection::closed(server, 0); self.further.len()],
            sessions: self.sessions,
            lives: self.lives,
            late,
            receipts: Receipts::default(),
            flights: Vec::new(),
            late_calls,
            past_effects: self.declared(automaton).effects,
            view: Cached::default(),
        };
    }

    /// The paths that the library registers again when a connection is back (`setWatches`).
    pub fn watches(&self, automaton: &Automaton, at: u8) -> Vec<(WatchTable, Text)> {
        let Some(key) = self.key(automaton) else {
            return Vec::new();
        };
        let mut watches: Vec<_> = key
            .operations_on(at)
            .filter_map(|(_, op)| {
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
