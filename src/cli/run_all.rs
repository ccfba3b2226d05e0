//! The main job: every scenario, and a summary by subject.

mod lessons;

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anstyle::Style;
use overtake_checker::expected::Manifest;
use overtake_checker::story::headline;
use overtake_checker::{Checked, Options, Scenario};
use serde_json::json;

use super::args::Cli;
use super::exit::{Exit, Failure, Outcome};
use super::progress::Watcher;
use super::result::ScenarioResult;
use super::scenario_source::SOURCE;
use super::screen::{BAD, BUG, FAINT, GOOD, STRONG, Table, counted, grouped, paragraph, quoted, say, seconds, styled};
use super::snapshots::PICTURES;
use super::{CommandLine, annotations, interrupts, junit, plan_log, threads, warnings};
use overtake_checker::check::check_all;

/// The subject of a table or a summary, and the unit that its searches count.
#[derive(Clone, Copy)]
pub(super) struct Kind {
    name: &'static str,
    unit: &'static str,
}

const SCENARIOS: Kind = Kind { name: "scenario", unit: "states" };
pub(super) const THREADS: Kind = Kind { name: "threaded program", unit: "executions" };

/// Runs the scenarios with a progress line, and passes each result to `each` as soon as it is known.
pub(super) fn run(
    scenarios: &[Scenario],
    options: &Options,
    sizes: &Manifest,
    mut each: impl FnMut(usize, Result<Checked, String>),
) {
    let watcher = Watcher::new(scenarios.len());
    let started = |place: usize, progress: &_| {
        watcher.started(place, scenarios[place].name(), progress);
    };
    check_all(scenarios, options, sizes, &started, |place, outcome| {
        watcher.done(place);
        each(place, outcome);
    });
}

pub(super) fn everything(line: &CommandLine, args: &Cli) -> Outcome {
    let begin = Instant::now();
    if args.output.shows_plan() {
        plan_log::print(true);
    }
    let options = args.search.options();
    interrupts(&options.limits.stop);
    let mut results: Vec<Option<ScenarioResult>> = line.scenarios.iter().map(|_| None).collect();
    let mut failure: Option<Failure> = None;
    let interrupted = || options.limits.stop.load(Ordering::Relaxed);
    run(&line.scenarios, &options, &line.sizes(), |place, outcome| {
        let scenario = &line.scenarios[place];
        results[place] = Some(match outcome {
            Ok(checked) => {
                let mut result = ScenarioResult::judged(scenario, scenario, &checked, interrupted());
                if result.unexpected.is_some() {
                    annotations::of_findings(scenario, &checked);
                }
                if let Err(error) = result.save(&args.output.out) {
                    failure.get_or_insert(error);
                    options.limits.stop.store(true, Ordering::Relaxed);
                }
                result
            }
            Err(why) => ScenarioResult::impossible(scenario, why),
        });
    });
    let scenarios_time = begin.elapsed();
    let mut of_threads = Vec::new();
    for program in line.threads.iter().take_while(|_| !interrupted()) {
        let mut result = threads::with_defaults(program, &options.limits.stop);
        failure = failure.or(result.save(&args.output.out).err());
        of_threads.push(result);
    }
    let threads_time = begin.elapsed() - scenarios_time;
    let done: Vec<&ScenarioResult> = results.iter().flatten().collect();
    done.iter().for_each(|result| annotations::of_warnings(result));
    let mut exit =
        done.iter().copied().chain(&of_threads).map(ScenarioResult::expected_exit).fold(Exit::AsExpected, Exit::worse);
    if let Some(failure) = &failure {
        exit = failure.exit;
    } else if interrupted() {
        exit = Exit::Interrupted;
    }
    let not_run = results.len() - done.len();
    let threads_not_run = line.threads.len() - of_threads.len();
    if args.output.json {
        say(json!({
            "scenarios": done.iter().map(|result| result.json()).collect::<Vec<_>>(),
            "threads": of_threads.iter().map(threads::to_json).collect::<Vec<_>>(),
            "not_run": not_run + threads_not_run,
            "seconds": begin.elapsed().as_secs_f64(),
            "as_expected": exit == Exit::AsExpected,
            "exit": exit as u8,
        }))?;
    } else {
        match args.output.is_verbose() {
            true => print_each(SCENARIOS, &done)?,
            false => by_subject(&line.scenarios, &results).lines().iter().try_for_each(say)?,
        }
        if !line.threads.is_empty() {
            say("")?;
            let threads: Vec<&ScenarioResult> = of_threads.iter().collect();
            if args.output.is_verbose() {
                print_each(THREADS, &threads)?;
            }
            summary(THREADS, &threads, threads_not_run, exit, threads_time)?;
        }
        for result in done.iter().filter(|result| !result.warnings.is_empty()) {
            say(format!("\n{}", styled(STRONG, &result.name)))?;
            warnings::print(line, result)?;
        }
        say("")?;
        summary(SCENARIOS, &done, not_run, exit, scenarios_time)?;
        let findings = done.iter().copied().chain(&of_threads).flat_map(|result| &result.findings);
        let saved = findings.filter(|finding| finding.file.is_some()).count();
        if saved > 0 {
            say(format!("{} saved in {}", counted(saved, "trace"), args.output.out.join("").display()))?;
        }
        look_closer(line, &done)?;
    }
    let cases = line.scenarios.iter().zip(&results).map(|(scenario, result)| match result {
        Some(result) => result.case(&line.program, scenario.subject_name(), result.expected_exit()),
        None => junit::not_run(scenario.subject_name(), scenario.name()),
    });
    let unrun = line.threads[of_threads.len()..].iter().map(|program| junit::not_run("threads", program.name()));
    let threads =
        of_threads.iter().map(|result| result.case(&line.program, "threads", result.expected_exit())).chain(unrun);
    junit::write(args.output.junit.as_deref(), "overtake", cases.chain(threads))?;
    failure.map_or(Ok(exit), Err)
}

