//! The deterministic world: servers, connections, faults, and programs that run in it.
pub mod heap;
pub mod names;
pub mod program;
pub mod stores;
mod text;
pub mod time;
pub mod world;
pub mod zookeeper;

mod compat;
#[doc(hidden)]
pub use compat::*;
