//! Keeps the frozen clock of a search from inventing or hiding a violation.
//!
//! A counterexample is repeated with [`Ticks`], and if it does not survive them, the search starts again with them. A
//! pass is followed by single runs in which every request takes time. Both are left out if nobody can tell the time.
//! They have worlds of their own, and first try to do with the initial data that the search has had, because running a
//! setup again is expensive.

use std::time::Instant;

use overtake_sim::program::Program;
use overtake_sim::simulation::{Preemption, preempted_walk};
use overtake_sim::world::{Engine, Reductions, Selection, Solo, Ticks, World};

use crate::check::Finding;
use crate::check::alone::Alone;
use crate::check::deepening::Level;
use crate::check::narration;
use crate::check::random_runs::{Sampled, confirmed, monitored, within_limits};
use crate::finding::shape::Shape;
use crate::plan::log::{Log, StageBudget};
use crate::property::final_data::{EFFECTS, SERIALIZABLE};
use crate::property::leniency::Leniency;
use crate::property::{Property, no_program_fails, no_program_panics};
use crate::scenario::Scenario;
use crate::search::Limits;
use crate::simulation::{Run, retrace};

/// What the runs after a pass have shown.
pub(super) enum Moved {
    /// So many runs have violated nothing.
    Passed(usize),
    Violated(Box<Sampled>),
}

pub(super) struct MovingClock<'a> {
    scenario: &'a Scenario,
    alone: &'a Alone,
    limits: &'a Limits,
    start: Instant,
    log: &'a Log,
}

impl<'a> MovingClock<'a> {
    /// The limits count from `start`.
    pub fn new(scenario: &'a Scenario, alone: &'a Alone, limits: &'a Limits, start: Instant, log: &'a Log) -> Self {
        Self { scenario, alone, limits, start, log }
    }

    /// Whether one of these counterexamples of the frozen clock is none when the clock moves.
    pub fn refutes(&self, frozen: &World, findings: &[Finding]) -> bool {
        // A client can fail because no time has elapsed, as in a division, although it ignores the date.
        let is_failure = |it: &&Finding| [no_program_fails().name, no_program_panics().name].contains(&it.property);
        let suspects: Vec<_> = findings.iter().filter(|it| it.cycle == 0 && !rests_on_a_wait(frozen, it)).collect();
        if suspects.is_empty() || !suspects.iter().any(is_failure) && !self.can_tell_time(frozen) {
            return false;
        }
        let scenario = self.scenario.detached(None).with_ticks_after_same_setup(Ticks::AfterChanges);
        let mut selection = Selection::clone(&frozen.selection().expect("the world has a clock"));
        selection.max_observed = u64::MAX;
        let survives = |world: &World, finding: &Finding| {
            // A denied warning has no property among these.
            let property = scenario.all_properties().iter().find(|it| it.name == finding.property);
            let steps: Vec<_> = finding.taken.iter().map(|taken| taken.step).collect();
            property.is_none_or(|property| {
                let repeat = |world: &World, properties: &[Property]| {
                    monitored(world, properties, |execution| retrace(execution, &steps))
                };
                let run = repeat(world, std::slice::from_ref(property));
                // Once the clock moves, a hash of the time can only be guessed at. That does not refute a run which
                // has done the same.
                let guesses = [Leniency::Random, Leniency::OldWord].map(Leniency::property);
                run.violated.is_some()
                    || property.name == SERIALIZABLE
                        && repeat(world, &guesses).violated.is_some()
                        && is_same_course(&course(frozen, &repeat(frozen, &[])), &course(world, &run))
            })
        };
        let refuted = self.in_world(&scenario, &selection, |world| !suspects.iter().all(|it| survives(world, it)));
        refuted.is_some_and(|(is_refuted, world)| is_refuted && world.error().is_none())
    }

    /// Looks for a violation that the clock of a pass has hidden. Returns `None` if nobody can tell the time.
    pub fn after_pass(&self, searched: &World) -> Option<Moved> {
        if self.scenario.policy().moving_runs == 0 || !self.can_tell_time(searched) {
            return None;
        }
        let policy = self.scenario.policy();
        let bounds = format!("up to {} runs with one preemption, in which each request takes 1 ms", policy.moving_runs);
        self.log.describe(bounds, Some(StageBudget::new("moving_budget", policy.moving_budget)));
        // Processes pay for each stream of random numbers with new starts, and have the runs of one in their cache.
        let scenario = self.scenario.detached(self.scenario.has_processes().then_some(0));
        let screened = self.run_all(scenario.clone().with_ticks_after_same_setup(Ticks::AfterRequests));
        Some(match screened {
            Moved::Violated(it) if it.scenario.time().reuses_setup => {
                self.run_all(scenario.with_ticks(Ticks::AfterRequests))
            }
            screened => screened,
        })
    }

    fn can_tell_time(&self, world: &World) -> bool {
        let limits = self.limits.since(self.start);
        let probe = || {
            let mut setup = world.config().clone();
            setup.programs.iter_mut().for_each(|program| *program = program.detached());
            setup.ticks = Ticks::Never;
            let depths = self.alone.lengths.iter().map(|length| length.unwrap_or(self.scenario.policy().depth));
            Some(Solo::new(setup).until(Some(limits.end())).shows_time(depths))
        };
        world.setup().programs.iter().any(Program::reads_wall_clock)
            || limits.around(|| within_limits(probe)).unwrap_or(false)
    }

