//! Detects clients that share state through statics.
//!
//! Real clients are separate processes, and each starts with fresh statics. Simulated clients share one process, so the
//! first one to run initialises a `OnceLock` for all. Their runs are therefore repeated in a forked child that resets
//! the statics before each run: to a [snapshot](Statics) for models, and by the [`ledger`] for hosted clients.

#[cfg(elf)]
pub mod ledger;
#[cfg(not(elf))]
mod portable;
#[cfg(elf)]
mod snapshot;
#[cfg(elf)]
mod symbols;

#[cfg(not(elf))]
pub use portable::{Statics, ledger};
#[cfg(elf)]
pub use snapshot::Statics;