fn by_subject(scenarios: &[Scenario], results: &[Option<ScenarioResult>]) -> Table {
    let mut subjects: Vec<&str> = Vec::new();
    for scenario in scenarios {
        if !subjects.contains(&scenario.subject_name()) {
            subjects.push(scenario.subject_name());
        }
    }
    let rows = subjects.into_iter().map(|subject| {
        let of = scenarios.iter().zip(results).filter(|(scenario, _)| scenario.subject_name() == subject);
        let results: Vec<&ScenarioResult> = of.filter_map(|(_, result)| result.as_ref()).collect();
        let count = |word| results.iter().filter(|result| result.verdict == word).count();
        let surprises = results.iter().filter(|result| result.unexpected.is_some()).count();
        vec![
            (Style::new(), subject.to_owned()),
            (GOOD, grouped(count("proved"))),
            (BUG, grouped(count("falsified"))),
            (Style::new(), grouped(results.iter().map(|result| result.seen.states).sum())),
            (BAD, if surprises > 0 { format!("← {surprises} not as expected") } else { String::new() }),
        ]
    });
    let [passed, failed] = if SOURCE.get().is_in_file() { ["hold", "falsified"] } else { ["proved", "mutants caught"] };
    Table { head: vec!["subject", passed, failed, "states", ""], right: &[1, 2, 3], rows: rows.collect() }
}

/// Prints a row for each scenario with its states, or for each threaded program with its executions.
pub(super) fn print_each(kind: Kind, results: &[&ScenarioResult]) -> Outcome<()> {
    let rows = results.iter().map(|result| {
        let (style, note) = match &result.unexpected {
            Some(_) => (BAD, "← not as expected"),
            None if result.findings.is_empty() => (GOOD, ""),
            None => (BUG, ""),
        };
        vec![
            (Style::new(), result.name.clone()),
            (FAINT, result.bounds.clone()),
            (style, result.word().to_owned()),
            (Style::new(), grouped(result.seen.states)),
            (Style::new(), grouped(result.seen.transitions)),
            (FAINT, seconds(result.seen.time)),
            (BAD, note.to_owned()),
        ]
    });
    let head = vec![kind.name, "bounds", "verdict", kind.unit, "steps", "time", ""];
    Table { head, right: &[3, 4, 5], rows: rows.collect() }.lines().iter().try_for_each(say)
}

/// Prints each unexpected result in full, and then a summary line.
pub(super) fn summary(
    kind: Kind,
    results: &[&ScenarioResult],
    not_run: usize,
    exit: Exit,
    time: Duration,
) -> Outcome<()> {
    let unexpected: Vec<&&ScenarioResult> = results.iter().filter(|result| result.unexpected.is_some()).collect();
    for result in &unexpected {
        let why = result.unexpected.as_deref().unwrap_or_default();
        paragraph(2, &format!("{} {}: {why}", styled(BAD, "not as expected:"), styled(STRONG, &result.name)))?;
    }
    let count = |word| results.iter().filter(|result| result.word() == word).count();
    let (proved, holds, falsified) = (count("proved"), count("holds"), count("falsified"));
    // A pass on commands always reads "holds".
    let mut counts = Vec::from_iter((!SOURCE.get().is_in_file()).then(|| format!("{proved} proved")));
    counts.push(format!("{falsified} falsified"));
    for (number, what) in
        [(holds, "hold within bounds"), (results.len() - proved - holds - falsified, "undecided"), (not_run, "not run")]
    {
        if number > 0 {
            counts.push(format!("{number} {what}"));
        }
    }
    counts.extend(warnings::counts(results.iter().flat_map(|result| &result.warnings)));
    let end = match exit {
        Exit::Interrupted => styled(BAD, "interrupted"),
        _ if unexpected.is_empty() => styled(GOOD, "all as expected"),
        _ => styled(BAD, format!("{} not as expected", unexpected.len())),
    };
    let (all, counts) = (results.len() + not_run, counts.join(", "));
    let states = grouped(results.iter().map(|result| result.seen.states).sum());
    say(format!("{}: {counts}; {end}; {states} {} in {}", counted(all, kind.name), kind.unit, seconds(time)))
}

/// Shows an unexpected result if there is one, and otherwise what the built-in scenarios teach or any counterexample.
fn look_closer(line: &CommandLine, results: &[&ScenarioResult]) -> Outcome<()> {
    let surprise = results.iter().find(|result| result.unexpected.is_some());
    if surprise.is_none() && lessons::print(results)? {
        let commands = format!("{0} replay FILE, {0} explore FILE, {0} check NAME, {0} list", line.program);
        return say(styled(FAINT, format!("\nnext: {commands}")));
    }
    let drawn = PICTURES.iter().find_map(|(_, name, _)| results.iter().find(|result| result.name == *name));
    let falsified = results.iter().find(|result| !result.findings.is_empty());
    let Some(one) = surprise.or(drawn).or(falsified).or(results.first()) else { return Ok(()) };
    if let Some(finding) = one.findings.first() {
        say(format!("\nFor example, {} violates “{}”:", styled(STRONG, &one.name), finding.trace.violates))?;
        paragraph(2, &styled(BUG, headline(&finding.trace.because)))?;
        say("")?;
    }
    let check = format!("{} check {}", line.program, quoted(&one.name));
    match surprise {
        Some(_) => say(format!("details: {check}")),
        None => say(styled(FAINT, format!("next: {check}, {0} list, {0} -v", line.program))),
    }
}
