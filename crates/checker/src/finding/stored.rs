//! Replays a stored trace in its scenario, whose names and wording may have changed since.

use super::former::{self, Translated};
use super::matching::{Matched, Tolerance, closest, equivalent};
use super::replay::{Stale, Taken, judge};
use super::shape::is_same_message;
use super::trace::{Trace, excerpt};
use crate::plan::support::Feature;
use crate::property::Property;
use crate::property::final_data::comparable;
use crate::scenario::Scenario;
use overtake_platform::Diagnostic;
use overtake_sim::program::{Program, ProgramError};
use overtake_sim::runner::{Shortcut, Shortcuts};
use overtake_sim::world::{Budget, Fault, MOST_CLIENTS, Ticks, World};

/// Precedes the number of a stream at the end of the line `found by`.
const STREAM: &str = " in random stream ";
/// What that line says before it, if the trace needs a moving clock.
const TICKS: [(Ticks, &str); 2] = [
    (Ticks::AfterChanges, " where each change of a server takes 1 ms"),
    (Ticks::AfterRequests, " where each request takes 1 ms"),
];

/// The outcome of replaying a trace, with the resulting run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Replayed<R = Run> {
    /// The steps violate the property for the reason that the trace gives.
    Violates(R),
    /// The steps violate the property, but for this other reason.
    ForAnotherReason(R, String),
    /// The steps can be taken and no longer violate the property.
    ViolatesNothing(R),
    /// A step cannot be taken any more.
    Stale(Stale),
    /// A program turned out not to be checkable.
    NotCheckable(String),
}

/// The steps of a trace in the world that they were taken in.
#[derive(Debug)]
pub struct Run {
    /// The scenario with the trace's bounds.
    pub scenario: Scenario,
    /// The world.
    pub world: World,
    /// The steps.
    pub taken: Vec<Taken>,
    /// How many of the last steps repeat forever.
    pub cycle: usize,
}

/// The outcome of a replay, and what was adapted to get there.
#[derive(Debug)]
pub struct Replay<R> {
    /// The outcome.
    pub outcome: Replayed<R>,
    /// Whether the run violates the trace's own property, for whatever reason.
    pub reproduced: bool,
    /// The trace with today's names and, if it was reproduced, today's steps.
    pub trace: Trace,
    /// One sentence for each adaptation.
    pub notes: Vec<String>,
}

impl<R> Replay<R> {
    /// The reason for the violation: today's if there is one, or else the recorded one.
    pub fn reason(&self) -> &str {
        match &self.outcome {
            Replayed::ForAnotherReason(_, because) => because,
            _ => &self.trace.because,
        }
    }

    /// The outcome in a sentence.
    pub fn summary(&self) -> String {
        let property = excerpt(&self.trace.violates);
        match &self.outcome {
            Replayed::Violates(_) => self.trace.because.clone(),
            Replayed::ForAnotherReason(_, because) if self.reproduced => format!(
                "the steps violate {property:?}, but for another reason than the trace gives: {}, not {}",
                excerpt(because),
                excerpt(&self.trace.because)
            ),
            Replayed::ForAnotherReason(_, because) => {
                format!("the steps no longer violate {property:?}, but {}", excerpt(because))
            }
            Replayed::ViolatesNothing(_) => {
                format!("the steps can still be taken, but they no longer violate {property:?}")
            }
            Replayed::Stale(stale) => stale.to_string(),
            Replayed::NotCheckable(why) => why.clone(),
        }
    }
}

/// Says how a run differs from the trace that it was matched with.
pub fn matching_note(trace: &Trace, kept: usize, inserted: usize) -> String {
    let recorded = trace.steps.len() + trace.cycle.len();
    if kept == recorded && inserted == 0 {
        return "some steps read differently today and were matched by their structure".into();
    }
    format!("the scenario has changed: the run takes {kept} of the {recorded} recorded steps, and {inserted} more")
}

/// Replays a trace in its scenario, and evaluates its property on the run.
///
/// Steps are matched by their structure, and former names of built-in scenarios and properties are understood.
///
/// # Errors
/// If the scenario or the property does not exist, or the trace's bounds are invalid.
pub fn replay(scenarios: &[Scenario], trace: &Trace) -> Result<Replayed, String> {
    Ok(replay_stored(scenarios, trace)?.outcome)
}

