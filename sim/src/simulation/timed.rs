//! Discrete-event simulation in virtual time.
//!
//! A step gets a due time when it becomes enabled, and keeps it until it is taken or disabled. The step that is due
//! first is taken next. The result is an ordinary run of the world, with a time for each step.

use crate::time::Rng;
use crate::world::{Step, StepKind};

use super::clocks::{Cause, LATE, Taken, causes};
use super::conditions::{Conditions, Delay};
use super::outages::{HORIZON, Outages};
use super::{Ended, Execution, Run, Timing};

/// Completes a run in virtual time. `starts` gives each client's start time in nanoseconds; a client without an entry
/// starts immediately.
pub fn in_time(execution: Execution<'_, '_>, timing: &Timing, seed: u64, starts: &[u64]) -> Run {
    in_conditions(execution, timing, &Conditions::default(), seed, starts)
}

/// Like [`in_time`], with further delays and with faults.
pub fn in_conditions(
    execution: Execution<'_, '_>,
    timing: &Timing,
    conditions: &Conditions,
    seed: u64,
    starts: &[u64],
) -> Run {
    let rng = Rng::new(seed).fork(1);
    let outages = Outages::all(conditions, execution.engine.world().setup().clients.len(), starts);
    Simulation { timing, conditions, outages, execution, clocks: Vec::new(), starts, moments: Vec::new(), now: 0, rng }
        .run()
}

/// The clock of something that may happen.
struct Clock {
    cause: Cause,
    /// The steps that are ways of it.
    ways: Vec<Step>,
    /// When it happens; the largest number: never.
    due: u64,
    /// It is a call that never reaches its store.
    is_lost: bool,
}

struct Simulation<'t, 'a, 'w> {
    timing: &'t Timing,
    conditions: &'t Conditions,
    outages: Vec<Outages<'t>>,
    execution: Execution<'a, 'w>,
    clocks: Vec<Clock>,
    starts: &'t [u64],
    moments: Vec<u64>,
    now: u64,
    rng: Rng,
}

impl Simulation<'_, '_, '_> {
    fn run(mut self) -> Run {
        self.set_clocks(None, false);
        loop {
            if let Some(ended) = self.over() {
                return Run { moments: self.moments, ..self.execution.end(ended) };
            }
            let running = self.clocks.iter().enumerate().filter(|(_, clock)| clock.due < u64::MAX);
            let Some((at, next)) = running.min_by_key(|(_, clock)| clock.due) else {
                return Run { moments: self.moments, ..self.execution.end(Ended::CutOff) };
            };
            self.now = next.due;
            let step = next.ways[self.rng.below(next.ways.len() as u64) as usize];
            self.take(at, step);
        }
    }

    /// Why the run is over, if it is. What nobody waits for any more may still arrive when all else is at rest.
    fn over(&self) -> Option<Ended> {
        let still = |clock: &Clock| clock.due < u64::MAX && !clock.ways[0].is_fault();
        let rests = self.execution.at_rest && !self.clocks.iter().any(still);
        self.execution.over().or(rests.then_some(Ended::AtRest))
    }

    fn take(&mut self, at: usize, step: Step) {
        let before = self.execution.state.clone();
        let call = Cause::Call(StepKind::Call, step.slot, step.arg & 0xFF);
        let gave_up_lost_call =
            step.kind == StepKind::NoAnswer && self.clocks.iter().any(|clock| clock.is_lost && clock.cause == call);
        self.clocks.remove(at);
        self.execution.take(step);
        self.moments.push(self.now);
        let taken = Taken::new(self.execution.engine.world(), &before, step, &self.execution.state);
        self.set_clocks(Some(&taken), gave_up_lost_call);
    }

    /// Finds out what may happen now: what could happen before keeps its clock, the rest gets one.
    fn set_clocks(&mut self, taken: Option<&Taken>, gave_up_lost_call: bool) {
        let before = std::mem::take(&mut self.clocks);
        for (cause, ways) in causes(self.execution.engine.world(), &self.execution.state, &self.execution.enabled) {
            let same = taken.and_then(|taken| taken.before(&cause));
            let known = same.and_then(|same| before.iter().find(|clock| clock.cause == same));
            let (due, is_lost) = match (known, &cause) {
                (Some(clock), _) => (clock.due, clock.is_lost),
                (None, Cause::Call(StepKind::Call, _, LATE..)) if gave_up_lost_call => (u64::MAX, true),
                (None, _) => self.draw(ways[0]),
            };
            self.clocks.push(Clock { cause, ways, due, is_lost });
        }
    }

    /// Draws when a step that has just become possible happens, and whether it is a lost call.
    fn draw(&mut self, step: Step) -> (u64, bool) {
        let starts = step.client().and_then(|client| self.starts.get(client)).map_or(0, |start| *start);
        let from = self.now.max(starts);
        let calls_are_steps = self.execution.engine.world().setup().calls_are_steps;
        let brings_reply = step.kind == if calls_are_steps { StepKind::Call } else { StepKind::Answer };
        let is_lost = step.kind == StepKind::Call && self.loses(step, self.conditions.lost_calls);
        if is_lost || brings_reply && self.loses(step, self.conditions.lost_replies) {
            // The caller's timeout comes first.
            return (from.saturating_add(HORIZON), is_lost);
        }
        let mut due = self.delay(step).map(|delay| from.saturating_add(delay));
        for outages in &mut self.outages {
            due = due.map(|due| outages.postpone(step, due, &mut self.rng));
            if step.kind == StepKind::Expire {
                due = due.into_iter().chain(outages.expiry(step.slot.into(), from, self.timing, &mut self.rng)).min();
            }
        }
        (due.unwrap_or(u64::MAX), false)
    }

    /// Draws whether the message of a step is lost, which needs a caller that can time out.
    fn loses(&mut self, step: Step, probability: f64) -> bool {
        let times_out = |fault: &Step| {
            (fault.kind, fault.slot, fault.arg & 0xFF) == (StepKind::NoAnswer, step.slot, step.arg & 0xFF)
        };
        probability > 0.0 && self.execution.faults.iter().any(times_out) && self.rng.chance(probability)
    }

    /// Draws how long a step takes without outages; `None` if it does not happen by itself.
    fn delay(&mut self, step: Step) -> Option<u64> {
        if step.kind == StepKind::Duplicate {
            let probability = self.conditions.duplicated_calls;
            return (probability > 0.0 && self.rng.chance(probability)).then_some(0);
        }
        let view = self.execution.engine.world().view(&self.execution.state);
        let delay = match self.conditions.takes(&view, step) {
            Some(durations) => durations.sample(&mut self.rng),
            None => self.timing.takes(&view, step)?.sample(&mut self.rng),
        };
        let is_served = matches!(step.kind, StepKind::Serve | StepKind::Call);
        let service = self.conditions.delays.get(&Delay::Service).filter(|_| is_served);
        Some(delay + service.map_or(0, |service| service.sample(&mut self.rng)))
    }
}
