//! Runs a client through a history of observations.

pub mod beside;
pub mod error;
pub mod executor;
pub mod history;
pub mod hosted;
pub mod panics;
pub mod program;
pub mod state;
pub mod stuck;
pub mod wakers;

pub use error::ProgramError;
pub use program::{Program, ProgramResult};
