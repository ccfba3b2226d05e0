//! The servers other than ZooKeeper, from `overtake-stores`.

pub use overtake_stores::*;
pub use overtake_stores::{memcached as dht, mongodb as documents, queues as messages};

#[doc(hidden)]
pub mod deployment {
    pub use crate::released::Endpoint;
}
