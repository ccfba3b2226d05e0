//! `replay`: traces, step by step, and whether they still violate what they say.

use std::path::{Path, PathBuf};

use overtake_checker::finding::replay::Stale;
use overtake_checker::story::{Timeline, page, text_page};
use overtake_checker::{Expected, Trace};

use super::check::explain;
use super::exit::{Exit, Failure, Outcome};
use super::files::{self, read_trace};
use super::screen::{BAD, BUG, FAINT, STRONG, say, styled};
use super::{CommandLine, junit, screen, threads};
use crate::traces::{Replayed, Run, is_repaired, replay as replay_trace};
use overtake_checker::check::guarded;

/// How to replay, as it is typed.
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
    /// Write a JUnit report, too
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// As a regression test: fail where a scenario that is believed right still breaks, and pass once it is repaired
    #[arg(long)]
    guard: bool,
    /// For traces of threads: where a step is no longer possible, continue with any other
    #[arg(long)]
    go_on: bool,
}

impl Replaying {
    /// Whether the trace must break nothing any more.
    fn guards(&self, expected: &Expected, trace: &Trace) -> bool {
        self.guard && !expected.is_violated(&trace.violates)
    }
}

/// Columns of a timeline of threads on a page.
const PAGE: usize = 160;

pub(super) fn replay(line: &CommandLine, how: &Replaying) -> Outcome {
    let files = &how.files;
    // Of several traces a line each says enough.
    let quiet = files.len() > 1 && !how.verbose;
    let mut exit = Exit::AsExpected;
    let mut cases = Vec::new();
    let mut failed: Vec<String> = Vec::new();
    for (at, file) in files.iter().enumerate() {
        if at > 0 && !quiet {
            say("")?;
        }
        let (end, sentence) = match one(line, file, how, quiet) {
            Ok(end) => end,
            Err(failure) if failure.exit == Exit::CannotWrite => return Err(failure),
            Err(failure) => (failure.exit, failure.sentence),
        };
        exit = exit.worse(end);
        cases.push(junit::case("replay", &file.display().to_string(), end, &sentence));
        if end != Exit::AsExpected {
            failed.push(file.display().to_string());
            screen::warn(format!("{} {sentence}", styled(BAD, "error:")));
        } else if quiet {
            say(format!("{}  {sentence}", styled(STRONG, file.file_stem().unwrap_or_default().to_string_lossy())))?;
        }
    }
    if quiet {
        let all = files.len();
        say(match &failed[..] {
            [] if how.guard => format!("\nall {all} traces are as they should be"),
            [] => format!("\nall {all} traces still violate what they say"),
            failed => format!("\n{} of {all} traces fail: {}", failed.len(), failed.join(", ")),
        })?;
    }
    junit::write(how.junit.as_deref(), "replay", cases)?;
    Ok(exit)
}

/// Replays one file; answers how it ended, in a sentence.
fn one(line: &CommandLine, file: &Path, how: &Replaying, quiet: bool) -> Outcome<(Exit, String)> {
    let trace = read_trace(file)?;
    let in_file = |why: String| format!("{}: {why}", file.display());
    let ended = match threads::program_of(line, &trace) {
        Some(program) => threads::replay(program, &trace, how.go_on, quiet).and_then(|replayed| {
            if let (true, Replayed::Violates(steps)) = (how.html, &replayed) {
                write_page(file, &text_page(&trace.title, &Timeline::of_threads(steps, &trace.because).text(PAGE)))?;
            }
            judge(replayed, &trace, how.guards(program.expected(), &trace), quiet)
        }),
        None => of_scenario(line, file, &trace, how, quiet),
    };
    match ended {
        Ok((Exit::AsExpected, because)) => Ok((Exit::AsExpected, because)),
        Ok((exit, why)) => Ok((exit, in_file(why))),
        Err(failure) => Err(Failure::new(failure.exit, in_file(failure.sentence))),
    }
}

fn of_scenario(
    line: &CommandLine,
    file: &Path,
    trace: &Trace,
    how: &Replaying,
    quiet: bool,
) -> Outcome<(Exit, String)> {
    if how.go_on {
        return Err(Failure::new(Exit::Usage, "--go-on is for traces of threads; edit the trace instead"));
    }
    let replayed = guarded(|| replay_trace(&line.scenarios, trace)).map_err(Failure::bad_input)?;
    if let (false, Replayed::Violates(run) | Replayed::ForAnotherReason(run, _) | Replayed::ViolatesNothing(run)) =
        (quiet, &replayed)
    {
        told(run, trace)?;
    }
    if let (true, Replayed::Violates(run)) = (how.html, &replayed) {
        write_page(file, &page(&run.world, &run.taken, trace))?;
    }
    let scenario = line.scenarios.iter().find(|scenario| scenario.name() == trace.scenario).expect("it was replayed");
    judge(replayed, trace, how.guards(scenario.expected(), trace), quiet)
}

/// Writes the page of a trace beside it.
fn write_page(file: &Path, page: &str) -> Outcome<()> {
    let to = file.with_extension("html");
    files::write(&to, page)?;
    say(format!("wrote {}", to.display()))
}

/// How a trace ends. One of what is believed right fails as a regression test until that is repaired, and guards the repair.
fn judge<R>(replayed: Replayed<R>, trace: &Trace, guards: bool, quiet: bool) -> Outcome<(Exit, String)> {
    if guards {
        return Ok(match (is_repaired(&replayed, trace), replayed) {
            (Ok(()), _) => (Exit::AsExpected, "breaks nothing any more".into()),
            (Err(why), Replayed::NotCheckable(_)) => (Exit::NotCheckable, why),
            (Err(why), _) => (Exit::Falsified, why),
        });
    }
    Ok(match replayed {
        Replayed::Violates(_) => {
            if !quiet {
                say(format!("still violates “{}”", styled(STRONG, &trace.violates)))?;
            }
            (Exit::AsExpected, trace.because.clone())
        }
        Replayed::ForAnotherReason(_, because) => (
            Exit::NothingBreaks,
            format!(
                "the steps violate {:?}, but for another reason than the trace gives: {because}, not {}; \
                 correct the line `because:` if that is as good",
                trace.violates, trace.because
            ),
        ),
        Replayed::ViolatesNothing(_) => (
            Exit::NothingBreaks,
            format!(
                "the steps can still be taken, but they no longer violate {:?}; \
                 if the program was repaired, keep the trace: replay --guard fails if the bug comes back",
                trace.violates
            ),
        ),
        Replayed::Stale(stale) => (Exit::Stale, stale_sentence(&stale)),
        Replayed::NotCheckable(why) => (Exit::NotCheckable, why),
    })
}

fn told(run: &Run, trace: &Trace) -> Outcome<()> {
    say(format!("{} {}", styled(STRONG, run.scenario.name()), styled(FAINT, format!("({})", run.scenario.bounds()))))?;
    say("")?;
    screen::paragraph(2, &styled(BUG, &trace.because))?;
    say("")?;
    let timeline = Timeline::new(&run.world, &run.taken, run.cycle, &trace.because);
    screen::drawing(&timeline.text(screen::width() - 2))?;
    say("")?;
    explain(&run.world, &run.taken, run.cycle)?;
    say("")
}

/// Why a trace is stale, and what can be done.
pub(super) fn stale_sentence(stale: &Stale) -> String {
    let enabled = match &stale.enabled[..] {
        [] => "nothing can happen there any more".into(),
        steps => format!("what can happen there: {}", steps.join("; ")),
    };
    format!(
        "stale: step {} ({}) is no longer possible; {enabled}; edit the step, or check the scenario again",
        stale.number, stale.step
    )
}
