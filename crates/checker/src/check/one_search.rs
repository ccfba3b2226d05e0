//! The state of one search of a scenario, and the functions of the rows in [`stages::search`].

use std::time::Instant;

use overtake_sim::runner::Shortcut;
use overtake_sim::world::{Ticks, World};

use super::alone::Alone;
use super::deepening::Deepening;
use super::evaluate::{Conclusion, evaluate};
use super::moving_clock::MovingClock;
use super::rounds::Rounds;
use super::searched::Searched;
use super::{CheckError, Checked, Options, audit, narration, true_statistics};
use crate::plan::log::Log;
use crate::plan::run::{Ran, State, run};
use crate::plan::stages;
use crate::scenario::Scenario;

/// Which nondeterminism a search explores.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// Orders of lists and coalesced wake-ups vary only where a client was seen to be sensitive to them.
    Usual,
    /// They vary everywhere.
    Recheck,
}

/// How far the search with a ticking clock is.
#[derive(PartialEq, Eq)]
enum Ticking {
    NotNeeded,
    Needed,
    /// It must be repeated, for this reason.
    Invalidated(String),
    /// Its result has replaced that of the frozen clock.
    Done,
}

pub(crate) struct Search<'a> {
    scenario: &'a Scenario,
    options: &'a Options,
    alone: &'a Alone,
    scope: Scope,
    log: &'a Log,
    start: Instant,
    /// Whether the check has had its random runs. A search that has given up a shortcut has its own, and `None` here.
    has_sampled: Option<&'a mut bool>,
    /// The world of the row "rounds" or "levels", and its quotient if the last round searched one.
    world: Option<World>,
    classes: Option<World>,
    /// `None` before those rows, and if the result may be due to the fixed statistics.
    searched: Option<Searched>,
    ticking: Ticking,
}

impl State for Search<'_> {
    fn log(&self) -> &Log {
        self.log
    }
}

impl<'a> Search<'a> {
    pub(super) fn run(
        scenario: &'a Scenario,
        options: &'a Options,
        alone: &'a Alone,
        scope: Scope,
        has_sampled: &'a mut bool,
        log: &'a Log,
    ) -> Result<Checked, CheckError> {
        let mut search = Self {
            scenario,
            options,
            alone,
            scope,
            log,
            start: Instant::now(),
            has_sampled: Some(has_sampled),
            world: None,
            classes: None,
            searched: None,
            ticking: Ticking::NotNeeded,
        };
        run(&stages::search(), &mut search)?;
        let (searched, world) = search.searched.zip(search.world).expect("a search has a result");
        Ok(searched.into_checked(scenario, alone, world, search.classes))
    }

    fn world(&self) -> &World {
        self.world.as_ref().expect("a world was searched")
    }

    fn searched(&self) -> &Searched {
        self.searched.as_ref().expect("a world was searched")
    }

    fn take_searched(&mut self) -> Searched {
        self.searched.take().expect("a world was searched")
    }

    /// The scenario in which the traces of the result replay.
    fn scenario_of_finding(&self) -> &Scenario {
        self.searched().scenario_of_finding.as_ref().unwrap_or(self.scenario)
    }

    fn options(&self) -> Options {
        self.options.since(self.start)
    }

    fn new_world(&self) -> Result<World, CheckError> {
        let limits = self.options().limits;
        let end = limits.end();
        let world = limits.around(|| self.scenario.try_world_until(Some(&end))).map_err(CheckError::InvalidScenario)?;
        world.automaton().ends(end);
        if let Some(error) = &self.alone.error {
            world.automaton().fail(error.clone());
        }
        if self.scope == Scope::Recheck {
            world.automaton().coalesce();
            world.automaton().list_in_any_order();
        }
        Ok(world)
    }

    fn keep(&mut self, world: World, searched: Searched) -> Ran {
        let outcome = narration::conclusion(&searched.conclusion);
        (self.world, self.searched) = (Some(world), Some(searched));
        Ok(outcome)
    }

    pub fn has_clock(&self) -> bool {
        self.scenario.has_clock()
    }

    pub fn run_rounds(&mut self) -> Ran {
        self.log.describe("abstraction refinement".into(), None);
        let world = self.new_world()?;
        let rounds = Rounds::new(&world, self.scenario.all_properties(), self.options);
        let (seen, conclusion, classes) =
            rounds.run(self.log, |round| evaluate(self.scenario, &self.options(), round, self.scope));
        self.classes = classes;
        self.keep(world, Searched::new(seen, conclusion))
    }

