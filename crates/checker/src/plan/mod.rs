//! The plan of a check: which searches it runs, and within which bounds and budgets.

pub(crate) mod bounds;
pub(crate) mod gate;
pub(crate) mod log;
