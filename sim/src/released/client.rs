//! The state of a client, and of its calls.

use overtake_recipes::{SessionState, StoreError};
use overtake_stores::{Answer, Call, Progress};
use smallvec::SmallVec;

use super::{NodeKey, Obs};
use crate::names::{Id, OwnerId, Text, VisitIds};
use crate::program::{Automaton, Bind, NodeId};
use crate::world::arrival::Arrival;
use crate::world::client::{AbandonedCall, CallStatus, ClientState, Moved};
use crate::world::connection::Connection;
use crate::world::resource::{Effect, Receipts};
use crate::world::{CRASHED, Frame, Link};
use crate::zookeeper::ensemble::Quirks;
use crate::zookeeper::{Reply, Request, WatchTable};

/// The state of one client. Its own ids are stored in a relative form, as [`OWN`](crate::program::OWN), so that clients
/// in the same state are equal whatever their slots. Of several connections to ZooKeeper, it has the first.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Client {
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
    pub flights: Vec<Flight>,
    /// The calls in flight that no client waits for: those of a crashed process, abandoned ones, and duplicates.
    pub late_calls: Vec<LateCall>,
}

/// The status of a store call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Flight {
    /// The request is in flight.
    Sent,
    /// The store has begun to execute the call.
    Going(Progress),
    /// The reply is in flight.
    Answered(Result<Answer, StoreError>),
}

/// A call in flight that no client waits for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LateCall {
    /// The call.
    pub call: Call,
    /// The store's progress on the call.
    pub progress: Option<Progress>,
    /// The incarnation of the process that made the call.
    pub life: u8,
}

impl Client {
    /// Creates a client at the start of its program, with its first session open.
    pub fn start(automaton: &Automaton, program: u16, slot: usize, session: u8, lives: u8, server: u8) -> Self {
        Self::from(&ClientState::start(automaton, program, slot, session, lives, server))
    }

    /// The contents of the program's node, or `None` if the process has crashed.
    pub fn key<'a>(&self, automaton: &'a Automaton) -> Option<&'a NodeKey> {
        (self.node != CRASHED).then(|| automaton.node(self.node))
    }

    /// Whether the program has finished or crashed. Background tasks may still wait.
    pub fn is_over(&self, automaton: &Automaton) -> bool {
        ClientState::from(self).is_over(automaton)
    }

    /// Whether the program has finished and has no tasks left.
    pub fn has_ended(&self, automaton: &Automaton) -> bool {
        ClientState::from(self).has_ended(automaton)
    }

    /// Translates the ids in a value from the node's numbering to the world's.
    pub fn resolve<T: VisitIds>(&self, automaton: &Automaton, value: &mut T) {
        ClientState::from(self).resolve(automaton, value);
    }

    /// Passes an observation to the program. An observation that the program can see together with the next one is not
    /// silent, because it must not be moved ahead of that one.
    pub fn observe(&mut self, automaton: &Automaton, obs: Obs) -> Moved {
        self.change(|client| client.observe(automaton, (&obs).into()))
    }

    /// Delivers the reply to the oldest pending request.
    pub fn receive_reply(&mut self, automaton: &Automaton, reply: Reply) -> Moved {
        self.change(|client| client.receive_reply(automaton, 0, reply))
    }

    /// Delivers the oldest frame in flight.
    pub fn deliver(&mut self, automaton: &Automaton, quirks: Quirks) -> Moved {
        self.change(|client| client.deliver(automaton, 0, quirks))
    }

    /// Reports a change of the connection state to the program. Pending requests fail if the new state requires it.
    pub fn receive_session(&mut self, automaton: &Automaton, state: SessionState) -> Moved {
        self.change(|client| client.receive_session(automaton, 0, state))
    }

    /// Crashes the process. Its writes to the resource stay in flight.
    pub fn dies(&mut self, automaton: &Automaton, server: u8) {
        self.change(|client| client.dies(automaton, server));
    }

    /// Makes the library treat its session as expired. The program is notified later.
    pub fn loses_session(&mut self) {
        self.change(|client| client.first.loses_session());
    }

    /// Breaks the connection, which loses the messages in flight.
    pub fn cut(&mut self) {
        self.change(|client| client.first.cut());
    }

    /// Closes the connection from the server's side. Frames that the server has already sent still arrive.
    pub fn closed_by_server(&mut self) {
        self.change(|client| client.first.closed_by_server());
    }

    /// The paths that the library registers again on reconnecting (`setWatches`).
    pub fn watches(&self, automaton: &Automaton) -> Vec<(WatchTable, Text)> {
        ClientState::from(self).watches(automaton, 0)
    }

    /// Returns the position of the pending call at this index, the call, and whether the program has dropped it.
    pub fn open_call<'a>(&self, automaton: &'a Automaton, at: usize) -> (u8, &'a Call, bool) {
        automaton.node(self.node).calls().nth(at).expect("each flight is an open call")
    }

    /// Delivers the reply to the pending call at this index.
    pub fn receive_answer(&mut self, automaton: &Automaton, at: usize, result: Result<Answer, StoreError>) -> Moved {
        self.change(|client| client.receive_answer(automaton, at, result.map(|reply| reply.erased())))
    }

    /// Makes the pending call at this index time out. Unless the call or its reply is lost, the call arrives later.
    pub fn gives_up(&mut self, automaton: &Automaton, at: usize, lost: bool) {
        self.change(|client| client.gives_up(automaton, at, lost));
    }

    /// Puts a duplicate of the pending call at this index in flight.
    pub fn duplicates(&mut self, automaton: &Automaton, at: usize) {
        self.change(|client| client.duplicates(automaton, at));
    }

    /// Delivers an input that wakes the program, but defers polling until the next input. Returns `None` if no other
    /// input is available.
    pub fn receives_unpolled(self, automaton: &Automaton, quirks: Quirks, what: Arrival) -> Option<Self> {
        ClientState::from(&self).receives_unpolled(automaton, quirks, what).as_ref().map(Self::from)
    }

    /// The inputs that can reach the program without another step first.
    pub fn arrivals(&self, automaton: &Automaton) -> impl Iterator<Item = Arrival> {
        Vec::from_iter(ClientState::from(self).arrivals(automaton)).into_iter()
    }

    fn change<T>(&mut self, change: impl FnOnce(&mut ClientState) -> T) -> T {
        let mut client = ClientState::from(&*self);
        let result = change(&mut client);
        *self = Self::from(&client);
        result
    }
}

