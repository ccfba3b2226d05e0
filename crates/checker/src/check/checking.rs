//! The state of a whole check, and the functions of the rows in [`stages::check`].

use std::time::Instant;

use overtake_platform::Refusal;
use overtake_sim::runner::{Profile, Shortcut, Shortcuts};
use overtake_sim::world::Reductions;

use super::alone::Alone;
use super::one_search::{Scope, Search};
use super::streams::Streams;
use super::{CheckError, Checked, Finding, Options, Verdict, any_output, has_results, narration};
use crate::plan::bounds::MAX_STATES_TO_RECHECK;
use crate::plan::log::{Log, counted};
use crate::plan::run::{Ran, State, run};
use crate::plan::stages;
use crate::property::leniency::Leniency;
use crate::property::{Property, everybody_is_done};
use crate::scenario::Scenario;
use crate::search::Limits;
use crate::search::space::MOST_PROPERTIES;

pub(crate) struct Check<'a> {
    options: &'a Options,
    start: Instant,
    log: Log,
    /// The user's scenario, with the properties that the check has added so far.
    scenario: Scenario,
    alone: Alone,
    streams: Streams,
    /// The result so far: that of the last search, merged with the earlier streams if it is a pass.
    checked: Option<Checked>,
    /// The pass that is set aside while the searches are repeated with the true statistics.
    pass_with_fixed_statistics: Option<Checked>,
}

impl State for Check<'_> {
    fn log(&self) -> &Log {
        &self.log
    }
}

impl<'a> Check<'a> {
    pub(super) fn run(scenario: &Scenario, options: &'a Options) -> Result<Checked, CheckError> {
        let (start, scenario) = (Instant::now(), with_default_goal(scenario).with_shortcuts(Shortcuts::ALL));
        validate(&scenario)?;
        let stated = scenario.all_properties().len();
        let mut check = Self {
            options,
            start,
            log: Log::new(scenario.name()),
            alone: Alone::default(),
            streams: Streams::new(scenario.clone()),
            scenario,
            checked: None,
            pass_with_fixed_statistics: None,
        };
        run(&stages::check(), &mut check)?;
        let mut checked = check.checked.expect("every check has a search");
        if matches!(checked.verdict, Verdict::Proved) {
            checked.tested.implied = check.scenario.all_properties()[stated..].iter().map(|it| it.name).collect();
        }
        checked.seen.time = start.elapsed();
        checked.log = check.log.into_entries();
        Ok(checked)
    }

    /// The result so far. The rows after the first search may ask for it.
    pub fn checked(&self) -> &Checked {
        self.checked.as_ref().expect("a search has run")
    }

    /// The scenario of the current streams, which differs from the user's during the search with true statistics.
    pub fn searched_scenario(&self) -> &Scenario {
        &self.streams.scenario
    }

    pub fn cost_of_last_stream(&self) -> u64 {
        self.streams.cost_of_last
    }

    fn is_pass(&self) -> bool {
        matches!(self.checked().verdict, Verdict::Proved)
    }

    fn options(&self) -> Options {
        self.options.since(self.start)
    }

    /// The searches begin again with the first stream.
    fn replace_scenario(&mut self, scenario: Scenario) -> Result<(), CheckError> {
        validate(&scenario)?;
        (self.streams, self.scenario) = (Streams::new(scenario.clone()), scenario);
        Ok(())
    }

    pub fn has_clock(&self) -> bool {
        self.scenario.has_clock()
    }

    pub fn follow_alone(&mut self) -> Ran {
        self.alone = follow_alone(&self.scenario, self.options)?;
        if self.alone.has_effects && self.scenario.leaves_effects_open() {
            self.replace_scenario(self.scenario.clone().comparing_effects())?;
        }
        Ok(narration::lengths(&self.alone))
    }

    pub fn has_corrected_ids(&self) -> bool {
        let alone = self.streams.remeasured.as_ref().unwrap_or(&self.alone);
        self.has_clock() && alone.corrected_ids != self.searched_scenario().corrected_ids()
    }

    pub fn follow_alone_again(&mut self) -> Ran {
        let alone = follow_alone(&self.streams.select(), &self.options())?;
        Ok(narration::lengths(self.streams.remeasured.insert(alone)))
    }

    pub fn search_stream(&mut self) -> Ran {
        self.checked = None;
        self.log.describe(format!("stream {} of random numbers", self.streams.current), None);
        let scenario = self.streams.select();
        let had_drawn = scenario.has_drawn();
        let checked = self.search(&scenario)?;
        // Random runs have fresh streams only once a program is known to draw from them.
        self.streams.has_sampled &= had_drawn == scenario.has_drawn();
        let outcome = narration::verdict(&checked);
        let is_pass = matches!(checked.verdict, Verdict::Proved) && narration::invalidation(&checked.world).is_none();
        self.checked = Some(if is_pass { self.streams.merge(checked) } else { checked });
        Ok(outcome)
    }

    fn search(&mut self, scenario: &Scenario) -> Result<Checked, CheckError> {
        let (options, alone) = (self.options(), self.streams.remeasured.as_ref().unwrap_or(&self.alone));
        Search::run(scenario, &options, alone, Scope::Usual, &mut self.streams.has_sampled, &self.log)
    }

    pub fn is_invalidated(&self) -> bool {
        narration::invalidation(&self.checked().world).is_some()
    }

    pub fn discard_search(&mut self) -> Ran {
        Ok(self.checked.take().and_then(|checked| narration::invalidation(&checked.world)).unwrap_or_default())
    }

    pub fn has_streams_left(&self) -> bool {
        self.is_pass() && self.streams.next().is_some()
    }

