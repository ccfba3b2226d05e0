//! Searches one level within its budget, and evaluates what the search has seen.

use overtake_sim::world::Step;

use super::level::Purpose;
use super::{Attempt, Deepening, Level, Outcome, Passed};
use crate::check::counterexample::{self, Finding, NoCounterexample};
use crate::check::evaluate::{self, Conclusion, Objection};
use crate::check::inconclusive::Reason;
use crate::check::rounds::Round;
use crate::check::{Options, timed_liveness};
use crate::plan::budgets::Budget;
use crate::search::space::{PropertyId, WorldSpace};
use crate::search::{Limits, Path, Stopped};

impl<'a> Deepening<'a> {
    pub(super) fn search_level(&mut self, attempt: &Attempt, budget: u64) -> Outcome<'a> {
        let (level, world, automaton) = (&attempt.level, self.world, self.world.automaton());
        let learnt = || (automaton.orders_of_lists(), automaton.names_return(), automaton.reordering_sites());
        let before = learnt();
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
        let (seen, paths) = match selection.preemptions {
            Some(_) if self.has_long_clients() => space.fewest_preemptions_first(&capped),
            _ => (space.breadth_first(&capped), Vec::new()),
        };
        drop(recall);
        if space.leaves_out(seen.reached) {
            self.reductions.deliver_first = false;
            return Outcome::Repeat(attempt.clone(), "a property reads what the partial-order reduction hides");
        }
        self.most_states = self.most_states.max(seen.states);
        // Later levels repeat the states of a preview, which must not close their gates.
        if level.purpose != Purpose::Preview {
            self.states += seen.states as u64 / states_per_observation;
        }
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
        let round = Round { concrete: world, searched: world, seen: &seen, space: &space };
        match self.evaluate(level, &options, &round, &paths) {
            Err(Objection::Violated(findings)) => {
                // The states of a finding count no preemptions, and explaining it takes other schedules.
                let mut unbounded = level.selection.clone();
                unbounded.preemptions = None;
                world.select(unbounded);
                Outcome::Decided(seen, Conclusion::Falsified(findings))
            }
            Err(Objection::Undecided(reason)) => Outcome::Decided(seen, Conclusion::Undecided(reason)),
            _ if learnt() != before => {
                Outcome::Repeat(attempt.clone(), "a client is sensitive to something that the search did not vary")
            }
            // A run that seemed to have stalled has not, or not at the time at which a replay says so.
            Err(Objection::Spurious) => match level.with_full_stall_test() {
                Some(level) => Outcome::Repeat(
                    Attempt { level, budget: Budget::Required },
                    "a counterexample does not replay (so the test for stalls is extended)",
                ),
                None => Outcome::Decided(seen, Conclusion::Undecided(Reason::Irreproducible)),
            },
            Ok(()) => Outcome::Passed(Box::new(Passed {
                level: level.clone(),
                is_required: attempt.is_required(),
                cuts,
                seen,
                space,
            })),
        }
    }

    /// What the observations and the states of a search may cost before the random runs, if that is less than its
    /// budget.
    fn budgets_before_random_runs(&self, budget: u64) -> Option<[u64; 2]> {
        let (after, observed) = (self.scenario.policy().random_runs_after, self.world.automaton().observed());
        let cost = if self.scenario.has_processes() { self.scenario.policy().process_cost } else { 1 };
        let budgets = [(after / cost).saturating_sub(observed), after].map(|left| left.min(budget));
        (self.may_sample() && budgets != [budget; 2]).then_some(budgets)
    }

    /// `paths` lead to the violations, if the search has kept them.
    fn evaluate(
        &mut self,
        level: &Level,
        options: &Options,
        round: &Round<'_>,
        paths: &[(PropertyId, Path<Step>)],
    ) -> Result<(), Objection> {
        let is_checkable = || evaluate::clients_are_checkable(options, round);
        is_checkable()?;
        let findings = match round.seen.violated {
            0 => {
                evaluate::search_is_complete(round)?;
                timed_liveness::counterexamples(self.scenario, round, options)
            }
            _ => {
                let kept = counterexample::along(self.scenario, self.world, options.reductions, paths);
                let search = || counterexample::short_paths(self.scenario, round, options);
                kept.map_or_else(search, |findings| Ok((findings, false))).map(|(findings, is_shortest)| {
                    self.is_shortest = is_shortest && level.purpose != Purpose::Preview;
                    findings
                })
            }
        };
        // The clients' behaviour was recorded beside parked clients, and with renamed ids.
        match &findings {
            // A pass claims nothing for these histories.
            Ok(findings) if findings.is_empty() && matches!(level.purpose, Purpose::Drawn | Purpose::Preview) => {}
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
