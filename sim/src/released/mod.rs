//! The released types, as views of the engine's.
//!
//! They are exhaustive, so they cannot describe a new server or a new kind of step. The engine has types of its own,
//! and these are converted from them on demand. A call to a server that [`Call`](crate::stores::Call) has no variant
//! for keeps its place in a view, [as a query](crate::stores::Call::lossy).

mod accessors;
mod addresses;
mod cached;
mod client;
mod node_key;
mod observations;
mod services;
mod steps;

pub use self::addresses::{Endpoint, RealServers};
pub(crate) use self::cached::Cached;
pub use self::client::{Client, Flight, LateCall};
pub use self::node_key::{NodeKey, local_ops};
pub use self::observations::{Obs, OpView};
pub use self::services::Services;
