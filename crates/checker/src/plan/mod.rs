//! The plan of a check: which searches it runs, and within which bounds and budgets.

pub(crate) mod bounds;
pub(crate) mod budgets;
pub(crate) mod gate;
pub(crate) mod log;
pub(crate) mod run;
pub(crate) mod stages;
