//! A random walk over the enabled steps.

use crate::time::Rng;
use crate::world::{MOST_CLIENTS, Step};

use super::{Ended, Execution, Run};

/// How likely a fault is at a step at which one is enabled; each run draws one of them.
pub(super) const FAULT_CHANCES: [f64; 6] = [0.0, 1.0 / 32.0, 1.0 / 16.0, 1.0 / 8.0, 1.0 / 4.0, 1.0 / 2.0];
/// How likely a client's steps are against those of other clients. Every other run draws one of them for each client, so that some
/// stand still while others go on; in the rest all are alike.
const PACES: [u64; 3] = [1, 4, 16];

/// Completes a run by choosing enabled steps at random, and faults less often than other steps. The seed determines the
/// run.
pub fn random_walk(mut execution: Execution<'_, '_>, seed: u64) -> Run {
    let mut rng = Rng::new(seed);
    let fault_chance = rng.pick(&FAULT_CHANCES);
    let paces: Option<[u64; MOST_CLIENTS]> = rng.chance(0.5).then(|| std::array::from_fn(|_| rng.pick(&PACES)));
    loop {
        if let Some(ended) = execution.over() {
            return execution.end(ended);
        }
        let (due, faults) = (&execution.due, &execution.faults);
        let step = if due.is_empty() {
            // What waits here waits forever, unless a fault changes something.
            if !rng.chance(fault_chance.max(0.25)) {
                return execution.end(Ended::AtRest);
            }
            rng.pick(faults)
        } else if !faults.is_empty() && rng.chance(fault_chance) {
            rng.pick(faults)
        } else {
            match &paces {
                None => rng.pick(due),
                Some(paces) => pick_by_weight(&mut rng, due, |it| it.client().map_or(PACES[1], |slot| paces[slot])),
            }
        };
        execution.take(step);
    }
}

/// One of the steps, with a probability in proportion to its weight.
pub(super) fn pick_by_weight(rng: &mut Rng, steps: &[Step], weight: impl Fn(&Step) -> u64) -> Step {
    let mut at = rng.below(steps.iter().map(&weight).sum());
    for step in steps {
        match at.checked_sub(weight(step)) {
            Some(rest) => at = rest,
            None => return *step,
        }
    }
    unreachable!("the number drawn is below the sum of the weights")
}
