//! Repeats runs on real servers without the restores of the search: every counterexample, and a sample for a pass.

use overtake_platform::Refusal;
use overtake_sim::world::{Reductions, World};

use super::evaluate::Conclusion;
use super::{Finding, Reason};
use crate::finding::replay::replay;

const SAMPLES: u64 = 8;

/// The conclusion, unless a server behaves differently in such a run.
pub(super) fn audited(world: &World, conclusion: Conclusion, reductions: Reductions) -> Conclusion {
    let result = match &conclusion {
        _ if !world.view(world.initial()).servers().has_real() => Ok(()),
        Conclusion::Proved => world.audit_samples(SAMPLES, reductions),
        Conclusion::Falsified(findings) => findings.iter().try_for_each(|finding| audit(world, finding)),
        Conclusion::Undecided(_) => Ok(()),
    };
    result.map_or_else(|refusal| Conclusion::Undecided(Reason::Server(refusal)), |()| conclusion)
}

fn audit(world: &World, finding: &Finding) -> Result<(), Refusal> {
    let (selection, lines) = (world.selection(), Vec::from_iter(finding.taken.iter().map(|it| it.text.clone())));
    // Replaying selects the instants of the trace.
    let taken = replay(world, &lines).map_err(|_| Refusal::internal("a counterexample does not replay"));
    let result = taken.and_then(|taken| world.audit(taken.iter().map(|taken| taken.step)));
    selection.into_iter().for_each(|selection| world.select((*selection).clone()));
    result
}
