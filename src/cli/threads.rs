//! `threads`: programs of several threads, searched over their schedules.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use clap::Args;
use overtake_checker::Trace;
use overtake_checker::search::Seen;
use overtake_checker::story::Timeline;
use overtake_threads::checker::{
    Engine, Limits, Program, Replayed, Verdict, replay as replay_trace, search, shrink as make_small,
};
use serde_json::{Value, json};

use super::args::Output;
use super::check::verdict;
use super::exit::{Exit, Failure, Outcome};
use super::result::{ScenarioResult, Written};
use super::run_all::{print_each, summary};
use super::screen::{self, BUG, STRONG, counted, field, paragraph, quoted, say, seconds, styled};
use super::{CommandLine, files, interrupts, junit, names};

/// How to search schedules.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Search")]
pub(super) struct Threading {
    /// Try random schedules from this seed instead of all schedules: finds bugs, proves nothing
    #[arg(long, value_name = "SEED")]
    pub sample: Option<u64>,
    /// Limit of executions per program; a search that reaches it ends as inconclusive
    #[arg(long, value_name = "N", default_value_t = Limits::default().executions, value_parser = clap::value_parser!(u64).range(1..))]
    pub executions: u64,
    /// Limit of steps per execution; if one reaches it, nothing is proved
    #[arg(long, value_name = "N", default_value_t = Limits::default().steps)]
    pub steps: usize,
}

impl Threading {
    fn typed(&self) -> String {
        let usual = Limits::default();
        let options = [
            self.sample.map(|seed| format!(" --sample {seed}")),
            (self.executions != usual.executions).then(|| format!(" --executions {}", self.executions)),
            (self.steps != usual.steps).then(|| format!(" --steps {}", self.steps)),
        ];
        options.into_iter().flatten().collect()
    }
}

/// The program that a person means.
pub(super) fn find<'a>(line: &'a CommandLine, text: &str) -> Outcome<&'a Program> {
    let names: Vec<&str> = line.threads.iter().map(Program::name).collect();
    Ok(&line.threads[names::find("there is no program of threads", &names, text)?])
}

/// A program as JSON.
pub(super) fn described(program: &Program) -> Value {
    json!({
        "name": program.name(), "expected": program.expected().to_string(), "about": program.description(),
        "source": program.link(), "fixed_by": program.repair(),
    })
}

pub(super) fn threads(line: &CommandLine, names: &[String], how: &Threading, output: &Output) -> Outcome {
    let mut wanted: Vec<&Program> = names.iter().map(|name| find(line, name)).collect::<Outcome<_>>()?;
    let all = names.is_empty();
    if all {
        wanted.extend(&line.threads);
    }
    let limits = Limits { executions: how.executions, steps: how.steps, ..Limits::default() };
    interrupts(&limits.stop);
    let (mut results, mut exit) = (Vec::new(), Exit::AsExpected);
    for program in &wanted {
        let one = judge(program, how, &limits, &output.out)?;
        exit = exit.worse(if all { one.expected_exit() } else { one.verdict_exit });
        if !all && !output.json {
            show(line, program, &one, &how.typed())?;
        }
        results.push(one);
        if limits.stop.load(Ordering::Relaxed) {
            exit = Exit::Interrupted;
            break;
        }
    }
    let not_run = wanted.len() - results.len();
    if output.json {
        let programs: Vec<Value> = results.iter().map(ScenarioResult::json).collect();
        say(json!({ "threads": programs, "not_run": not_run, "exit": exit as u8 }))?;
    } else if all {
        let results: Vec<&ScenarioResult> = results.iter().collect();
        print_each("thread program", &results)?;
        summary("thread program", &results, not_run, exit)?;
    }
    let cases = results.iter().map(|one| one.case("threads", if all { one.expected_exit() } else { one.verdict_exit }));
    let unrun = wanted[results.len()..].iter().map(|program| junit::not_run("threads", program.name()));
    junit::write(output.junit.as_deref(), "threads", cases.chain(unrun))?;
    Ok(exit)
}

/// All programs, for the main job; ends when the flag is raised.
pub(super) fn everything(line: &CommandLine, stop: &Arc<AtomicBool>, out: &Path) -> Outcome<Vec<ScenarioResult>> {
    let limits = Limits { stop: stop.clone(), ..Limits::default() };
    let how = Threading { sample: None, executions: limits.executions, steps: limits.steps };
    let programs = line.threads.iter().take_while(|_| !stop.load(Ordering::Relaxed));
    programs.map(|program| judge(program, &how, &limits, out)).collect()
}

