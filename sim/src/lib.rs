//! The deterministic world: servers, connections, faults, and programs that run in it.
//!
//! The searches are compiled here too, so that a check of a model needs no other large crate to be optimised. Use them
//! through `overtake-checker`.
mod automaton;
#[doc(hidden)]
pub mod bounds;
mod client;
mod fenced_write;
pub mod heap;
pub mod program;
#[doc(hidden)]
pub mod property;
mod redis;
mod released;
#[doc(hidden)]
pub mod runner;
#[doc(hidden)]
pub mod search;
#[doc(hidden)]
pub mod simulation;
pub mod stores;
pub mod world;
pub mod zookeeper;

pub use overtake_base::{names, time};

mod compat;
#[doc(hidden)]
pub use compat::*;
