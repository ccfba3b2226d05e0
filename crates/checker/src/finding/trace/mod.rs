//! Traces: counterexamples stored as text, one per file, which can be read, edited and replayed.

mod escape;
mod extract;
mod format;
mod io;

pub use escape::excerpt;
pub use format::{FAULTS, Malformed, Trace};
pub use io::{ascii_slug, slug};
