//! The released types, as views of those in [`server`](crate::server).
//!
//! They are exhaustive, so they only know the five kinds of server that release 0.1.2 had. The engine does not use
//! them, except that a [`ServerSet`](crate::server::ServerSet) stores those five in a [`Stores`].

mod call_log;
mod calls;
mod service;
mod stores;

pub(crate) use self::call_log::CallLog;
pub use self::call_log::RecordedCall;
pub(crate) use self::calls::hash_kind;
pub use self::calls::{Answer, Call, Inner, Progress};
pub use self::service::Service;
#[allow(deprecated)]
pub use self::stores::{Dht, Messages, Stores};
