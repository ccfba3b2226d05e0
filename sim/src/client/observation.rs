//! What a client observes, and the operations that it has pending.

use std::fmt;

use overtake_recipes::{EventKind, SessionState, StoreError, ZkError};
use smallvec::SmallVec;

use crate::fenced_write::Effect;
use crate::names::{Id, Text, VisitIds};
use crate::zookeeper::{Request, Response, WatchTable};
use overtake_stores::server::{AnyReply, AnyRequest};

/// An input to a client. Indices refer to the pending operations of its current node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Observation {
    /// The reply to the request at this index, or `None` if the client has cancelled it.
    Reply(u8, Option<Result<Response, ZkError>>),
    /// An event for the watches at these indices, with its path if that differs from the watch's.
    Event(SmallVec<[u8; 2]>, EventKind, Option<Text>),
    /// A change of the first connection's state. Its watches receive it, and its pending requests fail on a loss.
    Session(SessionState),
    /// The timer, work step or interrupt at this index completes.
    Fire(u8),
    /// The choice at this index returns the value.
    Choice(u8, u8),
    /// The resource accepts or rejects the write at this index.
    Written(u8, bool),
    /// A store's reply to the call at this index, or `None` if the client has cancelled it.
    Answer(u8, Option<Result<AnyReply, StoreError>>),
    /// The client learns a new version of the hash ring.
    Ring(u16),
    /// An observation that wakes tasks, which are not polled until the next one arrives.
    Unpolled(Box<Observation>),
    /// Like [`Session`](Self::Session), for the further connection with this index.
    FurtherSession(u8, SessionState),
}

/// An event that a watch has received and the client has not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Unread {
    /// A znode event, with its path if that differs from the watch's.
    Node(EventKind, Option<Text>),
    /// A change of the connection.
    Session(SessionState),
}

/// The duration that marks a timer without effect. The world never fires it.
pub const IDLE_TIMER: u64 = u64::MAX;

/// A pending operation of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// A request in flight, and whether the client has dropped its future.
    Request(Request, bool),
    /// A result that the client has not read yet.
    Ready(Observation),
    /// A one-shot or persistent watch. Without a table it receives only session events.
    Watch(Option<WatchTable>, Text, SmallVec<[Unread; 1]>),
    /// A timer, with its duration in nanoseconds. In an untimed world this is 0, and it may fire at any moment.
    Timer(u64),
    /// A local step, such as the work in a critical section.
    Work(&'static str),
    /// A nondeterministic choice among this many values.
    Choice(u8),
    /// A write in flight to the resource.
    Effect(Effect),
    /// A store call in flight, and whether the client has dropped its future.
    Call(AnyRequest, bool),
    /// A point at which the call may be interrupted.
    Interrupt,
}

impl Operation {
    /// Whether the world can complete it without a server.
    pub(crate) fn is_local(&self) -> bool {
        match self {
            Self::Timer(nanos) => *nanos != IDLE_TIMER,
            other => matches!(other, Self::Work(_) | Self::Choice(_) | Self::Effect(_) | Self::Interrupt),
        }
    }
}

impl Observation {
    /// The observation as a noun phrase, for diagnostics.
    pub(crate) fn describe(&self) -> String {
        match self {
            Observation::Reply(_, Some(Ok(reply))) => format!("the reply `{reply}`"),
            Observation::Answer(_, Some(Ok(reply))) => format!("the reply `{reply}`"),
            Observation::Reply(_, Some(Err(error))) => format!("the error `{error}`"),
            Observation::Answer(_, Some(Err(error))) => format!("the error `{error}`"),
            Observation::Reply(_, None) | Observation::Answer(_, None) => "the reply to a cancelled request".into(),
            Observation::Event(..) | Observation::Choice(..) => format!("the {self}"),
            Observation::Session(state) | Observation::FurtherSession(_, state) => {
                format!("the session event {state:?}")
            }
            Observation::Fire(_) => "the end of a timer, a pause or a `work` step".into(),
            Observation::Written(_, true) => "an accepted write".into(),
            Observation::Written(_, false) => "a rejected write".into(),
            Observation::Ring(_) => "a change of the hash ring".into(),
            Observation::Unpolled(obs) => obs.describe(),
        }
    }

