//! A document store with MongoDB's semantics. A write to one document is atomic, and a write to many is not. An upsert
//! without a unique index searches in one step and inserts in another.
//!
//! Each step of a call reads the latest documents and writes atomically, so the filter always matches the document that
//! is changed. A real server re-evaluates the filter, with one difference: if its candidate no longer matches, it
//! continues after that document. It can thus miss an earlier document that has since started to match, and match
//! nothing although some document matched at every moment. [`Documents::looks_first`] splits the step to include those
//! outcomes.
//!
//! Unique indexes, `findAndModify`, retryable writes and transactions with three isolation levels are supported. A
//! transaction has no time limit, so one that a live client abandons stays open. An optional replica lags, and takes
//! over when the primary fails. That rolls back the writes that it lacks, unless they needed a majority.
//!
//! An operator is parsed in `language.rs`, and evaluated in `filter.rs`, `update_operators.rs` or `expressions.rs`.
//!
//! Real ids do not reveal the order of insertion. An `_id` that is generated for a model is therefore either above all
//! earlier ones in its collection, or negative and below them, so a cursor must not start at 0.
//!
//! An update that changes nothing takes no lock and causes no write conflict. As in MongoDB 8, three such updates do
//! count as writes: a replacement without `_id`, an `$unset` of an array element that is null, and a `$push` of at
//! least one element whose `$slice` restores the array.

mod as_server;
mod catalog;
mod describe;
mod document_stages;
mod expressions;
mod filter;
mod handover;
mod index;
pub mod language;
#[doc(hidden)]
pub mod limits;
#[doc(hidden)]
pub mod options;
mod pattern;
pub mod pipeline;
mod positional;
mod replica;
#[doc(hidden)]
pub mod reply;
mod retries;
mod rows;
mod service;
mod stamps;
mod transactions;
mod ttl;
mod unique;
mod update;
mod update_operators;
mod upsert;
mod write_many;
mod write_one;
mod writes;

#[doc(hidden)]
pub use self::as_server::KIND;

use std::collections::BTreeMap;

use overtake_recipes::StoreError;
use overtake_recipes::client::stores::documents as wire;

use self::index::Index;
use self::options::{Command, Turn};
use self::replica::Replica;
use self::reply::{Code, Detail};
use self::rows::Rows;
use self::transactions::Transaction;
use super::Value;
use super::value::inside;
use overtake_base::access_log as looks;
use overtake_base::names::{OwnerId, Text};

#[doc(hidden)]
pub use self::filter::same;
pub use self::filter::{Filter, matches};
pub use self::update::{Change, NOW};

/// A request.
pub type Request = wire::Request<Text>;
/// A response.
pub type Response = wire::Response<Text>;

/// What stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Settings {
    indexes: Vec<Index>,
    looks_first: bool,
    leaves_indexes: bool,
    majority: bool,
    for_machines: bool,
    /// Set only while a step is worked out.
    low_ids: bool,
}

/// Documents in the order of their making, and the number that is drawn next.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Collection {
    documents: Rows,
    next: i64,
    /// A dropped collection keeps its counter, so that no id is generated twice.
    dropped: bool,
}

/// A document as it is from now on; `None`: it is gone.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Write {
    collection: &'static str,
    id: Value,
    new: Option<Value>,
}

/// A write that was answered, to be known again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Answered {
    caller: OwnerId,
    session: Option<u32>,
    operation: u32,
    response: Response,
    upserted: Option<Value>,
}

/// All that is committed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Data {
    collections: BTreeMap<&'static str, Collection>,
    answered: Vec<Answered>,
    /// Transactions with writes that were committed, to be known again.
    committed: Vec<(OwnerId, u8)>,
}

impl Data {
    fn documents(&self, collection: &str) -> Rows {
        self.collections.get(collection).map_or_else(Rows::default, |collection| collection.documents.clone())
    }

    fn slice(&self, collection: &str) -> &[Value] {
        self.collections.get(collection).map_or(&[], |collection| collection.documents.as_slice())
    }

    fn get(&self, collection: &str, id: &Value) -> Option<&Value> {
        Some(self.collections.get(collection)?.documents.find(id)?.1)
    }

    fn apply(&mut self, write: &Write) {
        let Collection { documents, dropped, .. } = self.collections.entry(write.collection).or_default();
        *dropped = false;
        match (documents.find(&write.id).map(|(at, _)| at), &write.new) {
            (Some(at), new) => documents.set(at, new.clone()),
            (None, Some(new)) => documents.push(new.clone()),
            (None, None) => {}
        }
    }
}

/// The `ObjectId` that the server draws at that turn.
fn object_id(number: i64) -> Value {
    Value::Id(Text::new(&format!("3b9aca00d0c0d0c0d0{number:06x}")))
}

/// The progress of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Progress {
    /// In which life of the server.
    life: u8,
    at: At,
}

