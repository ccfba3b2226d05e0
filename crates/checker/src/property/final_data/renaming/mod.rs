//! One renaming for all generated values: those of a serial order map one to one to new values of the run.
//!
//! Its origin makes a value a [`Variable`]: the world has named it, or it changes in a twin of the serial order that
//! has other random numbers or advanced sequences. That finds its copies anywhere: in a foreign key, inside a document,
//! in another server, or in a result.

mod bijection;
pub(super) mod order;
pub(super) mod server_ids;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) use bijection::Graph;
use overtake_sim::world::Sequence;
use overtake_sim::world::identified::{GeneratedId, mask_ids, replace_ids};

/// What has generated a value. Values are renamed within their source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Sequence(Sequence),
    /// A real server has drawn this UUID.
    ServerUuid,
    /// A client has generated this id, and the world has named it.
    ClientId,
    /// It depends on a client's random numbers.
    Chance,
    /// It depends on the time. Its copies are equal only if the clients are equally fast, so it is never bound.
    Time,
}

/// A generated value of a serial order, in a canonical spelling.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Variable {
    pub source: Source,
    pub value: String,
}

/// A partial injective map from variables to the values of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Renaming {
    /// `None` for a variable whose records the run lacks, as when they have expired.
    bound: BTreeMap<Variable, Option<String>>,
    /// The values that a free variable cannot have, because another has them or they are not new.
    taken: BTreeMap<Source, BTreeSet<String>>,
    /// Further values that a free variable cannot have, because the run has too few copies of them.
    too_rare: Option<Arc<BTreeMap<Variable, BTreeSet<String>>>>,
}

impl Renaming {
    /// Each occurrence of a variable matches any value of its source.
    pub fn free() -> &'static Self {
        static FREE: Renaming = Renaming { bound: BTreeMap::new(), taken: BTreeMap::new(), too_rare: None };
        &FREE
    }

    pub fn allows(&self, variable: &Variable, value: &str) -> bool {
        if let Some(bound) = self.bound.get(variable) {
            return bound.as_deref() == Some(value);
        }
        let too_rare = self.too_rare.as_ref().and_then(|all| all.get(variable));
        !self.taken.get(&variable.source).into_iter().chain(too_rare).any(|excluded| excluded.contains(value))
    }

    fn get(&self, variable: &Variable) -> Option<&str> {
        self.bound.get(variable)?.as_deref()
    }

    fn take(&mut self, source: Source, value: &str) {
        self.taken.entry(source).or_default().insert(value.into());
    }

    fn with(mut self, variable: &Variable, value: Option<&str>) -> Self {
        value.into_iter().for_each(|value| self.take(variable.source, value));
        self.bound.insert(variable.clone(), value.map(String::from));
        self
    }

    /// A text of the run for a message. Ids have names only if the difference may be which id stands where.
    pub fn shown_in_run(&self, text: &str) -> String {
        if self.bound.is_empty() { mask_ids(text) } else { replace_ids(text, GeneratedId::short) }
    }

    /// The same for a text of the serial order, with the run's names for its ids.
    pub fn shown_in_serial(&self, text: &str) -> String {
        replace_ids(text, |id| {
            let renamed = self.get(&Variable { source: Source::ClientId, value: id.to_string() });
            renamed.map_or_else(|| id.masked(), |renamed| self.shown_in_run(renamed))
        })
    }
}
