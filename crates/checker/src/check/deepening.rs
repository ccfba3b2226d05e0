//! Checks production code by iterative deepening over the exact tree of its histories (Korf, 1985).
//!
//! Each [`Level`] is one exhaustive search within its bounds, and all levels share the tree. A pass reports the last
//! level that was complete, which is at least that of the default bounds.

mod conclusion;
mod moving_clock;
mod other_instants;

use std::time::Instant;

use overtake_sim::world::{Cuts, Reductions, Ticks, World};

use self::moving_clock::{Moved, MovingClock};
use super::alone::Alone;
use super::counterexample::{self, Finding, NoCounterexample};
use super::coverage::{Coverage, FurtherRuns};
use super::evaluate::{self, Conclusion, Objection};
use super::inconclusive::Reason;
use super::largest_factor::Factor;
use super::levels::{DepthNeed, Level, Spent};
use super::random_runs::{self, Sampled};
use super::rounds::Round;
use super::scouts::Scouts;
use super::warnings::{Suspects, Warning};
use super::{Options, audit, narration, timed_liveness};
use crate::plan::log::{Log, StageBudget, counted};
use crate::property::leniency::Leniency;
use crate::scenario::Scenario;
use crate::search::space::WorldSpace;
use crate::search::{Limits, Seen, Stopped};

/// A level that was searched completely, without a violation.
struct Passed<'w> {
    level: Level<'w>,
    cuts: Cuts,
    seen: Seen,
    space: WorldSpace<'w>,
}

/// The first complete level with the default bounds, and what the check had cost by then.
struct DefaultLevel<'w> {
    level: Level<'w>,
    cost: u64,
}

enum Outcome<'w> {
    Passed(Box<Passed<'w>>),
    /// The search must be repeated at this level.
    Repeat(Box<Level<'w>>, &'static str),
    /// The search has reached the cost at which the random runs are due.
    Interrupted(Seen),
    OverBudget(Seen),
    Decided(Seen, Conclusion),
}

impl<'w> Outcome<'w> {
    fn again(level: &Level<'w>, reason: &'static str) -> Self {
        let mut level = level.clone();
        level.name = "repeat";
        Self::Repeat(Box::new(level), reason)
    }

    fn describe(&self) -> String {
        match self {
            Self::Passed(passed) => narration::complete(passed.seen.states, &passed.cuts),
            Self::Repeat(_, reason) => (*reason).into(),
            Self::Interrupted(seen) => format!("interrupted for the random runs after {} states", seen.states),
            Self::OverBudget(seen) => format!("over budget after {} states", seen.states),
            Self::Decided(_, conclusion) => narration::conclusion(conclusion),
        }
    }
}

/// The result of all levels.
pub(super) struct Deepened {
    pub seen: Seen,
    pub conclusion: Conclusion,
    pub coverage: Option<Coverage>,
    pub warnings: Vec<Warning>,
    /// Whether the counterexamples of invariants are the shortest.
    pub is_shortest: bool,
    /// Where the traces replay, if a random run has found them or the search was repeated without a shortcut.
    pub world_of_finding: Option<World>,
    pub scenario_of_finding: Option<Scenario>,
}

impl Deepened {
    pub fn new(seen: Seen, conclusion: Conclusion) -> Self {
        let (coverage, warnings, world_of_finding, scenario_of_finding) = Default::default();
        Self { seen, conclusion, coverage, warnings, is_shortest: true, world_of_finding, scenario_of_finding }
    }
}

pub(super) struct Deepening<'a> {
    scenario: &'a Scenario,
    world: &'a World,
    options: &'a Options,
    alone: &'a Alone,
    log: &'a Log,
    start: Instant,
    /// The cost of the states of all levels so far.
    states: u64,
    /// The states of the largest search so far.
    most_states: usize,
    /// Searches for several streams of random numbers share the budget for raising bounds.
    share: u64,
    /// Those of the options, without partial-order reduction once a property has read what that hides.
    reductions: Reductions,
    scouts: Scouts,
    suspects: Suspects,
    warnings: Vec<Warning>,
    /// Whether the check has had its random runs.
    has_sampled: &'a mut bool,
    is_shortest: bool,
    /// Those of a random run with a violation.
    sampled: Option<(Scenario, World)>,
}

