//! The types that Overtake's servers, clients and searches share.
//!
//! Use them through `overtake-sim`, which re-exports the stable ones.

pub mod access_log;
pub mod fault;
#[doc(hidden)]
pub mod footprints;
#[doc(hidden)]
pub mod glob;
pub mod names;
#[doc(hidden)]
pub mod record;
pub mod time;
