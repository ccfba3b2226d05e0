//! Does it ever go wrong: scenarios, the searches over them, verdicts and findings.
pub mod check;
mod compat;
mod decide;
pub mod expected;
#[cfg(feature = "explorer")]
pub mod explorer;
pub mod finding;
pub mod frontier;
pub mod hunt;
pub mod linearizability;
pub mod odds;
pub mod property;
pub mod prove;
pub mod scenario;
pub mod search;
pub mod simulation;
pub mod story;

pub use check::{Checked, Finding, Options, Verdict, check};
pub use finding::trace::Trace;
pub use property::Property;
pub use scenario::{Expected, Scenario, scenario};
