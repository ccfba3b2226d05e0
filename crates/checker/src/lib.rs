//! Scenarios, the searches that check them, verdicts and counterexamples.
mod batch;
pub mod check;
mod compat;
mod decide;
pub mod expected;
pub mod explorer;
/// Counterexamples as trace files: replaying, shrinking and regression tests.
pub mod finding {
    #[doc(hidden)]
    pub mod former;
    #[doc(hidden)]
    pub mod matching;
    pub(crate) mod race;
    pub mod replay;
    #[doc(hidden)]
    pub mod shape;
    #[doc(hidden)]
    pub mod stored;
    pub mod trace;

    // These need `check`, which needs the modules above.
    #[doc(hidden)]
    pub use crate::regression::guard;
    pub use crate::regression::{corpus, shrink};
}
pub mod frontier;
pub mod hunt;
pub mod linearizability;
pub mod margin;
pub mod odds;
#[doc(hidden)]
pub mod output;
mod plan;
pub mod property;
pub mod prove;
mod regression;
pub mod scenario;
pub mod search;
pub mod simulation;
pub mod story;

pub use check::{Checked, Coverage, Finding, Options, Tested, Verdict, Warning, check};
pub use finding::trace::Trace;
#[doc(hidden)]
pub use overtake_platform::Diagnostic;
#[doc(hidden)]
pub use overtake_platform::advice::{Setting, Source};
#[doc(hidden)]
pub use plan::support::{Feature, RunnerKind};
pub use property::Property;
pub use scenario::{Expected, Scenario, scenario};
