//! Deprecated names from release 0.1.0. See "Upgrading" in `CHANGELOG.md`.
#![allow(deprecated, missing_docs, reason = "each deprecation note names the replacement")]

#[doc(hidden)]
pub use overtake_checker::finding::{replay, shrink, trace};
#[doc(hidden)]
pub use overtake_checker::{expected as manifest, frontier, hunt, odds, prove, search, story};

#[doc(hidden)]
pub use crate::properties as property;

#[deprecated(note = "every search is breadth-first; use `overtake hunt` for scenarios that are too large")]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Order {
    #[default]
    BreadthFirst,
    DepthFirst,
    Auto,
}

#[cfg(feature = "catalogue")]
#[deprecated(note = "use `locks`")]
#[doc(hidden)]
pub mod scenarios {
    pub use crate::all;
    pub use crate::locks::*;
}
