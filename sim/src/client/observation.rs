//! What a client observes, and the operations that it has pending.

use std::fmt;

use overtake_recipes::{EventKind, SessionState, StoreError, ZkError};
use smallvec::SmallVec;

use crate::fenced_write::Effect;
use crate::names::{Id, Text, VisitIds};
use crate::stores::{Answer, Call};
use crate::zookeeper::{Request, Response, WatchTable};

/// An input to a client. Indices refer to the pending operations of its current node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[doc(alias = "Observation")]
pub enum Obs {
    /// The reply to the request at this index, or `None` if the client has cancelled it.
    Reply(u8, Option<Result<Response, ZkError>>),
    /// An event for the watches at these indices, with its path if that differs from the watch's.
    Event(SmallVec<[u8; 2]>, EventKind, Option<Text>),
    /// A change of the connection state. Every watch receives it, and pending requests fail on a loss.
    Session(SessionState),
    /// The timer, work step or interrupt at this index completes.
    Fire(u8),
    /// The choice at this index returns the value.
    Choice(u8, u8),
    /// The resource accepts or rejects the write at this index.
    Written(u8, bool),
    /// A store's reply to the call at this index, or `None` if the client has cancelled it.
    Answer(u8, Option<Result<Answer, StoreError>>),
    /// The client learns a new version of the hash ring.
    Ring(u16),
    /// An observation that wakes tasks, which are not polled until the next one arrives.
    Unpolled(Box<Obs>),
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
pub enum OpView {
    /// A request in flight, and whether the client has dropped its future.
    Request(Request, bool),
    /// A result that the client has not read yet.
    Ready(Obs),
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
    Call(Call, bool),
    /// A point at which the call may be interrupted.
    Interrupt,
}

impl Obs {
    /// The observation as a noun phrase, for diagnostics.
    pub(crate) fn describe(&self) -> String {
        match self {
            Obs::Reply(_, Some(Ok(reply))) => format!("the reply `{reply}`"),
            Obs::Answer(_, Some(Ok(reply))) => format!("the reply `{reply}`"),
            Obs::Reply(_, Some(Err(error))) => format!("the error `{error}`"),
            Obs::Answer(_, Some(Err(error))) => format!("the error `{error}`"),
            Obs::Reply(_, None) | Obs::Answer(_, None) => "the reply to a cancelled request".into(),
            Obs::Event(..) | Obs::Choice(..) => format!("the {self}"),
            Obs::Session(state) => format!("the session event {state:?}"),
            Obs::Fire(_) => "the end of a timer, a pause or a `work` step".into(),
            Obs::Written(_, true) => "an accepted write".into(),
            Obs::Written(_, false) => "a rejected write".into(),
            Obs::Ring(_) => "a change of the hash ring".into(),
            Obs::Unpolled(obs) => obs.describe(),
        }
    }

    /// The indices of the operations that the observation concerns.
    pub(crate) fn places(&self) -> &[u8] {
        match self {
            Obs::Reply(at, _) | Obs::Answer(at, _) | Obs::Fire(at) | Obs::Choice(at, _) | Obs::Written(at, _) => {
                std::slice::from_ref(at)
            }
            Obs::Event(places, ..) => places,
            Obs::Session(_) | Obs::Ring(_) => &[],
            Obs::Unpolled(obs) => obs.places(),
        }
    }

    /// Maps the operation indices, or returns `None` if one has no image.
    pub(crate) fn moved(mut self, to: impl Fn(u8) -> Option<u8>) -> Option<Self> {
        match &mut self {
            Obs::Reply(at, _) | Obs::Answer(at, _) | Obs::Fire(at) | Obs::Choice(at, _) | Obs::Written(at, _) => {
                *at = to(*at)?;
            }
            Obs::Event(places, ..) => *places = places.iter().map(|at| to(*at)).collect::<Option<_>>()?,
            Obs::Session(_) | Obs::Ring(_) | Obs::Unpolled(_) => {}
        }
        Some(self)
    }
}

impl VisitIds for Obs {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Obs::Unpolled(obs) => obs.names(visit),
            Obs::Reply(_, Some(Ok(response))) => response.names(visit),
            Obs::Event(_, _, path) => path.names(visit),
            Obs::Answer(_, Some(Ok(answer))) => answer.names(visit),
            _ => {}
        }
    }
}

impl VisitIds for OpView {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            OpView::Request(request, _) => request.names(visit),
            OpView::Ready(obs) => obs.names(visit),
            OpView::Watch(_, path, unread) => {
                path.names(visit);
                for event in unread {
                    if let Unread::Node(_, path) = event {
                        path.names(visit);
                    }
                }
            }
            OpView::Effect(effect) => effect.names(visit),
            OpView::Call(call, _) => call.names(visit),
            OpView::Timer(_) | OpView::Work(_) | OpView::Choice(_) | OpView::Interrupt => {}
        }
    }
}

/// The short form, for messages and step names.
impl fmt::Display for Obs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obs::Reply(_, None) => write!(f, "an answer nobody waits for"),
            Obs::Reply(_, Some(Ok(response))) => write!(f, "reply {response}"),
            Obs::Reply(_, Some(Err(error))) => write!(f, "reply {error}"),
            Obs::Event(_, kind, Some(path)) => write!(f, "event {kind:?} {}", path.short()),
            Obs::Event(_, kind, None) => write!(f, "event {kind:?}"),
            Obs::Session(state) => write!(f, "{state:?}"),
            Obs::Fire(_) => write!(f, "the end of a wait of its own"),
            Obs::Choice(_, value) => write!(f, "choice {value}"),
            Obs::Answer(_, None) => write!(f, "an answer nobody waits for"),
            Obs::Answer(_, Some(Ok(answer))) => write!(f, "answer {answer}"),
            Obs::Answer(_, Some(Err(error))) => write!(f, "answer: {error}"),
            Obs::Ring(version) => write!(f, "news of ring {version}"),
            Obs::Unpolled(obs) => write!(f, "{obs} (not yet polled)"),
            Obs::Written(_, true) => write!(f, "the resource took the write"),
            Obs::Written(_, false) => write!(f, "the resource refused the write"),
        }
    }
}
