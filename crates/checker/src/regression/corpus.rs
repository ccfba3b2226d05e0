//! Traces as regression tests.

use super::guard::judge_scenario;
use crate::check::Options;
use crate::finding::stored::replay_stored;
pub use crate::finding::stored::{Replayed, Run, bounded_as, replay, with_clients};
use crate::finding::trace::Trace;
pub use crate::finding::trace::slug;
use crate::scenario::Scenario;

/// Runs a trace as a regression test: it fails while the bug is there, and guards the fix from then on.
///
/// If the steps no longer show the violation, the code may have been fixed or may merely take other steps. The scenario
/// is then searched within the trace's bounds, and only a proof passes. A note on standard error says so.
///
/// A scenario that [expects the violation](Scenario::expect_violation) passes as long as the steps still show it.
///
/// # Errors
/// If the test fails. The message contains the new trace if the search found one.
pub fn guard(scenarios: &[Scenario], trace: &Trace) -> Result<(), String> {
    guard_with(scenarios, trace, &Options::default())
}

/// Like [`guard`], with options for the search.
///
/// # Errors
/// If the test fails. A search that reaches one of its limits fails the test.
pub fn guard_with(scenarios: &[Scenario], trace: &Trace, options: &Options) -> Result<(), String> {
    let replay = replay_stored(scenarios, trace)?;
    judge_scenario(scenarios, &replay, options)?.into_test_result(&replay)
}

/// Checks that all steps of a trace can still be taken and no longer violate its property.
///
/// This checks one schedule and proves nothing about the others. Use [`guard`] for a regression test.
///
/// # Errors
/// If the property is still violated, the trace is stale or has no steps, or a program cannot be checked.
pub fn is_repaired<R>(replayed: &Replayed<R>, trace: &Trace) -> Result<(), String> {
    const HELP: &str = "that does not show a repair; `guard` searches the scenario instead";
    match replayed {
        Replayed::ViolatesNothing(_) if trace.steps.is_empty() && trace.cycle.is_empty() => {
            Err(format!("the trace has no steps; {HELP}"))
        }
        Replayed::ViolatesNothing(_) => Ok(()),
        Replayed::Stale(stale) => Err(format!("{stale}; {HELP}")),
        Replayed::Violates(_) | Replayed::ForAnotherReason(..) => {
            Err(format!("{:?} still breaks: {}", trace.scenario, trace.because))
        }
        Replayed::NotCheckable(why) => Err(why.clone()),
    }
}
