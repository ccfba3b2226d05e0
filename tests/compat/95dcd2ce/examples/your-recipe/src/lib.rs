//! A lock, a counter and a cart of one's own, each with the scenario that checks it; and two programs of threads.

pub mod cart;
pub mod counter;
pub mod lock;
#[cfg(feature = "threads")]
pub mod threads;
