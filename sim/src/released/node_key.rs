//! The state of a program.

use std::fmt;

use overtake_stores::Call;
use smallvec::SmallVec;

use super::{Obs, OpView};
use crate::client::observation::Operation;
use crate::client::output::SharedOutput;
use crate::names::{Id, OwnerId, Text, VisitIds};
use crate::runner::snapshot::Image;
use crate::runner::state::{Mark, Outcome, ProgramState, Unpolled};

/// The identity of a node: a client's observable state, and everything that its future behaviour can depend on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NodeKey {
    /// The index of the program.
    pub program: u16,
    /// The client's slot where owners are literal, else 0.
    pub slot: u16,
    /// The index of the session that the client started with.
    pub born: u8,
    /// The heap snapshot.
    memory: Option<Box<Image>>,
    /// The client's observations, if there is no snapshot.
    pub history: Vec<Obs>,
    /// The pending operations, in creation order.
    pub ops: Vec<OpView>,
    /// Marks, by name.
    pub marks: SmallVec<[Mark; 2]>,
    /// The outcome, once there is one.
    pub outcome: Option<Outcome>,
    /// Whether all tasks except background tasks have finished.
    pub idle: bool,
    /// Whether all tasks have finished.
    pub ended: bool,
    /// The session that the client library has, 0 for none.
    pub session: OwnerId,
    /// Whether the session has ended, so that the library fails requests locally with `SessionExpired`.
    pub dead: bool,
    /// Unique ids drawn so far.
    pub drawn: u8,
    /// Requests since the last event or change of marks, if they are counted.
    pub since: u8,
    /// The latest version of the hash ring that the client knows.
    pub ring: u16,
    /// Tasks are woken, and not yet polled.
    pub unpolled: Unpolled,
    output: SharedOutput,
}

impl NodeKey {
    /// The value of a mark; `None` when it is not set.
    pub fn mark(&self, name: &str) -> Option<Option<Text>> {
        self.marks.iter().find(|m| m.0 == name).map(|m| m.1)
    }

    /// The store calls in flight, oldest first, each with its index and whether its future was dropped.
    pub fn calls(&self) -> impl Iterator<Item = (u8, &Call, bool)> {
        self.ops.iter().enumerate().filter_map(|(pos, op)| match op {
            OpView::Call(call, dropped) => Some((pos as u8, call, *dropped)),
            _ => None,
        })
    }

    /// The index of the oldest request in flight.
    pub fn first_request(&self) -> Option<u8> {
        let at = self.ops.iter().position(|op| matches!(op, OpView::Request(..)));
        at.map(|i| i as u8)
    }
}

/// The local operations, which the world can complete without a server, with their indices.
pub fn local_ops(key: &NodeKey) -> impl Iterator<Item = (u8, &OpView)> {
    key.ops.iter().enumerate().filter(|(_, op)| Operation::from(*op).is_local()).map(|(at, op)| (at as u8, op))
}

impl ProgramState {
    pub(super) fn released(&self) -> &NodeKey {
        self.view.get(|| self.into())
    }
}

impl From<&ProgramState> for NodeKey {
    fn from(state: &ProgramState) -> Self {
        Self {
            program: state.program,
            slot: state.slot,
            born: state.born,
            memory: state.memory.clone(),
            history: state.history.iter().map(Into::into).collect(),
            ops: state.ops.iter().map(Into::into).collect(),
            marks: state.marks.clone(),
            outcome: state.outcome.clone(),
            idle: state.idle,
            ended: state.ended,
            session: state.session,
            dead: state.dead,
            drawn: state.drawn,
            since: state.since,
            ring: state.ring,
            unpolled: state.unpolled,
            output: state.output.clone(),
        }
    }
}

impl From<&NodeKey> for ProgramState {
    fn from(state: &NodeKey) -> Self {
        Self {
            program: state.program,
            slot: state.slot,
            born: state.born,
            memory: state.memory.clone(),
            history: state.history.iter().map(Into::into).collect(),
            ops: state.ops.iter().map(Into::into).collect(),
            marks: state.marks.clone(),
            outcome: state.outcome.clone(),
            idle: state.idle,
            ended: state.ended,
            session: state.session,
            dead: state.dead,
            drawn: state.drawn,
            since: state.since,
            ring: state.ring,
            unpolled: state.unpolled,
            output: state.output.clone(),
            further: Default::default(),
            view: Default::default(),
        }
    }
}

impl VisitIds for NodeKey {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let mut value = ProgramState::from(&*self);
        value.names(visit);
        *self = Self::from(&value);
    }
}

/// The observable state, in a compact form.
impl fmt::Display for NodeKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        ProgramState::from(self).fmt(f)
    }
}
