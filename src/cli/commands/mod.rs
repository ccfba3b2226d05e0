//! Scenarios whose clients are commands: `run`, and the scenarios of `overtake.toml`.

mod config;
mod definition;
mod locks;
mod run;

pub(super) use config::load;
pub(super) use run::{Running, run};