impl ClientState {
    pub(super) fn released(&self) -> &Client {
        self.view.get(|| self.into())
    }
}

impl From<&ClientState> for Client {
    fn from(client: &ClientState) -> Self {
        Self {
            node: client.node,
            bind: client.bind.clone(),
            link: client.first.link,
            server: client.first.server,
            session: client.first.session,
            sessions: client.sessions,
            lives: client.lives,
            out: client.first.out.clone(),
            incoming: client.first.incoming.clone(),
            last_zxid: client.first.last_zxid,
            late: client.late.clone(),
            receipts: client.receipts.clone(),
            flights: client.flights.iter().map(Into::into).collect(),
            late_calls: client.late_calls.iter().map(Into::into).collect(),
        }
    }
}

impl From<&Client> for ClientState {
    fn from(client: &Client) -> Self {
        Self {
            node: client.node,
            bind: client.bind.clone(),
            first: Connection {
                link: client.link,
                session: client.session,
                out: client.out.clone(),
                incoming: client.incoming.clone(),
                last_zxid: client.last_zxid,
                ..Connection::closed(client.server, client.sessions)
            },
            further: Vec::new(),
            sessions: client.sessions,
            lives: client.lives,
            late: client.late.clone(),
            receipts: client.receipts.clone(),
            flights: client.flights.iter().map(Into::into).collect(),
            late_calls: client.late_calls.iter().map(Into::into).collect(),
            past_effects: Vec::new(),
            view: Default::default(),
        }
    }
}

impl From<&CallStatus> for Flight {
    fn from(status: &CallStatus) -> Self {
        match status {
            CallStatus::Sent => Self::Sent,
            CallStatus::Going(progress) => Progress::of(progress).map_or(Self::Sent, Self::Going),
            CallStatus::Answered(reply) => Self::Answered(reply.clone().map(|reply| Answer::lossy(&reply))),
        }
    }
}

impl From<&Flight> for CallStatus {
    fn from(flight: &Flight) -> Self {
        match flight {
            Flight::Sent => Self::Sent,
            Flight::Going(progress) => Self::Going(progress.erased()),
            Flight::Answered(reply) => Self::Answered(reply.clone().map(|reply| reply.erased())),
        }
    }
}

impl From<&AbandonedCall> for LateCall {
    fn from(late: &AbandonedCall) -> Self {
        Self { call: Call::lossy(&late.call), progress: late.progress.as_ref().and_then(Progress::of), life: late.life }
    }
}

impl From<&LateCall> for AbandonedCall {
    fn from(late: &LateCall) -> Self {
        Self { call: late.call.erased(), progress: late.progress.as_ref().map(Progress::erased), life: late.life }
    }
}

impl VisitIds for Client {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut value = ClientState::from(&*self);
        value.names(visit);
        *self = Self::from(&value);
    }
}

impl VisitIds for Flight {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut value = CallStatus::from(&*self);
        value.names(visit);
        *self = Self::from(&value);
    }
}

impl VisitIds for LateCall {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut value = AbandonedCall::from(&*self);
        value.names(visit);
        *self = Self::from(&value);
    }
}