    pub fn run_levels(&mut self) -> Ran {
        self.log.describe("iterative deepening".into(), None);
        let world = self.new_world()?;
        let (options, mut own) = (self.options(), false);
        let has_sampled = self.has_sampled.as_deref_mut().unwrap_or(&mut own);
        let searched = Deepening::run(self.scenario, &world, &options, self.alone, has_sampled, self.log)?;
        self.keep(world, searched)
    }

    pub fn has_finding_with_frozen_clock(&self) -> bool {
        let is_falsified = matches!(self.searched().conclusion, Conclusion::Falsified(_));
        self.has_clock() && is_falsified && !self.scenario_of_finding().time().ticks.are_on()
    }

    pub fn test_frozen_clock(&mut self) -> Ran {
        let world = self.searched().world_of_finding.as_ref().unwrap_or(self.world());
        let clock =
            MovingClock::new(self.scenario_of_finding(), self.alone, &self.options.limits, self.start, self.log);
        if matches!(&self.searched().conclusion, Conclusion::Falsified(findings) if clock.refutes(world, findings)) {
            self.ticking = Ticking::Needed;
            return Ok("the counterexample needs it".into());
        }
        Ok("the counterexample stands".into())
    }

    pub fn needs_ticks(&self) -> bool {
        self.ticking == Ticking::Needed
    }

    pub fn run_levels_with_ticks(&mut self) -> Ran {
        self.log.describe("each change of a server takes 1 ms".into(), None);
        let (scenario, options) = (self.scenario.clone().with_ticks(Ticks::AfterChanges), self.options());
        let Ok(world) = options.limits.around(|| scenario.try_world_until(Some(&options.limits.end()))) else {
            // Nothing better than the counterexample of the frozen clock is known.
            self.ticking = Ticking::NotNeeded;
            return Ok("the setup fails at its new time".into());
        };
        let mut searched = Deepening::run(&scenario, &world, &options, self.alone, &mut false, self.log)?;
        let outcome = narration::conclusion(&searched.conclusion);
        if let Some(reason) = narration::invalidation(&world) {
            self.ticking = Ticking::Invalidated(reason);
            return Ok(outcome);
        }
        searched.world_of_finding.get_or_insert(world);
        searched.scenario_of_finding.get_or_insert(scenario);
        (self.searched, self.ticking) = (Some(searched), Ticking::Done);
        Ok(outcome)
    }

    pub fn has_invalid_ticks(&self) -> bool {
        matches!(self.ticking, Ticking::Invalidated(_))
    }

    pub fn discard_ticks(&mut self) -> Ran {
        let Ticking::Invalidated(reason) = std::mem::replace(&mut self.ticking, Ticking::Needed) else {
            unreachable!("the precondition holds")
        };
        Ok(reason)
    }

    pub fn may_audit_ticks(&self) -> bool {
        self.ticking == Ticking::Done && matches!(self.searched().conclusion, Conclusion::Proved) && self.may_audit()
    }

    pub fn audit_ticks(&mut self) -> Ran {
        let mut searched = self.take_searched();
        let (world, scenario) = (searched.world_of_finding.take(), searched.scenario_of_finding.take());
        let ticking_world = world.as_ref().expect("the search with ticks has a world");
        let (searched, outcome) = audit::audited(ticking_world, searched, self.options.reductions);
        self.searched = Some(Searched { world_of_finding: world, scenario_of_finding: scenario, ..searched });
        Ok(outcome.into())
    }

    pub fn has_used_fixed_statistics(&self) -> bool {
        self.has_clock() && self.scenario_of_finding().relies_on(Shortcut::Statistics)
    }

    pub fn make_traces_exact(&mut self) -> Ran {
        let scenario = self.scenario_of_finding().clone();
        self.searched = true_statistics::confirm(&scenario, self.take_searched());
        Ok(match self.searched {
            Some(_) => "the result stands".into(),
            None => "the result may be due to the fixed statistics".into(),
        })
    }

    pub fn has_lost_result(&self) -> bool {
        self.searched.is_none()
    }

    pub fn give_up_fixed_statistics(&mut self) -> Ran {
        self.scenario.give_up(Shortcut::Statistics);
        (self.has_sampled, self.ticking) = (None, Ticking::NotNeeded);
        Ok("INFO is a step from now on".into())
    }

    pub fn may_audit(&self) -> bool {
        let has_real_server = self.world().view(self.world().initial()).servers().has_real();
        has_real_server && !matches!(self.searched().conclusion, Conclusion::Undecided(_))
    }

    pub fn audit(&mut self) -> Ran {
        let searched = self.take_searched();
        let (searched, outcome) = audit::audited(self.world(), searched, self.options.reductions);
        self.searched = Some(searched);
        Ok(outcome.into())
    }
}