impl<'a> Deepening<'a> {
    pub fn new(
        scenario: &'a Scenario,
        world: &'a World,
        options: &'a Options,
        alone: &'a Alone,
        has_sampled: &'a mut bool,
        log: &'a Log,
    ) -> Self {
        let streams = if scenario.draws_numbers() { scenario.streams().len() as u64 } else { 1 };
        let share = if scenario.has_processes() { scenario.policy().process_cost } else { streams };
        Self {
            scenario,
            world,
            options,
            alone,
            log,
            start: Instant::now(),
            states: 0,
            most_states: 0,
            share,
            reductions: options.reductions,
            scouts: Scouts::new(world, &options.limits),
            suspects: Suspects::default(),
            warnings: Vec::new(),
            has_sampled,
            is_shortest: true,
            sampled: None,
        }
    }

    pub fn run(mut self) -> Deepened {
        self.world.automaton().verify_on(self.options.limits.threads);
        let (seen, mut conclusion, coverage) = self.deepen();
        self.world.automaton().unpark();
        if let Conclusion::Undecided(Reason::CutOff { factor, states, .. }) = &mut conclusion {
            (*factor, *states) = (Some(self.largest_factor()), self.most_states);
        }
        self.log.leave(narration::conclusion(&conclusion));
        if let Conclusion::Falsified(findings) = &conclusion
            && self.is_due_to_frozen_clock(findings)
            && let Some(deepened) = self.run_with_ticks()
        {
            return deepened;
        }
        let Self { warnings, is_shortest, sampled, .. } = self;
        let (scenario_of_finding, world_of_finding) = sampled.unzip();
        Deepened { seen, conclusion, coverage, warnings, is_shortest, world_of_finding, scenario_of_finding }
    }

    fn is_due_to_frozen_clock(&self, findings: &[Finding]) -> bool {
        let (scenario, world) = self.sampled.as_ref().map_or((self.scenario, self.world), |(it, world)| (it, world));
        if scenario.time().ticks.are_on() {
            return false;
        }
        self.log.enter("frozen clock");
        let clock = MovingClock::new(scenario, self.alone, &self.options.limits, self.start, self.log);
        let is_refuted = clock.refutes(world, findings);
        self.log.leave(if is_refuted { "the counterexample needs it" } else { "the counterexample stands" });
        is_refuted
    }

    /// Searches again, without the shortcut of a frozen clock. Returns `None` if the setup fails at its new time.
    fn run_with_ticks(&self) -> Option<Deepened> {
        let scenario = self.scenario.clone().with_ticks(Ticks::AfterChanges);
        loop {
            let options = self.options.since(self.start);
            self.log.enter("ticks");
            self.log.describe("each change of a server takes 1 ms".into(), None);
            let Ok(world) = options.limits.around(|| scenario.try_world_until(Some(&options.limits.end()))) else {
                self.log.leave("the setup fails at its new time");
                return None;
            };
            let mut deepened = Deepening::new(&scenario, &world, &options, self.alone, &mut false, self.log).run();
            if let Some(reason) = narration::invalidation(&world) {
                self.log.restart(reason);
                continue;
            }
            if matches!(deepened.conclusion, Conclusion::Proved) {
                deepened = audit::audited(&world, deepened, options.reductions, self.log);
            }
            deepened.world_of_finding.get_or_insert(world);
            deepened.scenario_of_finding.get_or_insert(scenario);
            return Some(deepened);
        }
    }

    fn largest_factor(&self) -> Factor {
        let selection = self.world.selection().expect("the world has a clock");
        Factor::largest(self.scenario, self.world, &selection, self.states > self.world.automaton().observed())
    }

    fn over_budget(
        &self,
        seen: Seen,
        level: &Level<'_>,
        has_covered_prompt: bool,
    ) -> (Seen, Conclusion, Option<Coverage>) {
        let depths = (0..self.scenario.size()).map(|slot| level.selection.max_steps(slot));
        let (runs, depth) = (self.world.automaton().runs(), depths.max().unwrap_or_default());
        let (states, factor) = (seen.states, self.largest_factor());
        (seen, Conclusion::Undecided(Reason::OverBudget { runs, states, depth, has_covered_prompt, factor }), None)
    }

