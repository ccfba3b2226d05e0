//! How the log words the bounds and the outcomes of searches.

use overtake_sim::program::ProgramError;
use overtake_sim::world::{Cuts, Selection, World};

use super::alone::Alone;
use super::evaluate::Conclusion;
use super::inconclusive::Reason;
use super::{Checked, Verdict};
use crate::plan::log::counted;

/// How long the clients run without rivals.
pub(super) fn lengths(alone: &Alone) -> String {
    let length = |length: &Option<u16>| length.map_or("endless".into(), |steps| counted(steps.into(), "step"));
    alone.lengths.iter().map(length).collect::<Vec<_>>().join(", ")
}

/// The bounds that the stages raise.
pub(super) fn bounds(selection: &Selection, clients: usize) -> String {
    let steps: Vec<_> = (0..clients).map(|slot| selection.max_steps(slot)).collect();
    let mut parts = vec![match (steps.iter().min(), steps.iter().max()) {
        (Some(least), Some(most)) if least < most => format!("{least} to {most} steps of each client"),
        (_, most) => format!("{} steps of each client", most.unwrap_or(&0)),
    }];
    if !selection.lengths.is_empty() {
        parts[0] += &format!(" (depth {} beyond its length)", selection.depth);
    }
    let long_waits = counted(selection.long_waits.into(), "long wait");
    parts.push(if selection.waits_beside_pauses { long_waits } else { format!("{long_waits} in runs without pauses") });
    parts.push(format!("waits of {} idle instants", selection.wait_idle));
    if let Some(overtakes) = selection.overtakes {
        parts.push(counted(overtakes.into(), "overtake"));
    }
    if let Some(preemptions) = selection.preemptions {
        parts.push(counted(preemptions.into(), "preemption"));
    }
    if !selection.start_offsets.is_empty() {
        parts.push(counted(selection.start_offsets.len() as u64, "further start time"));
    }
    if !selection.sampled_shares.is_empty() {
        parts.push(counted(selection.sampled_shares.len() as u64, "random length"));
    }
    if selection.probes_work {
        parts.push("evenly spaced lengths of work".into());
    }
    parts.join(", ")
}

/// A complete search, with the bounds that have cut a run of this search or an earlier one.
pub(super) fn complete(states: usize, cuts: &Cuts) -> String {
    let bounds = [
        (cuts.depth, "steps"),
        (cuts.long_waits, "long waits"),
        (cuts.wait_idle, "idle instants"),
        (cuts.stalled.is_some(), "stalled runs"),
        (cuts.overtakes, "overtakes"),
        (cuts.preemptions, "preemptions"),
    ];
    let reached: Vec<_> = bounds.into_iter().filter(|(is_reached, _)| *is_reached).map(|(_, name)| name).collect();
    let states = counted(states as u64, "state");
    match reached.is_empty() {
        true => format!("complete with {states}"),
        false => format!("complete with {states}; bounds reached: {}", reached.join(", ")),
    }
}

pub(super) fn conclusion(conclusion: &Conclusion) -> String {
    match conclusion {
        Conclusion::Proved => "no violation".into(),
        Conclusion::Falsified(findings) => {
            let properties: Vec<_> = findings.iter().map(|finding| format!("“{}”", finding.property)).collect();
            format!("a run violates {}", properties.join(", "))
        }
        Conclusion::Undecided(Reason::Client(ProgramError::LearntMore { .. })) => "invalidated".into(),
        Conclusion::Undecided(Reason::OverBudget { .. }) => "no verdict: a required search is over budget".into(),
        Conclusion::Undecided(Reason::CutOff { limit, .. }) => format!("no verdict: stopped ({limit:?})"),
        Conclusion::Undecided(Reason::Vacuous(_)) => "no verdict: a property was not tested".into(),
        Conclusion::Undecided(_) => "no verdict".into(),
    }
}

pub(super) fn verdict(checked: &Checked) -> String {
    match &checked.verdict {
        _ if invalidation(&checked.world).is_some() => "invalidated".into(),
        Verdict::Proved => "no violation".into(),
        verdict => verdict.word().into(),
    }
}

/// Why everything that this world has seen is void, if it is. A program has then revealed a source of nondeterminism,
/// and is run accordingly in any new world.
pub(super) fn invalidation(world: &World) -> Option<String> {
    let Some(ProgramError::LearntMore { program }) = world.error() else { return None };
    Some(format!("“{program}” has revealed a source of nondeterminism"))
}
