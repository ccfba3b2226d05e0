//! Annotations in a GitHub workflow. Standard output may be JSON, so they go to the other stream.

use std::io::Write;
use std::path::PathBuf;

use overtake_checker::output::escape;
use overtake_checker::story::Digest;
use overtake_checker::{Checked, Scenario, Verdict};

use super::counterexample::Counterexample;
use super::result::ScenarioResult;

fn are_wanted() -> bool {
    std::env::var_os("GITHUB_ACTIONS").is_some()
}

/// `place` is empty, or has properties that each end with a comma.
fn write(level: &str, place: &str, title: &str, message: &str) {
    if are_wanted() {
        let (title, message) = (escape::annotation_property(title), escape::annotation_message(message));
        let _ = writeln!(std::io::stderr(), "::{level} {place}title={title}::{message}");
    }
}

pub(super) fn of_warnings(result: &ScenarioResult) {
    result.warnings.iter().for_each(|warning| write(warning.level.word(), "", &result.name, &warning.text()));
}

/// Annotates counterexamples that are not printed.
pub(super) fn of_findings(scenario: &Scenario, checked: &Checked) {
    if let (true, Verdict::Falsified(findings)) = (are_wanted(), &checked.verdict) {
        for finding in findings {
            Counterexample::of(scenario, &checked.world, finding).annotate(scenario.name());
        }
    }
}

/// The line of the conflict's last request gets the error, and each other line a notice with its requests.
pub(super) fn of_counterexample(scenario: &str, digest: &Digest) {
    let repository = std::env::var_os("GITHUB_WORKSPACE").map(PathBuf::from).or_else(|| std::env::current_dir().ok());
    let repository = repository.and_then(|it| it.canonicalize().ok()).unwrap_or_default();
    for (at, (origin, _)) in digest.requests.iter().enumerate() {
        if digest.requests[..at].iter().any(|(earlier, _)| earlier == origin) {
            continue;
        }
        let file = escape::annotation_property(&origin.path_from(&repository).display().to_string());
        let place = format!("file={file},line={},", origin.line);
        if at == 0 {
            let message = format!("{}\n{}\n\n{}", digest.headline, digest.cause, digest.table(100));
            write("error", &place, scenario, &message);
        } else {
            let mut own: Vec<_> = digest.requests.iter().filter(|it| it.0 == *origin).map(|it| &it.1[..]).collect();
            own.sort_unstable();
            write("notice", &place, scenario, &own.join("\n"));
        }
    }
}
