//! A document store with MongoDB's semantics: atomic for one document, not across documents.

mod texts;
mod transaction;
mod words;

use super::StoreError;
use super::value::{Doc, Field, Value};

pub use transaction::{Transaction, Within};

/// A query filter. Paths reach into nested documents and lists: `items.amount` is the amount of any item, and
/// `items.0.amount` that of the first.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Filter<T = String> {
    /// Every document.
    All,
    /// `$eq`. With [`Value::Null`]: it is null **or missing**. A list matches if one of its elements does.
    Eq(Field, Value<T>),
    /// `$ne`, the negation of [`Filter::Eq`]: a missing field is not equal to 20, so it matches.
    Ne(Field, Value<T>),
    /// `$lt`; values of other types, null and missing never match (type bracketing).
    Lt(Field, Value<T>),
    /// `$lte`.
    Lte(Field, Value<T>),
    /// `$gt`.
    Gt(Field, Value<T>),
    /// `$gte`.
    Gte(Field, Value<T>),
    /// `$in`: equals one of the values.
    In(Field, Vec<Value<T>>),
    /// `$exists`: whether the field is present, even if it is null.
    Exists(Field, bool),
    /// `$elemMatch`: one element of a list matches the whole filter. Its paths begin at the element; the empty path is
    /// the element itself.
    ElemMatch(Field, Box<Filter<T>>),
    /// `$not`, `$nor`: the filter does not match. A missing field is not less than 20, so it matches the negation.
    Not(Box<Filter<T>>),
    /// `$and`: all filters match.
    And(Vec<Filter<T>>),
    /// `$or`: at least one filter matches.
    Or(Vec<Filter<T>>),
    /// Any other operator, with its name, field and operand, such as `$size`. `$expr` has no field.
    Operator(Field, Field, Value<T>),
}

/// `$eq`: the field, or one of its elements, equals the value.
pub fn eq(field: impl Into<Field>, value: impl Into<Value>) -> Filter {
    Filter::Eq(field.into(), value.into())
}

/// `$ne`: the field does not equal the value.
pub fn ne(field: impl Into<Field>, value: impl Into<Value>) -> Filter {
    Filter::Ne(field.into(), value.into())
}

/// `$lt`: less than.
pub fn lt(field: impl Into<Field>, value: impl Into<Value>) -> Filter {
    Filter::Lt(field.into(), value.into())
}

/// `$lte`: at most.
pub fn lte(field: impl Into<Field>, value: impl Into<Value>) -> Filter {
    Filter::Lte(field.into(), value.into())
}

/// `$gt`: greater than.
pub fn gt(field: impl Into<Field>, value: impl Into<Value>) -> Filter {
    Filter::Gt(field.into(), value.into())
}

/// `$gte`: at least.
pub fn gte(field: impl Into<Field>, value: impl Into<Value>) -> Filter {
    Filter::Gte(field.into(), value.into())
}

/// `$in`: the field equals one of the values.
pub fn one_of<V: Into<Value>>(field: impl Into<Field>, values: impl IntoIterator<Item = V>) -> Filter {
    Filter::In(field.into(), values.into_iter().map(Into::into).collect())
}

/// `$nin`: the field equals none of the values.
pub fn none_of<V: Into<Value>>(field: impl Into<Field>, values: impl IntoIterator<Item = V>) -> Filter {
    not(one_of(field, values))
}

/// `$exists`: the field is present, even if it is null.
pub fn exists(field: impl Into<Field>) -> Filter {
    Filter::Exists(field.into(), true)
}

/// `$elemMatch`: one element of the list matches the whole filter.
///
/// ```
/// use overtake_recipes::client::stores::documents::{and, elem_match, eq, gt, lt};
/// // An item of that kind with more than one piece; the two conditions alone might be met by two items.
/// let item = elem_match("items", and([eq("sku", "a"), gt("amount", 1)]));
/// // A score between the two.
/// let score = elem_match("scores", and([gt("", 80), lt("", 85)]));
/// assert_eq!(score.to_string(), "an element of scores with it > 80 and it < 85");
/// # let _ = item;
/// ```
pub fn elem_match(field: impl Into<Field>, filter: Filter) -> Filter {
    Filter::ElemMatch(field.into(), Box::new(filter))
}

/// `$not`: the filter does not match.
pub fn not(filter: Filter) -> Filter {
    Filter::Not(Box::new(filter))
}