    fn deepen(&mut self) -> (Seen, Conclusion, Option<Coverage>) {
        let mut level = Level::first(self.scenario, self.alone);
        let (mut passed, mut may_deepen, mut sides, mut default) = (None, true, Vec::new(), None);
        loop {
            match self.search(&level) {
                Outcome::Decided(seen, conclusion) => return (seen, conclusion, None),
                Outcome::Interrupted(_) => unreachable!("the random runs are part of the search"),
                Outcome::Repeat(again, _) => {
                    level = *again;
                    continue;
                }
                Outcome::OverBudget(seen) if level.is_required => {
                    if let Some(shallower) = level.shallower() {
                        level = shallower;
                        continue;
                    }
                    return self.over_budget(seen, &level, passed.is_some());
                }
                Outcome::OverBudget(_) if passed.as_ref().is_some_and(|it: &Passed<'_>| it.level.covers_defaults()) => {
                    break;
                }
                Outcome::OverBudget(_) => may_deepen = false,
                Outcome::Passed(complete) => passed = Some(*complete),
            }
            let last = passed.as_ref().expect("the first level is required");
            let (clients, spent) = (self.scenario.size(), self.cost());
            if last.level.is_default() {
                sides = last.level.side_searches(&last.cuts, clients, spent.cost, spent.share);
                default.get_or_insert_with(|| DefaultLevel { level: last.level.clone(), cost: self.spent() });
            }
            let need = match () {
                () if !last.space.has_complete_run() && self.alone.endless().next().is_none() => DepthNeed::Required,
                () if may_deepen => DepthNeed::Optional,
                () => DepthNeed::Exhausted,
            };
            match last.level.next(&last.cuts, clients, spent, need) {
                Some(next) => level = next,
                None => break,
            }
        }
        while let Some((side, gate)) = sides.pop() {
            if gate.admits(side.name, self.log)
                && let Outcome::Decided(seen, conclusion) = self.search_until_settled(side)
            {
                return (seen, conclusion, None);
            }
        }
        let passed = passed.expect("the first level is required");
        let default = default.unwrap_or_else(|| DefaultLevel { level: passed.level.clone(), cost: self.spent() });
        self.raise_overtakes(passed, &default)
    }

