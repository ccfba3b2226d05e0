//! Controls the per-thread random generators of std, futures and tokio, which have no API for seeding.
//!
//! Each module finds its generator by comparing [`thread_locals`] before and after a draw, and uses it only after
//! verifying that a write has the predicted effect.

pub mod extremes;
pub mod futures_select;
pub(crate) mod hash_keys;
pub mod thread_locals;
#[cfg(feature = "host")]
pub mod tokio_select;
#[cfg(feature = "host")]
pub mod tokio_tasks;
