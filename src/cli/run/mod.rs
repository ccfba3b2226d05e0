//! Scenarios whose clients are commands: `run`, and the scenarios of `overtake.toml`.

mod config_file;
mod config_keys;
mod flags;
mod locks;
mod serial_orders;
mod servers;

pub(super) use config_file::load;
pub(super) use flags::{Running, run};