/// `$and`: all filters match.
pub fn and(filters: impl IntoIterator<Item = Filter>) -> Filter {
    Filter::And(filters.into_iter().collect())
}

/// `$or`: at least one filter matches.
pub fn or(filters: impl IntoIterator<Item = Filter>) -> Filter {
    Filter::Or(filters.into_iter().collect())
}

/// An update operator.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change<T = String> {
    /// `$set`.
    Set(Field, Value<T>),
    /// `$inc`. Creates a missing field, and fails on null or another type ([`StoreError::NotANumber`]).
    Inc(Field, i64),
    /// `$unset`.
    Unset(Field),
    /// `$push`. Creates a missing list.
    Push(Field, Value<T>),
    /// `$addToSet`: appends the value unless the list contains it.
    AddToSet(Field, Value<T>),
    /// `$pull`: removes all equal elements.
    Pull(Field, Value<T>),
    /// `$setOnInsert`: only if the upsert inserts.
    SetOnInsert(Field, Value<T>),
    /// `$currentDate`: the server's clock.
    CurrentDate(Field),
    /// `$min`: sets the field if the value is smaller or the field is missing.
    Min(Field, Value<T>),
    /// `$max`: sets the field if the value is greater or the field is missing.
    Max(Field, Value<T>),
    /// Any other operator, with its name, field and operand, such as `$mul` or `$push` with `$each`. A pipeline stage
    /// has no field.
    Operator(Field, Field, Value<T>),
}

/// `$set` of a field.
pub fn set(field: impl Into<Field>, value: impl Into<Value>) -> Change {
    Change::Set(field.into(), value.into())
}

/// `$inc` of a field.
pub fn inc(field: impl Into<Field>, by: i64) -> Change {
    Change::Inc(field.into(), by)
}

/// `$unset` of a field.
pub fn unset(field: impl Into<Field>) -> Change {
    Change::Unset(field.into())
}

/// `$push` to a list.
pub fn push(field: impl Into<Field>, value: impl Into<Value>) -> Change {
    Change::Push(field.into(), value.into())
}

/// `$addToSet`: appends the value unless the list contains it.
pub fn add_to_set(field: impl Into<Field>, value: impl Into<Value>) -> Change {
    Change::AddToSet(field.into(), value.into())
}

/// `$pull`: removes all equal elements.
pub fn pull(field: impl Into<Field>, value: impl Into<Value>) -> Change {
    Change::Pull(field.into(), value.into())
}

/// `$setOnInsert`: only if the upsert inserts.
pub fn set_on_insert(field: impl Into<Field>, value: impl Into<Value>) -> Change {
    Change::SetOnInsert(field.into(), value.into())
}

/// `$min`: sets the field if the value is smaller or the field is missing.
pub fn min(field: impl Into<Field>, value: impl Into<Value>) -> Change {
    Change::Min(field.into(), value.into())
}

/// `$max`: sets the field if the value is greater or the field is missing.
pub fn max(field: impl Into<Field>, value: impl Into<Value>) -> Change {
    Change::Max(field.into(), value.into())
}

/// A transaction's isolation level.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Isolation {
    /// Each statement sees the latest committed data. Written and locked rows stay locked until the transaction ends,
    /// and other transactions wait for them.
    ReadCommitted,
    /// All reads see the snapshot of the first. The second writer of a document is aborted
    /// ([`StoreError::WriteConflict`]).
    Snapshot,
    /// Transactions behave as if they ran serially. A commit fails if the result of any of its reads or queries has
    /// changed.
    Serialisable,
}

/// Which version of the document find-and-modify returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Returning {
    /// The document before the update.
    Before,
    /// The document after the update.
    After,
}

/// A sort order: fields by priority, each with `true` for descending.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sort(pub Vec<(Field, bool)>);

/// The result of an update or a replace. A `$set` to the current value has `matched` 1 and `modified` 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct UpdateResult<T = String> {
    /// The number of documents that matched.
    pub matched: u32,
    /// The number of documents that changed.
    pub modified: u32,
    /// The `_id` of the document that an upsert inserted.
    pub upserted: Option<Value<T>>,
}

