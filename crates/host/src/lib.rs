//! Runs production code against Overtake's simulated servers.
//!
//! The tokio runtime and the client libraries are the real ones. `overtake-platform` intercepts their system calls, so
//! that each socket ends at a simulated server that speaks the library's protocol. The search observes requests and
//! replies, but not handshakes, heartbeats or TCP segments. [`Ports`] puts the same servers on real ports.
//!
//! `docs/servers.md` lists what is not simulated.

#[doc(hidden)]
pub mod bounds;
#[cfg(test)]
mod proptests;
mod protocol;
#[doc(hidden)]
pub mod registry;
mod runtime;
mod serve;
mod transport;

#[doc(hidden)]
pub use protocol::framing;
pub use protocol::memcached;
#[cfg(feature = "mongodb")]
pub use protocol::mongodb;
pub use protocol::resp;
pub use runtime::machine;
#[doc(hidden)]
pub use runtime::{forked, network::Network, origins::Origins};
pub use serve::Ports;
#[doc(hidden)]
pub use transport::{peer, sequential};
