//! The state of a quiescent client, as a runner reports it.

use std::fmt;
use std::hash::{Hash, Hasher};

use smallvec::SmallVec;

use super::snapshot::{Image, Value};
use crate::client::connection::FurtherConnections;
use crate::client::observation::{Observation, Operation};
use crate::client::output::{Output, SharedOutput};
use crate::names::{Id, OwnerId, Text, VisitIds};
use crate::released::{Cached, NodeKey};
use crate::zookeeper::Request;
use overtake_stores::server::AnyRequest;

/// A fact that a client exposes to properties, such as `("holds", Some("/lock/n-0000000003"))`.
pub type Mark = (&'static str, Option<Text>);

/// How a program ended.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// It returned.
    Finished,
    /// It returned an error.
    Failed(String),
    /// It panicked.
    Panicked(String),
}

/// The identity of a node: a client's observable state, and everything that its future behaviour can depend on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ProgramState {
    /// The index of the program.
    pub program: u16,
    /// The client's slot where owners are literal, else 0.
    pub slot: u16,
    /// The index of the session that the client started with.
    pub born: u8,
    /// The heap snapshot.
    pub(crate) memory: Option<Box<Image>>,
    /// The client's observations, if there is no snapshot.
    pub history: Vec<Observation>,
    /// The pending operations, in creation order.
    pub ops: Vec<Operation>,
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
    pub(crate) output: SharedOutput,
    pub(crate) further: FurtherConnections,
    pub(crate) view: Cached<NodeKey>,
}

/// Whether tasks are woken, and not yet polled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unpolled(pub bool);

/// Hashes break ties between counterexamples of equal length. The usual value hashes nothing, so it does not affect
/// that choice.
impl Hash for Unpolled {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if self.0 {
            state.write_u8(1);
        }
    }
}

impl ProgramState {
    /// The state of a client that has no task, session or outcome.
    pub(crate) fn exited(program: u16) -> Self {
        Self {
            program,
            slot: 0,
            born: 0,
            memory: None,
            history: Vec::new(),
            ops: Vec::new(),
            marks: SmallVec::new(),
            outcome: None,
            idle: true,
            ended: true,
            session: 0,
            dead: false,
            drawn: 0,
            since: 0,
            ring: 0,
            unpolled: Unpolled(false),
            output: SharedOutput::default(),
            further: FurtherConnections::default(),
            view: Cached::default(),
        }
    }

    /// What the client does in this state, as the predicate of a sentence.
    pub(crate) fn describe(&self) -> String {
        let ops = self.ops.iter().filter_map(|op| match op {
            Operation::Request(request, _) => Some(format!("sends `{request}`")),
            Operation::Call(call, _) => Some(format!("sends `{call}`")),
            Operation::Ready(obs) => Some(format!("has not read {}", obs.describe())),
            Operation::Watch(None, ..) => Some("watches its session".into()),
            Operation::Watch(_, path, _) => Some(format!("watches {}", path.short())),
            Operation::Timer(_) => Some("waits for a timer".into()),
            Operation::Work(label) => Some(format!("runs `work({label:?})`")),
            Operation::Choice(n) => Some(format!("runs `choose({n})`")),
            Operation::Effect(effect) => Some(format!("writes as {} with {}", effect.path.short(), effect.token)),
            Operation::Interrupt => None,
        });
        let marks = self.marks.iter().map(|(name, value)| match value {
            Some(value) => format!("has the mark {name:?} = {value:?}"),
            None => format!("has the mark {name:?}"),
        });
        let outcome = self.outcome.iter().map(|outcome| match outcome {
            Outcome::Finished => "returns".into(),
            Outcome::Failed(why) => format!("returns the error {why:?}"),
            Outcome::Panicked(why) => format!("panics with {why:?}"),
        });
        let results = self.output().results.iter().map(|result| format!("has declared the result {result:?}"));
        let effects = self.output().effects.iter().map(|effect| format!("has declared the effect {effect:?}"));
        let parts: Vec<String> = ops.chain(marks).chain(results).chain(effects).chain(outcome).collect();
        if parts.is_empty() { "waits forever".into() } else { parts.join(" and ") }
    }

