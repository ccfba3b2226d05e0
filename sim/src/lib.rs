//! The deterministic world: servers, connections, faults, and programs that run in it.
mod automaton;
mod base;
mod client;
pub mod heap;
pub mod names;
pub mod program;
#[doc(hidden)]
pub mod runner;
pub mod stores;
pub mod time;
pub mod world;
pub mod zookeeper;

mod compat;
#[doc(hidden)]
pub use compat::*;
