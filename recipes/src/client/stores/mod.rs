//! Stores for data, as client traits: a distributed hash table, documents, messages, a search endpoint.
//!
//! The types are generic over how they hold text: programs use [`String`], the simulator keeps the names inside a text apart.
//! A production client implements each trait's one method `request`; everything else is written on top of it.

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
    /// No answer came in time. The call may have taken effect, may do so later, or never will.
    #[error("no answer in time")]
    Unknown,
    /// The node or server cannot be reached. Nothing was done.
    #[error("unavailable")]
    Unavailable,
    /// A document with the same value under a unique index is there (E11000). Nothing was done.
    #[error("duplicate key")]
    DuplicateKey,
    /// Another transaction has written the same document; this one is aborted (error 112, TransientTransactionError).
    #[error("write conflict")]
    WriteConflict,
    /// The transaction is over or was never begun.
    #[error("no such transaction")]
    NoTransaction,
    /// The operation needs a number, and the value is none.
    #[error("not a number")]
    NotANumber,
    /// The request is malformed.
    #[error("bad request")]
    BadRequest,
    /// The receiver's lock on a session is over: another one may have it.
    #[error("lock lost")]
    LockLost,
    /// The store was stopped in the middle: some of the documents are changed, others are not.
    #[error("stopped half done")]
    HalfDone,
}

/// The surroundings of a recipe that works on data.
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
    /// Begins a transaction of documents.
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
