//! What a client observes, and the operations that it has pending.

use std::fmt;

use overtake_recipes::{EventKind, SessionState, StoreError, ZkError};
use smallvec::SmallVec;

use crate::base::fenced_write::Effect;
use crate::names::{Id, Text, VisitIds};
use crate::stores::{Answer, Call};
use crate::zookeeper::{Request, Response, WatchTable};

/// One thing that a program observes. Positions count the operations of the node it is in.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Obs {
    /// The answer to the request at the position; `None` when the program no longer waits for it.
    Reply(u8, Option<Result<Response, ZkError>>),
    /// A watch event for the watches at the positions. The path is given where it is not the watch's own.
    Event(SmallVec<[u8; 2]>, EventKind, Option<Text>),
    /// The connection changed; goes to every watch, and fails the open requests where it must.
    Session(SessionState),
    /// The timer, the piece of work or the interrupt at the position is over.
    Fire(u8),
    /// The choice at the position came out so.
    Choice(u8, u8),
    /// The resource has taken the write at the position, or refused it.
    Written(u8, bool),
    /// The answer of a store to the call at the position; `None` when the program no longer waits for it.
    Answer(u8, Option<Result<Answer, StoreError>>),
    /// The client has learnt which nodes the hash table has.
    Ring(u16),
    /// This has come, and wakes tasks; but none of them is polled before more has come.
    Unpolled(Box<Obs>),
}

/// What a watch has been told and its program has not yet read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Unread {
    /// A node event; the path where it is not the watch's own.
    Node(EventKind, Option<Text>),
    /// A change of the connection.
    Session(SessionState),
}

/// Stands for the duration of a timer that never has an effect: the world does not let it run out.
pub const IDLE_TIMER: u64 = u64::MAX;

/// An operation of a program that is not over.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum OpView {
    /// A request without an answer. `true`: the program has dropped the call, the request is out all the same.
    Request(Request, bool),
    /// An answer that the program has not looked at yet.
    Ready(Obs),
    /// A watch, one-shot or lasting; without a table it only hears of the connection.
    Watch(Option<WatchTable>, Text, SmallVec<[Unread; 1]>),
    /// A timer, with its nanoseconds in a timed world (0 elsewhere: it may run out at any moment).
    Timer(u64),
    /// A step of the program's own, such as the work inside a critical section.
    Work(&'static str),
    /// A free choice among so many.
    Choice(u8),
    /// A write on its way to the resource.
    Effect(Effect),
    /// A call to a store without an answer. `true`: the program has dropped it, it is out all the same.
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

    /// The operations that it is about.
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

    /// The same about operations at other places; `None` where one of them is nowhere.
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

/// Short, for messages and for step names.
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
