//! Detects clients that share state through statics.
//!
//! Real clients are separate processes, and each starts with fresh statics. Simulated clients share one process, so the
//! first one to run initialises a `OnceLock` for all. When a search has changed a static, its runs are repeated in a
//! forked child that resets the statics before each run.

#[cfg(elf)]
mod snapshot;
#[cfg(elf)]
mod symbols;

#[cfg(elf)]
pub use snapshot::Statics;

/// The forked child crashed or hung.
#[derive(Clone, Copy, Debug)]
pub struct ChildFailed;

/// Statics cannot be found on this platform.
#[cfg(not(elf))]
#[derive(Debug)]
pub struct Statics;

#[cfg(not(elf))]
impl Statics {
    /// Returns an empty snapshot.
    pub fn snapshot() -> Self {
        Self
    }

    /// Finds nothing.
    pub fn recheck(
        &self,
        _: &crate::sandbox::Sandbox,
        _: impl Fn(&dyn Fn()) -> Option<String>,
    ) -> Result<Option<String>, ChildFailed> {
        Ok(None)
    }
}
