//! Checks production code by iterative deepening over the exact tree of its histories (Korf, 1985).
//!
//! Each [`Level`] is one exhaustive search within its bounds, and all levels share the tree. A pass reports the last
//! level that was complete, which is at least that of the default bounds.

use std::time::Instant;

use overtake_sim::world::{Cuts, Reductions, World};

use super::counterexample::{self, Finding, NoCounterexample};
use super::coverage::Coverage;
use super::evaluate::{self, Conclusion, Objection};
use super::levels::Level;
use super::reason::Reason;
use super::rounds::Round;
use super::{Options, Vacuity, timed_liveness, vacuity};
use crate::scenario::Scenario;
use crate::search::space::WorldSpace;
use crate::search::{Limits, Seen, Stopped, breadth_first};

/// This many states cost as much as one observation of a client.
const STATES_PER_OBSERVATION: u64 = 8;

/// A level that was searched completely, without a violation.
struct Passed<'w> {
    level: Level,
    cuts: Cuts,
    seen: Seen,
    space: WorldSpace<'w>,
}

enum Outcome<'w> {
    Passed(Box<Passed<'w>>),
    /// The search must be repeated at this level.
    Repeat(Level),
    OverBudget(Seen),
    Decided(Seen, Conclusion),
}

pub(super) struct Deepening<'a> {
    scenario: &'a Scenario,
    world: &'a World,
    options: &'a Options,
    start: Instant,
    /// The cost of the states of all levels so far.
    states: u64,
    /// Searches for several streams of random numbers share the budget for raising bounds.
    share: u64,
    /// Those of the options, without partial-order reduction once a property has read what that hides.
    reductions: Reductions,
}

impl<'a> Deepening<'a> {
    pub fn new(scenario: &'a Scenario, world: &'a World, options: &'a Options, share: u64) -> Self {
        Self { scenario, world, options, start: Instant::now(), states: 0, share, reductions: options.reductions }
    }

    pub fn run(mut self) -> (Seen, Conclusion, Option<Coverage>) {
        self.world.automaton().verify_on(self.options.limits.threads);
        let result = self.deepen();
        self.world.automaton().unpark();
        result
    }

    fn deepen(&mut self) -> (Seen, Conclusion, Option<Coverage>) {
        let mut level =
            Level::first(self.scenario.time(), self.scenario.budget().interrupts > 0, self.scenario.has_processes());
        let (mut passed, mut may_deepen, mut sides) = (None, true, Vec::new());
        loop {
            match self.search(&level) {
                Outcome::Decided(seen, conclusion) => return (seen, conclusion, None),
                Outcome::Repeat(again) => {
                    level = again;
                    continue;
                }
                Outcome::OverBudget(seen) if level.is_required => {
                    let (runs, depth) = (self.world.automaton().runs(), level.selection.depth);
                    let has_covered_prompt = passed.is_some();
                    let reason = Reason::OverBudget { runs, states: seen.states, depth, has_covered_prompt };
                    return (seen, Conclusion::Undecided(reason), None);
                }
                Outcome::OverBudget(_) if passed.as_ref().is_some_and(|it: &Passed<'_>| it.level.covers_defaults()) => {
                    break;
                }
                Outcome::OverBudget(_) => may_deepen = false,
                Outcome::Passed(complete) => passed = Some(*complete),
            }
            let last = passed.as_ref().expect("the first level is required");
            let (clients, spent) = (self.scenario.size(), self.share * self.spent());
            if last.level.is_default() {
                sides = last.level.side_searches(&last.cuts, clients, spent);
            }
            match last.level.next(&last.cuts, clients, spent, may_deepen) {
                Some(next) => level = next,
                None => break,
            }
        }
        while let Some(side) = sides.pop() {
            match self.search(&side) {
                Outcome::Decided(seen, conclusion) => return (seen, conclusion, None),
                Outcome::Repeat(again) => sides.push(again),
                Outcome::Passed(_) | Outcome::OverBudget(_) => {}
            }
        }
        self.raise_overtakes(passed.expect("the first level is required"))
    }

    /// Comes last, because it multiplies the histories most. The other bounds stay as they are.
    fn raise_overtakes(&mut self, mut passed: Passed<'a>) -> (Seen, Conclusion, Option<Coverage>) {
        let mut next = passed.level.with_more_overtakes(&passed.cuts, self.share * self.spent());
        while let Some(level) = next.take() {
            match self.search(&level) {
                Outcome::Decided(seen, conclusion) => return (seen, conclusion, None),
                Outcome::Repeat(again) => next = Some(again),
                Outcome::OverBudget(_) => {}
                Outcome::Passed(complete) => {
                    passed = *complete;
                    next = passed.level.with_more_overtakes(&passed.cuts, self.share * self.spent());
                }
            }
        }
        self.conclude(passed)
    }

    fn spent(&self) -> u64 {
        self.world.automaton().observed() + self.states
    }

