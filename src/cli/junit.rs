//! `--junit FILE`: the results as JUnit XML. A test case is a scenario, a threaded program or a trace.

use std::path::{Path, PathBuf};

use clap::ArgMatches;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::exit::{Exit, Failure, Outcome};
use super::files;
use super::result::ScenarioResult;
use super::screen::quoted;
use super::warnings::SavedWarning;

/// Claims the file of `--junit` before a command starts, so that one that fails or is killed leaves an error there and
/// not the results of an earlier run.
pub(super) fn begin(matches: &ArgMatches) -> Outcome<()> {
    let (command, matches) = matches.subcommand().unwrap_or(("overtake", matches));
    let Ok(Some(file)) = matches.try_get_one::<PathBuf>("junit") else { return Ok(()) };
    files::protect(file)?;
    // A pipe or a device must get only the final report.
    if !file.exists() || file.is_file() && !file.starts_with("/dev") {
        // The final write reports an error, after the results are printed.
        let _ = write(Some(file), command, [case(command, command, Exit::Interrupted, "the command did not finish")]);
    }
    Ok(())
}

/// Writes the test cases of a command, if a file was requested.
pub(super) fn write(file: Option<&Path>, command: &str, cases: impl IntoIterator<Item = TestCase>) -> Outcome<()> {
    let Some(file) = file else { return Ok(()) };
    let mut suite = TestSuite::new(command);
    suite.add_test_cases(cases);
    let mut report = Report::new("overtake");
    report.add_test_suite(suite);
    let text = report.to_string().map_err(|error| {
        Failure::new(Exit::CannotWrite, format!("{} cannot be written as JUnit XML: {error}", file.display()))
    })?;
    // XML forbids these two, and the writer removes only control characters.
    files::write(file, &text.replace('\u{fffe}', "\\ufffe").replace('\u{ffff}', "\\uffff"))
}

/// A test case for an exit code: a failure if a violation was found or is missing, and an error if there is no verdict.
pub(super) fn case(class: &str, name: &str, exit: Exit, sentence: &str) -> TestCase {
    let kind = match exit {
        Exit::AsExpected => None,
        Exit::Falsified | Exit::NothingBreaks => Some(NonSuccessKind::Failure),
        _ => Some(NonSuccessKind::Error),
    };
    let mut status = kind.map_or_else(TestCaseStatus::success, TestCaseStatus::non_success);
    if kind.is_some() {
        status.set_message(sentence);
    }
    let mut case = TestCase::new(name, status);
    case.set_classname(class);
    case
}

/// A test case that did not run because of an interruption.
pub(super) fn not_run(class: &str, name: &str) -> TestCase {
    let mut status = TestCaseStatus::skipped();
    status.set_message("interrupted");
    let mut case = TestCase::new(name, status);
    case.set_classname(class);
    case
}

impl ScenarioResult {
    /// The test case of this result, classified by `exit`. `program` is the command that replays its traces.
    pub fn case(&self, program: &str, class: &str, exit: Exit) -> TestCase {
        let found =
            || self.findings.iter().map(|finding| format!("{}: {}", finding.trace.violates, finding.trace.because));
        let sentence = [&self.failure_alone, &self.unexpected, &self.why].into_iter().find_map(Clone::clone);
        let sentence = sentence.unwrap_or_else(|| found().collect::<Vec<_>>().join("; "));
        let mut case = case(class, &self.name, exit, &sentence);
        case.set_time(self.seen.time);
        if !self.warnings.is_empty() {
            let describe = |warning: &SavedWarning| {
                let replay = warning.file.as_deref().map(|file| format!("replay: {program} replay {}\n", quoted(file)));
                format!("{}: {}\n{}", warning.level.word(), warning.text(), replay.unwrap_or_default())
            };
            case.add_properties(self.warnings.iter().map(|it| (it.level.word(), it.warning.kind)));
            case.set_system_err(self.warnings.iter().map(describe).collect::<String>());
        }
        if exit != Exit::AsExpected {
            let steps = self.findings.iter().map(|finding| {
                let replay =
                    finding.file.as_deref().map(|file| format!("\nreplay: {program} replay {}\n", quoted(file)));
                let steps = finding.trace.all_steps().join("\n");
                format!("{}\n\n{steps}\n{}", finding.trace.violates, replay.unwrap_or_default())
            });
            case.set_system_out(steps.collect::<Vec<_>>().join("\n"));
        }
        case
    }
}
