//! Memcached's protocol: the classic commands and the meta commands. The same code serves searches and ports.
//!
//! The client library chooses the node for each key. The rules come from memcached's
//! [protocol.txt](https://github.com/memcached/memcached/blob/master/doc/protocol.txt).

mod backend;
mod classic;
mod connection;
#[doc(hidden)]
pub mod framing;
pub(crate) mod in_check;
mod meta;
pub(crate) mod port;
mod request;

pub use self::backend::Ask;
pub use self::in_check::answer;
pub use self::request::{Command, next};

/// Memcached's default port. In a check it reaches the first node, and the others follow.
pub const PORT: u16 = overtake_sim::stores::memcached::KIND.endpoint().default_port;
