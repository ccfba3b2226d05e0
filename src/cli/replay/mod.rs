//! `replay`: replays traces, and checks that they still violate their properties.

#[cfg(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod real;
#[cfg(not(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
mod real {
    pub(super) fn confirm(_: &super::Run, trace: &super::Trace) -> super::Outcome<super::report::Real> {
        Err(super::needs_commands(&trace.scenario))
    }
}
mod report;

use std::path::{Path, PathBuf};
use std::time::Duration;

use overtake_checker::Property;
use overtake_checker::check::guarded;
use overtake_checker::finding::former;
use overtake_checker::finding::guard::judge_scenario;
use overtake_checker::finding::stored::{Replayed, Run, replay_stored};
use overtake_checker::finding::trace::excerpt;
use overtake_checker::story::{Timeline, has_only_commands, page_with_cause, text_page};
use overtake_checker::{Options, Trace};
use overtake_threads::checker::{Limits, Program, judge_program};
use serde_json::json;

use super::counterexample::{Counterexample, explain};
use super::exit::{Exit, Failure, Outcome};
use super::files::{self, read_trace};
use super::screen::{BAD, FAINT, STRONG, quoted, say, styled};
use super::{CommandLine, junit, screen, stored, units};
use report::Report;
pub(super) use report::stale_sentence;

/// The arguments of `replay`.
#[derive(Debug, clap::Args)]
pub(super) struct Replaying {
    /// Trace files
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// Explain every step, even when there are several traces
    #[arg(short, long)]
    verbose: bool,
    /// Write an HTML page next to each trace, to read or to attach to a bug report
    #[arg(long)]
    html: bool,
    /// Also write a JUnit report
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    json: bool,
    /// Run as a regression test that fails while the bug exists. A trace that no longer shows it passes only if a
    /// search within its bounds proves the scenario
    #[arg(long)]
    guard: bool,
    /// Also force the steps on throw-away real servers from PATH, and compare their replies. For scenarios of commands
    #[arg(long, conflicts_with_all = ["guard", "go_on"])]
    real: bool,
    /// For traces of threads: where a step is no longer possible, continue with any other
    #[arg(long)]
    go_on: bool,
    /// Memory limit for each search of a scenario by --guard
    #[arg(long, value_name = "SIZE", default_value = "4GiB", value_parser = units::size, requires = "guard")]
    memory: usize,
    /// Time limit for each search of a scenario by --guard [default: none]
    #[arg(long, value_name = "TIME", value_parser = units::time, requires = "guard")]
    time: Option<Duration>,
    /// Maximum number of executions in each search of a threaded program by --guard
    #[arg(long, value_name = "N", default_value_t = Limits::default().executions, requires = "guard")]
    executions: u64,
}

impl Replaying {
    /// Whether the steps are printed. With several traces, each gets one line by default.
    fn explains(&self) -> bool {
        !self.json && (self.verbose || self.files.len() == 1)
    }

    fn options(&self) -> Options {
        let mut options = Options::default();
        options.limits.memory = self.memory;
        options.limits.time = self.time;
        options
    }
}

/// Columns of a timeline of threads on a page.
const PAGE: usize = 160;

pub(super) fn replay(line: &CommandLine, how: &Replaying) -> Outcome {
    let mut reports = Vec::new();
    for file in &how.files {
        if !reports.is_empty() && how.explains() {
            say("")?;
        }
        let report = replay_file(line, file, how)?;
        if !how.json {
            print_report(file, &report, how)?;
        }
        reports.push((file, report));
    }
    let exit = reports.iter().fold(Exit::AsExpected, |exit, (_, report)| exit.worse(report.exit));
    if how.json {
        let traces: Vec<_> = reports.iter().map(|(file, report)| report.json(file)).collect();
        say(json!({ "traces": traces, "exit": exit as u8 }))?;
    } else if !how.explains() {
        print_summary(&reports, how)?;
    }
    let cases = reports
        .iter()
        .map(|(file, report)| junit::case("replay", &file.display().to_string(), report.exit, &report.sentence));
    junit::write(how.junit.as_deref(), "replay", cases)?;
    Ok(exit)
}

