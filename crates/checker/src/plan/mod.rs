//! The plan of a check: what it supports, which searches it runs, and within which bounds and budgets.
//!
//! | file | what it says |
//! |---|---|
//! | `support.rs` | which runner supports which command and which fault |
//! | `stages.rs` | the stages in order, each with its precondition, gate, bounds and budget |
//! | `budgets.rs` | how each gate and each budget follows from the bounds |
//! | `bounds/` | the value of every bound, and its reason |
//! | `run.rs`, `gate.rs` | a row, and the loop that runs a table of rows |
//! | `log.rs` | the record of the stages, which `-vv` prints and the JSON has |
//!
//! To see why a pass has stopped where it did, find its last complete level in the log. Each later stage was skipped at
//! its gate, was over its budget, or did not apply. The log names the bound in the first two cases. The comment of a
//! row says when it applies, and `check/deepening/raising.rs` has the preconditions and the bounds of the levels.
//!
//! A new stage is a row in `stages.rs` and a method of that table's state in `check/`.

pub(crate) mod bounds;
pub(crate) mod budgets;
pub(crate) mod gate;
pub(crate) mod log;
pub(crate) mod run;
pub(crate) mod stages;
pub(crate) mod support;
