//! Structured descriptions of steps. A description prints as a line of a trace, and explanations build their sentences
//! from it.

use std::fmt;

use overtake_recipes::{EventKind, SessionState, StoreError};

use super::client::CallStatus;
use super::clock::TimedStep;
use super::state::Row;
use super::zookeeper_effects::LATE;
use super::{Frame, Step, StepKind, World};
use crate::names::{OwnerId, PER_CLIENT, slot_of};
use crate::program::Operation;
use crate::zookeeper::Request;
use crate::zookeeper::ensemble::{Commit, Forwarded, LEADER};
use overtake_stores::server::AnyReply;

/// The full description of a step. Traces store its text, which is unique among the steps enabled in a state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Detail {
    /// The name of the client. It is empty for a step that involves only servers. If the step concerns one of a
    /// client's several connections to ZooKeeper, its session follows, as in `client 1 (session 1.2)`.
    pub client: String,
    /// The action.
    pub action: Action,
    /// The variant of the action, such as the order of a list of children. The usual variant is 0.
    pub order: u8,
    /// Whether polling the client's tasks is deferred until its next input.
    pub unpolled: bool,
}

/// Appears in a step's text if children are listed, or a closed session's nodes are deleted, in an unusual order.
pub const NODE_FIRST: &str = "node first";

/// Ends a step's text if polling the client's tasks is deferred until its next input.
pub const UNPOLLED: &str = "; not polled before more has come";

/// Is added to the [order](Detail::order) of a step that leaves its call at a lock.
const AT_LOCK: u8 = 0x80;

/// The action of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the fields say what they are")]
pub enum Action {
    /// ZooKeeper's reply reaches the client. `asked` is empty if the reply identifies the request.
    Reply { asked: String, answer: String },
    /// A watch event reaches the client.
    Event { path: String, kind: EventKind },
    /// The client learns of a change of its connection state.
    Connection(SessionState),
    /// A server serves the client's oldest request. Server 0 is the leader.
    Request { server: u8, request: String },
    /// A `work()` step completes.
    Work(&'static str),
    /// The client makes a nondeterministic choice.
    Choice(u16),
    /// A timer fires. The number distinguishes several pending timers.
    Timer(usize),
    /// A call is interrupted. The number distinguishes several pending calls.
    Interrupt(usize),
    /// The process pauses, and its timeouts elapse.
    Pause,
    /// The client's library reconnects. Requests made while it was disconnected may fail with the first attempt.
    Reconnect { server: Option<u8>, failed: Vec<String> },
    /// The client asks a server to revalidate its session, and disconnects before the reply.
    AskAndLeave { server: u8 },
    /// The client's library expires the session by its own clock.
    GiveUp,
    /// The resource accepts or rejects a write.
    Write { path: String, token: String, taken: bool },
    /// The resource's delayed reply reaches the client.
    Receipt { token: String, taken: bool },
    /// The client learns immediately that its session has expired. This occurs only if calls are atomic steps.
    Notice,
    /// The connection breaks, and the listed messages are lost.
    Disconnect { unserved: Vec<String>, undelivered: Vec<String> },
    /// The process crashes.
    Crash,
    /// The process restarts.
    Restart,
    /// A session expires. Its nodes are deleted in the same step if `at_once` is set, and later otherwise.
    Expire { session: String, at_once: bool, by_deposed_leader: bool },
    /// The nodes of an expired session are deleted.
    End { session: String },
    /// A store executes a call. Without an outcome, it has executed one step of several.
    Call { call: String, late: bool, outcome: Option<String> },
    /// A store's reply reaches the client.
    Answer { call: String, answer: String },
    /// The client gets no reply to a call.
    NoAnswer { call: String, why: Unanswered },
    /// A call is duplicated.
    Duplicate { call: String },
    /// The client learns which nodes the hash table has.
    Ring { nodes: Vec<u8> },
    /// A store takes an internal step, or a fault is injected into it.
    Store(String),
    /// The leader accepts a request that a follower has forwarded. If `follower` is 0, a standalone server accepts a
    /// write whose connection has closed.
    Accept { follower: u8, what: String },
    /// A follower applies a commit.
    Commit { follower: u8, what: String },
    /// A new leader is elected, or a standalone server restarts. The frames in flight to clients are lost.
    Elect { alone: bool, losers: Vec<String> },
    /// A follower drops out and resynchronises with the leader.
    Resync { follower: u8, losers: Vec<String> },
    /// ZooKeeper deletes an empty container.
    Sweep { path: String },
}

/// The reason why a call got no reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unanswered {
    /// The call was executed, but its reply was lost.
    Done,
    /// The call was lost.
    Lost,
    /// The call is delayed, and may still arrive.
    Late,
}

