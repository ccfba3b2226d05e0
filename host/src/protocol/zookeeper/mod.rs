//! ZooKeeper's protocol. Searches and ports share the parser and the encoder.
//!
//! In a search the world manages sessions and watches. On a port the server does, with real timeouts.

mod access;
pub mod port;
mod reply;
pub mod search;
mod watches;
mod wire;