    fn search(&mut self, level: &Level) -> Outcome<'a> {
        let (world, automaton) = (self.world, self.world.automaton());
        let learnt = || (automaton.orders_of_lists(), automaton.names_return(), automaton.reordering_sites());
        let (before, budget) = (learnt(), level.budget(self.spent(), self.share));
        let mut selection = level.selection.clone();
        selection.max_observed = automaton.observed() + budget;
        world.select(selection.clone());

        // Clients run one at a time, and one thread meets them in the same order every time.
        let limits = Limits { threads: 1, ..self.options.limits.since(self.start) };
        let max_states = (budget * STATES_PER_OBSERVATION) as usize;
        let capped =
            Limits { states: Some(limits.states.map_or(max_states, |it| it.min(max_states))), ..limits.clone() };
        let space = WorldSpace::new(world, self.reductions, self.scenario.all_properties());
        let space = space.observing_at_most(selection.max_observed);
        let seen = breadth_first(&space, &capped);
        if space.leaves_out(seen.reached) {
            self.reductions.deliver_first = false;
            return Outcome::Repeat(level.clone());
        }
        self.states += seen.states as u64 / STATES_PER_OBSERVATION;
        let is_over_budget = space.is_too_dear() || seen.stopped == Some(Stopped::States) && seen.states >= max_states;
        if is_over_budget && seen.violated == 0 && world.error().is_none() {
            return Outcome::OverBudget(seen);
        }

        let cuts = world.cuts();
        selection.max_observed = u64::MAX;
        world.select(selection);
        let options = Options { limits, ..self.options.clone() };
        match self.evaluate(&options, &Round { concrete: world, searched: world, seen: &seen, space: &space }) {
            Err(Objection::Violated(findings)) => Outcome::Decided(seen, Conclusion::Falsified(findings)),
            Err(Objection::Undecided(reason)) => Outcome::Decided(seen, Conclusion::Undecided(reason)),
            _ if learnt() != before => Outcome::Repeat(level.clone()),
            // A run that seemed to have stalled has not, or not at the time at which a replay says so.
            Err(Objection::Spurious) => match level.with_patience() {
                Some(patient) => Outcome::Repeat(patient),
                None => Outcome::Decided(seen, Conclusion::Undecided(Reason::Irreproducible)),
            },
            Ok(()) => Outcome::Passed(Box::new(Passed { level: level.clone(), cuts, seen, space })),
        }
    }

    fn evaluate(&self, options: &Options, round: &Round<'_>) -> Result<(), Objection> {
        let is_checkable = || evaluate::clients_are_checkable(options, round);
        is_checkable()?;
        let findings = match round.seen.violated {
            0 => {
                evaluate::search_is_complete(round)?;
                timed_liveness::counterexamples(self.scenario, round, options)
            }
            _ => counterexample::shortest_paths(self.scenario, round, options),
        };
        // The clients' behaviour was recorded beside parked clients, and with renamed ids.
        match &findings {
            Ok(findings) if findings.is_empty() => self.world.automaton().run_again(),
            Ok(findings) => findings.iter().for_each(|finding| self.verify(finding)),
            Err(NoCounterexample::Irreproducible) if !self.world.automaton().names_return() => {
                self.world.automaton().let_names_return();
                return Err(Objection::Spurious);
            }
            Err(_) => {}
        }
        is_checkable()?;
        Some(findings?).filter(|findings| !findings.is_empty()).map_or(Ok(()), |found| Err(Objection::Violated(found)))
    }

    fn verify(&self, finding: &Finding) {
        let states = finding.taken.iter().map(|taken| &taken.state[..]);
        self.world.verify_run(std::iter::once(self.world.initial()).chain(states));
    }

    fn conclude(&self, passed: Passed<'_>) -> (Seen, Conclusion, Option<Coverage>) {
        let Passed { level, cuts, mut seen, space } = passed;
        let (world, scenario) = (self.world, self.scenario);
        world.select(level.selection.clone());
        let mut coverage = Coverage::new(scenario, world, &level.selection, &cuts);
        // A client that never ends cannot reach the default goal.
        if cuts.horizon.is_some() || cuts.stalled.is_some() {
            let goals = scenario.all_properties().iter().enumerate();
            goals.filter(|(_, goal)| goal.is_default_goal()).for_each(|(id, _)| seen.reached |= 1 << id);
        }
        let mut vacuous = vacuity::find(scenario, world, &seen, &space);
        vacuous.retain(|vacuity| match vacuity {
            Vacuity::Property(name, _) if scenario.is_optional(name) => {
                coverage.untested.push(name);
                false
            }
            _ => true,
        });
        let conclusion = match () {
            () if !vacuous.is_empty() => Conclusion::Undecided(Reason::Vacuous(vacuous)),
            () if scenario.is_strict() && !coverage.is_exhaustive => {
                Conclusion::Undecided(Reason::NotExhaustive(coverage.lines().to_vec()))
            }
            () => return (seen, Conclusion::Proved, Some(coverage)),
        };
        (seen, conclusion, None)
    }
}
