//! The values of keys.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{Hash, Hasher};

use super::sorted::SortedSet;
use super::stream::Stream;
use crate::server::numbers_in_text;
use crate::shared_map::Stored;
use overtake_base::names::{Data, Id, OwnerId, VisitIds};

/// The value of a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Value {
    /// A string of bytes.
    String(Data),
    /// Fields with their values.
    Hash(BTreeMap<Data, Data>),
    /// A list.
    List(VecDeque<Data>),
    /// A set.
    Set(BTreeSet<Data>),
    /// A set in the order of scores.
    Sorted(SortedSet),
    /// A log that groups of consumers read.
    Stream(Box<Stream>),
}

/// A key with its value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Item {
    /// The value.
    pub value: Value,
    /// When it expires, in milliseconds of the server's clock.
    pub deadline: Option<i64>,
    /// The process that set the expiry. A crashed process no longer renews its keys.
    pub holder: Option<OwnerId>,
}

/// A kind of value.
pub(super) trait Kind: Default + Into<Value> {
    fn of(value: &Value) -> Option<&Self>;
    fn of_mut(value: &mut Value) -> Option<&mut Self>;
}

macro_rules! kinds {
    ($($kind:ident $type:ty;)*) => {
        $(impl From<$type> for Value {
            fn from(value: $type) -> Self {
                Self::$kind(value)
            }
        }

        impl Kind for $type {
            fn of(value: &Value) -> Option<&Self> {
                if let Value::$kind(value) = value { Some(value) } else { None }
            }

            fn of_mut(value: &mut Value) -> Option<&mut Self> {
                if let Value::$kind(value) = value { Some(value) } else { None }
            }
        })*
    };
}

kinds! {
    String Data;
    Hash BTreeMap<Data, Data>;
    List VecDeque<Data>;
    Set BTreeSet<Data>;
    Sorted SortedSet;
    Stream Box<Stream>;
}

impl Value {
    /// The name that `TYPE` returns.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::String(_) => "string",
            Self::Hash(_) => "hash",
            Self::List(_) => "list",
            Self::Set(_) => "set",
            Self::Sorted(_) => "zset",
            Self::Stream(_) => "stream",
        }
    }

    /// Whether something was delivered from it that others may claim when time has passed.
    pub(super) fn is_pending(&self) -> bool {
        matches!(self, Self::Stream(stream) if stream.is_pending())
    }

    /// Whether it holds nothing, so that its key is no more.
    pub(super) fn is_gone(&self) -> bool {
        match self {
            Self::String(_) | Self::Stream(_) => false,
            Self::Hash(fields) => fields.is_empty(),
            Self::List(list) => list.is_empty(),
            Self::Set(set) => set.is_empty(),
            Self::Sorted(set) => set.is_empty(),
        }
    }
}

impl VisitIds for Value {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        match self {
            Self::String(data) => data.names(visit),
            Self::Hash(fields) => fields.names(visit),
            Self::List(list) => list.iter_mut().for_each(|data| data.names(visit)),
            Self::Set(set) => set.names(visit),
            Self::Sorted(set) => set.names(visit),
            Self::Stream(stream) => stream.names(visit),
        }
    }
}

impl VisitIds for Item {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.value.names(visit);
        self.holder.iter_mut().for_each(|holder| visit(Id::Owner(holder)));
    }
}

impl Stored<Data> for Item {
    const HAS_KEY: bool = true;

    fn hash_data(&self, hasher: &mut impl Hasher) {
        (self.holder, self.deadline.is_some()).hash(hasher);
        match &self.value {
            // A stream also records when each consumer last asked.
            Value::Stream(stream) => stream.to_string().hash(hasher),
            value => value.hash(hasher),
        }
    }

    fn is_active(&self) -> bool {
        self.deadline.is_some() || self.holder.is_some() || self.value.is_pending()
    }

    fn numbers(&self, numbers: &mut Vec<i64>) {
        numbers_in_text(&self.to_string(), numbers);
    }
}

impl std::fmt::Display for Item {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let short = |data: &Data| format!("{:?}", data.short());
        let parts: Vec<String> = match &self.value {
            Value::String(data) => vec![short(data)],
            Value::Hash(fields) => fields.iter().map(|(name, it)| format!("{}: {}", name.short(), short(it))).collect(),
            Value::List(items) => items.iter().map(short).collect(),
            Value::Set(items) => items.iter().map(short).collect(),
            Value::Sorted(set) => set.iter().map(|(score, it)| format!("{}: {}", it.short(), score.text())).collect(),
            Value::Stream(stream) => vec![stream.to_string()],
        };
        let parts = parts.join(", ");
        match &self.value {
            Value::String(_) | Value::Stream(_) => f.write_str(&parts)?,
            Value::List(_) => write!(f, "[{parts}]")?,
            Value::Hash(_) | Value::Set(_) | Value::Sorted(_) => write!(f, "{{{parts}}}")?,
        }
        f.write_str(if self.deadline.is_some() { " (expires)" } else { "" })
    }
}