/// An operation on a collection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Op<T = String> {
    /// Finds all matching documents, sorted or in insertion order.
    Find(Filter<T>, Option<Sort>),
    /// Finds the first matching document.
    FindOne(Filter<T>),
    /// Finds the first matching document, and locks it until the transaction ends. A missing document cannot be locked.
    FindForUpdate(Filter<T>),
    /// Counts the matching documents.
    Count(Filter<T>),
    /// Runs an aggregation pipeline, with stages in MongoDB's syntax: `{$match: {…}}`, `{$group: {…}}`.
    Aggregate(Vec<Value<T>>),
    /// Creates a unique index on these fields, unless it exists.
    CreateIndex(Vec<&'static str>),
    /// Inserts a document. The store generates a missing `_id`.
    Insert(Value<T>),
    /// Replaces all fields except `_id` in the first matching document; `true` upserts. The replacement must not
    /// contain operators.
    Replace(Filter<T>, Value<T>, bool),
    /// Updates the first matching document; `true` upserts. Without a unique index, an upsert takes two steps.
    UpdateOne(Filter<T>, Vec<Change<T>>, bool),
    /// Updates all matching documents, one at a time. Other operations can interleave.
    UpdateMany(Filter<T>, Vec<Change<T>>),
    /// The legacy shell's `update` with a plain document, which **replaces** the first matching document.
    LegacyUpdate(Filter<T>, Value<T>, bool),
    /// Updates the first matching document and returns it.
    FindAndModify(Filter<T>, Option<Sort>, Vec<Change<T>>, Returning, bool),
    /// Deletes the first matching document and returns it.
    FindAndDelete(Filter<T>, Option<Sort>),
    /// Deletes the first matching document.
    DeleteOne(Filter<T>),
    /// Deletes all matching documents, one at a time.
    DeleteMany(Filter<T>),
    /// Begins a transaction.
    Begin(Isolation),
    /// Commits a transaction atomically.
    Commit,
    /// Aborts a transaction.
    Abort,
}

/// A request to the store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Request<T = String> {
    /// The collection.
    pub collection: &'static str,
    /// The operation.
    pub op: Op<T>,
    /// The number of the client's transaction, or `None` outside a transaction.
    pub transaction: Option<u8>,
    /// The id of a retryable write, which takes effect once and always gets the same reply. For ids from
    /// [`in_session`], the store remembers only the latest turn of each session.
    pub operation: Option<u32>,
    /// Reads go to a replica, which may lag.
    pub secondary: bool,
}

/// Returns the id of a retryable write from a driver's session and its turn (transaction number), which wraps around.
///
/// ```
/// use overtake_recipes::client::stores::documents::{in_session, turn_of};
/// assert_eq!(turn_of(in_session(2, 17, 0)), Some((2, 1)));
/// assert_eq!(turn_of(17), None);
/// ```
pub fn in_session(session: u8, turn: i64, statement: u32) -> u32 {
    (u32::from(session) + 1) << 24 | (turn as u32 % TURNS) << 20 | statement
}

/// The number of turns after which a session's counter wraps around.
pub const TURNS: u32 = 16;

/// Returns the session and the turn of an id from [`in_session`].
pub fn turn_of(operation: u32) -> Option<(u8, u32)> {
    Some(((operation >> 24).checked_sub(1)? as u8, operation >> 20 & (TURNS - 1)))
}

/// The store's reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Response<T = String> {
    /// CreateIndex, Begin, Commit, Abort.
    Done,
    /// Find, Aggregate.
    Documents(Vec<Value<T>>),
    /// FindOne, FindForUpdate, FindAndModify, FindAndDelete.
    Document(Option<Value<T>>),
    /// Count, DeleteOne, DeleteMany.
    Count(u32),
    /// Insert: the `_id`.
    Inserted(Value<T>),
    /// Replace, UpdateOne, UpdateMany, LegacyUpdate.
    Updated(UpdateResult<T>),
}

/// A client of the document store.
pub trait DocumentsClient: Clone {
    /// Sends a request.
    async fn request(&self, request: Request) -> Result<Response, StoreError>;

    /// Allocates a number that no open transaction has. Prefer [`Transaction`], which manages it.
    fn reserve_transaction(&self) -> u8;

    /// Frees a transaction number.
    fn release_transaction(&self, number: u8);

    /// Runs an operation outside any transaction.
    async fn run(&self, collection: &'static str, op: Op) -> Result<Response, StoreError> {
        self.request(Request { collection, op, transaction: None, operation: None, secondary: false }).await
    }