    /// The indices of the operations that the observation concerns.
    pub(crate) fn places(&self) -> &[u8] {
        match self {
            Observation::Reply(at, _)
            | Observation::Answer(at, _)
            | Observation::Fire(at)
            | Observation::Choice(at, _)
            | Observation::Written(at, _) => std::slice::from_ref(at),
            Observation::Event(places, ..) => places,
            Observation::Session(_) | Observation::FurtherSession(..) | Observation::Ring(_) => &[],
            Observation::Unpolled(obs) => obs.places(),
        }
    }

    /// Maps the operation indices, or returns `None` if one has no image.
    pub(crate) fn moved(mut self, to: impl Fn(u8) -> Option<u8>) -> Option<Self> {
        match &mut self {
            Observation::Reply(at, _)
            | Observation::Answer(at, _)
            | Observation::Fire(at)
            | Observation::Choice(at, _)
            | Observation::Written(at, _) => {
                *at = to(*at)?;
            }
            Observation::Event(places, ..) => *places = places.iter().map(|at| to(*at)).collect::<Option<_>>()?,
            Observation::Session(_)
            | Observation::FurtherSession(..)
            | Observation::Ring(_)
            | Observation::Unpolled(_) => {}
        }
        Some(self)
    }
}

impl VisitIds for Observation {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Observation::Unpolled(obs) => obs.names(visit),
            Observation::Reply(_, Some(Ok(response))) => response.names(visit),
            Observation::Event(_, _, path) => path.names(visit),
            Observation::Answer(_, Some(Ok(answer))) => answer.names(visit),
            _ => {}
        }
    }
}

impl VisitIds for Operation {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Operation::Request(request, _) => request.names(visit),
            Operation::Ready(obs) => obs.names(visit),
            Operation::Watch(_, path, unread) => {
                path.names(visit);
                for event in unread {
                    if let Unread::Node(_, path) = event {
                        path.names(visit);
                    }
                }
            }
            Operation::Effect(effect) => effect.names(visit),
            Operation::Call(call, _) => call.names(visit),
            Operation::Timer(_) | Operation::Work(_) | Operation::Choice(_) | Operation::Interrupt => {}
        }
    }
}

/// The short form, for messages and step names.
impl fmt::Display for Observation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Observation::Reply(_, None) => write!(f, "an answer nobody waits for"),
            Observation::Reply(_, Some(Ok(response))) => write!(f, "reply {response}"),
            Observation::Reply(_, Some(Err(error))) => write!(f, "reply {error}"),
            Observation::Event(_, kind, Some(path)) => write!(f, "event {kind:?} {}", path.short()),
            Observation::Event(_, kind, None) => write!(f, "event {kind:?}"),
            Observation::Session(state) | Observation::FurtherSession(_, state) => write!(f, "{state:?}"),
            Observation::Fire(_) => write!(f, "the end of a wait of its own"),
            Observation::Choice(_, value) => write!(f, "choice {value}"),
            Observation::Answer(_, None) => write!(f, "an answer nobody waits for"),
            Observation::Answer(_, Some(Ok(answer))) => write!(f, "answer {answer}"),
            Observation::Answer(_, Some(Err(error))) => write!(f, "answer: {error}"),
            Observation::Ring(version) => write!(f, "news of ring {version}"),
            Observation::Unpolled(obs) => write!(f, "{obs} (not yet polled)"),
            Observation::Written(_, true) => write!(f, "the resource took the write"),
            Observation::Written(_, false) => write!(f, "the resource refused the write"),
        }
    }
}
