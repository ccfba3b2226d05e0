//! The interfaces that recipes use: clients for ZooKeeper and the stores, time, ids and background tasks.
pub mod connection;
pub mod environment;
pub mod events;
pub mod library;
pub(crate) mod lock_error;
pub mod names;
pub mod resource;
pub mod retry;
pub mod stores;
pub mod zookeeper;

// The paths of these items in commit c26280ee.
#[doc(hidden)]
pub use library::{CleanUp, Client, ConnectionState, Options, Remains, RetryPolicy, States, Tries};