    pub fn select_next_stream(&mut self) -> Ran {
        self.streams.advance(self.checked.take());
        Ok("a client's behaviour depends on random numbers".into())
    }

    pub fn report_fewer_streams(&mut self) -> Ran {
        let searched = self.streams.searched();
        if let Some(coverage) = self.checked.as_mut().and_then(|checked| checked.coverage.as_mut()) {
            coverage.set_streams(searched);
        }
        Ok(format!("the pass covers {}", counted(searched as u64, "stream")))
    }

    pub fn has_no_writes(&self) -> bool {
        self.is_pass() && self.streams.has_no_writes && !self.searched_scenario().is_read_only()
    }

    pub fn warn_of_no_writes(&mut self) -> Ran {
        self.log.describe("the last stream again, for a run that shows that nothing is written".into(), None);
        let warned = self.search(&self.searched_scenario().clone())?;
        let outcome = narration::verdict(&warned);
        match (&warned.verdict, &mut self.checked) {
            (Verdict::Proved, Some(pass)) => {
                pass.warnings.extend(warned.warnings.into_iter().filter(|it| it.property == Leniency::NoWrites.name()));
            }
            _ => self.checked = Some(warned),
        }
        Ok(outcome)
    }

    pub fn rests_on_fixed_statistics(&self) -> bool {
        self.is_pass() && !self.uses_true_statistics() && self.scenario.relies_on(Shortcut::Statistics)
    }

    pub fn use_true_statistics(&mut self) -> Ran {
        let exact = self.scenario.detached(None).with_shortcuts(Shortcuts::WITH_TRUE_STATISTICS);
        let policy = self.scenario.policy().clone().for_recheck(self.scenario.has_processes());
        self.streams = Streams::new(exact.with_policy(policy));
        self.pass_with_fixed_statistics = self.checked.take();
        Ok("the searches are repeated with INFO as a step".into())
    }

    pub fn uses_true_statistics(&self) -> bool {
        self.pass_with_fixed_statistics.is_some()
    }

    pub fn keep_pass_unless_violated(&mut self) -> Ran {
        let pass = self.pass_with_fixed_statistics.take();
        // That warning would be due to the smaller budget.
        let is_violation = |finding: &Finding| finding.property != Leniency::SendingOrder.name();
        if matches!(&self.checked().verdict, Verdict::Falsified(findings) if findings.iter().any(is_violation)) {
            return Ok("the violation replaces the pass".into());
        }
        self.checked = pass;
        Ok("the pass stands".into())
    }

    fn lacks_comparison_of_results(&self) -> bool {
        self.scenario.leaves_results_open() && has_results(&self.checked().world)
    }

    fn lacks_comparison_of_effects(&self) -> bool {
        self.scenario.leaves_effects_open() && any_output(&self.checked().world, |output| !output.effects.is_empty())
    }

    pub fn lacks_implied_properties(&self) -> bool {
        self.is_pass() && (self.lacks_comparison_of_results() || self.lacks_comparison_of_effects())
    }

    pub fn add_implied_properties(&mut self) -> Ran {
        let mut scenario = self.scenario.clone();
        if self.lacks_comparison_of_results() {
            scenario = scenario.serializable_if_it_applies();
        }
        if self.lacks_comparison_of_effects() {
            scenario = scenario.comparing_effects();
        }
        self.checked = None;
        self.replace_scenario(scenario)?;
        Ok("the clients declare results or effects, which are compared from now on".into())
    }

    pub fn has_proof_with_shortcuts(&self) -> bool {
        let checked = self.checked();
        let is_expensive = checked.world.automaton().any_runner(Profile::is_expensive) || checked.classes.is_some();
        self.is_pass() && !is_expensive && self.options.reductions.renumber
    }

    /// This search can only add a counterexample.
    pub fn recheck_without_shortcuts(&mut self) -> Ran {
        self.log.describe("all orders of lists and wake-ups, and concrete sequence numbers".into(), None);
        let options = Options {
            reductions: Reductions { renumber: false, ..self.options.reductions },
            limits: Limits { states: Some(8 * MAX_STATES_TO_RECHECK.get()), ..self.options().limits },
        };
        let again = Search::run(&self.scenario, &options, &Alone::default(), Scope::Recheck, &mut true, &self.log)?;
        let outcome = narration::verdict(&again);
        if matches!(again.verdict, Verdict::Falsified(_)) {
            self.checked = Some(again);
        }
        Ok(outcome)
    }
}

/// Without a `sometimes` property of its own, a scenario must reach a state in which every client is done.
fn with_default_goal(scenario: &Scenario) -> Scenario {
    match scenario.all_properties().iter().any(Property::is_sometimes) {
        true => scenario.clone(),
        false => scenario.clone().property(everybody_is_done()),
    }
}

fn validate(scenario: &Scenario) -> Result<(), CheckError> {
    scenario.validate().map_err(CheckError::InvalidScenario)?;
    let (name, count) = (scenario.name(), scenario.all_properties().len());
    if count > MOST_PROPERTIES {
        let evidence = format!("{name:?} has {count} properties, and a search checks {MOST_PROPERTIES} at most");
        return Err(CheckError::Refused(Refusal::limit(evidence, "check them in two scenarios")));
    }
    Ok(())
}

fn follow_alone(scenario: &Scenario, options: &Options) -> Result<Alone, CheckError> {
    let end = options.limits.end();
    options.limits.around(|| {
        let setup = scenario.try_setup(Some(&end)).map_err(CheckError::InvalidScenario)?;
        Ok(Alone::follow(scenario, &setup, end.clone()))
    })
}
