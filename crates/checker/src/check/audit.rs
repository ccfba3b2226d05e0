//! Repeats runs on real servers without the restores of the search: every counterexample, and a sample for a pass.

use overtake_sim::world::{Reductions, World};

use super::evaluate::Conclusion;
use super::searched::Searched;
use super::{Finding, Reason};
use crate::finding::replay::replay;
use crate::plan::bounds::AUDITED_RUNS;

/// The result of a search, unless a server behaves differently in such a run, and the outcome for the log.
pub(super) fn audited(world: &World, searched: Searched, reductions: Reductions) -> (Searched, &'static str) {
    let found_in = searched.world_of_finding.as_ref().unwrap_or(world);
    match &searched.conclusion {
        Conclusion::Falsified(findings) => findings.iter().for_each(|finding| audit(found_in, finding)),
        _ => world.audit_samples(AUDITED_RUNS.get(), reductions),
    }
    let Some(error) = found_in.error() else { return (searched, "the server behaves the same without restores") };
    world.automaton().fail(error.clone());
    (Searched::new(searched.seen, Conclusion::Undecided(Reason::Client(error.clone()))), "failed")
}

fn audit(world: &World, finding: &Finding) {
    let (selection, lines) = (world.selection(), Vec::from_iter(finding.taken.iter().map(|it| it.text.clone())));
    // Replaying selects the instants of the trace.
    let taken = replay(world, &lines).unwrap_or_else(|_| unreachable!("a counterexample has been replayed before"));
    world.audit(taken.iter().map(|taken| taken.step));
    selection.into_iter().for_each(|selection| world.select((*selection).clone()));
}