impl World {
    /// Returns the full description of a step.
    pub fn detail(&self, row: &[u32], step: Step) -> Detail {
        if let Some(event) = TimedStep::from(step).event() {
            return self.clock_detail(row, step.into(), event);
        }
        let plain = step.usual_way();
        let mut action = match plain.kind.is_of_servers() {
            true => self.action_of_servers(row, plain),
            false if plain.kind == StepKind::Call => self.action_of_call(row, step),
            false => self.action_of_client(row, plain),
        };
        let client = plain.client().map_or_else(String::new, |slot| {
            let client = self.view(row).client(slot);
            match plain.is_on_connection() {
                true => client.name().to_owned() + &client.on(plain.connection()).session_label(),
                false => client.name().into(),
            }
        });
        if let (1, Action::Reconnect { failed, .. }) = (step.way(), &mut action) {
            let slot = usize::from(step.slot);
            let mut requests = self.clients.get(row.client(slot)).connection(step.connection()).out.clone();
            requests.iter_mut().for_each(|request| self.own_names(request, slot, false));
            *failed = requests.iter().map(ToString::to_string).collect();
        }
        let unpolled = step.kind == StepKind::Unpolled;
        let is_named = step.kind == StepKind::Call && {
            let slot = usize::from(step.slot);
            self.call_at(self.clients.get(row.client(slot)), slot, step.arg as u8).0.kind().profile.names_ways
        };
        let order = if step.kind == StepKind::Reconnect || is_named { 0 } else { step.way() };
        let is_at_lock = matches!(action, Action::Call { outcome: None, .. }) && self.stops_at_lock(row, step);
        Detail { client, action, order: order | if is_at_lock { AT_LOCK } else { 0 }, unpolled }
    }

    fn stops_at_lock(&self, row: &[u32], step: Step) -> bool {
        let (slot, at) = (usize::from(step.slot), step.arg as u8);
        let (services, client) = (self.services.get(row.services()), self.clients.get(row.client(slot)));
        let called = self.call_in_way(services, client, slot, at, step.way());
        called.and_then(|called| self.call_at(&called.client, slot, at).1).is_some_and(|progress| progress.is_at_lock())
    }

    /// Returns a step's line in a trace.
    pub fn describe(&self, row: &[u32], step: Step) -> String {
        self.detail(row, step).to_string()
    }

    fn action_of_client(&self, row: &[u32], step: Step) -> Action {
        let slot = usize::from(step.slot);
        let client = self.clients.get(row.client(slot));
        let connection = client.connection(step.connection());
        match step.kind {
            StepKind::Deliver => {
                let mut frame = connection.incoming[0].clone();
                self.own_names(&mut frame, slot, false);
                match frame {
                    Frame::Reply(_) => {
                        let asked = client.key(&self.automaton).and_then(|key| {
                            let mut request = key.first_request(step.connection())?.1.clone();
                            client.resolve(&self.automaton, &mut request);
                            self.own_names(&mut request, slot, false);
                            Some(subject(&request))
                        });
                        Action::Reply { asked: asked.unwrap_or_default(), answer: frame.to_string() }
                    }
                    Frame::Event(kind, path) => Action::Event { path: path.short(), kind },
                    Frame::Session(state) => Action::Connection(state),
                }
            }
            StepKind::Serve => {
                let mut request = connection.out[0].clone();
                self.own_names(&mut request, slot, false);
                Action::Request {
                    server: self.server_of(client, slot, step.connection()),
                    request: request.to_string(),
                }
            }
            StepKind::Local | StepKind::Interrupt => {
                let key = self.automaton.state(client.node);
                let at = usize::from(step.arg & 0xFF);
                let is_like = |op: &&Operation| matches!(op, Operation::Timer(_) | Operation::Interrupt);
                let nth = key.ops[..at].iter().filter(is_like).count();
                match &key.ops[at] {
                    Operation::Work(label) => Action::Work(label),
                    Operation::Choice(_) => Action::Choice(step.arg >> 8),
                    Operation::Interrupt if self.automaton.profile(key.program).own_clock && !self.has_clock() => {
                        Action::Pause
                    }
                    Operation::Interrupt => Action::Interrupt(nth),
                    _ => Action::Timer(nth),
                }
            }
            StepKind::Reconnect => {
                let known = step.arg as u8 != LEADER || self.setup.followers > 0;
                Action::Reconnect { server: known.then_some(step.arg as u8), failed: Vec::new() }
            }
            StepKind::Ask => Action::AskAndLeave { server: step.arg as u8 },
            StepKind::GiveUp => Action::GiveUp,
            StepKind::Write => {
                let effect = self.effect(client, slot, step.arg as u8);
                let taken = self.write(self.services.get(row.services()), client, slot, step.arg as u8).1;
                Action::Write { path: effect.path.short(), token: effect.token.to_string(), taken }
            }
            StepKind::Receipt => Action::Receipt {
                token: self.effect(client, slot, step.arg as u8).token.to_string(),
                taken: client.receipt(&self.automaton, step.arg as u8) == Some(true),
            },
            StepKind::Notice => Action::Notice,
            StepKind::Cut => {
                let mut connection = connection.clone();
                self.own_names(&mut connection, slot, false);
                Action::Disconnect {
                    unserved: connection.out.iter().map(ToString::to_string).collect(),
                    undelivered: connection.incoming.iter().map(ToString::to_string).collect(),
                }
            }
            StepKind::Crash => Action::Crash,
            StepKind::Restart => Action::Restart,
            StepKind::Expire | StepKind::Lapse => Action::Expire {
                session: session_text(step.arg),
                at_once: self.setup.calls_are_steps,
                by_deposed_leader: step.kind == StepKind::Expire && self.setup.quirks.deposed_leader,
            },
            StepKind::Apply => Action::End { session: session_text(step.arg) },
            StepKind::Ring => {
                Action::Ring { nodes: (0..16).filter(|n| step.arg >> n & 1 == 1).map(|n| n + 1).collect() }
            }
            _ => self.action_of_call(row, step),
        }
    }

