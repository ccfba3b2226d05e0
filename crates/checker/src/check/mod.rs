//! Checks a scenario: the result is a proof within its bounds, a counterexample, or the reason why there is neither.
//!
//! The order of the stages is in `plan/stages.rs`. This module has their functions: `checking` for a whole check,
//! `one_search` for one of its searches, and below that `rounds` for models and `deepening` for production code.

mod alone;
mod assumptions;
mod audit;
mod checking;
mod counterexample;
mod coverage;
mod deepening;
mod error;
mod evaluate;
mod growth;
mod help;
mod inconclusive;
mod largest_factor;
mod moving_clock;
mod narration;
mod one_search;
mod random_runs;
mod rounds;
mod scouts;
mod searched;
mod streams;
mod timed_liveness;
mod true_statistics;
mod vacuity;
mod verdict;
mod warnings;

use overtake_platform::panics;
use overtake_sim::program::{NodeId, Output};
use overtake_sim::world::World;

pub use self::assumptions::Assumption;
pub(crate) use self::checking::Check;
pub(crate) use self::counterexample::finding;
pub use self::counterexample::{Finding, named_faults};
pub use self::coverage::Coverage;
pub(crate) use self::deepening::Deepening;
pub(crate) use self::error::CheckError;
pub use self::error::guarded;
pub(crate) use self::inconclusive::Reason;
pub(crate) use self::one_search::Search;
pub(crate) use self::vacuity::Vacuity;
pub use self::verdict::{Checked, Options, Tested, Verdict};
pub use self::warnings::Warning;
// The released path; nothing in this module uses it.
pub use crate::batch::check_all;
use crate::plan::bounds::experiment;
pub use crate::plan::log::{LOG_TARGET, LogEntry, StageBudget};
use crate::scenario::Scenario;

/// Checks a scenario.
///
/// # Errors
/// If the scenario is invalid or exceeds a limit of the checker, if a property panics, or on an internal error.
pub fn check(scenario: &Scenario, options: &Options) -> Result<Checked, String> {
    try_check(scenario, options).map_err(|error| error.to_string())
}

pub(crate) fn try_check(scenario: &Scenario, options: &Options) -> Result<Checked, CheckError> {
    let result = panics::catch(|| Check::run(scenario, options)).unwrap_or_else(|unwind| Err(unwind.into()));
    experiment::report(scenario, result.as_ref().ok());
    result
}

fn any_output(world: &World, test: impl Fn(&Output) -> bool) -> bool {
    let automaton = world.automaton();
    (0..automaton.len() as NodeId).any(|id| test(automaton.state(id).output()))
}

fn has_results(world: &World) -> bool {
    any_output(world, |output| !output.results.is_empty())
}
