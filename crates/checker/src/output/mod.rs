//! Safe output: users' text stays text wherever it is shown, and users' files are never replaced.

mod abridge;
pub mod escape;
pub mod files;
pub(crate) mod values;

pub use self::abridge::abridged;
