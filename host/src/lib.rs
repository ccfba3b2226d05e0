//! The machine on which production code believes to run.
//!
//! A program of a world is a function of what it has observed, run from its start as often as needed. Production code brings a runtime, client
//! libraries with their sockets and tasks, a clock and random numbers. Here these are real (tokio's runtime, the library as it is on
//! crates.io) and yet under control: `overtake-platform` answers where they ask the operating system, and a socket ends at a simulated server, which
//! speaks the library's protocol. What a handshake, a heartbeat or a segment of TCP carries is never observed by the search; requests
//! and replies are.
//!
//! What stays real is said in `docs/production.md`.

#[cfg(test)]
mod proptests;
mod protocol;
mod runtime;
mod serve;
mod transport;

pub use protocol::memcached;
#[cfg(feature = "mongodb")]
pub use protocol::mongodb;
pub use protocol::redis::resp;
pub use runtime::machine;
pub use serve::Ports;
