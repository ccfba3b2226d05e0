//! A client's inputs and pending operations.

use std::fmt;

use overtake_recipes::{EventKind, SessionState, StoreError, ZkError};
use overtake_stores::{Answer, Call};
use smallvec::SmallVec;

use crate::client::observation::{Observation, Operation, Unread};
use crate::fenced_write::Effect;
use crate::names::{Id, Text, VisitIds};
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

impl From<&Observation> for Obs {
    fn from(obs: &Observation) -> Self {
        match obs {
            Observation::Reply(at, reply) => Self::Reply(*at, reply.clone()),
            Observation::Event(places, kind, path) => Self::Event(places.clone(), *kind, *path),
            Observation::Session(state) | Observation::FurtherSession(_, state) => Self::Session(*state),
            Observation::Fire(at) => Self::Fire(*at),
            Observation::Choice(at, value) => Self::Choice(*at, *value),
            Observation::Written(at, is_accepted) => Self::Written(*at, *is_accepted),
            Observation::Answer(at, reply) => {
                Self::Answer(*at, reply.clone().map(|reply| reply.map(|it| Answer::lossy(&it))))
            }
            Observation::Ring(version) => Self::Ring(*version),
            Observation::Unpolled(obs) => Self::Unpolled(Box::new((&**obs).into())),
        }
    }
}

impl From<&Obs> for Observation {
    fn from(obs: &Obs) -> Self {
        match obs {
            Obs::Reply(at, reply) => Self::Reply(*at, reply.clone()),
            Obs::Event(places, kind, path) => Self::Event(places.clone(), *kind, *path),
            Obs::Session(state) => Self::Session(*state),
            Obs::Fire(at) => Self::Fire(*at),
            Obs::Choice(at, value) => Self::Choice(*at, *value),
            Obs::Written(at, is_accepted) => Self::Written(*at, *is_accepted),
            Obs::Answer(at, reply) => Self::Answer(*at, reply.clone().map(|reply| reply.map(|it| it.erased()))),
            Obs::Ring(version) => Self::Ring(*version),
            Obs::Unpolled(obs) => Self::Unpolled(Box::new((&**obs).into())),
        }
    }
}

impl From<&Operation> for OpView {
    fn from(op: &Operation) -> Self {
        match op {
            Operation::Request(request, is_dropped) => Self::Request(request.clone(), *is_dropped),
            Operation::Ready(obs) => Self::Ready(obs.into()),
            Operation::Watch(table, path, unread) => Self::Watch(*table, *path, unread.clone()),
            Operation::Timer(nanos) => Self::Timer(*nanos),
            Operation::Work(label) => Self::Work(label),
            Operation::Choice(values) => Self::Choice(*values),
            Operation::Effect(effect) => Self::Effect(*effect),
            Operation::Call(call, is_dropped) => Self::Call(Call::lossy(call), *is_dropped),
            Operation::Interrupt => Self::Interrupt,
        }
    }
}

impl From<&OpView> for Operation {
    fn from(op: &OpView) -> Self {
        match op {
            OpView::Request(request, is_dropped) => Self::Request(request.clone(), *is_dropped),
            OpView::Ready(obs) => Self::Ready(obs.into()),
            OpView::Watch(table, path, unread) => Self::Watch(*table, *path, unread.clone()),
            OpView::Timer(nanos) => Self::Timer(*nanos),
            OpView::Work(label) => Self::Work(label),
            OpView::Choice(values) => Self::Choice(*values),
            OpView::Effect(effect) => Self::Effect(*effect),
            OpView::Call(call, is_dropped) => Self::Call(call.erased(), *is_dropped),
            OpView::Interrupt => Self::Interrupt,
        }
    }
}

impl VisitIds for Obs {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut value = Observation::from(&*self);
        value.names(visit);
        *self = Self::from(&value);
    }
}

impl VisitIds for OpView {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut value = Operation::from(&*self);
        value.names(visit);
        *self = Self::from(&value);
    }
}

/// The short form, for messages and step names.
impl fmt::Display for Obs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Observation::from(self).fmt(f)
    }
}
