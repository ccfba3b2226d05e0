//! Programs of several threads, and the searches over their schedules.
//!
//! The body of a [`program`] makes what is shared, starts [threads](thread), waits until [nothing is left to happen](rest)
//! and judges. An [`Engine`] decides which thread goes on at each operation that goes through [`Threads`](crate::sync::Threads).
//! A finding is a [`Trace`] of the same form as everywhere, its steps named by thread and operation.
//!
//! Only a search that has tried every order, was not cut off anywhere, and has seen everything that must happen
//! proves anything.
//!
//! ```
//! use std::sync::Arc;
//! use std::sync::atomic::Ordering::SeqCst;
//!
//! use overtake_threads::checker::{holds, program, rest, thread};
//! use overtake_threads::sync::{Shuttle, Threads};
//!
//! let lost = program("two threads add in two steps", || {
//!     let sum = Arc::new(Shuttle::word("sum", 0));
//!     for _ in 0..2 {
//!         let sum = sum.clone();
//!         thread("adder", move || Shuttle::store(&sum, Shuttle::load(&sum, SeqCst) + 1, SeqCst));
//!     }
//!     rest();
//!     holds(Shuttle::load(&sum, SeqCst) == 2, "no addition is lost", || "one is".into());
//! });
//! let trace = lost.falsify("no addition is lost");
//! assert!(trace.steps[0].ends_with("reads the sum"));
//! ```
pub(crate) mod body;
mod loom;
mod loom_panic;
mod program;
mod prove;
mod quiet;
mod reason;
mod replay;
mod scheduler;
mod search;
mod shrink;
mod stored;
mod systematic;

pub use crate::sync::execution::Violation;
pub use body::{daemon, explain, fault, holds, in_the_end, reached, rest, settle, thread};
pub use overtake_checker::finding::trace::Trace;
pub use program::{Program, loom_program, program};
pub use replay::Replayed;
pub use search::{Engine, Limits, Outcome, Verdict, search};
pub use shrink::{Shrunk, shrink};
pub use stored::{guard, judge_program, replay, replay_stored};

/// The property of a program whose threads all end.
pub const NO_HANG: &str = "nobody waits forever";
/// The property of a program whose threads do not panic.
pub const NO_PANIC: &str = "no program panics";
