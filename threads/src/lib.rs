//! The recipes for threads: the blocking face that Curator's users know, over the same async code.
//!
//! There is one implementation of each protocol, in `overtake-recipes`. Here the calling thread runs its future and sleeps
//! on a wake-up cell until the client's event thread has something for it. Everything that locks or waits goes
//! through the trait [`Threads`], so the same code runs on real threads, under shuttle and under loom.
//!
//! The only [`Server`](client::Server) today is the simulated one: an adapter to a real one is still to be written.
//!
//! ```
//! use overtake_threads::client::Server;
//! use overtake_threads::{Client, Error, InterProcessLock, InterProcessMutex, Std};
//!
//! // Threads of the operating system, over a simulated server.
//! let server = Server::<Std>::new(2, &["/lock"]);
//! let work = |place| {
//!     let client = Client::start(&server, place);
//!     std::thread::spawn(move || {
//!         let mutex = InterProcessMutex::new(&client, "/lock");
//!         mutex.acquire()?;
//!         // The critical section: one thread at a time, of all clients.
//!         mutex.release()?;
//!         client.close();
//!         Ok::<(), Error>(())
//!     })
//! };
//! for thread in [work(0), work(1)] {
//!     thread.join().expect("it does not panic").expect("it gets the lock");
//! }
//! ```
pub mod checker;
pub mod client;
mod error;
mod executor;
pub mod models;
#[cfg(test)]
mod races;
mod recipes;
pub mod sync;
mod wake;

pub use client::Client;
pub use error::Error;
pub use executor::Interrupt;
pub use recipes::mutex::{InterProcessLock, InterProcessMutex};
pub use recipes::semaphore::InterProcessSemaphoreMutex;
pub use sync::{Std, Threads};
