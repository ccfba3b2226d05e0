//! Scenarios whose clients are commands: `run`, and the scenarios of `overtake.toml`.

mod config;
mod definition;
mod flags;
mod locks;
mod servers;

pub(super) use config::load;
pub(super) use flags::{Running, run};
