//! Removes steps by delta debugging with repair: a replay skips the steps that are no longer possible (Zeller and
//! Hildebrandt 2002, "Simplifying and isolating failure-inducing input").

use overtake_sim::program::ProgramError;
use overtake_sim::world::{Engine, Reductions, Step};

use super::{Allowance, Shrunk};
use crate::check::finding;
use crate::finding::replay::{judge, take};
use crate::property::{Kind, Property};
use crate::scenario::Scenario;

/// Removes as many steps from the counterexample as possible, in chunks and singly. Returns `None` if the steps do not
/// violate the property.
///
/// # Errors
/// As [`retake`].
pub(super) fn fewer(
    scenario: &Scenario,
    steps: &[Step],
    property: &Property,
    allowance: &Allowance<'_>,
) -> Result<Option<Shrunk>, String> {
    let Some(mut best) = retake(scenario, steps, property, allowance)? else { return Ok(None) };
    loop {
        let before = best.finding.taken.len();
        let mut piece = before.div_ceil(2);
        while piece > 0 {
            let mut at = 0;
            while at < best.finding.taken.len() {
                if allowance.is_over() {
                    return Ok(Some(best));
                }
                let mut left = best.steps();
                left.drain(at..(at + piece).min(left.len()));
                match retake(scenario, &left, property, allowance)? {
                    Some(smaller) if smaller.finding.taken.len() < best.finding.taken.len() => best = smaller,
                    _ => at += piece,
                }
            }
            piece /= 2;
        }
        if best.finding.taken.len() == before {
            return Ok(Some(best));
        }
    }
}

/// The steps without those of the client at the slot; the clients behind it move up.
pub(super) fn without_client(steps: &[Step], slot: usize) -> Vec<Step> {
    let others = steps.iter().filter(|step| step.client() != Some(slot));
    others.map(|step| step.client_moved(slot)).collect()
}

/// Replays the steps in the scenario's world up to the first state that violates the property, skipping those that are
/// not possible. Returns `None` if no state violates it, or if the allowance ends first.
///
/// # Errors
/// A sentence, when the scenario makes no world or a program breaks the rules.
pub(super) fn retake(
    scenario: &Scenario,
    steps: &[Step],
    property: &Property,
    allowance: &Allowance<'_>,
) -> Result<Option<Shrunk>, String> {
    if matches!(property.kind, Kind::Eventually(_)) {
        // What happens at last is not seen by taking steps.
        return Ok(None);
    }
    if allowance.is_over() {
        return Ok(None);
    }
    let world = allowance.world(scenario)?;
    let mut engine = Engine::new(&world, Reductions::NONE);
    let mut state = engine.initial();
    let (mut path, mut left, mut notified) = (Vec::new(), steps.iter(), 0);
    loop {
        let mut enabled = Vec::new();
        let at_rest = engine.enabled(&state, &mut enabled) == 0;
        match world.error() {
            _ if allowance.is_over() => return Ok(None),
            Some(ProgramError::LearntMore { .. }) => return retake(scenario, steps, property, allowance),
            Some(error) => return Err(error.message(scenario.wording())),
            None => {}
        }
        if property.violation(&world.view(&state), at_rest, notified).is_some() {
            break;
        }
        let Some(&step) = left.find(|step| enabled.contains(step)) else { return Ok(None) };
        notified = engine.take(&mut state, step).into();
        path.push(step);
    }
    let Some(taken) = take(&mut engine, world.initial(), path.into_iter()) else { return Ok(None) };
    drop(engine);
    let found = judge(&world, &taken, 0, property).map(|because| finding(scenario, property, because, taken, 0));
    // A client that was stopped meanwhile looks as if it had failed.
    Ok(found.filter(|_| !allowance.is_over()).map(|found| Shrunk::new(scenario, world, found)))
}
