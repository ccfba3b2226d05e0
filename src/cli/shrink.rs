//! `shrink`: minimises counterexamples.

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use overtake_checker::check::guarded;
use overtake_checker::finding::shrink::shrink as shrink_now;
use overtake_checker::output::files::has_generated_title;
use overtake_checker::search::Limits;
use overtake_models::Trace;
use overtake_sim::world::Fault;
use overtake_threads::checker::{self as schedules, Program, Replayed};
use serde_json::json;

use super::counterexample::explain;
use super::exit::{Exit, Failure, Outcome};
use super::screen::{BAD, GOOD, STRONG, counted, field, quoted, say, styled};
use super::{CommandLine, files, interrupts, stored, threads};
use crate::traces::bounded_as;

/// Formats the kinds of faults with their counts.
pub(super) fn faults(faults: &[(String, u8)]) -> String {
    let text = |(kind, n): &(String, u8)| match Fault::ALL.into_iter().find(|fault| *n == 1 && fault.name() == kind) {
        Some(fault) => format!("1 {}", fault.singular()),
        None => format!("{n} {kind}"),
    };
    if faults.is_empty() { "no faults".into() } else { faults.iter().map(text).collect::<Vec<_>>().join(", ") }
}

/// Formats the size of a counterexample.
pub(super) fn size(trace: &Trace) -> String {
    let (steps, clients) = (counted(trace.all_steps().len(), "step"), counted(trace.clients, "client"));
    format!("{steps} ({clients}, {})", faults(&trace.faults))
}

pub(super) fn shrink(
    line: &CommandLine,
    traces: &[PathBuf],
    out: &Path,
    memory: usize,
    time: Option<Duration>,
    as_json: bool,
) -> Outcome {
    let limits = Limits { memory, time, ..Limits::default() };
    interrupts(&limits.stop);
    let (mut results, mut exit) = (Vec::new(), Exit::AsExpected);
    for path in traces {
        let trace = stored::open(line, path)?;
        let shrunk = match stored::program_of(line, &trace) {
            Some(program) => of_threads(program, &trace, path, &limits, as_json)?,
            None => of_scenario(line, &trace, path, &limits, as_json)?,
        };
        let file = out.join(path.file_name().unwrap_or_default());
        let file =
            files::store_trace(&file, &annotated(&shrunk, &files::read_trace(path)?, path))?.display().to_string();
        if as_json {
            results.push(json!({
                "input": path.display().to_string(),
                "file": file,
                "steps_before": trace.all_steps().len(),
                "steps": shrunk.all_steps().len(),
            }));
        } else {
            field("replay", format!("{} replay {}", line.program, quoted(&file)))?;
        }
        if limits.stop.load(Ordering::Relaxed) {
            exit = Exit::Interrupted;
            break;
        }
    }
    if as_json {
        say(json!({ "traces": results, "exit": exit as u8 }))?;
    }
    Ok(exit)
}

fn of_scenario(line: &CommandLine, trace: &Trace, path: &Path, limits: &Limits, quiet: bool) -> Outcome<Trace> {
    let scenario = bounded_as(&line.scenarios, trace).map_err(Failure::bad_input)?;
    let repair = line.scenarios.iter().find(|s| scenario.repair() == Some(s.name()));
    let shrunk = guarded(|| shrink_now(&scenario, repair, trace, limits))
        .map_err(|why| Failure::bad_input(format!("{}: {why}", path.display())))?;
    if !quiet {
        say(format!("{} {}", styled(STRONG, size(&shrunk.finding.trace)), path.display()))?;
        field("before", size(trace))?;
        match shrunk.doubts.is_empty() {
            true => field("minimal", styled(GOOD, "no violation has fewer clients, faults or steps"))?,
            false => field("minimal", format!("{} {}", styled(BAD, "not proved:"), shrunk.doubts.join("; ")))?,
        }
        explain(&shrunk.world, &shrunk.finding.taken, shrunk.finding.cycle)?;
    }
    Ok(shrunk.finding.trace)
}

fn of_threads(program: &Program, trace: &Trace, path: &Path, limits: &Limits, quiet: bool) -> Outcome<Trace> {
    if !matches!(schedules::replay(program, trace, true), Replayed::Violates(_)) {
        let why = format!("{}: its steps no longer violate {:?}", path.display(), trace.violates);
        return Err(Failure::new(Exit::Stale, why));
    }
    let shrunk =
        schedules::shrink(program, trace, &schedules::Limits { stop: limits.stop.clone(), ..Default::default() });
    if !quiet {
        say(styled(STRONG, path.display()))?;
        field("steps", format!("{} → {}", trace.steps.len(), shrunk.trace.steps.len()))?;
        if let Some(fewest) = shrunk.fewest {
            field("preemptions", format!("{fewest}, which is minimal"))?;
        }
        threads::print_steps(&shrunk.trace.steps, &trace.because)?;
    }
    Ok(shrunk.trace)
}

/// The text of the shrunk trace, with the title and the comments that the user gave to the original at the path.
fn annotated(shrunk: &Trace, original: &Trace, path: &Path) -> String {
    let keeps_title = !original.title.is_empty() && !has_generated_title(original);
    let title = if keeps_title { &original.title } else { &shrunk.title };
    let text = Trace { title: title.clone(), ..shrunk.clone() }.to_string();
    let stored = Trace::comments_in(&std::fs::read(path).unwrap_or_default()).unwrap_or_default();
    let comments = stored.iter().map(String::as_str);
    let lines: Vec<&str> = text.lines().take(1).chain(comments).chain(text.lines().skip(1)).collect();
    lines.join("\n") + "\n"
}
