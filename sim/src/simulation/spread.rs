//! Walks for the long runs of production code.

use crate::time::Rng;
use crate::world::{MOST_CLIENTS, Step};

use super::random::pick_by_weight;
use super::{Ended, Execution, Run};

/// The weights of a client's steps. Each run draws one for each client, so that some stand still while others go on.
const PACES: [u64; 3] = [4, 8, 32];
/// The weights of the passing of time. With a high one, a late start or a pause spans many instants.
const TIME_PACES: [u64; 3] = [1, 2, 8];

/// How often a run in lockstep takes a step of the client that is furthest behind.
const LOCKSTEP_CHANCE: f64 = 0.9;

/// Completes a run of about `length` steps at random. Unlike [`random_walk`](super::random_walk), it spreads the faults
/// over the whole run. It is cut off as soon as `may_go_on` is false.
///
/// Clients drift apart in a long run. `in_lockstep` keeps them together, so that equal ones race in the same code.
pub fn spread_walk(
    mut execution: Execution<'_, '_>,
    rng: &mut Rng,
    (length, in_lockstep): (u64, bool),
    may_go_on: impl Fn() -> bool,
) -> Run {
    let paces: [u64; MOST_CLIENTS] = std::array::from_fn(|_| rng.pick(&PACES));
    let (time_pace, mut next_fault, mut taken) = (rng.pick(&TIME_PACES), rng.below(length), [0u32; MOST_CLIENTS]);
    let weight = |step: &Step| match step.client() {
        _ if step.passes_time() => time_pace,
        _ if step.is_of_clock() => 1,
        slot => slot.map_or(PACES[1], |slot| paces[slot]),
    };
    loop {
        if let Some(ended) = execution.over().or((!may_go_on()).then_some(Ended::CutOff)) {
            return execution.end(ended);
        }
        let (due, faults, now) = (&execution.due, &execution.faults, execution.steps.len() as u64);
        let step = if now >= next_fault && !faults.is_empty() {
            next_fault = now + rng.below(length.div_ceil(2));
            rng.pick(faults)
        } else if due.is_empty() {
            return execution.end(Ended::AtRest);
        } else {
            let of_clients = due.iter().filter(|step| !step.is_of_clock());
            let last = of_clients.filter_map(|step| Some((taken[step.client()?], *step))).min_by_key(|it| it.0);
            let last = last.filter(|_| in_lockstep && rng.chance(LOCKSTEP_CHANCE));
            last.map_or_else(|| pick_by_weight(rng, due, weight), |(_, step)| step)
        };
        step.client().into_iter().for_each(|slot| taken[slot] += 1);
        execution.take(step);
    }
}

/// Takes those of the steps that are enabled in their turn, and then the first step that is due until the run is over.
pub fn retrace(mut execution: Execution<'_, '_>, steps: &[Step]) -> Run {
    let mut rest = steps.iter();
    loop {
        if let Some(ended) = execution.over() {
            return execution.end(ended);
        }
        let recorded = rest.find(|step| execution.enabled.contains(step));
        match recorded.or(execution.due.first()) {
            Some(&step) => execution.take(step),
            None => return execution.end(Ended::AtRest),
        }
    }
}
