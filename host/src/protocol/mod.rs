//! The wire protocols.
//!
//! A protocol translates between bytes and the requests of a store in `overtake-stores`, which holds the rules. Its
//! `search` module sends those requests to the world, and its `port` module applies them to a store of its own.

pub mod memcached;
#[cfg(feature = "mongodb")]
pub mod mongodb;
pub mod redis;
pub mod zookeeper;

pub use redis::resp;
