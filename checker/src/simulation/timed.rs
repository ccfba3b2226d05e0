//! Virtual time: everything that may happen has a clock, and what is due first happens.
//!
//! A clock starts when its step becomes possible, and runs until the step happens or is not possible any more. So each step is an
//! ordinary step of the world, at a moment.

use overtake_sim::time::Rng;
use overtake_sim::world::Step;

use super::clocks::{Cause, Taken, causes};
use super::{Ended, Execution, Run, Timing};

/// Takes a run to its end in virtual time. Each client begins at a moment of its own (those without one at once).
pub fn in_time(execution: Execution<'_, '_>, timing: &Timing, seed: u64, starts: &[u64]) -> Run {
    let rng = Rng::new(seed).fork(1);
    Simulation { timing, execution, clocks: Vec::new(), starts, moments: Vec::new(), now: 0, rng }.run()
}

/// The clock of something that may happen.
struct Clock {
    cause: Cause,
    /// The steps that are ways of it.
    ways: Vec<Step>,
    /// When it happens; the largest number: never.
    due: u64,
}

struct Simulation<'t, 'a, 'w> {
    timing: &'t Timing,
    execution: Execution<'a, 'w>,
    clocks: Vec<Clock>,
    starts: &'t [u64],
    moments: Vec<u64>,
    now: u64,
    rng: Rng,
}

impl Simulation<'_, '_, '_> {
    fn run(mut self) -> Run {
        self.set_clocks(None);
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
        self.clocks.remove(at);
        self.execution.take(step);
        self.moments.push(self.now);
        let taken = Taken::new(self.execution.engine.world(), &before, step, &self.execution.state);
        self.set_clocks(Some(&taken));
    }

    /// Finds out what may happen now: what could happen before keeps its clock, the rest gets one.
    fn set_clocks(&mut self, taken: Option<&Taken>) {
        let before = std::mem::take(&mut self.clocks);
        for (cause, ways) in causes(self.execution.engine.world(), &self.execution.state, &self.execution.enabled) {
            let same = taken.and_then(|taken| taken.before(&cause));
            let known = same.and_then(|same| before.iter().find(|clock| clock.cause == same));
            let due = known.map_or_else(|| self.draw(ways[0]), |clock| clock.due);
            self.clocks.push(Clock { cause, ways, due });
        }
    }

    /// Draws when a step that has just become possible happens.
    fn draw(&mut self, step: Step) -> u64 {
        let view = self.execution.engine.world().view(&self.execution.state);
        let Some(takes) = self.timing.takes(&view, step) else { return u64::MAX };
        let starts = step.client().and_then(|client| self.starts.get(client)).map_or(0, |start| *start);
        self.now.max(starts).saturating_add(takes.sample(&mut self.rng))
    }
}
