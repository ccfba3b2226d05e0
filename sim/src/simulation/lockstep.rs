//! The run in which the clients take turns, so that equal ones race in every part of their code.

use crate::world::clock::{ClockEvent, TimedStep};
use crate::world::{MOST_CLIENTS, Step};

use super::{Ended, Execution, Run};

/// Completes a run without faults, in which work takes no time. The client with the fewest steps takes the next one.
pub fn lockstep_walk(mut execution: Execution<'_, '_>) -> Run {
    let mut taken = [0_u32; MOST_CLIENTS];
    loop {
        if let Some(ended) = execution.over().or(execution.at_rest.then_some(Ended::AtRest)) {
            return execution.end(ended);
        }
        let rank = |step: Step| match TimedStep::from(step).event() {
            Some(ClockEvent::Expire(_) | ClockEvent::Start) => Some((0, 0)),
            Some(ClockEvent::Advance) => Some((2, 0)),
            // A client is held only if there is no other step, which is so before background workers start.
            Some(ClockEvent::Hold) => Some((3, 0)),
            Some(_) => None,
            None if step.is_unusual() => None,
            None => Some((1, step.client().map_or(0, |slot| taken[slot]))),
        };
        let ranked = execution.due.iter().filter_map(|step| Some((rank(*step)?, *step)));
        let Some((_, step)) = ranked.min_by_key(|(rank, _)| *rank) else { return execution.end(Ended::CutOff) };
        step.client().into_iter().for_each(|slot| taken[slot] += 1);
        execution.take(step);
    }
}
