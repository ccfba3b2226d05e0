//! Checks production code by iterative deepening over the exact tree of its histories (Korf, 1985).
//!
//! Each [`Level`] is one exhaustive search within its bounds, and all levels share the tree. [`stages::levels`] has
//! their order. This file has the state of that table, and decides what follows from the outcome of a level.

mod cheap_schedules;
mod conclusion;
mod level;
mod level_search;
mod other_instants;
mod overtakes;
mod raising;
mod side_searches;

use std::time::Instant;

use overtake_sim::world::{Cuts, Reductions, World};

pub(crate) use self::level::Level;
use self::level::{Purpose, Reach};
use self::other_instants::Draws;
use super::alone::Alone;
use super::evaluate::Conclusion;
use super::inconclusive::Reason;
use super::largest_factor::Factor;
use super::scouts::Scouts;
use super::searched::Searched;
use super::warnings::Suspects;
use super::{CheckError, Options, narration};
use crate::plan::budgets::{self, Budget};
use crate::plan::log::Log;
use crate::plan::run::{Ran, State, run};
use crate::plan::stages;
use crate::scenario::{Policy, Scenario};
use crate::search::Seen;
use crate::search::space::WorldSpace;

/// A level, and what its search may cost.
#[derive(Clone)]
struct Attempt {
    level: Level,
    budget: Budget,
}

impl Attempt {
    fn is_required(&self) -> bool {
        matches!(self.budget, Budget::Required)
    }
}

/// A level that was searched completely, without a violation.
struct Passed<'w> {
    level: Level,
    is_required: bool,
    cuts: Cuts,
    seen: Seen,
    space: WorldSpace<'w>,
}

/// A complete level with the default bounds, and what the levels had cost by then.
#[derive(Clone)]
struct DefaultLevel {
    level: Level,
    cuts: Cuts,
    cost: u64,
}

/// How the search of a level has ended.
enum Outcome<'w> {
    Passed(Box<Passed<'w>>),
    /// The search must be repeated like this, for this reason.
    Repeat(Attempt, &'static str),
    /// The search has reached the cost at which the random runs are due.
    Interrupted(Seen),
    OverBudget(Seen),
    Decided(Seen, Conclusion),
}

impl Outcome<'_> {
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

/// Why a level is to be continued by one of the table's interrupts.
enum Pending {
    RandomRuns(Seen),
    Repetition,
    LowerDepth,
}

pub(crate) struct Deepening<'a> {
    scenario: &'a Scenario,
    world: &'a World,
    options: &'a Options,
    alone: &'a Alone,
    log: &'a Log,
    start: Instant,
    /// Those of the options, without partial-order reduction once a property has read what that hides.
    reductions: Reductions,
    scouts: Scouts,
    suspects: Suspects,

    /// The cost of the states of all levels so far.
    states: u64,
    /// The states of the largest search so far.
    most_states: usize,
    /// The factor of the cost at the gates of levels that raise a bound, and of side searches. Several streams of
    /// random numbers share those budgets, and the observations of processes are expensive.
    weight: u64,

    /// The last complete level that has raised a bound. A pass reports its bounds.
    passed: Option<Passed<'a>>,
    /// What a complete preview has left out, unless it has cut a run.
    previewed: Option<Cuts>,
    pending: Option<(Pending, Attempt)>,
    /// The depth of the last complete level that was required.
    required_depth: u16,
    /// The first and the last complete level that have the default bounds, at most combined with pauses.
    first_default: Option<DefaultLevel>,
    last_default: Option<DefaultLevel>,
    /// No optional level was abandoned before the required ones were complete.
    may_deepen: bool,
    /// None was abandoned after that.
    is_raising: bool,
    /// No level with more overtakes was abandoned.
    may_overtake: bool,
    draws: Draws,
    /// Whether the check has had its random runs.
    has_sampled: &'a mut bool,
    /// How many runs with a moving clock have passed; `None` if nobody can tell the time.
    moving_runs: Option<usize>,

    /// Whether the counterexamples of invariants are the shortest.
    is_shortest: bool,
    result: Option<Searched>,
}

impl State for Deepening<'_> {
    fn log(&self) -> &Log {
        self.log
    }

    fn is_decided(&self) -> bool {
        self.result.is_some()
    }
}

impl<'a> Deepening<'a> {
    pub(super) fn run(
        scenario: &'a Scenario,
        world: &'a World,
        options: &'a Options,
        alone: &'a Alone,
        has_sampled: &'a mut bool,
        log: &'a Log,
    ) -> Result<Searched, CheckError> {
        let streams = if scenario.draws_numbers() { scenario.streams().len() as u64 } else { 1 };
        let mut levels = Self {
            scenario,
            world,
            options,
            alone,
            log,
            start: Instant::now(),
            reductions: options.reductions,
            scouts: Scouts::new(world, &options.limits),
            suspects: Suspects::default(),
            states: 0,
            most_states: 0,
            weight: if scenario.has_processes() { scenario.policy().process_cost } else { streams },
            passed: None,
            previewed: None,
            pending: None,
            required_depth: 0,
            first_default: None,
            last_default: None,
            may_deepen: true,
            is_raising: true,
            may_overtake: true,
            draws: Draws::default(),
            has_sampled,
            moving_runs: None,
            is_shortest: true,
            result: None,
        };
        world.automaton().verify_on(options.limits.threads);
        run(&stages::levels(), &mut levels)?;
        world.automaton().unpark();
        let mut searched = levels.result.take().expect("the last row decides");
        searched.is_shortest &= levels.is_shortest;
        if let Conclusion::Undecided(Reason::CutOff { factor, states, .. }) = &mut searched.conclusion {
            (*factor, *states) = (Some(levels.largest_factor()), levels.most_states);
        }
        Ok(searched)
    }

