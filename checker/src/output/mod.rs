//! Safe output: users' text stays text wherever it is shown, and users' files are never replaced.

pub mod escape;
pub mod files;
