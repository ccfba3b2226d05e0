//! Properties: invariants, liveness and reachability goals.

pub(crate) mod final_data;
pub(crate) mod leniency;
pub(crate) mod no_writes;
mod outcome;
mod requirement;

pub(crate) use outcome::is_default_goal;
pub use outcome::{everybody_is_done, no_program_fails, no_program_panics};
pub use overtake_sim::property::{Guard, Kind, Property, Requirement};
pub(crate) use requirement::{Unused, unused_requirement};

/// Starts the part of a violation that names the setting for a key that is no lock. A replay does not compare that.
#[doc(hidden)]
pub const LOCK_ADVICE: &str = "; if that is no lock, use ";
