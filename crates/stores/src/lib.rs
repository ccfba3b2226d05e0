//! Overtake's simulated servers other than ZooKeeper, as pure state machines.
//!
//! Use them through `overtake_sim::stores`. Each folder has the rules of one server, and its `as_server.rs` implements
//! the trait in [`server`].

mod locks;
pub mod memcached;
pub mod mongodb;
pub mod queues;
pub mod redis;
mod released;
#[doc(hidden)]
pub mod search;
mod seized;
#[doc(hidden)]
pub mod server;
mod shared_map;
#[doc(hidden)]
pub mod unsupported;
mod value;

use overtake_base::names::Text;

pub use self::memcached::HashTable;
pub use self::mongodb::Documents;
pub use self::queues::Queues;
pub use self::redis::Redis;
pub use self::released::*;
pub use self::search::Search;
#[doc(inline)]
pub use self::server::Served;
pub use self::value::{inside, outside};

/// A value as stores hold it: the names in its texts are kept apart. [`outside`] makes an ordinary one of it.
pub type StoredValue = overtake_recipes::client::stores::Value<Text>;
pub(crate) use self::StoredValue as Value;