/// Like [`replay`], and also returns the trace in today's words.
///
/// # Errors
/// As [`replay`].
pub fn replay_stored(scenarios: &[Scenario], trace: &Trace) -> Result<Replay<Run>, String> {
    let declared = scenario_of(scenarios, trace)?;
    let translated = translate(&declared, trace);
    let replay = bounded_as(scenarios, trace).and_then(|scenario| replay_in(&scenario, &translated));
    // A scenario that was rewritten may have gained or lost a client.
    if translated.tolerance == Tolerance::Granularity
        && trace.clients != declared.size()
        && !replay.as_ref().is_ok_and(|replay| replay.reproduced)
    {
        let scenario = bounded_as(scenarios, &Trace { clients: 0, ..trace.clone() })?;
        let mut other = replay_in(&scenario, &translated)?;
        if other.reproduced {
            other.notes.push(format!("the scenario has {} clients today, not {}", declared.size(), trace.clients));
            other.trace.clients = declared.size();
            return Ok(other);
        }
    }
    replay
}

/// The trace with the names that the scenario uses today.
pub(crate) fn translate(scenario: &Scenario, trace: &Trace) -> Translated {
    let properties: Vec<&str> = scenario.all_properties().iter().map(|property| property.name).collect();
    former::translate(trace, scenario.name(), &properties)
}

/// Replays a trace within the bounds that the scenario has.
pub(crate) fn replay_in(scenario: &Scenario, translated: &Translated) -> Result<Replay<Run>, String> {
    scenario.require(Feature::Replay)?;
    let scenario = &scenario.clone().with_ticks(recorded_ticks(&translated.trace));
    let replay = replay_with_either_seed(scenario, translated)?;
    // Releases without a clock fired timers at any moment, and their traces do not say so.
    let has_times = translated.trace.all_steps().iter().any(|step| World::is_timed_step(step));
    if replay.reproduced || has_times || scenario.time().ticks.are_on() || !scenario.has_clock() {
        return Ok(replay);
    }
    let clockless = replay_in_any_stream(&scenario.without_clock(), translated)?;
    Ok(if clockless.reproduced { clockless } else { replay })
}

/// A check seeds a JVM, and the copies of a template, in another way than hunts and earlier releases. A trace does not
/// say where it comes from.
fn replay_with_either_seed(scenario: &Scenario, translated: &Translated) -> Result<Replay<Run>, String> {
    let scenario = scenario.clone().with_shortcuts(Shortcuts::OF_TRACES);
    let first = replay_in_any_stream(&scenario, translated)?;
    if first.reproduced || ![Shortcut::JvmSeed, Shortcut::Imports].into_iter().any(|it| scenario.relies_on(it)) {
        return Ok(first);
    }
    let exact = scenario.with_programs(Program::unlearnt).with_shortcuts(Shortcuts::NONE);
    let second = replay_in_any_stream(&exact, translated)?;
    let reach = |replay: &Replay<Run>| match &replay.outcome {
        Replayed::Stale(stale) => (false, stale.number),
        _ => (replay.reproduced, usize::MAX),
    };
    Ok(if reach(&second) > reach(&first) { second } else { first })
}

/// Notes in the trace that it needs a stream of random numbers that no search uses.
pub(crate) fn record_stream(trace: &mut Trace, stream: u64) {
    extend_found_by(trace, &format!("{STREAM}{stream}"));
}

/// Notes in the trace which of its requests take time.
pub(crate) fn record_ticks(trace: &mut Trace, ticks: Ticks) {
    TICKS.iter().filter(|(known, _)| *known == ticks).for_each(|(_, words)| extend_found_by(trace, words));
}

fn recorded_ticks(trace: &Trace) -> Ticks {
    let command = trace.found_by.rsplit_once(STREAM).map_or(&*trace.found_by, |(command, _)| command);
    TICKS.iter().find(|(_, words)| command.ends_with(words)).map_or(Ticks::Never, |(ticks, _)| *ticks)
}

fn extend_found_by(trace: &mut Trace, words: &str) {
    if trace.found_by.is_empty() {
        trace.found_by = format!("check --clients {}", trace.clients);
    }
    trace.found_by += words;
}

fn replay_in_any_stream(scenario: &Scenario, translated: &Translated) -> Result<Replay<Run>, String> {
    if let Some(stream) = translated.trace.found_by.rsplit_once(STREAM).and_then(|(_, number)| number.parse().ok()) {
        // The clients share the stream, unless they were known to depend on it.
        let shared = scenario.with_programs(Program::unlearnt).detached(Some(stream));
        let mut replay = replay_in_stream(&shared, translated)?;
        if let Some(own) = shared.with_stream(stream).filter(|_| !replay.reproduced) {
            replay = replay_in_stream(&own, translated)?;
        }
        if replay.reproduced {
            return Ok(replay);
        }
    }
    let first = replay_in_stream(scenario, translated)?;
    if first.reproduced || matches!(first.outcome, Replayed::NotCheckable(_)) {
        return Ok(first);
    }
    // A search tries several streams of random numbers, and a trace does not say in which one it was found.
    for other in scenario.streams().into_iter().map_while(|stream| scenario.with_stream(stream)) {
        let replay = replay_in_stream(&other, translated)?;
        if replay.reproduced {
            return Ok(replay);
        }
    }
    Ok(first)
}