    /// Repeats the search of a level for as long as it asks for that.
    fn search_until_settled(&mut self, mut level: Level<'a>) -> Outcome<'a> {
        loop {
            match self.search(&level) {
                Outcome::Repeat(again, _) => level = *again,
                outcome => return outcome,
            }
        }
    }

    /// Comes last, because it multiplies the histories most. The other bounds stay as they are.
    fn raise_overtakes(
        &mut self,
        mut passed: Passed<'a>,
        default: &DefaultLevel<'a>,
    ) -> (Seen, Conclusion, Option<Coverage>) {
        let mut next = self.more_overtakes(&passed);
        while let Some(level) = next.take() {
            match self.search(&level) {
                Outcome::Decided(seen, conclusion) => return (seen, conclusion, None),
                Outcome::Repeat(again, _) => next = Some(*again),
                Outcome::Interrupted(_) => unreachable!("the random runs are part of the search"),
                Outcome::OverBudget(seen) if level.is_required => return self.over_budget(seen, &level, true),
                Outcome::OverBudget(_) => {}
                Outcome::Passed(complete) => {
                    passed = *complete;
                    next = self.more_overtakes(&passed);
                }
            }
        }
        if passed.cuts.overtakes
            && passed.level.selection.overtakes == Some(0)
            && self.scenario.time().overtakes.is_none()
        {
            self.log.enter("sending order");
            self.suspects.add(Leniency::SendingOrder, &passed.level.selection);
            self.log.leave("no search with an overtake is complete");
        }
        self.look_beyond(passed, default)
    }

    /// Tries times that the complete searches have left out. That can only add a counterexample.
    fn look_beyond(&mut self, passed: Passed<'a>, default: &DefaultLevel<'a>) -> (Seen, Conclusion, Option<Coverage>) {
        if passed.cuts.has_selected
            && let Some((seen, conclusion)) = self.try_other_instants(default, &passed)
        {
            return (seen, conclusion, None);
        }
        self.world.automaton().unpark();
        self.log.enter("moving clock");
        let clock = MovingClock::new(self.scenario, self.alone, &self.options.limits, self.start, self.log);
        let moving_runs = match clock.after_pass(self.world) {
            Some(Moved::Violated(sampled)) => {
                let (seen, conclusion) = self.falsified_by(*sampled, passed.seen);
                self.log.leave(narration::conclusion(&conclusion));
                return (seen, conclusion, None);
            }
            Some(Moved::Passed(runs)) => Some(runs),
            None => None,
        };
        self.log.leave(match moving_runs {
            Some(runs) => format!("no violation in {}", counted(runs as u64, "run")),
            None => "not needed".into(),
        });
        self.log.enter("conclusion");
        let concluded = self.conclude(passed, FurtherRuns { has_tried_other_instants: *self.has_sampled, moving_runs });
        self.log.leave(narration::conclusion(&concluded.1));
        concluded
    }

    fn falsified_by(&mut self, Sampled { scenario, world, finding }: Sampled, seen: Seen) -> (Seen, Conclusion) {
        (self.is_shortest, self.sampled) = (false, Some((scenario, world)));
        (Seen { stopped: Some(Stopped::Violation), ..seen }, Conclusion::Falsified(vec![finding]))
    }

    /// A strict scenario needs all orders. Those between several servers or sessions are too many to try, and the
    /// search of a process is never exhaustive.
    fn more_overtakes(&self, passed: &Passed<'a>) -> Option<Level<'a>> {
        let has_peers = self.world.config().stores.iter().any(|server| server.instances() > 1);
        let is_required = self.scenario.is_strict()
            && !self.scenario.has_processes()
            && !has_peers
            && passed.cuts.overtakes_by_sessions.is_empty();
        passed.level.with_more_overtakes(&passed.cuts, self.cost(), is_required)
    }

    /// What the observations and the states of a search may cost before the random runs, if that is less than its
    /// budget.
    fn budgets_before_random_runs(&self, budget: u64) -> Option<[u64; 2]> {
        let (after, observed) = (self.scenario.policy().random_runs_after, self.world.automaton().observed());
        let cost = if self.scenario.has_processes() { self.scenario.policy().process_cost } else { 1 };
        let budgets = [(after / cost).saturating_sub(observed), after].map(|left| left.min(budget));
        (self.may_sample() && budgets != [budget; 2]).then_some(budgets)
    }

    fn may_sample(&self) -> bool {
        let is_wanted = self.scenario.policy().random_runs_after != u64::MAX && !self.options.limits.every_property;
        is_wanted && !*self.has_sampled
    }

    /// Interrupts the search of a level for the random runs, unless a probe of the clients restarts the check.
    fn sample(&mut self, stage: &'static str, level: &Level<'a>, seen: Seen, budget: StageBudget) -> Outcome<'a> {
        self.log.enter(stage);
        let outcome = self.sample_unlogged(level, seen, budget);
        self.log.leave(outcome.describe());
        outcome
    }

    fn sample_unlogged(&mut self, level: &Level<'a>, seen: Seen, budget: StageBudget) -> Outcome<'a> {
        self.world.automaton().probe_longest_histories();
        if let Some(error) = self.world.error() {
            return Outcome::Decided(seen, Conclusion::Undecided(Reason::Client(error.clone())));
        }
        *self.has_sampled = true;
        self.world.automaton().unpark();
        let limits = self.options.limits.since(self.start);
        let mut selection = level.selection.clone();
        other_instants::draw_start(&mut selection, &self.world.cuts(), 0);
        let Some(sampled) = random_runs::sample(self.scenario, self.alone, &selection, budget, &limits, self.log)
        else {
            return Outcome::again(level, "no violation");
        };
        let (seen, conclusion) = self.falsified_by(sampled, seen);
        Outcome::Decided(seen, conclusion)
    }

    fn spent(&self) -> u64 {
        self.world.automaton().observed() + self.states
    }

    fn cost(&self) -> Spent<'a> {
        Spent { cost: self.spent(), share: self.share, log: self.log }
    }

    fn search(&mut self, level: &Level<'a>) -> Outcome<'a> {
        self.log.enter(level.name);
        let before = self.spent();
        let outcome = self.search_unlogged(level);
        self.log.spend(self.spent() - before);
        self.log.leave(outcome.describe());
        let Outcome::Interrupted(seen) = outcome else { return outcome };
        let budget = StageBudget::new("random_budget", self.scenario.policy().random_budget);
        self.sample("random runs", level, seen, budget)
    }

    fn search_unlogged(&mut self, level: &Level<'a>) -> Outcome<'a> {
        let (world, automaton) = (self.world, self.world.automaton());
        let learnt = || (automaton.orders_of_lists(), automaton.names_return(), automaton.reordering_sites());
        let (before, budget) = (learnt(), level.budget(self.spent(), self.share));
        self.log.describe(narration::bounds(&level.selection, self.scenario.size()), Some(budget));
        let budget = budget.amount;
        let until_random_runs = self.budgets_before_random_runs(budget);
        let ([of_observations, of_states], mut selection) =
            (until_random_runs.unwrap_or([budget; 2]), level.selection.clone());
        selection.max_observed = automaton.observed() + of_observations;
        world.select(selection.clone());

        // One thread meets the clients in the same order every time.
        let limits = Limits { threads: 1, ..self.options.limits.since(self.start) };
        let states_per_observation = self.scenario.policy().states_per_observation;
        let max_states = (of_states * states_per_observation) as usize;
        let capped =
            Limits { states: Some(limits.states.map_or(max_states, |it| it.min(max_states))), ..limits.clone() };
        let space = WorldSpace::new(world, self.reductions, self.scenario.all_properties());
        let space = space.observing_at_most(selection.max_observed);
        let recall = self.scouts.send(world, self.reductions);
        let seen = space.breadth_first(&capped);
        drop(recall);
        if space.leaves_out(seen.reached) {
            self.reductions.deliver_first = false;
            return Outcome::again(level, "a property reads what the partial-order reduction hides");
        }
        self.most_states = self.most_states.max(seen.states);
        self.states += seen.states as u64 / states_per_observation;
        self.suspects.note(world, &selection);
        let is_over_budget =
            space.is_over_budget() || seen.stopped == Some(Stopped::States) && seen.states >= max_states;
        if is_over_budget && seen.violated == 0 && world.error().is_none() {
            return if until_random_runs.is_some() { Outcome::Interrupted(seen) } else { Outcome::OverBudget(seen) };
        }

        let cuts = world.cuts();
        selection.max_observed = u64::MAX;
        world.select(selection);
        let options = Options { limits, reductions: self.reductions };
        match self.evaluate(level, &options, &Round { concrete: world, searched: world, seen: &seen, space: &space }) {
            Err(Objection::Violated(findings)) => Outcome::Decided(seen, Conclusion::Falsified(findings)),
            Err(Objection::Undecided(reason)) => Outcome::Decided(seen, Conclusion::Undecided(reason)),
            _ if learnt() != before => {
                Outcome::again(level, "a client is sensitive to something that the search did not vary")
            }
            // A run that seemed to have stalled has not, or not at the time at which a replay says so.
            Err(Objection::Spurious) => match level.with_full_stall_test() {
                Some(patient) => Outcome::again(&patient, "a counterexample does not replay"),
                None => Outcome::Decided(seen, Conclusion::Undecided(Reason::Irreproducible)),
            },
            Ok(()) => Outcome::Passed(Box::new(Passed { level: level.clone(), cuts, seen, space })),
        }
    }

    fn evaluate(&mut self, level: &Level<'_>, options: &Options, round: &Round<'_>) -> Result<(), Objection> {
        let is_checkable = || evaluate::clients_are_checkable(options, round);
        is_checkable()?;
        let findings = match round.seen.violated {
            0 => {
                evaluate::search_is_complete(round)?;
                timed_liveness::counterexamples(self.scenario, round, options)
            }
            _ => counterexample::short_paths(self.scenario, round, options).map(|(findings, is_shortest)| {
                self.is_shortest = is_shortest;
                findings
            }),
        };
        // The clients' behaviour was recorded beside parked clients, and with renamed ids.
        match &findings {
            // A pass claims nothing for these histories.
            Ok(findings) if findings.is_empty() && level.has_drawn_instants() => {}
            Ok(findings) if findings.is_empty() => self.world.automaton().run_again(),
            Ok(findings) => findings.iter().for_each(|finding| self.verify(finding)),
            Err(NoCounterexample::Irreproducible) if !self.world.automaton().names_return() => {
                self.world.automaton().disable_renumbering();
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
}
