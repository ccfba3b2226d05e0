//! The wire protocols.

pub mod memcached;
#[cfg(feature = "mongodb")]
pub mod mongodb;
pub mod redis;
pub mod zookeeper;