/// Searches, and writes what is found into the folder. Executions stand in the place of states, steps in that of transitions.
fn judge(program: &Program, how: &Threading, limits: &Limits, out: &Path) -> Outcome<ScenarioResult> {
    let engine = match (how.sample, program.engine()) {
        (Some(seed), Engine::Systematic) => Engine::Sample { seed },
        (_, engine) => engine,
    };
    let begin = Instant::now();
    let outcome = search(program, engine, limits);
    let time = begin.elapsed();
    let mut findings = Vec::new();
    if let Verdict::Falsified(trace) = &outcome.verdict {
        let trace = make_small(program, trace, limits).trace;
        let file = files::write_trace(out, &trace, "")?;
        findings.push(Written { trace, cycle: 0, shortest: false, file });
    }
    Ok(ScenarioResult {
        name: program.name().into(),
        bounds: engine.to_string(),
        expected: program.expected().to_string(),
        verdict: outcome.verdict.word(),
        why: outcome.verdict.why().map(str::to_owned),
        unexpected: outcome.as_expected(program).err(),
        seen: Seen {
            states: outcome.executions as usize,
            transitions: outcome.steps as usize,
            depth: outcome.longest,
            time,
            ..Seen::default()
        },
        program_runs: outcome.executions,
        run_time: time,
        findings,
        verdict_exit: match outcome.verdict {
            Verdict::Proved => Exit::AsExpected,
            Verdict::Falsified(_) => Exit::Falsified,
            Verdict::Inconclusive(_) => Exit::Inconclusive,
            Verdict::NotCheckable(_) => Exit::NotCheckable,
        },
        ..ScenarioResult::default()
    })
}

fn show(line: &CommandLine, program: &Program, result: &ScenarioResult, typed: &str) -> Outcome<()> {
    verdict(result, program.description())?;
    if !program.link().is_empty() {
        field("source", program.link())?;
    }
    let (executions, steps) = (counted(result.seen.states, "execution"), counted(result.seen.transitions, "step"));
    field("search", format!("{executions}, {steps} in {}", seconds(result.seen.time)))?;
    for finding in &result.findings {
        say("")?;
        paragraph(2, &styled(BUG, &finding.trace.because))?;
        field("violates", &finding.trace.violates)?;
        say("")?;
        print_steps(&finding.trace.steps, &finding.trace.because)?;
        say("")?;
        if let Some(repair) = program.repair() {
            field("repair", format!("{} threads {}", line.program, quoted(repair)))?;
        }
        field("replay", format!("{} replay {}", line.program, quoted(&finding.file.display().to_string())))?;
    }
    field("reproduce", format!("{} threads {}{typed}", line.program, quoted(program.name())))
}

/// Steps, a column for each thread.
fn print_steps(steps: &[String], because: &str) -> Outcome<()> {
    screen::drawing(&Timeline::of_threads(steps, because).text(screen::width() - 2))
}

/// Makes a trace small and writes it into the folder.
pub(super) fn shrink(
    line: &CommandLine,
    program: &Program,
    trace: &Trace,
    path: &Path,
    out: &Path,
    limits: &Limits,
) -> Outcome {
    if !matches!(replay_trace(program, trace, true), Replayed::Violates(_)) {
        let why = format!("{}: its steps no longer violate {:?}", path.display(), trace.violates);
        return Err(Failure::new(Exit::Stale, why));
    }
    let shrunk = make_small(program, trace, limits);
    let file = out.join(path.file_name().unwrap_or_default());
    files::write(&file, &shrunk.trace.to_string())?;
    say(styled(STRONG, path.display()))?;
    field("steps", format!("{} → {}", trace.steps.len(), shrunk.trace.steps.len()))?;
    if let Some(fewest) = shrunk.fewest {
        field("preemptions", format!("{fewest}, and with fewer it does not happen"))?;
    }
    print_steps(&shrunk.trace.steps, &trace.because)?;
    field("replay", format!("{} replay {}", line.program, quoted(&file.display().to_string())))?;
    Ok(Exit::AsExpected)
}
