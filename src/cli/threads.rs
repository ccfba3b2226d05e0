//! `threads`: searches the schedules of threaded programs.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use clap::Args;
use overtake_checker::search::Seen;
use overtake_checker::story::Timeline;
use overtake_threads::checker::{Engine, Limits, Program, Verdict, search, shrink as make_small};
use serde_json::{Value, json};

use super::args::Output;
use super::exit::{Exit, Failure, Outcome};
use super::result::{ScenarioResult, Written};
use super::run_all::{THREADS, print_each, summary};
use super::screen::{self, BUG, counted, field, notice, paragraph, quoted, say, seconds, styled};
use super::{CommandLine, interrupts, junit, list, names, verdict};

/// How to search schedules.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Search")]
pub(super) struct Threading {
    /// Try random schedules from this seed instead of all schedules: finds bugs, proves nothing
    #[arg(long, value_name = "SEED")]
    pub sample: Option<u64>,
    /// Maximum number of executions per program; a search that reaches it ends as inconclusive
    #[arg(long, value_name = "N", default_value_t = Limits::default().executions, value_parser = clap::value_parser!(u64).range(1..))]
    pub executions: u64,
    /// Maximum number of steps per execution; if one reaches it, nothing is proved
    #[arg(long, value_name = "N", default_value_t = Limits::default().steps)]
    pub steps: usize,
    /// Which schedules to try: systematic, exhaustive (without reduction), preemptions=N, or pct (random ones)
    #[arg(long, value_name = "ENGINE", conflicts_with = "sample")]
    pub engine: Option<String>,
    /// Seed for --engine pct
    #[arg(long, value_name = "N", default_value_t = 1, conflicts_with = "sample")]
    pub seed: u64,
    /// Do not shrink counterexamples
    #[arg(long)]
    pub as_found: bool,
    /// Only list the programs
    #[arg(long)]
    pub list: bool,
}

impl Threading {
    /// The engine that the flags choose. Programs for loom keep theirs.
    fn engine(&self) -> Outcome<Engine> {
        let Some(text) = &self.engine else {
            return Ok(self.sample.map_or(Engine::Systematic, |seed| Engine::Sample { seed }));
        };
        let (name, number) = text.split_once('=').map_or((text.as_str(), None), |(name, n)| (name, Some(n.parse())));
        match (name, number) {
            ("systematic", None) => Ok(Engine::Systematic),
            // No execution has more preemptions than steps.
            ("exhaustive" | "dfs", None) => Ok(Engine::Preemptions(self.steps)),
            ("preemptions", None) => Ok(Engine::Preemptions(2)),
            ("preemptions", Some(Ok(max))) => Ok(Engine::Preemptions(max)),
            ("pct", None | Some(Ok(3))) => Ok(Engine::Sample { seed: self.seed }),
            ("pct", Some(Ok(_))) | ("random", None) => {
                notice(format!("`--engine {text}` was removed; random schedules come from PCT of depth 3"));
                Ok(Engine::Sample { seed: self.seed })
            }
            _ => Err(Failure::bad_input(format!(
                "there is no engine {text:?}\n  help: use systematic, exhaustive, preemptions=N or pct"
            ))),
        }
    }

    fn typed(&self) -> String {
        let usual = Limits::default();
        let options = [
            self.sample.map(|seed| format!(" --sample {seed}")),
            (self.executions != usual.executions).then(|| format!(" --executions {}", self.executions)),
            (self.steps != usual.steps).then(|| format!(" --steps {}", self.steps)),
            self.engine.as_ref().map(|engine| format!(" --engine {engine} --seed {}", self.seed)),
            self.as_found.then(|| " --as-found".into()),
        ];
        options.into_iter().flatten().collect()
    }
}