    fn action_of_call(&self, row: &[u32], step: Step) -> Action {
        let slot = usize::from(step.slot);
        let (services, client) = (self.services.get(row.services()), self.clients.get(row.client(slot)));
        let at = (step.arg & 0xFF) as u8;
        let text = |at: u8| self.call_at(client, slot, at).0.to_string();
        let mut call = text(at);
        // Calls of one client that read the same are told apart by their number.
        let others = if at < LATE { 0..at } else { LATE..at };
        let before = others.filter(|other| text(*other) == call).count();
        if before > 0 {
            call += &format!(" ({})", before + 1);
        }
        let told = |answer: &Result<AnyReply, StoreError>| match answer {
            Ok(answer) => answer.to_string(),
            Err(error) => error.to_string(),
        };
        let flight = || &client.flights[usize::from(at)];
        match step.kind {
            StepKind::Call => {
                let outcome = self.call_in_way(services, client, slot, at, step.way()).and_then(|called| called.answer);
                Action::Call { call, late: at >= LATE, outcome: outcome.as_ref().map(told) }
            }
            StepKind::Answer => {
                let CallStatus::Answered(result) = flight() else { unreachable!("not answered") };
                let mut result = result.clone();
                if let Ok(answer) = &mut result {
                    self.own_names(answer, slot, false);
                }
                Action::Answer { call, answer: told(&result) }
            }
            StepKind::NoAnswer => {
                let why = match flight() {
                    CallStatus::Answered(_) => Unanswered::Done,
                    _ if step.arg >> 8 == 0 => Unanswered::Lost,
                    _ => Unanswered::Late,
                };
                Action::NoAnswer { call, why }
            }
            _ => Action::Duplicate { call },
        }
    }

