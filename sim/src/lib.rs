//! The deterministic world: servers, connections, faults, and programs that run in it.
mod base;
pub mod heap;
pub mod names;
pub mod program;
pub mod stores;
pub mod time;
pub mod world;
pub mod zookeeper;

mod compat;
#[doc(hidden)]
pub use compat::*;
