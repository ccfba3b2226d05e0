//! Memcached's protocol: the classic commands and the meta commands. The same code serves searches and ports.
//!
//! The client library chooses the node for each key. The rules come from memcached's
//! [protocol.txt](https://github.com/memcached/memcached/blob/master/doc/protocol.txt).

mod backend;
mod classic;
mod connection;
mod meta;
pub(super) mod port;
mod request;
pub(super) mod search;

use overtake_sim::stores::deployment::Endpoint;

pub use self::backend::Ask;
pub use self::request::{Command, next};
pub use self::search::answer;

/// Memcached's default port. In a check it reaches the first node, and the others follow.
pub const PORT: u16 = Endpoint::MEMCACHED.default_port;
