//! The result of a hunt or a merge, as text and as JSON.

use std::collections::BTreeMap;
use std::path::Path;

use overtake_checker::hunt::{Finding, Progress, Tally};
use overtake_checker::story::headline;
use serde_json::{Value, json};

use crate::cli::CommandLine;
use crate::cli::exit::Outcome;
use crate::cli::screen::{BUG, STRONG, field, grouped, notice, quoted, say, styled};
use crate::cli::shrink::size;

/// The fields that `hunt` and `merge` share. The keys are part of the interface.
pub(super) fn json(progress: &Progress, findings: &BTreeMap<String, Finding>, folder: &Path) -> Value {
    let Progress { tally, lengths, .. } = progress;
    let finding = |(property, finding): (&String, &Finding)| {
        json!({
            "property": property,
            "run": finding.run,
            "runs": tally.violated.get(property).map_or(0, |violated| violated.runs),
            "because": finding.found.because,
            "steps": finding.found.all_steps().len(),
            "file": finding.found_file(folder).display().to_string(),
            "shrunk": finding.shrunk.as_ref().map(|shrunk| json!({
                "steps": shrunk.all_steps().len(),
                "file": finding.file.display().to_string(),
            })),
            "doubts": finding.doubts,
        })
    };
    let violating: u64 = tally.violated.values().map(|violated| violated.runs).sum();
    json!({
        "name": progress.scenario,
        "folder": folder.display().to_string(),
        "runs": tally.runs,
        "migrated_runs": progress.migrated_runs,
        "steps": tally.steps,
        "longest": lengths.map(|lengths| lengths.longest),
        "limited": lengths.map(|lengths| lengths.limited),
        "at_rest": lengths.map(|lengths| tally.runs.saturating_sub(violating + tally.outgrown + lengths.limited)),
        "outgrown": tally.outgrown,
        // Hunts do not count distinct states.
        "states": null,
        "states_exact": false,
        "at_most": (!has_violations(tally, findings)).then(|| (3.0 / tally.runs as f64).min(1.0)),
        "findings": findings.iter().map(finding).collect::<Vec<_>>(),
    })
}

/// Whether any run violated a property, even if its trace was moved away since.
pub(super) fn has_violations(tally: &Tally, findings: &BTreeMap<String, Finding>) -> bool {
    !findings.is_empty() || !tally.violated.is_empty()
}

pub(super) fn note_migration(progress: &Progress) {
    if progress.migrated_runs > 0 {
        let runs = grouped(progress.migrated_runs as usize);
        notice(format!("{runs} runs were migrated from progress.jsonl; the scenario may have changed since they ran"));
    }
}

/// Prints the violations, or else the confidence bound of the passing runs.
pub(super) fn print(line: &CommandLine, progress: &Progress, findings: &BTreeMap<String, Finding>) -> Outcome<()> {
    let Progress { scenario: name, tally, .. } = progress;
    let runs = grouped(tally.runs as usize);
    if !has_violations(tally, findings) {
        say(format!("{}: no violation in {runs} runs", styled(STRONG, name)))?;
        let evidence = match tally.runs {
            0 => "no evidence: the hunt stopped before its first run; give it more time".into(),
            runs => format!("not a proof: up to 1 run in {} may still fail (95 % confidence)", one_in(runs)),
        };
        field("this is", evidence)?;
    }
    for (property, finding) in findings {
        let trace = finding.shrunk.as_ref().unwrap_or(&finding.found);
        say(format!("{}: {}", styled(STRONG, name), styled(BUG, format!("violates {property:?}"))))?;
        field("because", headline(&trace.because))?;
        let how_often = tally.violated.get(property).map_or_else(String::new, |violated| {
            format!("{} of {runs} runs, first in ", grouped(violated.runs as usize))
        });
        field("found in", format!("{how_often}run {}", finding.run))?;
        match finding.shrunk {
            Some(_) => field("shrunk", format!("from {} to {}", size(&finding.found), size(trace)))?,
            None => field("not shrunk", size(trace))?,
        }
        finding.doubts.iter().try_for_each(|doubt| field("", doubt))?;
        field("replay", format!("{} replay {}", line.program, quoted(&finding.file.display().to_string())))?;
    }
    for (property, violated) in tally.violated.iter().filter(|(property, _)| !findings.contains_key(*property)) {
        say(format!("{}: {}", styled(STRONG, name), styled(BUG, format!("violates {property:?}"))))?;
        field("found in", format!("run {}, whose trace is no longer in the folder", violated.first))?;
    }
    if let Some(lengths) = progress.lengths.filter(|lengths| lengths.limited > 0) {
        field("cut off", format!("{} runs, which did not finish (see --steps)", grouped(lengths.limited as usize)))?;
    }
    if tally.outgrown > 0 {
        field("cut off", format!("{} runs, which exceeded the limit on ids", grouped(tally.outgrown as usize)))?;
    }
    Ok(())
}

fn one_in(runs: u64) -> String {
    // The rule of three (Hanley and Lippman-Hand 1983, "If nothing goes wrong, is everything all right?").
    grouped((runs as usize / 3).max(1))
}