    fn action_of_servers(&self, row: &[u32], step: Step) -> Action {
        let services = self.services.get(row.services());
        let client = |session: OwnerId| self.view(row).client(slot_of(session));
        let name = |session: OwnerId| client(session).name().to_owned() + &client(session).label_of(session);
        let follower = step.slot;
        match step.kind {
            StepKind::Store | StepKind::StoreFault => {
                let event = &services.stores.events()[usize::from(step.arg)];
                Action::Store(services.stores.at(event.kind()).describe_event(event))
            }
            StepKind::Accept if follower == LEADER => {
                let (session, request) = &services.ensemble.adrift[usize::from(step.arg)];
                Action::Accept { follower, what: format!("{request} of {}", name(*session)) }
            }
            StepKind::Accept => {
                let what = match &services.ensemble.followers[usize::from(follower) - 1].forwarded[0] {
                    Forwarded::Write { session, request, .. } => format!("{request} of {}", name(*session)),
                    Forwarded::Expiry { session } => format!("word that the session of {} is over", name(*session)),
                    Forwarded::Revalidation { session } => format!("word that {} is there", name(*session)),
                };
                Action::Accept { follower, what }
            }
            StepKind::Commit => {
                let what = match &services.ensemble.followers[usize::from(follower) - 1].behind[0].commit {
                    Commit::Write { session, request, .. } => format!("{request} of {}", name(*session)),
                    Commit::End(session) => {
                        let name = client(*session).name();
                        format!("the end of session {} of {name}, its nodes go", session_text(*session))
                    }
                    Commit::Sweep(path) => format!("the empty container {} is swept away", path.short()),
                    Commit::Sync { session, .. } => format!("all up to the sync of {}", name(*session)),
                    Commit::Moved { session, .. } => format!("that {} has moved", name(*session)),
                };
                Action::Commit { follower, what }
            }
            StepKind::Elect => Action::Elect { alone: services.ensemble.servers() == 1, losers: self.losers(step.arg) },
            StepKind::Resync => Action::Resync { follower, losers: self.losers(step.arg) },
            _ => Action::Sweep { path: services.zookeeper().sweepable()[usize::from(follower)].short() },
        }
    }

    /// Whose answers are lost with a server.
    fn losers(&self, lost: u16) -> Vec<String> {
        let clients = self.setup.clients.iter().enumerate();
        clients.filter(|(slot, _)| lost >> slot & 1 == 1).map(|(_, client)| client.name.clone()).collect()
    }
}

impl fmt::Display for Detail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.client;
        match &self.action {
            Action::Reply { asked, answer } if asked.is_empty() => write!(f, "{name} ← reply: {answer}"),
            Action::Reply { asked, answer } => write!(f, "{name} ← reply: {asked} → {answer}"),
            Action::Event { path, kind } => write!(f, "{name} ← event: {path} {}", event(*kind)),
            Action::Connection(state) => write!(f, "{name} ← connection: {state:?}"),
            Action::Request { server: LEADER, request } => write!(f, "{name} → {request}"),
            Action::Request { server, request } => write!(f, "{name} → follower {server}: {request}"),
            Action::Work(label) => write!(f, "{name}: {label} is done"),
            Action::Choice(value) => write!(f, "{name}: chooses {value}"),
            Action::Timer(0) => write!(f, "{name}: timer runs out"),
            Action::Timer(nth) => write!(f, "{name}: timer {} runs out", nth + 1),
            Action::Pause => write!(f, "{name}: pauses for two minutes"),
            Action::Interrupt(0) => write!(f, "{name}: is interrupted"),
            Action::Interrupt(nth) => write!(f, "{name}: is interrupted ({})", nth + 1),
            Action::Reconnect { server, failed } => {
                let server = server.map_or("the server".into(), server_name);
                write!(f, "{name}: reaches {server} again")?;
                match &failed[..] {
                    [] => Ok(()),
                    failed => write!(f, " at the second attempt; the first fails, and with it: {}", failed.join(", ")),
                }
            }
            Action::AskAndLeave { server } => {
                write!(f, "{name}: asks {} for its session and goes away before the answer", server_name(*server))
            }
            Action::GiveUp => write!(f, "{name}: gives its session up by its own clock"),
            Action::Write { path, token, taken } => {
                let word = if *taken { "taken" } else { "refused" };
                write!(f, "{name} → resource: write as {path} with {token}: {word}")
            }
            Action::Receipt { token, taken } => {
                write!(f, "{name} ← resource: the write with {token} was {}", if *taken { "taken" } else { "refused" })
            }
            Action::Notice => write!(f, "{name} ← the session is expired"),
            Action::Disconnect { unserved, undelivered } => {
                write!(f, "{name}: connection breaks")?;
                if !unserved.is_empty() {
                    write!(f, "; lost before the server took it: {}", unserved.join(", "))?;
                }
                if !undelivered.is_empty() {
                    write!(f, "; lost on the way back: {}", undelivered.join(", "))?;
                }
                Ok(())
            }
            Action::Crash => write!(f, "{name}: process dies"),
            Action::Restart => write!(f, "{name}: process starts again with a new session"),
            Action::Expire { session, by_deposed_leader: true, .. } => {
                write!(f, "follower 1, which thinks that it is the leader: session {session} of {name} is over")
            }
            Action::Expire { session, at_once: true, .. } => {
                write!(f, "server: session {session} of {name} expires, its nodes go")
            }
            Action::Expire { session, .. } => {
                write!(f, "server: session {session} of {name} is expired, its nodes are still there")
            }
            Action::End { session } => {
                write!(f, "server: the end of session {session} of {name} is applied, its nodes go")
            }
            Action::Call { call, late, outcome } => {
                let late = if *late { "(late) " } else { "" };
                write!(f, "{name} → {late}{call}: {}", outcome.as_deref().unwrap_or("one step"))
            }
            Action::Answer { call, answer } => write!(f, "{name} ← answer to {call}: {answer}"),
            Action::NoAnswer { call, why } => {
                let why = match why {
                    Unanswered::Done => "it was done, the answer is lost",
                    Unanswered::Lost => "the call is lost",
                    Unanswered::Late => "the call may still arrive",
                };
                write!(f, "{name}: no answer to {call}; {why}")
            }
            Action::Duplicate { call } => write!(f, "{name}: {call} is on its way twice"),
            Action::Ring { nodes } => write!(f, "{name}: learns that the table consists of {}", nodes_text(nodes)),
            Action::Store(what) => f.write_str(what),
            Action::Accept { follower: LEADER, what } => write!(f, "server ← {what}, whose connection is gone"),
            Action::Accept { follower, what } => write!(f, "leader ← follower {follower}: {what}"),
            Action::Commit { follower, what } => write!(f, "follower {follower}: applies {what}"),
            Action::Elect { alone, losers } => {
                let who = if *alone { "server: restarts" } else { "servers: a new leader is elected" };
                write!(f, "{who}; every connection breaks, every session gets a fresh time-out{}", lost(losers))
            }
            Action::Resync { follower, losers } => {
                write!(f, "follower {follower}: falls out and synchronises with the leader{}", lost(losers))
            }
            Action::Sweep { path } => write!(f, "server: the empty container {path} is swept away"),
        }?;
        f.write_str(self.way())?;
        f.write_str(if self.unpolled { UNPOLLED } else { "" })
    }
}

