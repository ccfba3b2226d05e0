//! Built-in properties, each with its source.

mod compat;
mod display;
mod general;
mod groups;
mod holders;
mod leadership;
mod ledger;
mod linearizable;
mod orphans;
mod overtaken;
mod read_write;
mod replicas;
mod sometimes;
mod waiting;

pub use overtake_checker::property::{
    Guard, Kind, Property, Requirement, everybody_is_done, no_program_fails, no_program_panics,
};

pub use compat::*;
pub use display::*;
pub use general::*;
pub use groups::*;
pub use holders::*;
pub use leadership::*;
pub use ledger::*;
pub use linearizable::*;
pub use orphans::*;
pub use overtaken::*;
pub use read_write::*;
pub use replicas::*;
pub use sometimes::*;
pub use waiting::*;
