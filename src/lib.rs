//! A model checker that finds race conditions in code that uses PostgreSQL, Redis, MongoDB, ZooKeeper or memcached.
//!
//! Write a client as ordinary async Rust. Overtake runs several copies against simulated servers and explores the
//! orderings of requests, replies and faults. You get a proof within your bounds, or the shortest counterexample as a
//! trace that you can replay.
//!
//! - [`scenario()`] starts a [`Scenario`]: servers, clients, faults and properties.
//! - [`Scenario::prove`] checks it in a test, and [`check()`] returns the verdict instead of panicking.
//! - [`property`] has the built-in properties, and [`Property`] builds your own.
//! - [`Context`] is a client's handle to the simulation. With the feature `host`, it provides the addresses to which
//!   unmodified client libraries connect. Models use the traits in [`recipes`] and [`data`] instead.
//! - [`command_line`] runs the `overtake` commands on your own scenarios.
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
    Checked, Coverage, Expected, Finding, Options, Property, Scenario, Tested, Trace, Verdict, Warning, check,
    linearizability, margin, scenario, search,
};
pub use overtake_models::properties as property;
pub use overtake_recipes as recipes;
pub use overtake_recipes::Environment;
pub use overtake_sim::heap::Heap;
#[cfg(feature = "host")]
pub use overtake_sim::program::machine::RealServers;
pub use overtake_sim::program::{Context, JoinHandle, Program, ProgramResult};
pub use overtake_sim::world::{Budget, Reductions, View, World};

/// All built-in scenarios: ZooKeeper recipes, updates to stored data, and public bug reports.
#[cfg(feature = "command")]
pub use overtake_models::all as scenarios;

/// The checker: searches, verdicts and traces.
pub use overtake_checker as checker;
/// The built-in scenarios.
pub use overtake_models as models;
/// The deterministic simulator.
pub use overtake_sim as sim;
/// Blocking locks, and the checker for thread schedules.
#[cfg(feature = "threads")]
pub use overtake_threads as threads;

#[doc(hidden)]
#[allow(deprecated, reason = "the old names keep their old paths")]
pub use compat::{Order, data_models, data_recipes};
