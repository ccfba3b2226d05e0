//! The description of a step, and the line that it prints in a trace. Stored traces are matched by this text.
//!
//! `step_details.rs` builds a description from a state. Explanations build their own sentences from it.

use std::fmt;

use overtake_recipes::{EventKind, SessionState};

use super::Frame;
use crate::names::{OwnerId, PER_CLIENT, slot_of};
use crate::zookeeper::ensemble::LEADER;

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
pub(super) const AT_LOCK: u8 = 0x80;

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