impl Detail {
    /// Whether the step leaves its call [at a lock](overtake_stores::server::Server::is_at_lock).
    #[doc(hidden)]
    pub fn is_at_lock(&self) -> bool {
        matches!((&self.action, self.order), (Action::Call { .. }, AT_LOCK..))
    }

    /// Describes the step's unusual variant, if any, as the end of a sentence.
    pub fn way(&self) -> &'static str {
        match (&self.action, self.order) {
            (_, 0) => "",
            (Action::Write { .. }, _) => "; the answer is delayed",
            (Action::Call { .. }, AT_LOCK) => "; up to where it takes or releases a lock",
            (Action::Call { .. }, AT_LOCK..) => "; ids in descending order, up to where it takes or releases a lock",
            (Action::Call { .. }, _) => "; ids or members in descending order",
            (_, 1) => "; the last node first",
            (_, 2) => "; the second node first",
            _ => "; the third node first",
        }
    }
}

fn lost(losers: &[String]) -> String {
    match losers {
        [] => String::new(),
        losers => format!("; what was on its way to {} is lost", losers.join(" and ")),
    }
}

fn nodes_text(nodes: &[u8]) -> String {
    let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    match nodes.split_last() {
        Some((last, [])) => format!("node {last}"),
        Some((last, others)) => format!("nodes {} and {last}", others.join(", ")),
        None => "no node".into(),
    }
}

/// Returns the display name of a ZooKeeper server.
pub fn server_name(server: u8) -> String {
    match server {
        LEADER => "the leader".into(),
        follower => format!("follower {follower}"),
    }
}

pub(super) fn session_text(session: OwnerId) -> String {
    format!("{}.{}", slot_of(session) + 1, session % PER_CLIENT)
}

/// What an answer is about, so that `[n-0]` says of which node. Without the details in brackets.
fn subject(request: &Request) -> String {
    let text = match request {
        Request::Write(write) | Request::Create2(write) => write.to_string(),
        Request::Multi(_) => String::new(),
        other => other.to_string(),
    };
    text.split(" (").next().unwrap_or_default().to_owned()
}

impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Frame::Reply(reply) => match &reply.result {
                Ok(response) => write!(f, "{response}"),
                Err(failure) => write!(f, "{}", failure.error),
            },
            Frame::Event(kind, path) => write!(f, "event: {} {}", path.short(), event(*kind)),
            Frame::Session(state) => write!(f, "connection: {state:?}"),
        }
    }
}

fn event(kind: EventKind) -> &'static str {
    match kind {
        EventKind::Created => "created",
        EventKind::Deleted => "deleted",
        EventKind::DataChanged => "data changed",
        EventKind::ChildrenChanged => "children changed",
    }
}