    /// Runs an operation, including a begin or a commit, in the transaction with this number.
    async fn within(&self, transaction: u8, collection: &'static str, op: Op) -> Result<Response, StoreError> {
        let transaction = Some(transaction);
        self.request(Request { collection, op, transaction, operation: None, secondary: false }).await
    }

    /// Runs a retryable write. The client must not use its number for another write.
    async fn retryable(&self, operation: u32, collection: &'static str, op: Op) -> Result<Response, StoreError> {
        let operation = Some(operation);
        self.request(Request { collection, op, transaction: None, operation, secondary: false }).await
    }

    /// Reads from a replica.
    async fn at_replica(&self, collection: &'static str, op: Op) -> Result<Response, StoreError> {
        self.request(Request { collection, op, transaction: None, operation: None, secondary: true }).await
    }

    /// Returns the first matching document.
    async fn find_one(&self, collection: &'static str, filter: Filter) -> Result<Option<Value>, StoreError> {
        self.run(collection, Op::FindOne(filter)).await.map(Response::document)
    }

    /// Returns all matching documents, in insertion order.
    async fn find(&self, collection: &'static str, filter: Filter) -> Result<Vec<Value>, StoreError> {
        self.run(collection, Op::Find(filter, None)).await.map(Response::documents)
    }

    /// Inserts a document and returns its `_id`.
    async fn insert(&self, collection: &'static str, document: Value) -> Result<Value, StoreError> {
        match self.run(collection, Op::Insert(document)).await? {
            Response::Inserted(id) => Ok(id),
            other => unreachable!("insert answered with {other:?}"),
        }
    }

    /// Replaces the first matching document.
    async fn replace_one(
        &self,
        collection: &'static str,
        filter: Filter,
        document: Value,
    ) -> Result<UpdateResult, StoreError> {
        self.run(collection, Op::Replace(filter, document, false)).await.map(Response::updated)
    }

    /// Updates the first matching document.
    async fn update_one(
        &self,
        collection: &'static str,
        filter: Filter,
        changes: Vec<Change>,
    ) -> Result<UpdateResult, StoreError> {
        self.run(collection, Op::UpdateOne(filter, changes, false)).await.map(Response::updated)
    }

    /// Updates the first matching document, or inserts one if none matches.
    async fn upsert_one(
        &self,
        collection: &'static str,
        filter: Filter,
        changes: Vec<Change>,
    ) -> Result<UpdateResult, StoreError> {
        self.run(collection, Op::UpdateOne(filter, changes, true)).await.map(Response::updated)
    }

    /// Updates all matching documents, one at a time.
    async fn update_many(
        &self,
        collection: &'static str,
        filter: Filter,
        changes: Vec<Change>,
    ) -> Result<UpdateResult, StoreError> {
        self.run(collection, Op::UpdateMany(filter, changes)).await.map(Response::updated)
    }

    /// Updates the first matching document, and returns it as it was before or after the update.
    async fn find_and_modify(
        &self,
        collection: &'static str,
        filter: Filter,
        changes: Vec<Change>,
        returning: Returning,
    ) -> Result<Option<Value>, StoreError> {
        let op = Op::FindAndModify(filter, None, changes, returning, false);
        self.run(collection, op).await.map(Response::document)
    }

    /// Deletes the first matching document, and returns whether there was one.
    async fn delete_one(&self, collection: &'static str, filter: Filter) -> Result<bool, StoreError> {
        Ok(self.run(collection, Op::DeleteOne(filter)).await?.count() > 0)
    }
}

/// Accessors for a reply. Each panics on another variant.
impl Response {
    /// The document of a [`Response::Document`].
    pub fn document(self) -> Option<Value> {
        if let Self::Document(document) = self { document } else { unreachable!("the store answered with {self:?}") }
    }

    /// The documents of a [`Response::Documents`].
    pub fn documents(self) -> Vec<Value> {
        if let Self::Documents(documents) = self { documents } else { unreachable!("the store answered with {self:?}") }
    }

    /// The result of a [`Response::Updated`].
    pub fn updated(self) -> UpdateResult {
        if let Self::Updated(result) = self { result } else { unreachable!("the store answered with {self:?}") }
    }

    /// The number of a [`Response::Count`].
    pub fn count(self) -> u32 {
        if let Self::Count(count) = self { count } else { unreachable!("the store answered with {self:?}") }
    }
}

impl<T> From<Doc<T>> for Value<T> {
    fn from(doc: Doc<T>) -> Self {
        Value::Doc(doc)
    }
}