/// Finds a program by name.
pub(super) fn find<'a>(line: &'a CommandLine, text: &str) -> Outcome<&'a Program> {
    let names: Vec<&str> = line.threads.iter().map(Program::name).collect();
    Ok(&line.threads[names::find("there is no threaded program", &names, text)?])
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
    if how.list {
        return list::print(&[], &wanted, output.json);
    }
    let (chosen, begin) = (how.engine()?, Instant::now());
    let mut failure = None;
    let limits = Limits { executions: how.executions, steps: how.steps, ..Limits::default() };
    interrupts(&limits.stop);
    let (mut results, mut exit) = (Vec::new(), Exit::AsExpected);
    for program in &wanted {
        let engine = if program.engine() == Engine::Systematic { chosen } else { program.engine() };
        if engine != chosen && (how.engine.is_some() || how.sample.is_some()) {
            notice(format!("{:?} is always searched by {engine}", program.name()));
        }
        let mut one = judge(program, engine, &limits, how.as_found);
        failure = failure.or(one.save(&output.out).err());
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
    let exit = failure.as_ref().map_or(exit, |failure| failure.exit);
    let not_run = wanted.len() - results.len();
    if output.json {
        let programs: Vec<Value> = results.iter().map(to_json).collect();
        say(json!({ "threads": programs, "not_run": not_run, "exit": exit as u8 }))?;
    } else if all {
        let results: Vec<&ScenarioResult> = results.iter().collect();
        print_each(THREADS, &results)?;
        summary(THREADS, &results, not_run, exit, begin.elapsed())?;
    }
    let cases = results
        .iter()
        .map(|one| one.case(&line.program, "threads", if all { one.expected_exit() } else { one.verdict_exit }));
    let unrun = wanted[results.len()..].iter().map(|program| junit::not_run("threads", program.name()));
    junit::write(output.junit.as_deref(), "threads", cases.chain(unrun))?;
    failure.map_or(Ok(exit), Err)
}

/// Searches a program with the default settings, for the main job.
pub(super) fn with_defaults(program: &Program, stop: &Arc<AtomicBool>) -> ScenarioResult {
    judge(program, program.engine(), &Limits { stop: stop.clone(), ..Limits::default() }, false)
}

/// The result of a threaded program as JSON: the keys of a scenario, and those of threads.
pub(super) fn to_json(result: &ScenarioResult) -> Value {
    let mut value = result.json();
    value["engine"] = result.bounds.as_str().into();
    value["executions"] = result.seen.states.into();
    value["decisions"] = result.seen.transitions.into();
    value["longest"] = result.seen.depth.into();
    // The search does not count redundant executions.
    value["redundant"] = Value::Null;
    value["finding"] = value["findings"][0].clone();
    if let Some(finding) = result.findings.first() {
        value["finding"]["preemptions"] = finding.preemptions.into();
    }
    value
}

/// Searches a program. Executions take the place of states, and steps that of transitions.
fn judge(program: &Program, engine: Engine, limits: &Limits, as_found: bool) -> ScenarioResult {
    let begin = Instant::now();
    let outcome = search(program, engine, limits);
    let time = begin.elapsed();
    let mut findings = Vec::new();
    if let Verdict::Falsified(trace) = &outcome.verdict {
        let shrunk = (!as_found).then(|| make_small(program, trace, limits));
        let (trace, preemptions) = shrunk.map_or_else(|| (trace.clone(), None), |shrunk| (shrunk.trace, shrunk.fewest));
        findings.push(Written { trace, cycle: 0, shortest: false, preemptions, file: None });
    }
    ScenarioResult {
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
    }
}

fn show(line: &CommandLine, program: &Program, result: &ScenarioResult, typed: &str) -> Outcome<()> {
    verdict::lead(result, program.description())?;
    verdict::details(result, false)?;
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
            field("fix", format!("{} threads {}", line.program, quoted(repair)))?;
        }
        if let Some(file) = &finding.file {
            field("replay", format!("{} replay {}", line.program, quoted(file)))?;
        }
    }
    field("reproduce", format!("{} threads {}{typed}", line.program, quoted(program.name())))
}

/// Prints the steps, with a column for each thread.
pub(super) fn print_steps(steps: &[String], because: &str) -> Outcome<()> {
    screen::drawing(&Timeline::of_threads(steps, because).text(screen::width() - 2))
}
