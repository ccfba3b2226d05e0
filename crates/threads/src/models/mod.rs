//! The built-in threaded programs: the ownership rules of Curator's mutex, its behaviour under faults, public bugs that
//! need threads, and the lock-free primitives under loom.
pub mod common;
mod mutex;
mod notes;
mod parts;
mod reports;

use crate::checker::Program;

/// Returns all programs, in the order of the manifest.
pub fn all() -> Vec<Program> {
    [notes::all(), mutex::all(), reports::all(), parts::all()].concat()
}

/// Returns the programs that have too many schedules for a full search, and are sampled.
pub fn sampled() -> Vec<Program> {
    mutex::sampled()
}
