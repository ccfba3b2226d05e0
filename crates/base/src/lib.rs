//! The types that Overtake's servers, clients and searches share.
//!
//! Use them through `overtake-sim`, which re-exports the stable ones. The functions that a search calls for each state
//! are `#[inline]`, so they are compiled with the optimisation level of that crate.

pub mod access_log;
pub mod fault;
#[doc(hidden)]
pub mod footprints;
#[doc(hidden)]
pub mod glob;
#[doc(hidden)]
pub mod identified;
pub mod names;
#[doc(hidden)]
pub mod record;
#[doc(hidden)]
pub mod sort;
pub mod time;
