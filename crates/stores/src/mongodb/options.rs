//! The per-command options of MongoDB's protocol.
//!
//! [`Request`] cannot gain fields without breaking its users, so options travel as a suffix of the collection name,
//! behind a NUL, which no name may contain. Only this module knows that encoding.

use std::borrow::Cow;
use std::ops::Deref;

use overtake_recipes::client::stores::documents::Op;

use super::Request;

const SEPARATOR: char = '\0';

/// A read concern or a write concern.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concern {
    /// Read concern `local`, write concern `w: 1`.
    Local,
    /// Read or write concern `majority`.
    Majority,
    /// A read of the primary that returns once a majority has the data that it read.
    Linearizable,
}

/// A command on collections or indexes. The request is an [`Op::Aggregate`] that lists its arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Catalog {
    /// Creates the collection.
    Create,
    /// Drops the collection; returns how many indexes it had.
    Drop,
    /// Drops the database that the request names.
    DropDatabase,
    /// Returns the full names of the collections in the database that the request names.
    ListCollections,
    /// Creates the index that the argument specifies.
    CreateIndex,
    /// Drops indexes by name, by key pattern, or all (`*`); returns how many there were.
    DropIndexes,
    /// Returns the specifications of the indexes.
    ListIndexes,
}

/// The order in which a query must scan its collection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hint {
    /// Insertion order.
    Natural,
    /// Reverse insertion order.
    Reverse,
    /// The index with this name.
    Name(String),
    /// The index with this key pattern, written like a default index name: `a_1_b_-1`.
    Key(String),
}

/// The part of a `txnNumber` that the store needs.
///
/// A counter would make every round of a polling loop a new state. While all calls get replies, an alternating bit
/// distinguishes a retry from the next write. The epoch grows only when a call of an earlier turn may still be in
/// flight.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Turn {
    /// The session, among those of its client.
    pub session: u32,
    /// Calls of a lower epoch are too old.
    pub epoch: u32,
    /// Differs between consecutive turns.
    pub bit: bool,
}

/// The options of one call.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Options {
    /// The read concern of a read, the write concern of a write. `None` is the default of the store.
    pub concern: Option<Concern>,
    /// A read of the replica waits until the replica has reached this log position (`afterClusterTime`).
    pub after: Option<i64>,
    /// The call fails instead of waiting for a transaction or for `after` (`maxTimeMS`).
    pub times_out: bool,
    /// The call returns instead of waiting for a majority (`wtimeout`).
    pub majority_times_out: bool,
    /// The turn of a retryable write or of the start of a transaction. `Request::operation` numbers its statements.
    pub turn: Option<Turn>,
    /// The catalog command that the request encodes.
    pub catalog: Option<Catalog>,
    /// The index to scan.
    pub hint: Option<Hint>,
}

impl Options {
    /// The name to put into `Request::collection`.
    pub fn attach(&self, collection: &str) -> String {
        let numbers = [
            self.concern.map(|concern| concern as i64),
            self.after,
            self.times_out.then_some(1),
            self.majority_times_out.then_some(1),
            self.catalog.map(|command| command as i64),
            self.turn.map(|turn| turn.session.into()),
            self.turn.map(|turn| turn.epoch.into()),
            self.turn.map(|turn| turn.bit.into()),
        ];
        let numbers = numbers.map(|number| number.map(|number| number.to_string()).unwrap_or_default()).join(",");
        let hint = match &self.hint {
            None => String::new(),
            Some(Hint::Natural) => "+".into(),
            Some(Hint::Reverse) => "-".into(),
            Some(Hint::Name(name)) => format!("n{name}"),
            Some(Hint::Key(key)) => format!("k{key}"),
        };
        format!("{collection}{SEPARATOR}{numbers},{hint}")
    }

    fn parse(suffix: &str) -> Self {
        use Catalog::{Create, CreateIndex, Drop, DropDatabase, DropIndexes, ListCollections, ListIndexes};
        let mut parts = suffix.splitn(9, ',');
        let [concern, after, times_out, majority_times_out, catalog, session, epoch, bit] =
            std::array::from_fn(|_| parts.next()?.parse::<i64>().ok());
        let concerns = [Concern::Local, Concern::Majority, Concern::Linearizable];
        let commands = [Create, Drop, DropDatabase, ListCollections, CreateIndex, DropIndexes, ListIndexes];
        let turn =
            |(session, epoch): (i64, i64)| Turn { session: session as u32, epoch: epoch as u32, bit: bit == Some(1) };
        Self {
            concern: concerns.into_iter().find(|known| Some(*known as i64) == concern),
            after,
            times_out: times_out.is_some(),
            majority_times_out: majority_times_out.is_some(),
            turn: session.zip(epoch).map(turn),
            catalog: commands.into_iter().find(|known| Some(*known as i64) == catalog),
            hint: parts.next().and_then(|hint| hint.split_at_checked(1)).map(|hint| match hint {
                ("+", _) => Hint::Natural,
                ("-", _) => Hint::Reverse,
                ("n", name) => Hint::Name(name.into()),
                (_, key) => Hint::Key(key.into()),
            }),
        }
    }
}

/// A request with its options detached.
pub(crate) struct Command<'a> {
    pub request: Cow<'a, Request>,
    pub options: Options,
    /// The caller speaks MongoDB's protocol and expects an encoded [`Reply`](super::reply::Reply).
    pub is_protocol: bool,
}

impl<'a> Command<'a> {
    pub fn new(request: &'a Request) -> Self {
        match request.collection.split_once(SEPARATOR) {
            None => Self { request: Cow::Borrowed(request), options: Options::default(), is_protocol: false },
            Some((collection, suffix)) => Self {
                request: Cow::Owned(Request { collection, ..request.clone() }),
                options: Options::parse(suffix),
                is_protocol: true,
            },
        }
    }

    /// Whether the command creates a collection or a non-unique index.
    pub(crate) fn only_declares_schema(&self) -> bool {
        let is_plain =
            |index| super::index::Index::from_specification(self.collection, index).is_some_and(|it| !it.unique);
        match (self.options.catalog, &self.op) {
            (Some(Catalog::Create), _) => true,
            (Some(Catalog::CreateIndex), Op::Aggregate(indexes)) => indexes.iter().all(is_plain),
            _ => false,
        }
    }

    /// Whether the command may change the store.
    pub fn is_write(&self) -> bool {
        use Op::{Aggregate, Begin, Count, Find, FindForUpdate, FindOne};
        match self.options.catalog {
            Some(command) => !matches!(command, Catalog::ListCollections | Catalog::ListIndexes),
            None => !matches!(self.op, Find(..) | FindOne(_) | FindForUpdate(_) | Count(_) | Aggregate(_) | Begin(_)),
        }
    }
}

impl Deref for Command<'_> {
    type Target = Request;

    fn deref(&self) -> &Request {
        &self.request
    }
}
