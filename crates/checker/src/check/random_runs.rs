//! Seeded random runs, for a search of production code that is not done after a small budget.
//!
//! A breadth-first search reaches a bug at the end of a long run last, and a random run reaches it at once. These runs
//! also have what the search leaves out: pauses and work of any length in their range, more overtaking requests, and
//! further streams of random numbers. They can only add a counterexample. They have worlds of their own, so that
//! nothing that they meet or learn changes the search.

use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use overtake_platform::panics::{self, Unwind};
use overtake_platform::refusal::Cause;
use overtake_sim::time::Rng;
use overtake_sim::world::{Engine, Reductions, Selection, Step, World};

use super::alone::Alone;
use super::counterexample::{Finding, confirm};
use super::narration;
use crate::finding::replay::take;
use crate::finding::stored::record_stream;
use crate::plan::bounds::{ENDLESS_LENGTH, SAMPLED_LENGTHS};
use crate::plan::log::{Log, StageBudget, counted};
use crate::property::Property;
use crate::property::final_data::SERIALIZABLE;
use crate::scenario::Scenario;
use crate::search::Limits;
use crate::simulation::{Execution, Monitor, Run, retrace, spread_walk};

/// The first stream of random numbers that no search uses.
const FIRST_FRESH_STREAM: u64 = 16;
/// The bounds on overtaking requests that the runs have in turn.
const OVERTAKES: [u8; 3] = [0, 2, u8::MAX];

/// A counterexample, and where it replays.
pub(super) struct Sampled {
    pub scenario: Scenario,
    pub world: World,
    pub finding: Finding,
}

/// Returns the first violation that the runs find, shrunk. `base` has the bounds of the search so far. No run
/// begins once the budget is spent.
pub(super) fn sample(
    scenario: &Scenario,
    alone: &Alone,
    base: &Selection,
    budget: StageBudget,
    limits: &Limits,
    log: &Log,
) -> Option<Sampled> {
    let (policy, start) = (scenario.policy(), Instant::now());
    let fresh = (FIRST_FRESH_STREAM..).take(policy.fresh_streams).filter(|_| scenario.has_drawn());
    let streams: Vec<_> = std::iter::once(None).chain(fresh.map(Some)).collect();
    let of_streams = counted(streams.len() as u64, "stream");
    log.describe(format!("up to {} runs in {of_streams} of random numbers", policy.random_runs), Some(budget));
    let [runs, budget] = [policy.random_runs, budget.amount].map(|all| all / streams.len() as u64);
    streams.into_iter().zip(0..).find_map(|(stream, at)| {
        let (scenario, numbers) = (scenario.detached(stream), at * runs..(at + 1) * runs);
        let (mut limits, mut shrinks) = (limits.since(start), true);
        loop {
            let world = limits.around(|| scenario.try_world_until(Some(&limits.end()))).ok()?;
            let sampler = Sampler { scenario: &scenario, world: &world, alone, base };
            let found = within_limits(|| sampler.first_violation(numbers.clone(), budget));
            let has_found = found.is_some();
            let finding = found
                .and_then(|(run, found)| if shrinks { within_limits(|| sampler.shrunk(run)) } else { Some(found) });
            world.automaton().unpark();
            log.spend(world.automaton().observed());
            if let Some(reason) = narration::invalidation(&world) {
                log.restart(reason);
                continue;
            }
            match (finding, world.error()) {
                (Some(mut finding), None) => {
                    stream.into_iter().for_each(|stream| record_stream(&mut finding.trace, stream));
                    return Some(Sampled { scenario, world, finding });
                }
                // Shrinking has failed, as at the time limit. The same runs have ended before, so they need no limit.
                _ if has_found && shrinks => (limits.time, limits.stop, shrinks) = (None, Arc::default(), false),
                // A long run may exceed a limit of the checker that the bounded search never reaches.
                _ => return None,
            }
        }
    })
}

/// `None` if the code exceeds a limit of the checker.
pub(super) fn within_limits<T>(code: impl FnOnce() -> Option<T>) -> Option<T> {
    match panics::catch(code) {
        Ok(finding) => finding,
        Err(Unwind::Refused(refusal)) if refusal.cause == Cause::Limit => None,
        Err(unwind) => unwind.resume(),
    }
}

struct Sampler<'a> {
    scenario: &'a Scenario,
    world: &'a World,
    alone: &'a Alone,
    base: &'a Selection,
}