/// Replays one file. Fails only if the output cannot be written; every other failure is part of the report.
fn replay_file(line: &CommandLine, file: &Path, how: &Replaying) -> Outcome<Report> {
    let trace = match read_trace(file) {
        Ok(trace) => trace,
        Err(failure) => return Ok(Report::failed(failure)),
    };
    let result = if let Some(program) = stored::program_of(line, &trace) {
        replay_threads(program, file, &trace, how)
    } else if let (None, Some(former)) = (stored::position(line, &trace), former::lookup(&trace.scenario)) {
        if how.explains() {
            print_recorded(&trace)?;
        }
        if how.html {
            write_page(file, &text_page(&former.notice(), &trace.to_string()), how)?;
        }
        Ok(Report::removed(former, &trace))
    } else {
        replay_scenario(line, file, &trace, how)
    };
    let mut report = match result {
        Ok(report) => report,
        Err(failure) if failure.exit == Exit::CannotWrite => return Err(failure),
        Err(failure) => Report::failed(failure),
    };
    if report.exit != Exit::AsExpected {
        report.sentence = format!("{}: {}", file.display(), report.sentence);
    }
    Ok(report)
}

fn replay_scenario(line: &CommandLine, file: &Path, trace: &Trace, how: &Replaying) -> Outcome<Report> {
    if how.go_on {
        return Err(Failure::new(Exit::Usage, "--go-on is for traces of threads; edit the trace instead"));
    }
    let replay = guarded(|| replay_stored(&line.scenarios, trace)).map_err(Failure::bad_input)?;
    if how.explains() {
        match &replay.outcome {
            Replayed::Violates(run) | Replayed::ForAnotherReason(run, _) => {
                let property = run.scenario.violated_property(&replay.trace.violates).filter(|_| replay.reproduced);
                print_run(run, replay.reason(), property.as_ref(), how)?;
            }
            Replayed::ViolatesNothing(run) => explain(&run.world, &run.taken, run.cycle)?,
            Replayed::Stale(_) | Replayed::NotCheckable(_) => {}
        }
    }
    if let (true, Replayed::Violates(run)) = (how.html, &replay.outcome) {
        let command = format!("{} replay {}", line.program, quoted(&file.display().to_string()));
        let property = run.scenario.violated_property(&replay.trace.violates);
        write_page(file, &page_with_cause(&run.world, &run.taken, &replay.trace, &command, property.as_ref()), how)?;
    }
    let judged = how.guard.then(|| guarded(|| judge_scenario(&line.scenarios, &replay, &how.options())));
    let report = conclude(Report::of(&replay, judged.transpose().map_err(Failure::bad_input)?), &replay.trace, how)?;
    let (true, Replayed::Violates(run)) = (how.real, &replay.outcome) else { return Ok(report) };
    let report = report.with_real(real::confirm(run, &replay.trace)?);
    if how.explains() && report.exit == Exit::AsExpected {
        say(styled(STRONG, &report.sentence))?;
    }
    Ok(report)
}

fn needs_commands(scenario: &str) -> Failure {
    let help = "it needs a scenario of `overtake run` or overtake.toml";
    Failure::bad_input(format!("--real cannot run {:?}, whose clients are not commands; {help}", excerpt(scenario)))
}