fn replay_in_stream(scenario: &Scenario, translated: &Translated) -> Result<Replay<Run>, String> {
    let property = property(scenario, &translated.trace.violates)?;
    loop {
        let world = scenario.world()?;
        let matched = match_steps(&world, translated, property);
        let because = matched.as_ref().ok().and_then(|run| judge(&world, &run.taken, run.cycle, property));
        let before_stale = matched.as_ref().err().and_then(|stale| steps_before(&world, &translated.trace, stale));
        if let Some(run) = matched.as_ref().ok().or(before_stale.as_ref()).filter(|_| world.has_clock()) {
            world.verify_run(std::iter::once(world.initial()).chain(run.taken.iter().map(|taken| &taken.state[..])));
            world.automaton().unpark();
        }
        let outcome = match (world.error(), matched, because) {
            (Some(ProgramError::LearntMore { .. }), ..) => continue,
            (Some(error), ..) => Replayed::NotCheckable(error.message(scenario.wording())),
            (None, Err(stale), _) => Replayed::Stale(stale),
            (None, Ok(Matched { taken, cycle, inserted }), because) => {
                let run = Run { scenario: scenario.clone(), world, taken, cycle };
                match because {
                    Some(because) => return Ok(reproduced(translated, run, inserted, because)),
                    None => Replayed::ViolatesNothing(run),
                }
            }
        };
        let (trace, notes) = (translated.trace.clone(), translated.notes.clone());
        return Ok(Replay { outcome, reproduced: false, trace, notes });
    }
}

/// The run up to a stale step of production code.
///
/// Only verification shows that a client reads the wall clock, draws numbers or needs fresh statics, and the step may
/// depend on that.
fn steps_before(world: &World, trace: &Trace, stale: &Stale) -> Option<Matched> {
    if !world.has_clock() {
        return None;
    }
    let steps = trace.all_steps().into_iter().take(stale.number - 1).collect();
    equivalent(world, &Trace { steps, cycle: Vec::new(), ..trace.clone() }).ok()
}

/// The run of equivalent steps, unless only a more tolerant match shows the violation.
fn match_steps(world: &World, translated: &Translated, property: &Property) -> Result<Matched, Stale> {
    let Translated { trace, notes, tolerance } = translated;
    let violates = |run: &Matched| judge(world, &run.taken, run.cycle, property).is_some();
    let strict = equivalent(world, trace);
    if strict.as_ref().is_ok_and(|run| (notes.is_empty() && is_verbatim(&run.taken, trace)) || violates(run)) {
        return strict;
    }
    let mut found = closest(world, trace, Tolerance::Wording, &violates);
    if found.is_none() && *tolerance == Tolerance::Granularity {
        found = closest(world, trace, Tolerance::Granularity, &violates)
            // The violation may now come before the first step.
            .or_else(|| Some(Matched::default()).filter(violates))
            // Old wording alone does not make a trace stale.
            .or_else(|| closest(world, trace, Tolerance::Wording, &|_| true));
    }
    found.map_or(strict, Ok)
}

fn is_verbatim(taken: &[Taken], trace: &Trace) -> bool {
    taken.iter().map(|step| &step.text).eq(trace.steps.iter().chain(&trace.cycle))
}

/// The replay of a run that violates the trace's property.
fn reproduced(translated: &Translated, run: Run, inserted: usize, because: String) -> Replay<Run> {
    let (mut trace, mut notes) = (translated.trace.clone(), translated.notes.clone());
    let is_reworded = !is_verbatim(&run.taken, &trace);
    if is_reworded {
        notes.push(matching_note(&trace, run.taken.len() - inserted, inserted));
        trace.steps = run.taken.iter().map(|step| step.text.clone()).collect();
        trace.cycle = trace.steps.split_off(run.taken.len() - run.cycle);
    }
    // A reason that was recorded in other names and words cannot be compared with today's.
    let is_comparable = !is_reworded && translated.tolerance == Tolerance::Wording;
    let [now, recorded] = comparable(&trace.violates, [&because, &trace.because]);
    let outcome = if is_comparable && !is_same_message(&now, &recorded) {
        Replayed::ForAnotherReason(run, because)
    } else {
        trace.because = because;
        Replayed::Violates(run)
    };
    Replay { outcome, reproduced: true, trace, notes }
}

