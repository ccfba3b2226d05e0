//! ZooKeeper's protocol. Searches, ports and `--real` share the parser and the encoder.
//!
//! In a search the world manages sessions and watches. On a port the server does, with real timeouts.

mod access;
#[doc(hidden)]
pub mod framing;
pub mod in_check;
pub mod port;
mod reply;
mod sessions;
mod watches;
mod wire;
