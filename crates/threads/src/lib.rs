//! Blocking recipes with Curator's interface, and a checker for thread schedules.
//!
//! Each protocol is implemented once, as async code in `overtake-recipes`. Here, the calling thread polls that future
//! and parks until the client's event thread wakes it. All synchronisation goes through the trait [`Threads`], so
//! shuttle or loom controls the schedule.
//!
//! The [`Server`](client::Server) is simulated: these mutexes are for checking code that uses Curator's, not for
//! production.
//!
//! ```
//! use overtake_threads::checker::{NO_HANG, program, thread};
//! use overtake_threads::models::common::{LOCK, clients};
//! use overtake_threads::{InterProcessLock, InterProcessMutex};
//!
//! let forgetful = program("nobody releases", || {
//!     for client in clients(2).1 {
//!         thread("worker", move || InterProcessMutex::new(&client, LOCK).acquire());
//!     }
//! });
//! forgetful.falsify(NO_HANG);
//! ```
pub mod checker;
pub mod client;
mod compat;
mod error;
mod executor;
mod gate;
pub mod models;
mod recipes;
pub mod sync;
mod wake;

pub use client::Client;
pub use error::Error;
pub use executor::Interrupt;
pub use recipes::mutex::{InterProcessLock, InterProcessMutex};
pub use recipes::semaphore::InterProcessSemaphoreMutex;
pub use sync::Threads;

#[doc(hidden)]
pub use compat::*;
