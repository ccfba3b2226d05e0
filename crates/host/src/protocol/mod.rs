//! The wire protocols.
//!
//! A protocol translates between bytes and the requests of a store in `overtake-stores`, which holds the rules. Its
//! `in_check` module sends those requests to the world, and its `port` module applies them to a store of its own.

pub mod memcached;
#[cfg(feature = "mongodb")]
pub mod mongodb;
#[cfg(feature = "postgres")]
pub(crate) mod postgres;
pub mod redis;
pub mod zookeeper;

pub use redis::resp;

/// The framing of each protocol, for code that stands between a client and a real server. It has no stable API.
///
/// Each module has `request_len` and `reply_len`, which return the length of the first frame once all of it is there.
/// Where a malformed request hides the start of the next one, all input counts as that request.
pub mod framing {
    pub use super::memcached::framing as memcached;
    #[cfg(feature = "mongodb")]
    pub use super::mongodb::framing as mongodb;
    pub use super::redis::framing as redis;
    pub use super::zookeeper::framing as zookeeper;
}