    /// Runs the code in a new world, and again whenever a program reveals that it must be run in another way.
    fn in_world<T>(
        &self,
        scenario: &Scenario,
        selection: &Selection,
        code: impl Fn(&World) -> T,
    ) -> Option<(T, World)> {
        loop {
            let limits = self.limits.since(self.start);
            let world = limits.around(|| scenario.try_world_until(Some(&limits.end()))).ok()?;
            world.select(selection.clone());
            let result = limits.around(|| within_limits(|| Some(code(&world))));
            world.automaton().unpark();
            self.log.spend(world.automaton().observed());
            match narration::invalidation(&world) {
                Some(reason) => self.log.restart(reason),
                None => return Some((result?, world)),
            }
        }
    }

    fn run_all(&self, scenario: Scenario) -> Moved {
        let mut selection = Level::first(&scenario, self.alone).selection;
        selection.long_waits = scenario.time().long_waits.unwrap_or(1);
        // Each run has one preemption. Its late start only tells the clients' clocks apart, and does not count.
        selection.preemptions = selection.preemptions.filter(|max| *max == 0);
        let frozen = self.scenario.detached(self.scenario.has_processes().then_some(0));
        let outcome = self.in_world(&frozen, &selection, |searched| {
            self.in_world(&scenario, &selection, |world| self.first_violation(&scenario, world, searched))
        });
        match outcome.and_then(|(outcome, _)| outcome) {
            Some((Err(finding), world)) if world.error().is_none() => {
                Moved::Violated(Box::new(Sampled { scenario, world, finding: *finding }))
            }
            Some((Ok(runs), _)) => Moved::Passed(runs),
            _ => Moved::Passed(0),
        }
    }

    /// Returns the number of runs if there is none. `searched` has the clock of the search.
    fn first_violation(&self, scenario: &Scenario, world: &World, searched: &World) -> Result<usize, Box<Finding>> {
        let (all, mut runs) = (scenario.all_properties(), 0);
        let others: Vec<_> = all.iter().filter(|it| ![SERIALIZABLE, EFFECTS].contains(&it.name)).cloned().collect();
        for preemption in self.preemptions(world) {
            if world.automaton().observed() > scenario.policy().moving_budget {
                break;
            }
            let walk =
                |world, properties, preemption| monitored(world, properties, |it| preempted_walk(it, preemption));
            // The search has compared a run of the same course with the serial orders. Comparing this one would cost
            // further starts of the application, and would take a measured duration for a difference.
            let has_new_course = others.len() < all.len() && {
                let known = walk(searched, &[], Preemption { late: None, ..preemption });
                !is_same_course(&course(searched, &known), &course(world, &walk(world, &[], preemption)))
            };
            let properties = if has_new_course { all } else { &others };
            let run = walk(world, properties, preemption);
            if let Some(finding) = run.violated.and_then(|id| confirmed(scenario, world, &properties[id], &run)) {
                return Err(Box::new(finding));
            }
            if world.error().is_some() {
                break;
            }
            runs += 1;
        }
        Ok(runs)
    }

    /// One client of each group is preempted after each of its steps. Any prefix of the list is spread over all.
    fn preemptions(&self, world: &World) -> Vec<Preemption> {
        let (clients, mut victims) = (self.scenario.size(), self.scenario.first_of_group());
        victims.dedup();
        let mut all = Vec::new();
        for victim in victims {
            let late = (clients > 1).then_some((victim + 1) % clients);
            // Its length with the frozen clock would lack the branches that only ticks reach.
            let first = monitored(world, &[], |it| preempted_walk(it, Preemption { victim, after: usize::MAX, late }));
            let steps = first.steps.iter().filter(|step| step.client() == Some(victim) && !step.is_of_clock());
            let positions = if clients > 1 { steps.count().max(1) } else { 1 };
            all.extend((0..positions).map(|after| Preemption { victim, after, late }));
        }
        // The golden ratio leaves no large gap, and unlike a power of two it alternates between requests and replies.
        all.sort_by_key(|it| (it.after as u32).wrapping_mul(0x9E37_79B9));
        all.truncate(self.scenario.policy().moving_runs);
        all
    }
}

/// Whether a request follows a wait that began after a change or a pause. Ticks would shift the timers and deadlines
/// of such a run against each other, so it may vanish although other times of the requests would bring it back.
fn rests_on_a_wait(world: &World, finding: &Finding) -> bool {
    let data = |state: &[u32]| world.view(state).servers().data_print();
    let before = std::iter::once(world.initial()).chain(finding.taken.iter().map(|it| &it.state[..]));
    let mut rest = finding.taken.iter().zip(before);
    rest.any(|(it, before)| it.step.is_of_clock() && !it.step.passes_time() || data(&it.state) != data(before))
        && rest.any(|(it, _)| it.step.passes_time())
        && rest.any(|(it, before)| world.serves_request(before, it.step))
}

/// The requests of each client in turn, each with the number of keys and tables that the client has written by then.
fn course(world: &World, run: &Run) -> Vec<(Shape, usize)> {
    let (mut engine, mut course) = (Engine::new(world, Reductions::NONE), Vec::new());
    let mut state = engine.initial();
    for &step in &run.steps {
        let request = world.serves_request(&state, step).then(|| Shape::of(&world.describe(&state, step)));
        engine.take(&mut state, step);
        course.extend(request.map(|request| (request, world.view(&state).written_by(step.slot.into()).count())));
    }
    course.sort_by(|(left, _), (right, _)| left.actor.cmp(&right.actor));
    course
}

fn is_same_course(left: &[(Shape, usize)], right: &[(Shape, usize)]) -> bool {
    left.len() == right.len() && left.iter().zip(right).all(|(l, r)| l.0.has_operation_of(&r.0) && l.1 == r.1)
}
