//! A model checker for distributed locks and compare-and-set loops.
//!
//! You write the code of one client as ordinary `async` Rust against a [`Context`]. Overtake runs it against simulated
//! servers, in every order of requests, answers and faults. You get a proof within the bounds you set, or the shortest
//! counterexample, as a file that replays.
//!
//! Everything that a crate with recipes of its own needs is here: [`scenario()`] and its builder, the properties of
//! [`property`], the client traits of [`recipes`], stores for [`data`], the search in [`check()`], and the whole command line
//! over the crate's own scenarios in [`command_line`].
//!
//! ```
//! use overtake::recipes::ZooKeeper;
//! use overtake::{Context, Options, Verdict, check, property, scenario};
//!
//! async fn holds_without_asking(ctx: Context) {
//!     let _ = ctx.zookeeper().exists("/lock").await;
//!     ctx.mark_with("holds", "/lock");
//!     ctx.work("work").await;
//!     ctx.unmark("holds");
//! }
//!
//! # use overtake::recipes::Environment;
//! let race = scenario("no lock at all")
//!     .node("/lock")
//!     .clients(2, holds_without_asking)
//!     .properties([property::at_most_one_live_holder(), property::somebody_holds()]);
//! let checked = check(&race, &Options::default())?;
//! assert!(matches!(checked.verdict, Verdict::Falsified(_)));
//! # Ok::<(), String>(())
//! ```

#[cfg(feature = "command")]
mod cli;
pub mod compat;
pub mod data;
#[cfg(feature = "command")]
mod report;

#[cfg(feature = "command")]
pub use cli::{CommandLine, Exit, command_line};
pub use overtake_checker::check::check_all;
pub use overtake_checker::finding::corpus as traces;
pub use overtake_checker::{
    Checked, Coverage, Expected, Finding, Options, Property, Scenario, Trace, Verdict, check, linearizability, margin,
    scenario, search,
};
pub use overtake_models::properties as property;
pub use overtake_recipes as recipes;
pub use overtake_recipes::Environment;
pub use overtake_sim::heap::Heap;
#[cfg(feature = "host")]
pub use overtake_sim::program::machine::RealServers;
pub use overtake_sim::program::{Context, JoinHandle, Program, ProgramResult};
pub use overtake_sim::world::{Budget, Reductions, View, World};

/// Every scenario that comes with Overtake: locks and other recipes on ZooKeeper, data in stores, public bug reports.
#[cfg(feature = "command")]
pub use overtake_models::all as scenarios;

/// The searches behind the facade.
pub use overtake_checker as checker;
/// The built-in scenarios.
pub use overtake_models as models;
/// The deterministic world behind the facade.
pub use overtake_sim as sim;
/// Blocking recipes for threads, and the searches over their schedules.
#[cfg(feature = "threads")]
pub use overtake_threads as threads;

#[doc(hidden)]
#[allow(deprecated, reason = "the old names keep their old paths")]
pub use compat::{Order, data_models, data_recipes};
