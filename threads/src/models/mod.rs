//! Programs of threads that are checked: what one of Curator's objects may do that another may not, its rules under faults, public
//! bugs that need threads to show, and the small parts under loom.
pub mod common;
mod mutex;
mod notes;
mod parts;
mod reports;

use crate::checker::Program;

/// All of them, in the order of the expected verdicts.
pub fn all() -> Vec<Program> {
    [notes::all(), mutex::all(), reports::all(), parts::all()].concat()
}

/// Those with too many orders of events to try them all: they are sampled.
pub fn sampled() -> Vec<Program> {
    mutex::sampled()
}
