//! Probabilistic concurrency testing, PCT (Burckhardt, Kothari, Musuvathi and Nagarakatte, ASPLOS 2010).
//!
//! Each client, and the servers together, get a random priority, and the highest one that can take a step does. At
//! `depth - 1` random steps the running process drops below all others. Faults are injected as in the random walk.

use crate::time::Rng;
use crate::world::{MOST_CLIENTS, Step};

use super::random::FAULT_CHANCES;
use super::{Ended, Execution, Run};

/// PCT needs the length of a run to place its change points. Each run guesses one of these.
const LENGTHS: [u64; 6] = [8, 16, 32, 64, 128, 512];

/// Takes a run to its end under a PCT schedule, which the seed decides.
pub fn pct(mut execution: Execution<'_, '_>, depth: u8, seed: u64) -> Run {
    let mut rng = Rng::new(seed);
    let (fault_chance, length) = (rng.pick(&FAULT_CHANCES), rng.pick(&LENGTHS));
    let change_points: Vec<usize> = (1..depth).map(|_| rng.below(length) as usize).collect();
    let mut priorities: [i64; MOST_CLIENTS + 1] = std::array::from_fn(|_| 1 + rng.below(1 << 32) as i64);
    let process = |step: &Step| step.client().unwrap_or(MOST_CLIENTS);
    loop {
        if let Some(ended) = execution.over() {
            return execution.end(ended);
        }
        let step = match execution.due.iter().map(process).max_by_key(|process| priorities[*process]) {
            None if rng.chance(fault_chance.max(0.25)) => rng.pick(&execution.faults),
            None => return execution.end(Ended::AtRest),
            Some(_) if !execution.faults.is_empty() && rng.chance(fault_chance) => rng.pick(&execution.faults),
            Some(highest) => {
                let own: Vec<Step> = execution.due.iter().copied().filter(|step| process(step) == highest).collect();
                rng.pick(&own)
            }
        };
        if change_points.contains(&execution.steps.len()) {
            priorities[process(&step)] = -(execution.steps.len() as i64);
        }
        execution.take(step);
    }
}
