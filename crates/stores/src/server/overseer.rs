//! What a real server knows of the check for which it works.

use std::fmt::Debug;

use overtake_platform::Refusal;

/// The limits of a check, for a server whose steps take real time and memory.
pub trait Overseer: Debug + Send + Sync {
    /// # Errors
    /// If the check was interrupted, is out of time, or has failed.
    fn ensure_running(&self) -> Result<(), Refusal>;

    /// The bytes for the whole check, if they are known.
    fn memory(&self) -> Option<usize>;

    /// Ends the check.
    fn fail(&self, refusal: &Refusal);
}