impl Progress {
    /// Whether other steps must get a turn before the call continues, even where calls are single steps.
    pub(crate) fn yields(&self) -> bool {
        self.at == At::Begun
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum At {
    /// The transaction has taken its snapshot, and the call waits for a row. Also used once the secondary's first read
    /// has arrived.
    Begun,
    /// The upsert has looked and found nothing.
    Absent,
    /// The search has found this document, after skipping the others.
    Found(Value, Vec<Value>),
    /// Some of many are done; those that have been passed are not looked at again.
    Many { passed: Vec<Value>, matched: u32, modified: u32 },
    /// The call is complete, and its reply waits until the replica has this number of entries.
    Replicating(u32, Result<Response, StoreError>),
}

/// An internal step of the store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inner {
    /// The replica applies the oldest write that it lacks.
    Replicate,
    /// The server stops, and starts again or is followed by its replica.
    Stop,
    /// The server aborts a transaction whose process is dead.
    AbortOrphan(OwnerId, u8),
}

/// What a write does to one document.
enum What<'a> {
    Change(&'a [Change]),
    Replace(&'a Value),
    Delete,
}

/// Why a step does not go through.
enum Halt {
    /// Another transaction holds the document.
    Waits((OwnerId, u8)),
    /// A unique index holds the values already.
    Clash(Detail<Text>),
    /// An error that only the wire protocol distinguishes from other bad requests.
    Code(Code),
    /// Anything else.
    Error(StoreError),
}

impl From<StoreError> for Halt {
    fn from(error: StoreError) -> Self {
        Self::Error(error)
    }
}

/// What becomes of a step.
enum Step {
    Done(Response),
    /// A find-and-modify has inserted the document with this `_id`.
    Upserted(Response, Value),
    Going(At),
}

impl Step {
    fn written(response: Response, upserted: Option<Value>) -> Self {
        match upserted {
            Some(id) => Self::Upserted(response, id),
            None => Self::Done(response),
        }
    }
}

/// The store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Documents {
    pub(super) call_log: Option<super::CallLog>,
    settings: Settings,
    data: Data,
    /// Those that are open, in the order of their beginning.
    open: Vec<Transaction>,
    /// Those without writes that were committed. They are kept nowhere else, so the next life does not know them.
    read_only: Vec<(OwnerId, u8)>,
    replica: Option<Replica>,
    /// The newest turn of each session.
    turns: Vec<(OwnerId, Turn)>,
    /// The time, once it has moved.
    time: Option<i64>,
    /// Which life of the server this is: calls do not go on in the next.
    life: u8,
}

/// Documents, by their collections.
impl<const N: usize> From<[(&'static str, overtake_recipes::client::stores::Value); N]> for Documents {
    fn from(documents: [(&'static str, overtake_recipes::client::stores::Value); N]) -> Self {
        documents.into_iter().fold(Self::new(), |store, (collection, document)| store.with(collection, document))
    }
}

impl Documents {
    /// A store without documents.
    pub fn new() -> Self {
        Self::default()
    }

    /// A document that is there from the start.
    #[must_use]
    pub fn with(mut self, collection: &'static str, document: overtake_recipes::client::stores::Value) -> Self {
        let document = self.identified(collection, inside(document));
        let id = document.at("_id").expect("it has one").clone();
        let write = Write { collection, id, new: Some(document) };
        self.data.apply(&write);
        if let Some(replica) = &mut self.replica {
            replica.data.apply(&write);
        }
        self
    }

    /// A unique index on these fields.
    #[must_use]
    pub fn unique(mut self, collection: &'static str, fields: &[&'static str]) -> Self {
        self.settings.indexes.push(Index::unique(collection, fields));
        self
    }

    /// Splits a write to one document into a step that finds it and a step that rechecks the filter and changes it.
    /// This also applies to read-committed transactions, but not to snapshots, which cannot change in between.
    #[must_use]
    pub fn looks_first(mut self) -> Self {
        self.settings.looks_first = true;
        self
    }

    /// Documents are always found in the order of their making, as if each request had the hint `$natural`.
    #[must_use]
    pub fn leaves_indexes(mut self) -> Self {
        self.settings.leaves_indexes = true;
        self
    }

    /// A replica that applies the writes one by one, some time later. Reads may go there, and it takes over when the
    /// server stops.
    #[must_use]
    pub fn with_replica(mut self) -> Self {
        self.replica = Some(Replica { data: self.data.clone(), ..Replica::default() });
        self
    }

    /// Acknowledges a write only once the replica has all earlier writes, and limits reads outside transactions to the
    /// replica's data, which is never rolled back. Writes that fail, have no effect or are retried also wait, because
    /// their replies reveal earlier writes.
    ///
    /// For production code this is the default of the cluster: a read or write concern in a command overrides it.
    #[must_use]
    pub fn majority(mut self) -> Self {
        self.settings.majority = true;
        self
    }

    /// Configures the store for production code: it uses the clients' clock, and generates an `ObjectId` for a document
    /// without an `_id`. That includes the initial documents, so give either all documents of a collection an `_id` or
    /// none.
    #[must_use]
    pub fn for_machines(mut self) -> Self {
        self.settings.for_machines = true;
        for collection in self.data.collections.values_mut().filter(|collection| collection.next > 0) {
            for (at, document) in collection.documents.clone().map().iter() {
                let mut document = document.clone();
                let drawn = document.at("_id").and_then(Value::as_int).filter(|id| (1..=collection.next).contains(id));
                if let (Some(drawn), Some(id)) = (drawn, document.place("_id")) {
                    *id = object_id(drawn);
                    collection.documents.set(*at, Some(document));
                }
            }
        }
        self.replica.iter_mut().for_each(|replica| replica.data = self.data.clone());
        self
    }

    /// The documents of a collection that are committed, in the order of their making.
    pub fn all(&self, collection: &str) -> &[Value] {
        looks::collection(collection);
        self.data.slice(collection)
    }

    /// The collections, with the documents that are committed.
    pub fn collections(&self) -> impl Iterator<Item = (&'static str, &[Value])> {
        self.data.collections.iter().map(|(name, collection)| (*name, collection.documents.as_slice()))
    }

    fn rows(&self) -> impl Iterator<Item = (&'static str, &Rows)> {
        self.data.collections.iter().map(|(name, collection)| (*name, &collection.documents))
    }

    pub(super) fn retain(&mut self, keep: &mut dyn FnMut(&mut Value) -> bool) {
        for collection in self.data.collections.values_mut() {
            let mut first: Vec<_> = collection.documents.iter().cloned().collect();
            let mut second = first.clone();
            second.retain_mut(&mut *keep);
            first.retain_mut(&mut *keep);
            collection.documents = first.into_iter().chain(second).collect();
        }
    }

    /// The first document whose field holds that text.
    pub fn one(&self, collection: &str, field: &str, text: &str) -> Option<&Value> {
        let text = Text::new(text);
        self.all(collection).iter().find(|document| document.at(field).and_then(Value::as_text) == Some(&text))
    }

    /// Whether the store has a replica.
    pub fn has_replica(&self) -> bool {
        self.replica.is_some()
    }

    /// The documents as the replica has them.
    pub fn at_replica(&self, collection: &str) -> &[Value] {
        looks::collection(collection);
        self.replica.as_ref().map_or(&[], |replica| replica.data.slice(collection))
    }

    /// The transactions that are open, by client and number.
    pub fn transactions(&self) -> impl Iterator<Item = (OwnerId, u8)> + '_ {
        self.open.iter().map(|transaction| (transaction.caller, transaction.number))
    }

    /// The transaction for which the call would wait now.
    pub fn blocked_by(&self, caller: OwnerId, request: &Request) -> Option<(OwnerId, u8)> {
        match self.clone().step(caller, &Command::new(request), None) {
            Err(Halt::Waits(holder)) => Some(holder),
            _ => None,
        }
    }

    /// The process of that client is dead: the server will abort its transactions some time.
    pub fn died(&mut self, caller: OwnerId) {
        self.open.iter_mut().filter(|open| open.caller == caller).for_each(|open| open.orphan = true);
    }

    /// Whether ids that are drawn from now on lie below all earlier ones.
    pub fn draw_low_ids(&mut self, low: bool) {
        self.settings.low_ids = low;
    }

    /// Whether an id was drawn since then that could as well be a low one. Production code draws its ids by itself.
    pub(crate) fn drew_id_since(&self, before: &Self) -> bool {
        let drawn = |name| before.data.collections.get(name).map_or(0, |collection| collection.next);
        !self.settings.for_machines && self.data.collections.iter().any(|(name, now)| now.next > drawn(name))
    }

    /// The document with an `_id` in front, drawn if it has none.
    fn identified(&mut self, collection: &'static str, document: Value) -> Value {
        let Value::Doc(mut doc) = document else { return document };
        if !doc.contains("_id") {
            let taken = |id: &Value| {
                let mine = self.data.get(collection, id).is_some();
                mine || self.open.iter().any(|open| open.written(collection, id).is_some())
            };
            let next = self.data.collections.get(collection).map_or(0, |collection| collection.next);
            let name = |number: i64| match self.settings.for_machines {
                true => object_id(number),
                false => Value::Int(if self.settings.low_ids { -number } else { number }),
            };
            let number = (next + 1..).find(|number| !taken(&name(*number))).expect("a number is free");
            doc.insert_first("_id", name(number));
            self.data.collections.entry(collection).or_default().next = number;
        } else if let Some(id) = doc.remove("_id") {
            doc.insert_first("_id", id);
        }
        Value::Doc(doc)
    }
}