    pub fn policy(&self) -> &'a Policy {
        self.scenario.policy()
    }

    /// The cost of all levels so far.
    pub fn spent(&self) -> u64 {
        self.world.automaton().observed() + self.states
    }

    pub fn weight(&self) -> u64 {
        self.weight
    }

    fn last(&self) -> &Passed<'a> {
        self.passed.as_ref().expect("the first level is required")
    }

    /// Ends the table, and returns the outcome of the current stage.
    fn decide(&mut self, searched: Searched) -> Ran {
        Ok(narration::conclusion(&self.result.insert(searched).conclusion))
    }

    /// Searches a level, and records what follows from its outcome.
    pub fn search(&mut self, level: Level, budget: Budget) -> Ran {
        let limit = match budget {
            Budget::Required => budgets::required(self, level.shallower(self.scenario, self.alone).is_some()),
            Budget::Optional(limit) => limit(self),
        };
        self.log.describe(narration::bounds(&level.selection, self.scenario.size()), Some(limit));
        let (attempt, before) = (Attempt { level, budget }, self.spent());
        let outcome = self.search_level(&attempt, limit.amount);
        self.log.spend(self.spent() - before);
        let description = outcome.describe();
        match outcome {
            Outcome::Passed(passed) => self.note_pass(*passed),
            Outcome::Repeat(again, _) => self.pending = Some((Pending::Repetition, again)),
            Outcome::Interrupted(seen) => self.pending = Some((Pending::RandomRuns(seen), attempt)),
            Outcome::OverBudget(seen) => self.abandon(attempt, seen),
            Outcome::Decided(seen, conclusion) => self.result = Some(Searched::new(seen, conclusion)),
        }
        Ok(description)
    }

    fn note_pass(&mut self, passed: Passed<'a>) {
        match passed.level.purpose {
            Purpose::Raise => {
                if passed.is_required {
                    self.required_depth = passed.level.selection.depth;
                }
                self.passed = Some(passed);
                self.note_default_level();
            }
            Purpose::Preview => self.previewed = Some(passed.cuts).filter(|cuts| cuts.horizon.is_none()),
            Purpose::Overtake => self.passed = Some(passed),
            Purpose::Side => {}
            // A complete search with random instants does the job of the random runs.
            Purpose::Drawn => (self.draws.has_passed, *self.has_sampled) = (true, true),
        }
    }

    fn note_default_level(&mut self) {
        let last = self.last();
        if matches!(last.level.reach, Reach::Default | Reach::Combined) {
            let default = DefaultLevel { level: last.level.clone(), cuts: last.cuts.clone(), cost: self.spent() };
            self.first_default.get_or_insert_with(|| default.clone());
            self.last_default = Some(default);
        }
    }

    fn abandon(&mut self, attempt: Attempt, seen: Seen) {
        match (attempt.level.purpose, attempt.is_required()) {
            // A pass claims nothing for these levels.
            (Purpose::Preview | Purpose::Side | Purpose::Drawn, _) => {}
            (Purpose::Raise, true) => match attempt.level.shallower(self.scenario, self.alone) {
                Some(level) => self.pending = Some((Pending::LowerDepth, Attempt { level, ..attempt })),
                None => self.give_up(&attempt.level, seen),
            },
            (Purpose::Overtake, true) => self.give_up(&attempt.level, seen),
            (Purpose::Overtake, false) => self.may_overtake = false,
            // Every further level would include this one, and be more expensive still.
            (Purpose::Raise, false) if self.last().level.covers_defaults(self.scenario) => self.is_raising = false,
            // Only depth is optional before the required levels, which continue from the last complete one.
            (Purpose::Raise, false) => {
                self.may_deepen = false;
                self.note_default_level();
            }
        }
    }

    /// A required level is over its budget, so there is no verdict.
    fn give_up(&mut self, level: &Level, seen: Seen) {
        let depths = (0..self.scenario.size()).map(|slot| level.selection.max_steps(slot));
        let reason = Reason::OverBudget {
            runs: self.world.automaton().runs(),
            states: seen.states,
            depth: depths.max().unwrap_or_default(),
            has_covered_prompt: self.passed.is_some(),
            factor: self.largest_factor(),
        };
        self.result = Some(Searched::new(seen, Conclusion::Undecided(reason)));
    }

    fn largest_factor(&self) -> Factor {
        let selection = self.world.selection().expect("the world has a clock");
        let has_many_states = self.states > self.world.automaton().observed();
        let factor = Factor::largest(self.scenario, self.world, &selection, has_many_states);
        self.previewed.iter().fold(factor, |factor, cuts| factor.after_one_preemption(self.scenario, cuts))
    }

    pub fn is_interrupted(&self) -> bool {
        matches!(self.pending, Some((Pending::RandomRuns(_), _)))
    }

    pub fn must_repeat(&self) -> bool {
        matches!(self.pending, Some((Pending::Repetition, _)))
    }

    pub fn must_lower_depth(&self) -> bool {
        matches!(self.pending, Some((Pending::LowerDepth, _)))
    }

    /// Searches the pending level.
    pub fn resume(&mut self) -> Ran {
        let (_, Attempt { level, budget }) = self.pending.take().expect("a level is pending");
        self.search(level, budget)
    }
}
