//! Client traits for data stores: a distributed hash table, a document store, queues and a search endpoint.
//!
//! The types are generic over their text type. Clients use [`String`], and the simulator uses a type that tracks the
//! ids inside a text. A production client implements only each trait's `request`, on which the other methods are built.

pub mod dht;
pub mod documents;
pub mod messages;
mod real;
pub mod search;
mod value;

pub use dht::{Expiration, HashTableClient, Item, Node, Updated, Version};
pub use documents::{Change, DocumentsClient, Filter, Isolation, Returning, Transaction, UpdateResult};
pub use messages::{Message, QueuesClient, Sending, Session};
pub use real::Real;
pub use search::SearchClient;
pub use value::{Doc, Exchange, Field, Texts, Value, doc, first_part, list_index};

use thiserror::Error;

use crate::Environment;

/// Why a call to a store failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Error)]
pub enum StoreError {
    /// The call timed out. It may have taken effect, may do so later, or may never do so.
    #[error("no answer in time")]
    Unknown,
    /// The node or server is unreachable. The call had no effect.
    #[error("unavailable")]
    Unavailable,
    /// The write violates a unique index (E11000), and had no effect.
    #[error("duplicate key")]
    DuplicateKey,
    /// Another transaction has written the same document; this one is aborted (error 112, TransientTransactionError).
    #[error("write conflict")]
    WriteConflict,
    /// The transaction has ended or never began.
    #[error("no such transaction")]
    NoTransaction,
    /// The operation needs a number, and the value has another type.
    #[error("not a number")]
    NotANumber,
    /// The request is malformed.
    #[error("bad request")]
    BadRequest,
    /// The receiver's lock on a session has expired, so another receiver may have the session.
    #[error("lock lost")]
    LockLost,
    /// The operation was interrupted after it had changed only some of the documents.
    #[error("stopped half done")]
    HalfDone,
}

/// The environment of a recipe that uses data stores.
pub trait DataEnvironment: Environment {
    /// The distributed hash table.
    type HashTable: HashTableClient + 'static;
    /// The document store.
    type Documents: DocumentsClient + 'static;
    /// The queues.
    type Queues: QueuesClient + 'static;
    /// The search endpoint.
    type Search: SearchClient + 'static;

    /// The distributed hash table.
    fn hash_table(&self) -> Self::HashTable;
    /// The document store.
    fn documents(&self) -> Self::Documents;
    /// Begins a transaction in the document store.
    async fn transaction(&self, isolation: Isolation) -> Result<Transaction<Self>, StoreError> {
        Transaction::begin(self, isolation).await
    }
    /// The queues.
    fn queues(&self) -> Self::Queues;
    /// The search endpoint.
    fn search(&self) -> Self::Search;
    /// The distributed hash table.
    #[deprecated(note = "use `hash_table`")]
    fn dht(&self) -> Self::HashTable {
        self.hash_table()
    }
    /// The queues.
    #[deprecated(note = "use `queues`")]
    fn messages(&self) -> Self::Queues {
        self.queues()
    }
}
