//! Checks a scenario: the result is a proof within its bounds, a counterexample, or the reason why there is neither.
//!
//! [`check`] validates the scenario, searches it once for each sampled stream of random numbers, and rechecks a small
//! proof without shortcuts. A search of models consists of `rounds`, and `evaluate` decides what the last one shows.
//! Production code is first followed `alone`, then searched by iterative `deepening` with some `random_runs` in
//! between, and a pass may have `warnings`.

mod alone;
mod assumptions;
mod audit;
mod counterexample;
mod coverage;
mod deepening;
mod error;
mod evaluate;
mod growth;
mod help;
mod inconclusive;
mod largest_factor;
mod levels;
mod narration;
mod random_runs;
mod rounds;
mod scouts;
mod timed_liveness;
mod true_statistics;
mod vacuity;
mod verdict;
mod warnings;

use std::collections::BTreeSet;
use std::time::Instant;

use overtake_platform::{Refusal, panics};
use overtake_sim::program::{NodeId, Output};
use overtake_sim::runner::{Profile, Shortcut, Shortcuts};
use overtake_sim::world::{Reductions, World};

use self::alone::Alone;
pub use self::assumptions::Assumption;
pub(crate) use self::counterexample::finding;
pub use self::counterexample::{Finding, named_faults};
pub use self::coverage::Coverage;
use self::deepening::{Deepened, Deepening};
pub(crate) use self::error::CheckError;
pub use self::error::guarded;
use self::evaluate::{Conclusion, evaluate};
pub(crate) use self::inconclusive::Reason;
use self::rounds::Rounds;
pub(crate) use self::vacuity::Vacuity;
pub use self::verdict::{Checked, Options, Tested, Verdict};
pub use self::warnings::Warning;
// The released path; nothing in this module uses it.
pub use crate::batch::check_all;
use crate::plan::gate::Gate;
pub use crate::plan::log::{LOG_TARGET, LogEntry, StageBudget};
use crate::plan::log::{Log, counted};
use crate::property::final_data::Judges;
use crate::property::leniency::Leniency;
use crate::property::{Property, everybody_is_done, no_program_fails, no_program_panics, no_writes};
use crate::scenario::Scenario;
use crate::search::Limits;
use crate::search::space::MOST_PROPERTIES;
use crate::search::table::collision_odds;

/// A proof with at most this many states is rechecked.
const MAX_STATES_TO_RECHECK: usize = 2_000;

/// Which nondeterminism a search explores.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    /// Orders of lists and coalesced wake-ups vary only where a client was seen to be sensitive to them.
    Usual,
    /// They vary everywhere.
    Recheck,
}

/// Checks a scenario.
///
/// # Errors
/// If the scenario is invalid or exceeds a limit of the checker, if a property panics, or on an internal error.
pub fn check(scenario: &Scenario, options: &Options) -> Result<Checked, String> {
    try_check(scenario, options).map_err(|error| error.to_string())
}

