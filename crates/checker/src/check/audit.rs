//! Repeats runs on real servers without the restores of the search: every counterexample, and a sample for a pass.

use overtake_sim::world::{Reductions, World};

use super::deepening::Deepened;
use super::evaluate::Conclusion;
use super::{Finding, Reason};
use crate::finding::replay::replay;
use crate::plan::bounds::AUDITED_RUNS;
use crate::plan::log::Log;

/// The result of a search, unless a server behaves differently in such a run.
pub(super) fn audited(world: &World, deepened: Deepened, reductions: Reductions, log: &Log) -> Deepened {
    if !world.view(world.initial()).servers().has_real() || matches!(deepened.conclusion, Conclusion::Undecided(_)) {
        return deepened;
    }
    log.enter("audit");
    let found_in = deepened.world_of_finding.as_ref().unwrap_or(world);
    match &deepened.conclusion {
        Conclusion::Falsified(findings) => findings.iter().for_each(|finding| audit(found_in, finding)),
        _ => world.audit_samples(AUDITED_RUNS.get(), reductions),
    }
    log.leave(if found_in.error().is_some() { "failed" } else { "the server behaves the same without restores" });
    let Some(error) = found_in.error() else { return deepened };
    world.automaton().fail(error.clone());
    Deepened::new(deepened.seen, Conclusion::Undecided(Reason::Client(error.clone())))
}

fn audit(world: &World, finding: &Finding) {
    let (selection, lines) = (world.selection(), Vec::from_iter(finding.taken.iter().map(|it| it.text.clone())));
    // Replaying selects the instants of the trace.
    let taken = replay(world, &lines).unwrap_or_else(|_| unreachable!("a counterexample has been replayed before"));
    world.audit(taken.iter().map(|taken| taken.step));
    selection.into_iter().for_each(|selection| world.select((*selection).clone()));
}
