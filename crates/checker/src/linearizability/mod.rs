//! Checks recorded histories for linearizability.
//!
//! A history is *linearizable* if every call can be given an instant between its start and its return such that a
//! sequential object would have given the same replies (Herlihy and Wing, 1990). A call without a reply may take effect
//! at any later time, or never. Keys are checked independently. The book's page "Linearizability" has the format.
//!
//! ```
//! use overtake_checker::linearizability::{MAX_CONFIGURATIONS, Model, check_text};
//!
//! let stale_read = "a call write 1\na return ok\nb call read\nb return nil";
//! let verdict = check_text(stale_read, Model::Register, MAX_CONFIGURATIONS).unwrap();
//! assert_eq!(verdict.violation().unwrap().line, 4);
//! ```

mod argument;
mod calls;
mod counter;
mod document;
mod history;
mod json;
mod redis;
mod register;
mod search;
mod set;
mod spec;

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

use overtake_recipes::StoreError;
use overtake_sim::stores::server::Kind;
use overtake_sim::stores::{self, RecordedCall};
use overtake_sim::world::{View, World};

pub use argument::Argument;
use calls::{check_documents, check_keys};
use history::{Event, History};
use register::Register;
use spec::Parse;

/// The sequential object that a history is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// Read, write, compare and set by value.
    Register,
    /// A register whose value has a version, and may be absent.
    Cas,
    /// A number that supports addition.
    Counter,
    /// A set of words.
    Set,
    /// Registers with versions, by key.
    Kv,
}

impl Model {
    /// All models.
    pub const ALL: [Self; 5] = [Self::Register, Self::Cas, Self::Counter, Self::Set, Self::Kv];

    /// The name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::Cas => "cas",
            Self::Counter => "counter",
            Self::Set => "set",
            Self::Kv => "kv",
        }
    }
}

impl std::str::FromStr for Model {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let names = || Self::ALL.map(Self::name).join(", ");
        let found = Self::ALL.into_iter().find(|model| model.name() == text);
        found.ok_or_else(|| format!("unknown model {text:?}; expected one of {}", names()))
    }
}

/// Whether a history is linearizable.
#[derive(Clone, Debug)]
pub enum Outcome {
    /// The history is linearizable.
    Holds,
    /// The history is not linearizable.
    Violated(Box<Argument>),
    /// The search reached its limit of configurations.
    Undecided,
}

/// The outcome of a check, with statistics.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Verdict {
    /// The model that the history was checked against.
    pub model: Model,
    /// The number of calls, excluding those that failed without effect.
    pub operations: usize,
    /// The number of calls without a reply.
    pub unanswered: usize,
    /// The number of independently checked keys.
    pub objects: usize,
    /// Configurations that were tried.
    pub configurations: usize,
    /// The outcome.
    pub outcome: Outcome,
}

impl Verdict {
    /// Whether the history was shown to be linearizable.
    pub fn holds(&self) -> bool {
        matches!(self.outcome, Outcome::Holds)
    }

    /// The explanation, if the history is not linearizable.
    pub fn violation(&self) -> Option<&Argument> {
        if let Outcome::Violated(argument) = &self.outcome { Some(argument) } else { None }
    }
}

/// The default search limit for each object.
pub const MAX_CONFIGURATIONS: usize = crate::plan::bounds::MAX_CONFIGURATIONS.declared();

/// Checks the history in a file, trying at most `limit` configurations for each object.
///
/// # Errors
/// If the file is unreadable or malformed. The message names the line.
pub fn check_file(path: &Path, model: Model, limit: usize) -> Result<Verdict, String> {
    let text = std::fs::read_to_string(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    check_text(&text, model, limit).map_err(|error| match error.line {
        Some(line) => format!("{}, line {line}: {}", path.display(), error.what),
        None => format!("{}: {}", path.display(), error.what),
    })
}

/// A syntax error in a history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Malformed {
    /// The line, from 1.
    pub line: Option<usize>,
    /// The cause.
    pub what: String,
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            Some(line) => write!(f, "line {line}: {}", self.what),
            None => f.write_str(&self.what),
        }
    }
}

