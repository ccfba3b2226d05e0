//! The scenarios, shared by the tests and the command line.

pub mod cart;
pub mod counter;
pub mod lock;
#[cfg(feature = "threads")]
pub mod threads;