fn replay_threads(program: &Program, file: &Path, trace: &Trace, how: &Replaying) -> Outcome<Report> {
    if how.real {
        return Err(needs_commands(&trace.scenario));
    }
    if trace.clients > 0 || !trace.faults.is_empty() || !trace.cycle.is_empty() {
        let why = "a thread trace has no clients, faults or repeating steps; remove those lines";
        return Err(Failure::bad_input(why));
    }
    let replay = overtake_threads::checker::replay_stored(program, trace, how.go_on);
    let trace = &replay.trace;
    if let Replayed::Violates(steps) | Replayed::ForAnotherReason(steps, _) | Replayed::ViolatesNothing(steps) =
        &replay.outcome
    {
        let timeline = Timeline::of_threads(steps, &excerpt(replay.reason()));
        if how.explains() {
            say(styled(STRONG, excerpt(&trace.title)))?;
            say(styled(FAINT, format!("  {} (threads)", program.name())))?;
            screen::drawing(&timeline.text(screen::width() - 2))?;
        }
        if how.go_on && replay.reproduced && *steps != trace.steps {
            let why = "stale: the same property is violated, but by other steps; `shrink` writes them";
            return Err(Failure::new(Exit::Stale, why));
        }
        if how.html && replay.reproduced {
            write_page(file, &text_page(&trace.title, &timeline.text(PAGE)), how)?;
        }
    }
    let limits = Limits { executions: how.executions, ..Limits::default() };
    let judged = how.guard.then(|| judge_program(program, &replay, &limits));
    conclude(Report::of(&replay, judged.transpose().map_err(Failure::bad_input)?), trace, how)
}

/// Ends the explanation of a trace that passes by showing its violation.
fn conclude(report: Report, trace: &Trace, how: &Replaying) -> Outcome<Report> {
    if how.explains() && report.exit == Exit::AsExpected && report.search.is_none() {
        say(format!("still violates “{}”", styled(STRONG, &trace.violates)))?;
    }
    Ok(report)
}

/// Writes the page of a trace next to it.
fn write_page(file: &Path, page: &str, how: &Replaying) -> Outcome<()> {
    let to = file.with_extension("html");
    files::write(&to, page)?;
    if how.json { Ok(()) } else { say(format!("wrote {}", to.display())) }
}

fn print_run(run: &Run, because: &str, property: Option<&Property>, how: &Replaying) -> Outcome<()> {
    say(format!("{} {}", styled(STRONG, run.scenario.name()), styled(FAINT, format!("({})", run.scenario.bounds()))))?;
    let counterexample = Counterexample::new(&run.world, &run.taken, run.cycle, because, property);
    if how.guard {
        counterexample.annotate(run.scenario.name());
    }
    counterexample.print(None, how.verbose || !has_only_commands(&run.world))
}

/// Prints a trace that cannot be run.
fn print_recorded(trace: &Trace) -> Outcome<()> {
    say(format!("{} {}", styled(STRONG, &trace.scenario), styled(FAINT, "(as recorded, not run)")))?;
    screen::field("violated", excerpt(&trace.violates))?;
    screen::field("because", excerpt(&trace.because))?;
    say("")?;
    for (at, step) in trace.steps.iter().chain(&trace.cycle).enumerate() {
        if at == trace.steps.len() {
            say("  then, forever:")?;
        }
        screen::numbered(at + 1, &excerpt(step))?;
    }
    say("")
}

fn print_report(file: &Path, report: &Report, how: &Replaying) -> Outcome<()> {
    if report.exit != Exit::AsExpected {
        screen::warn(format!("{} {}", styled(BAD, "error:"), report.sentence));
    } else if !how.explains() || report.search.is_some() {
        let name = file.file_stem().unwrap_or_default().to_string_lossy();
        say(format!("{}  {}", styled(STRONG, name), report.sentence))?;
    }
    for note in &report.notes {
        screen::warn(format!("note: {}: {note}", file.display()));
    }
    match report.counterexample() {
        Some(trace) => say(format!("help: replace {} by this trace\n\n{trace}", file.display())),
        None => Ok(()),
    }
}

fn print_summary(reports: &[(&PathBuf, Report)], how: &Replaying) -> Outcome<()> {
    let all = reports.len();
    let failed = reports.iter().filter(|(_, report)| report.exit != Exit::AsExpected);
    let failed: Vec<String> = failed.map(|(file, _)| file.display().to_string()).collect();
    say(match &failed[..] {
        [] if how.guard => format!("\nall {all} traces pass"),
        [] if how.real => format!("\nall {all} traces are confirmed"),
        [] => format!("\nall {all} traces still violate their properties"),
        failed => format!("\n{} of {all} traces fail: {}", failed.len(), failed.join(", ")),
    })
}
