//! Runs with one preemption (Musuvathi and Qadeer, 2007), which make what a client knows as stale as possible.

use crate::world::Step;
use crate::world::clock::{ClockEvent, TimedStep};

use super::{Ended, Execution, Run};

/// Where the other clients overtake one.
#[derive(Clone, Copy, Debug)]
pub struct Preemption {
    /// The slot of that client.
    pub victim: usize,
    /// How many of its steps come first.
    pub after: usize,
    /// The slot of a client that starts just after the others, if the bounds allow that.
    pub late: Option<usize>,
}

/// Completes a run without faults, in which work takes no time. After the preemption, the victim goes on only when no
/// other client can.
pub fn preempted_walk(mut execution: Execution<'_, '_>, Preemption { victim, after, late }: Preemption) -> Run {
    let (hold, mut taken) = (late.map(|slot| Step::from(ClockEvent::Hold.step(slot))), 0);
    loop {
        if let Some(ended) = execution.over().or(execution.at_rest.then_some(Ended::AtRest)) {
            return execution.end(ended);
        }
        let rank = |step: Step| match TimedStep::from(step).event() {
            Some(ClockEvent::Hold) if Some(step) == hold => Some(0),
            Some(ClockEvent::Start | ClockEvent::Expire(_)) => Some(1),
            Some(ClockEvent::Advance) => Some(5),
            // A client is also held if there is no other step, which is so before background workers start.
            Some(ClockEvent::Hold) => Some(6),
            Some(_) => None,
            None if step.is_unusual() => None,
            None if step.client() != Some(victim) => Some(3),
            None => Some(if taken < after { 2 } else { 4 }),
        };
        let ranked = execution.due.iter().filter_map(|step| Some((rank(*step)?, *step)));
        let Some((_, step)) = ranked.min_by_key(|(rank, _)| *rank) else { return execution.end(Ended::CutOff) };
        taken += usize::from(step.client() == Some(victim) && !step.is_of_clock());
        execution.take(step);
    }
}
