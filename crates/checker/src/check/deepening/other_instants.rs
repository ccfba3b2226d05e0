//! Tries times that the complete levels have left out. That can only add a counterexample.
//!
//! A client can compare the time with thresholds that are neither timers nor stored, so no selection knows them. One
//! random run seldom has both the right length and the right place of a pause. A cheap search is therefore repeated
//! with a few random lengths at a time, each of which is tried at every place. An expensive one gets random runs.

use overtake_sim::program::Program;
use overtake_sim::world::{Cuts, Selection};

use super::level::{Level, Purpose};
use super::{Deepening, DefaultLevel, Pending};
use crate::check::evaluate::Conclusion;
use crate::check::inconclusive::Reason;
use crate::check::moving_clock::{Moved, MovingClock};
use crate::check::random_runs::{self, Sampled};
use crate::check::searched::Searched;
use crate::plan::bounds::{DRAWN_LENGTHS, DRAWN_OCTAVES, MAX_DRAWN_SEARCHES, MAX_DRAWN_SEARCHES_OF_STARTS};
use crate::plan::budgets::Budget;
use crate::plan::log::{StageBudget, counted};
use crate::plan::run::Ran;
use crate::search::{Seen, Stopped};

/// A sequence of fractions in which every prefix is evenly spread (Weyl, 1916).
fn fraction(index: u32) -> f64 {
    f64::from((index + 1).wrapping_mul(0x9E37_79B9)) / f64::from(u32::MAX)
}

/// Adds the start time with this index, if anything happens after the first millisecond.
fn draw_start(selection: &mut Selection, cuts: &Cuts, index: u32) {
    let span = cuts.wake_ups.iter().chain(&cuts.deadlines).copied().max().unwrap_or(0);
    let offset = (span as f64 * fraction(index)) as u64;
    if let (Err(at), 1..) = (selection.start_offsets.binary_search(&offset), offset) {
        selection.start_offsets.insert(at, offset);
    }
}

/// Thresholds come in every order of magnitude, so the lengths are spread over their logarithm.
fn draw_lengths(selection: &mut Selection, search: u32) {
    let (lengths, octaves) = (DRAWN_LENGTHS.get(), f64::from(DRAWN_OCTAVES.get()));
    let share = |index| (f64::from(u16::MAX) * (-octaves * fraction(index)).exp2()) as u16;
    selection.sampled_shares = (search * lengths..(search + 1) * lengths).map(share).collect();
}

/// The searches with drawn instants so far.
#[derive(Default)]
pub(super) struct Draws {
    searches: u32,
    /// Whether the last one was complete.
    pub has_passed: bool,
    /// What the levels had cost before the first one, and before the last one.
    spent_before_first: u64,
    spent_before_last: u64,
    /// A process that reads the wall clock is started anew for each start time, so all searches share one.
    has_expensive_starts: bool,
}

impl Deepening<'_> {
    fn first_default(&self) -> &DefaultLevel {
        self.first_default.as_ref().expect("the default bounds are required")
    }

    pub fn cost_of_first_default_level(&self) -> u64 {
        self.first_default().cost
    }

    fn rests_on_selected_instants(&self) -> bool {
        self.last().cuts.has_selected && self.policy().instants_budget > 0
    }

    pub fn wants_drawn_instants(&self) -> bool {
        self.rests_on_selected_instants() && !*self.has_sampled
    }

    pub fn wants_more_drawn_instants(&self) -> bool {
        let has_lengths =
            self.scenario.budget().interrupts > 0 || self.last().cuts.has_work || self.has_stated_start_window();
        let max_searches = if has_lengths { MAX_DRAWN_SEARCHES } else { MAX_DRAWN_SEARCHES_OF_STARTS };
        self.draws.has_passed && self.draws.searches < max_searches.get()
    }

    /// The cost of these searches after one more, which would cost about as much as the last one.
    pub fn expected_cost_of_draws(&self) -> u64 {
        (self.spent() - self.draws.spent_before_first) + (self.spent() - self.draws.spent_before_last)
    }

    pub fn search_drawn_instants(&mut self, budget: Budget) -> Ran {
        let search = self.draws.searches;
        if search == 0 {
            self.draws.spent_before_first = self.spent();
            self.draws.has_expensive_starts =
                self.scenario.has_processes() && self.world.setup().programs.iter().any(Program::reads_wall_clock);
        }
        self.draws = Draws { searches: search + 1, has_passed: false, spent_before_last: self.spent(), ..self.draws };
        let mut level = Level { purpose: Purpose::Drawn, ..self.first_default().level.clone() };
        draw_lengths(&mut level.selection, search);
        draw_start(&mut level.selection, &self.last().cuts, if self.draws.has_expensive_starts { 0 } else { search });
        self.search(level, budget)
    }

    pub(super) fn may_sample(&self) -> bool {
        let is_wanted = self.policy().random_runs_after != u64::MAX && !self.options.limits.every_property;
        is_wanted && !*self.has_sampled
    }

    pub fn wants_random_instants(&self) -> bool {
        self.rests_on_selected_instants() && self.may_sample()
    }

    pub fn run_default_bounds_at_random(&mut self, budget: StageBudget) -> Ran {
        self.run_at_random(self.first_default().level.selection.clone(), self.last().seen.clone(), budget)
    }

    pub fn run_at_random_then_repeat(&mut self, budget: StageBudget) -> Ran {
        let Some((Pending::RandomRuns(seen), attempt)) = self.pending.take() else {
            unreachable!("the precondition holds")
        };
        let selection = attempt.level.selection.clone();
        self.pending = Some((Pending::Repetition, attempt));
        self.run_at_random(selection, seen, budget)
    }

    /// `seen` has the statistics for a verdict of these runs.
    fn run_at_random(&mut self, mut selection: Selection, seen: Seen, budget: StageBudget) -> Ran {
        // The runs would be in vain if a probe of the clients restarts the check.
        self.world.automaton().probe_longest_histories();
        if let Some(error) = self.world.error() {
            return self.decide(Searched::new(seen, Conclusion::Undecided(Reason::Client(error.clone()))));
        }
        *self.has_sampled = true;
        self.world.automaton().unpark();
        let limits = self.options.limits.since(self.start);
        draw_start(&mut selection, &self.world.cuts(), 0);
        match random_runs::sample(self.scenario, self.alone, &selection, budget, &limits, self.log) {
            Some(sampled) => self.decide(falsified_by(sampled, seen)),
            None => Ok("no violation".into()),
        }
    }

    pub fn run_with_moving_clock(&mut self) -> Ran {
        self.world.automaton().unpark();
        let clock = MovingClock::new(self.scenario, self.alone, &self.options.limits, self.start, self.log);
        match clock.after_pass(self.world) {
            Some(Moved::Violated(sampled)) => self.decide(falsified_by(*sampled, self.last().seen.clone())),
            Some(Moved::Passed(runs)) => {
                self.moving_runs = Some(runs);
                Ok(format!("no violation in {}", counted(runs as u64, "run")))
            }
            None => Ok("not needed".into()),
        }
    }
}

fn falsified_by(Sampled { scenario, world, finding }: Sampled, seen: Seen) -> Searched {
    let seen = Seen { stopped: Some(Stopped::Violation), ..seen };
    Searched {
        is_shortest: false,
        world_of_finding: Some(world),
        scenario_of_finding: Some(scenario),
        ..Searched::new(seen, Conclusion::Falsified(vec![finding]))
    }
}