impl Sampler<'_> {
    fn first_violation(&self, numbers: Range<u64>, budget: u64) -> Option<(Run, Finding)> {
        // A request and its reply are two steps.
        let length =
            self.alone.lengths.iter().map(|length| 2 * u64::from(length.unwrap_or(ENDLESS_LENGTH.get()))).sum();
        numbers.take_while(|_| self.may_spend(budget)).find_map(|number| {
            let mut rng = Rng::new(number);
            // A run that has begun may exceed the budget of its stream.
            let limit = self.spent() + self.scenario.policy().random_budget;
            self.world.select(self.selection(number, &mut rng, limit));
            let run = self.run(|execution| {
                spread_walk(execution, &mut rng, (length, number.is_multiple_of(4)), || self.may_spend(limit))
            });
            self.confirmed(&run).filter(|_| self.world.error().is_none()).map(|found| (run, found))
        })
    }

    fn spent(&self) -> u64 {
        self.world.automaton().observed()
    }

    fn may_spend(&self, limit: u64) -> bool {
        self.spent() < limit && self.world.error().is_none()
    }

    /// Every bound that the scenario states still holds.
    fn selection(&self, number: u64, rng: &mut Rng, max_observed: u64) -> Selection {
        let (stated, policy, mut selection) = (self.scenario.time(), self.scenario.policy(), self.base.clone());
        selection.depth = stated.depth.unwrap_or(policy.random_depth);
        selection.long_waits = stated.long_waits.unwrap_or(policy.more_long_waits[1]);
        // A serial order has no more than 2 between servers.
        let compares = self.scenario.all_properties().iter().any(|property| property.name == SERIALIZABLE);
        let overtakes = OVERTAKES[number as usize % OVERTAKES.len()].min(if compares { 2 } else { u8::MAX });
        selection.overtakes = Some(overtakes.min(stated.overtakes.unwrap_or(u8::MAX)));
        // Short waits are the more likely ones.
        selection.sampled_shares =
            (0..SAMPLED_LENGTHS.get()).map(|_| (rng.unit().powi(2) * f64::from(u16::MAX)) as u16).collect();
        (selection.waits_beside_pauses, selection.max_observed) = (true, max_observed);
        selection
    }

    fn run(&self, walk: impl FnOnce(Execution<'_, '_>) -> Run) -> Run {
        monitored(self.world, self.scenario.all_properties(), walk)
    }

    fn confirmed(&self, run: &Run) -> Option<Finding> {
        confirmed(self.scenario, self.world, &self.scenario.all_properties()[run.violated?], run)
    }

    /// Removes faults and waits first, and then ever smaller pieces of the run (Zeller and Hildebrandt, 2002).
    fn shrunk(&self, mut best: Run) -> Option<Finding> {
        let (limit, length) = (self.spent() + self.scenario.policy().shrink_budget, best.steps.len());
        let remove = |best: &mut Run, piece: Range<usize>| {
            let steps = [&best.steps[..piece.start], &best.steps[piece.end.min(best.steps.len())..]].concat();
            let run = self.run(|execution| retrace(execution.max_steps(length), &steps));
            let is_smaller = run.violated == best.violated && size(&run.steps) < size(&best.steps);
            is_smaller.then(|| *best = run).is_some()
        };
        for at in (0..length).rev() {
            if self.may_spend(limit) && best.steps.get(at).is_some_and(|step| is_disturbance(*step)) {
                remove(&mut best, at..at + 1);
            }
        }
        for piece in std::iter::successors(Some(length / 2), |piece| Some(piece / 2)).take_while(|piece| *piece > 0) {
            let mut at = 0;
            while at < best.steps.len() && self.may_spend(limit) {
                at += if remove(&mut best, at..at + piece) { 0 } else { piece };
            }
        }
        self.confirmed(&best)
    }
}

/// One run, which ends at the first violation of these properties.
pub(super) fn monitored(world: &World, properties: &[Property], walk: impl FnOnce(Execution<'_, '_>) -> Run) -> Run {
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut monitor = Monitor::new(&mut engine, properties);
    walk(Execution::new(&mut engine, &mut monitor).max_steps(usize::MAX))
}

/// Replays a violating run from its text, and verifies its histories.
pub(super) fn confirmed(scenario: &Scenario, world: &World, property: &Property, run: &Run) -> Option<Finding> {
    let mut selection = Selection::clone(&*world.selection()?);
    selection.max_observed = u64::MAX;
    world.select(selection);
    let taken = take(&mut Engine::new(world, Reductions::NONE), world.initial(), run.steps.iter().copied())?;
    let finding = confirm(scenario, world, property, &taken, 0).ok()?;
    world.verify_run(std::iter::once(world.initial()).chain(finding.taken.iter().map(|it| &it.state[..])));
    Some(finding)
}

/// Whether the step is a fault, or a choice such as a late start.
fn is_disturbance(step: Step) -> bool {
    step.is_fault() || step.is_of_clock() && !step.passes_time()
}

/// What shrinking reduces, the most important first: disturbances, steps, and switches between clients.
fn size(steps: &[Step]) -> (usize, usize, usize) {
    let switches = steps.windows(2).filter(|pair| pair[0].client() != pair[1].client()).count();
    (steps.iter().filter(|step| is_disturbance(**step)).count(), steps.len(), switches)
}
