//! The recipes for threads: the blocking face that Curator's users know, over the same async code.
//!
//! There is one implementation of each protocol, in `overtake-recipes`. Here the calling thread runs its future and sleeps
//! on a wake-up cell until the client's event thread has something for it. Everything that locks or waits goes
//! through the trait [`Threads`], so that shuttle or loom decides which thread goes on.
//!
//! The [`Server`](client::Server) is simulated: these mutexes are for checking code that uses Curator's, not for production.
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
