//! Multi-threaded programs, and the searches over their schedules.
//!
//! The body of a [`program`] creates the shared state, starts [threads](thread), waits for [quiescence](rest) and
//! asserts properties. An [`Engine`] picks the next thread at each operation of [`Threads`](crate::sync::Threads). A
//! counterexample is an ordinary [`Trace`], whose steps name a thread and an operation.
//!
//! A search is a proof only if it has tried every schedule, reached no limit, and met every reachability goal.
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
mod races;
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

/// The name of the property that all threads end.
pub const NO_HANG: &str = "nobody waits forever";
/// The name of the property that no thread panics.
pub const NO_PANIC: &str = "no program panics";