/// The scenario in which a trace replays, with its own bounds.
pub(crate) fn scenario_of(scenarios: &[Scenario], trace: &Trace) -> Result<Scenario, String> {
    let names: Vec<&str> = scenarios.iter().map(Scenario::name).collect();
    if let Some(at) = former::scenario_of(&names, trace) {
        let scenario = scenarios[at].clone();
        return Ok(match dropped_property(scenarios, trace) {
            Some(property) => scenario.with_only(property).expect_violation(property.name),
            None => scenario.with_implied_property(&trace.violates),
        });
    }
    let help = match former::lookup(&trace.scenario) {
        Some(former) => former.notice(),
        None => "name the file that defines its commands with `--config FILE`, run the test that has it \
                 (`overtake::traces::guard`), or look at `list`"
            .into(),
    };
    Err(format!("the trace is of the scenario {:?}, which is not here: {help}", excerpt(&trace.scenario)))
}

/// The trace's property, if its built-in scenario once expected a violation of it and no longer checks it.
fn dropped_property<'a>(scenarios: &'a [Scenario], trace: &Trace) -> Option<&'a Property> {
    let lender = former::lookup(&trace.scenario)?.lender_of(&trace.violates)?;
    let lender = scenarios.iter().find(|scenario| scenario.name() == lender)?;
    property(lender, &translate(lender, trace).trace.violates).ok()
}

/// The scenario that a trace names, with the trace's clients and faults.
///
/// # Errors
/// If the scenario does not exist, or the trace's bounds are invalid.
pub fn bounded_as(scenarios: &[Scenario], trace: &Trace) -> Result<Scenario, String> {
    let scenario = scenario_of(scenarios, trace)?;
    let mut budget = Budget::default();
    for (kind, number) in &trace.faults {
        if *number > 15 {
            let evidence = format!("the trace allows {number} {kind}, and the maximum is {}", Budget::MOST);
            let help = format!("allow fewer in its `faults:` line, starting with `{kind} 1`");
            return Err(Diagnostic::new("invalid scenario", evidence, help).to_string());
        }
        let Some(fault) = Fault::ALL.into_iter().find(|fault| fault.name() == kind) else {
            let evidence = format!("the trace allows {kind:?}, which is not a kind of fault");
            let help = format!("use one of these in its `faults:` line: {}", Fault::NAMES.join(", "));
            return Err(Diagnostic::new("invalid scenario", evidence, help).to_string());
        };
        budget = budget.with(fault, *number);
    }
    let scenario = scenario.with_ticks(recorded_ticks(trace));
    let scenario = scenario.with_budget(budget).with_time_flags_of(&trace.found_by).map_err(|evidence| {
        Diagnostic::new("invalid scenario", evidence, "correct the trace's `found by:` line").to_string()
    })?;
    match trace.clients {
        0 => Ok(scenario),
        clients => with_clients(scenario, clients),
    }
}

/// Returns the scenario with this total number of clients, by resizing its largest group.
///
/// # Errors
/// A diagnostic, if the number is out of range.
pub fn with_clients(scenario: Scenario, clients: usize) -> Result<Scenario, String> {
    let others = scenario.clone().with_clients(0).size();
    let fewest = others.max(1);
    if !(fewest..=MOST_CLIENTS).contains(&clients) {
        let name = scenario.name();
        let evidence = format!("{name:?} cannot have {clients} clients: it takes {fewest} to {MOST_CLIENTS}");
        let usual = scenario.size().max(fewest).min(MOST_CLIENTS);
        let help = format!("use a number in that range, such as `--clients {usual}`, or `clients: {usual}` in a trace");
        return Err(Diagnostic::new("invalid scenario", evidence, help).to_string());
    }
    Ok(scenario.with_clients(clients - others))
}

/// The property of that name.
pub(crate) fn property<'a>(scenario: &'a Scenario, name: &str) -> Result<&'a Property, String> {
    let mut kept = scenario.all_properties().iter().filter(|p| !p.is_sometimes());
    kept.clone().find(|p| p.name == name).ok_or_else(|| {
        let names: Vec<String> = kept.by_ref().map(|p| format!("{:?}", p.name)).collect();
        format!(
            "the scenario {:?} has no property {:?} that a trace could violate; it has {}",
            scenario.name(),
            excerpt(name),
            names.join(", ")
        )
    })
}
