//! MongoDB's protocol in front of the simulated document store. The same code serves searches and ports.
//!
//! The handshake and heartbeats are answered here, so the search never sees them. Any other command becomes calls to
//! the store, one for each document of an insert and each statement of a batch.

mod catalog;
mod client;
mod commands;
mod concerns;
mod connection;
mod error;
mod fields;
#[doc(hidden)]
pub mod framing;
pub(crate) mod in_check;
mod operation;
pub(crate) mod port;
mod query;
mod reads;
mod sessions;
mod store;
mod updates;
mod values;
mod wire;
mod writes;

pub use port::Server;
pub use wire::{Asked, message, next};
