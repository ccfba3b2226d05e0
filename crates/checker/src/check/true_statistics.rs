//! Repeats what a search has found with the server's true statistics.
//!
//! A client may react in the same wrong way to both sets of fixed counters, so only a pass may rest on those. Every
//! trace is thus one of the exact world, in which `INFO` is a step.

use overtake_sim::program::ProgramError;
use overtake_sim::runner::Shortcuts;
use overtake_sim::world::World;

use super::counterexample::{Finding, finding};
use super::evaluate::Conclusion;
use super::inconclusive::Reason;
use super::searched::Searched;
use crate::finding::matching::equivalent;
use crate::finding::replay::judge;
use crate::finding::stored::property;
use crate::finding::trace::Trace;
use crate::scenario::Scenario;

/// The result with exact traces; `None` if it may be due to the fixed counters.
pub(super) fn confirm(scenario: &Scenario, mut result: Searched) -> Option<Searched> {
    let findings = match &mut result.conclusion {
        Conclusion::Falsified(findings) => &mut findings[..],
        Conclusion::Proved if !result.warnings.is_empty() => &mut [],
        Conclusion::Proved
        | Conclusion::Undecided(
            Reason::CutOff { .. }
            | Reason::OverBudget { .. }
            | Reason::NotExhaustive(_)
            | Reason::Client(ProgramError::LearntMore { .. }),
        ) => return Some(result),
        Conclusion::Undecided(_) => return None,
    };
    let scenario = scenario.clone().with_shortcuts(Shortcuts::OF_TRACES);
    let world = scenario.world().ok()?;
    for trace in result.warnings.iter_mut().filter_map(|warning| warning.trace.as_mut()) {
        *trace = repeat(&scenario, &world, trace)?.trace;
    }
    for found in &mut *findings {
        *found = repeat(&scenario, &world, &found.trace)?;
    }
    world.automaton().unpark();
    if !findings.is_empty() {
        (result.is_shortest, result.world_of_finding) = (false, Some(world));
    }
    Some(result)
}

fn repeat(scenario: &Scenario, world: &World, trace: &Trace) -> Option<Finding> {
    let scenario = scenario.clone().with_implied_property(&trace.violates);
    let (property, run) = (property(&scenario, &trace.violates).ok()?, equivalent(world, trace).ok()?);
    let because = judge(world, &run.taken, run.cycle, property)?;
    world.verify_run(std::iter::once(world.initial()).chain(run.taken.iter().map(|taken| &taken.state[..])));
    let mut exact = finding(&scenario, property, because, run.taken, run.cycle);
    exact.trace.found_by.clone_from(&trace.found_by);
    world.error().is_none().then_some(exact)
}
