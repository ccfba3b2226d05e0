//! How a client runs: a history of observations goes in, and a report of what the client does next comes out.
//!
//! The search is stateless with respect to clients, in the sense of VeriSoft (Godefroid, POPL 1997): it never copies a
//! client, and reaches a client's state by replaying its history. The [`Runner`] trait is all that the search knows
//! about that. There are four runners:
//!
//! - `model` polls code written against the `Context`, and identifies its state by a snapshot of its heap;
//! - `hosted` runs production code with its own runtime and client libraries;
//! - `process` runs an operating-system process;
//! - [`ScriptedRunner`] computes the next action from the history, for tests.
//!
//! This module is not part of the stable API.

pub(crate) mod allowance;
mod clockless;
mod closure;
pub(crate) mod error_messages;
mod executor;
pub(crate) mod history;
pub(crate) mod hosted;
pub(crate) mod live_client;
mod model;
mod parked;
pub(crate) mod process;
mod profile;
pub(crate) mod program;
mod report;
mod request;
mod scripted;
pub(crate) mod shortcuts;
pub(crate) mod snapshot;
pub(crate) mod state;
mod wakers;

pub use allowance::Allowance;
pub(crate) use error_messages::ProgramError;
pub use live_client::{Input, LiveClient, LiveClient as Process, Reordering};
pub use process::{ProcessSetup, Purpose, Template};
pub use profile::{Cost, Identity, Profile};
pub(crate) use program::{Program, ProgramResult};
pub use report::RunReport;
pub use request::RunRequest;
pub(crate) use request::RunSpec;
pub use scripted::{Next, ScriptedRunner};
pub use shortcuts::{Shortcut, Shortcuts};

/// Runs the clients of one group.
///
/// A runner may keep state between runs, such as a cache or parked processes, but the report must be a function of the
/// request. Several threads may call it at once.
pub trait Runner: Send + Sync {
    /// What this runner can do, and what a run costs.
    fn profile(&self) -> Profile;

    /// Brings a client from its start through the request's history, until it is quiescent.
    ///
    /// # Errors
    /// When the client, or this platform, cannot be checked. A client that fails or panics is not an error here.
    fn run(&self, request: &RunRequest<'_>) -> Result<RunReport, ProgramError>;

    /// Creates a client that runs under the shared clock and stays alive between inputs. The request has no history.
    ///
    /// # Errors
    /// As [`run`](Self::run), and unless the [profile](Profile::shared_clock) promises it.
    fn spawn(&self, request: &RunRequest<'_>) -> Result<Box<dyn LiveClient>, ProgramError> {
        Err(request.refuse(&overtake_platform::Refusal::internal("this runner has no shared clock")))
    }
}