pub(crate) fn try_check(scenario: &Scenario, options: &Options) -> Result<Checked, CheckError> {
    panics::catch(|| {
        let (start, log) = (Instant::now(), Log::new(scenario.name()));
        let mut scenario = with_default_goal(scenario).with_shortcuts(Shortcuts::ALL);
        validate(&scenario)?;
        let (alone, stated) =
            (follow_alone("clients alone", &scenario, options, &log)?, scenario.all_properties().len());
        if alone.has_effects && scenario.leaves_effects_open() {
            scenario = scenario.comparing_effects();
        }
        let checked = loop {
            validate(&scenario)?;
            let checked = search_and_recheck_statistics(&scenario, &options.since(start), &alone, &log)?;
            match with_implied_properties(&scenario, &checked) {
                Some(extended) => {
                    log.enter("implied properties");
                    log.leave("the clients declare results or effects, which are compared from now on");
                    scenario = extended;
                }
                None => break checked,
            }
        };
        let mut checked = recheck_small_proof(&scenario, checked, &options.since(start), &log)?;
        if matches!(checked.verdict, Verdict::Proved) {
            checked.tested.implied = scenario.all_properties()[stated..].iter().map(|property| property.name).collect();
        }
        checked.seen.time = start.elapsed();
        checked.log = log.into_entries();
        Ok(checked)
    })?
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

fn follow_alone(stage: &'static str, scenario: &Scenario, options: &Options, log: &Log) -> Result<Alone, CheckError> {
    if !scenario.has_clock() {
        return Ok(Alone::default());
    }
    log.enter(stage);
    let end = options.limits.end();
    options.limits.around(|| {
        let setup = scenario.try_setup(Some(&end)).map_err(CheckError::InvalidScenario)?;
        let alone = Alone::follow(scenario, &setup, end.clone());
        log.leave(narration::lengths(&alone));
        Ok(alone)
    })
}

/// The scenario with the comparisons that the results and effects of a pass call for, if it lacks any.
fn with_implied_properties(scenario: &Scenario, checked: &Checked) -> Option<Scenario> {
    if !matches!(checked.verdict, Verdict::Proved) {
        return None;
    }
    let mut extended = None;
    if scenario.leaves_results_open() && has_results(&checked.world) {
        extended = Some(scenario.clone().serializable_if_it_applies());
    }
    if scenario.leaves_effects_open() && any_output(&checked.world, |output| !output.effects.is_empty()) {
        extended = Some(extended.unwrap_or_else(|| scenario.clone()).comparing_effects());
    }
    extended
}

fn any_output(world: &World, test: impl Fn(&Output) -> bool) -> bool {
    let automaton = world.automaton();
    (0..automaton.len() as NodeId).any(|id| test(automaton.state(id).output()))
}

fn has_results(world: &World) -> bool {
    any_output(world, |output| !output.results.is_empty())
}

fn search_each_random_stream(
    scenario: &Scenario,
    options: &Options,
    alone: &Alone,
    log: &Log,
) -> Result<Checked, CheckError> {
    let start = Instant::now();
    let (mut done, mut weakest, mut warnings) = (Vec::new(), None, Vec::<Warning>::new());
    let (mut stream, mut has_sampled) = (0, false);
    let (mut remeasured, mut is_empty, mut written) = (None, true, BTreeSet::new());
    // A stream in which nobody writes is no warning while another may have a write.
    let (strict, scenario) = (scenario, &scenario.clone().read_only());
    loop {
        scenario.select_stream(stream);
        // A client whose constant was renamed has taken another path than it really does.
        if remeasured.as_ref().unwrap_or(alone).corrected_ids != scenario.corrected_ids() && scenario.has_clock() {
            remeasured = Some(follow_alone("clients alone again", scenario, &options.since(start), log)?);
        }
        let alone = remeasured.as_ref().unwrap_or(alone);
        let had_drawn = scenario.has_drawn();
        log.enter("search");
        log.describe(format!("stream {stream} of random numbers"), None);
        let checked = search(scenario, &options.since(start), alone, Scope::Usual, &mut has_sampled, log)?;
        log.leave(narration::verdict(&checked));
        // Random runs have fresh streams only once a program is known to draw from them.
        has_sampled &= had_drawn == scenario.has_drawn();
        // A program revealed a source of nondeterminism, and is run accordingly from now on.
        if let Some(reason) = narration::invalidation(&checked.world) {
            log.restart(reason);
            continue;
        }
        if !matches!(checked.verdict, Verdict::Proved) {
            return Ok(checked);
        }
        done.push(stream);
        is_empty &= checked.world.has_clock() && no_writes::is_empty(&checked.world);
        for warning in checked.warnings.iter().chain(&checked.notices) {
            warnings.extend(warnings.iter().all(|known| known.property != warning.property).then(|| warning.clone()));
        }
        written.extend(checked.tested.written.iter().cloned());
        // The pass reports the bounds of the stream that has covered least.
        let strength = |checked: &Checked| checked.coverage.as_ref().map(Coverage::strength);
        let gate = repetition_gate(scenario, &checked.world);
        let mut checked = weakest.take().filter(|other| strength(other) < strength(&checked)).unwrap_or(checked);
        (checked.notices, checked.warnings) = warnings.iter().cloned().partition(|warning| warning.is_notice);
        let next = scenario.streams().into_iter().find(|stream| !done.contains(stream));
        match next.filter(|_| scenario.draws_numbers()) {
            Some(_) if scenario.has_processes() && !gate.admits("next stream", log) => {
                log.enter("fewer streams");
                log.leave(format!("the pass covers {}", counted(done.len() as u64, "stream")));
                checked.coverage.iter_mut().for_each(|coverage| coverage.set_streams(done.len()));
            }
            Some(next) => {
                log.enter("next stream");
                log.leave("a client's behaviour depends on random numbers");
                (stream, weakest) = (next, Some(checked));
                continue;
            }
            None => {}
        }
        checked.tested.written = written.into_iter().collect();
        if is_empty && !strict.is_read_only() {
            log.enter("no writes");
            log.describe("the last stream again, for a run that shows that nothing is written".into(), None);
            let warned = search(strict, &options.since(start), alone, Scope::Usual, &mut has_sampled, log)?;
            log.leave(narration::verdict(&warned));
            if !matches!(warned.verdict, Verdict::Proved) {
                return Ok(warned);
            }
            checked.warnings.extend(warned.warnings.into_iter().filter(|it| it.property == Leniency::NoWrites.name()));
        }
        return Ok(checked);
    }
}

/// Searches a pass again with `INFO` as a step, unless that is too expensive. The two sets of fixed counters do not
/// expose a client that reacts only to a third.
fn search_and_recheck_statistics(
    scenario: &Scenario,
    options: &Options,
    alone: &Alone,
    log: &Log,
) -> Result<Checked, CheckError> {
    let start = Instant::now();
    let checked = search_each_random_stream(scenario, options, alone, log)?;
    let has_guessed = matches!(checked.verdict, Verdict::Proved) && scenario.relies_on(Shortcut::Statistics);
    if !has_guessed || !repetition_gate(scenario, &checked.world).admits("true statistics", log) {
        return Ok(checked);
    }
    log.enter("true statistics");
    log.leave("the searches are repeated with INFO as a step");
    let exact = scenario.detached(None).with_shortcuts(Shortcuts::WITH_TRUE_STATISTICS);
    let exact = exact.with_policy(scenario.policy().clone().for_recheck(scenario.has_processes()));
    let again = search_each_random_stream(&exact, &options.since(start), alone, log)?;
    // That warning would be due to the smaller budget.
    let is_violation = |finding: &Finding| finding.property != Leniency::SendingOrder.name();
    let has_violation = matches!(&again.verdict, Verdict::Falsified(findings) if findings.iter().any(is_violation));
    log.enter("after true statistics");
    log.leave(if has_violation { "the violation replaces the pass" } else { "the pass stands" });
    Ok(if has_violation { again } else { checked })
}

fn repetition_gate(scenario: &Scenario, world: &World) -> Gate {
    let weight = if scenario.relies_on(Shortcut::JvmSeed) { scenario.policy().jvm_cost } else { 1 };
    let budget = StageBudget::new("resample_budget", scenario.policy().resample_budget);
    Gate::at_most(budget, "the cost of the last search", world.automaton().observed()).weighted(weight)
}

/// Searches a small proof again in [`Scope::Recheck`], and with concrete sequence numbers. Renumbering preserves their
/// order, but neither their values nor their distances across parents.
fn recheck_small_proof(
    scenario: &Scenario,
    checked: Checked,
    options: &Options,
    log: &Log,
) -> Result<Checked, CheckError> {
    let is_expensive = checked.world.automaton().any_runner(Profile::is_expensive) || checked.classes.is_some();
    if !matches!(checked.verdict, Verdict::Proved) || is_expensive || !options.reductions.renumber {
        return Ok(checked);
    }
    let budget = StageBudget::new("MAX_STATES_TO_RECHECK", MAX_STATES_TO_RECHECK as u64);
    if !Gate::at_most(budget, "the number of states", checked.seen.states as u64).admits("small proof", log) {
        return Ok(checked);
    }
    log.enter("small proof");
    log.describe("all orders of lists and wake-ups, and concrete sequence numbers".into(), None);
    let limits = Limits { states: Some(8 * MAX_STATES_TO_RECHECK), ..options.limits.clone() };
    let reductions = Reductions { renumber: false, ..options.reductions };
    let again = search(scenario, &Options { reductions, limits }, &Alone::default(), Scope::Recheck, &mut true, log)?;
    log.leave(narration::verdict(&again));
    Ok(if matches!(again.verdict, Verdict::Falsified(_)) { again } else { checked })
}

/// `has_sampled` says whether the check has had its random runs.
fn search(
    scenario: &Scenario,
    options: &Options,
    alone: &Alone,
    scope: Scope,
    has_sampled: &mut bool,
    log: &Log,
) -> Result<Checked, CheckError> {
    log.enter(if scenario.has_clock() { "levels" } else { "rounds" });
    log.describe(if scenario.has_clock() { "iterative deepening" } else { "abstraction refinement" }.into(), None);
    let (start, end) = (Instant::now(), options.limits.end());
    let world = options.limits.around(|| scenario.try_world_until(Some(&end))).map_err(CheckError::InvalidScenario)?;
    world.automaton().ends(end);
    alone.error.iter().for_each(|error| world.automaton().fail(error.clone()));
    if scope == Scope::Recheck {
        world.automaton().coalesce();
        world.automaton().list_in_any_order();
    }
    let (deepened, classes) = if world.has_clock() {
        let mut deepened = Deepening::new(scenario, &world, &options.since(start), alone, has_sampled, log).run();
        let found_in = deepened.scenario_of_finding.take().unwrap_or_else(|| scenario.clone());
        if found_in.relies_on(Shortcut::Statistics) {
            log.enter("exact traces");
            let confirmed = true_statistics::confirm(&found_in, deepened);
            log.leave(if confirmed.is_some() {
                "the result stands"
            } else {
                "the result may be due to the fixed statistics"
            });
            let Some(confirmed) = confirmed else {
                log.restart("INFO is a step from now on".into());
                scenario.give_up(Shortcut::Statistics);
                return search(scenario, &options.since(start), alone, scope, &mut false, log);
            };
            deepened = confirmed;
        }
        (deepened, None)
    } else {
        let rounds = Rounds::new(&world, scenario.all_properties(), options);
        let (seen, conclusion, classes) =
            rounds.run(log, |round| evaluate(scenario, &options.since(start), round, scope));
        log.leave(narration::conclusion(&conclusion));
        (Deepened::new(seen, conclusion), classes)
    };
    let deepened = audit::audited(&world, deepened, options.reductions, log);
    let Deepened { seen, conclusion, coverage, warnings, is_shortest, world_of_finding, .. } = deepened;
    let (program_runs, run_time) = (world.automaton().runs(), world.automaton().run_time());
    let world = world_of_finding.unwrap_or(world);
    let searched = classes.as_ref().unwrap_or(&world);
    let (verdict, reason, assumptions) = match conclusion {
        Conclusion::Proved => (Verdict::Proved, None, assumptions::of_proof(searched)),
        Conclusion::Falsified(findings) => (Verdict::Falsified(findings), None, Vec::new()),
        Conclusion::Undecided(reason) => (reason.verdict(scenario.wording()), Some(reason), Vec::new()),
    };
    let is_failure = |it: &Finding| [no_program_fails().name, no_program_panics().name].contains(&it.property);
    let has_failure = matches!(&verdict, Verdict::Falsified(findings) if findings.iter().any(is_failure));
    let (notices, warnings) = warnings.into_iter().partition(|warning| warning.is_notice);
    let tested = match verdict {
        Verdict::Proved => {
            Tested { results: Judges::serial_results(&world), written: world.changed_data(), implied: Vec::new() }
        }
        _ => Tested::default(),
    };
    Ok(Checked {
        help: help::for_verdict(scenario, &world, alone, &verdict),
        failure_alone: alone.failure.clone().filter(|_| has_failure),
        warnings,
        notices,
        tested,
        verdict,
        reason,
        assumptions,
        coverage,
        collision_odds: collision_odds(seen.states),
        program_runs,
        run_time,
        is_shortest,
        log: Vec::new(),
        taken_to_be_alike: searched.automaton().taken_to_be_alike(),
        seen,
        world,
        classes,
    })
}