impl std::error::Error for Malformed {}

/// Checks a history, trying at most `limit` configurations for each object.
///
/// # Errors
/// If the history is malformed.
pub fn check_text(text: &str, model: Model, limit: usize) -> Result<Verdict, Malformed> {
    let events = history::read(text.trim_start_matches('\u{feff}'), model == Model::Kv)?;
    let mut verdict =
        Verdict { model, operations: 0, unanswered: 0, objects: 0, configurations: 0, outcome: Outcome::Holds };
    match model {
        Model::Register => verdict.add(&Register::by_value(), &events, None, limit)?,
        Model::Cas => verdict.add(&Register::with_versions(), &events, None, limit)?,
        Model::Counter => verdict.add(&counter::Counter, &events, None, limit)?,
        Model::Set => verdict.add(&set::Set, &events, None, limit)?,
        Model::Kv => {
            let mut by_key: BTreeMap<&str, Vec<Event>> = BTreeMap::new();
            for event in &events {
                let key = event.key.as_deref().expect("events of several keys have one");
                by_key.entry(key).or_default().push(event.clone());
            }
            for (key, events) in by_key {
                verdict.add(&Register::with_versions(), &events, Some(key), limit)?;
            }
        }
    }
    Ok(verdict)
}

impl Verdict {
    /// Checks one more object, keeping the earliest violation.
    fn add<S: Parse>(&mut self, spec: &S, events: &[Event], key: Option<&str>, limit: usize) -> Result<(), Malformed> {
        let history = History::new(spec, events)?;
        let found = argument::check(spec, &history, key, limit);
        self.operations += history.operations.len();
        self.unanswered += history.unanswered();
        self.objects += 1;
        self.configurations += found.configurations;
        let rank = |outcome: &Outcome| match outcome {
            Outcome::Violated(argument) => (0, argument.line),
            Outcome::Undecided => (1, 0),
            Outcome::Holds => (2, 0),
        };
        if rank(&found.outcome) < rank(&self.outcome) {
            self.outcome = found.outcome;
        }
        Ok(())
    }
}

/// Explains why the calls that led to this state are not linearizable, or returns `None` if they are.
///
/// # Panics
/// If the calling property does not require [`RecordedCalls`](crate::property::Requirement::RecordedCalls), or a call
/// is not supported.
pub fn check_calls(view: &View<'_>) -> Option<Argument> {
    let calls = view.recorded_calls().expect("the property needs .requires(Requirement::RecordedCalls)");
    let reached_the_store = |call: &&RecordedCall| !matches!(call.reply, Some((_, Err(StoreError::Unavailable))));
    let served: Vec<_> = calls.iter().filter(reached_the_store).collect();
    check_keys(view, &served).or_else(|| check_documents(view, &served)).or_else(|| redis::check(view, &calls))
}

/// Whether [`check_calls`] judges the calls to this kind of server.
pub(crate) fn has_spec(kind: &Kind) -> bool {
    [&stores::memcached::KIND, &stores::mongodb::KIND, &stores::redis::KIND].contains(&kind)
}

/// What [`check_calls`] leaves out in this world, if it records calls.
pub(crate) fn unchecked_replies(world: &World) -> impl Iterator<Item = &'static str> {
    let records_calls = world.config().records_calls();
    let by_kind = [
        (&stores::mongodb::KIND, "reads of documents that name no `_id`"),
        (&stores::redis::KIND, "published messages, and replies that depend on the clock, a replica or a connection"),
    ];
    let is_recorded = move |kind| records_calls && world.config().stores.get(kind).is_some();
    by_kind.into_iter().filter(move |(kind, _)| is_recorded(kind)).map(|(_, replies)| replies)
}