    /// The observable state: the key without its snapshot and history.
    pub(crate) fn seen(&self) -> Self {
        Self {
            memory: None,
            history: Vec::new(),
            ops: self.ops.clone(),
            marks: self.marks.clone(),
            outcome: self.outcome.clone(),
            output: self.output.clone(),
            further: self.further.clone(),
            view: Cached::default(),
            ..*self
        }
    }

    /// What the client has told its caller.
    #[doc(hidden)]
    pub fn output(&self) -> &Output {
        self.output.get()
    }

    /// The value of a mark; `None` when it is not set.
    pub fn mark(&self, name: &str) -> Option<Option<Text>> {
        self.marks.iter().find(|m| m.0 == name).map(|m| m.1)
    }

    /// The store calls in flight, oldest first, each with its index and whether its future was dropped.
    pub fn calls(&self) -> impl Iterator<Item = (u8, &AnyRequest, bool)> {
        self.ops.iter().enumerate().filter_map(|(pos, op)| match op {
            Operation::Call(call, dropped) => Some((pos as u8, call, *dropped)),
            _ => None,
        })
    }

    /// How many connections to ZooKeeper the client has had at once. Every client counts as having one.
    #[doc(hidden)]
    pub fn connections(&self) -> usize {
        1 + self.further.count()
    }

    /// The pending operations that do not belong to another connection to ZooKeeper, with their indices.
    pub(crate) fn operations_on(&self, connection: u8) -> impl Iterator<Item = (u8, &Operation)> {
        let ops = self.ops.iter().enumerate();
        ops.filter(move |(at, _)| self.further.of_operation(*at) == connection).map(|(at, op)| (at as u8, op))
    }

    /// The oldest request in flight on a connection, with its index and whether its future was dropped.
    pub(crate) fn first_request(&self, connection: u8) -> Option<(u8, &Request, bool)> {
        self.operations_on(connection).find_map(|(at, op)| match op {
            Operation::Request(request, dropped) => Some((at, request, *dropped)),
            _ => None,
        })
    }
}

impl VisitIds for Box<Image> {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        for (_, name) in &mut self.names {
            match name {
                Value::Seq(v) => visit(Id::Sequence(v)),
                Value::Zxid(v) => visit(Id::Zxid(v)),
                Value::OwnerId(w) => visit(Id::Owner(w)),
            }
        }
    }
}

impl VisitIds for ProgramState {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.history.names(visit);
        self.memory.names(visit);
        self.ops.names(visit);
        for (_, value) in &mut self.marks {
            value.names(visit);
        }
        self.output.names(visit);
        if self.session != 0 {
            visit(Id::Owner(&mut self.session));
        }
    }
}

/// The observable state, in a compact form.
impl fmt::Display for ProgramState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[")?;
        for (i, op) in self.ops.iter().enumerate() {
            let comma = if i == 0 { "" } else { ", " };
            match op {
                Operation::Request(request, false) => write!(f, "{comma}{request}")?,
                Operation::Request(request, true) => write!(f, "{comma}dropped {request}")?,
                Operation::Ready(obs) => write!(f, "{comma}unread {obs}")?,
                Operation::Watch(_, path, _) => write!(f, "{comma}watch {}", path.short())?,
                Operation::Timer(_) => write!(f, "{comma}timer")?,
                Operation::Work(label) => write!(f, "{comma}{label}")?,
                Operation::Choice(n) => write!(f, "{comma}choice of {n}")?,
                Operation::Effect(effect) => {
                    write!(f, "{comma}write as {} with {}", effect.path.short(), effect.token)?
                }
                Operation::Call(call, false) => write!(f, "{comma}{call}")?,
                Operation::Call(call, true) => write!(f, "{comma}dropped {call}")?,
                Operation::Interrupt => write!(f, "{comma}interruptible")?,
            }
        }
        write!(f, "]")?;
        for (name, value) in &self.marks {
            match value {
                Some(value) => write!(f, " {name} {}", value.short())?,
                None => write!(f, " {name}")?,
            }
        }
        match &self.outcome {
            Some(Outcome::Finished) => write!(f, " finished"),
            Some(Outcome::Failed(why)) => write!(f, " failed ({why})"),
            Some(Outcome::Panicked(why)) => write!(f, " panicked ({why})"),
            None => Ok(()),
        }
    }
}
