//! The result of one check, for the table, JSON and the exit code.

use std::path::Path;
use std::time::Duration;

use overtake_checker::check::LogEntry;
use overtake_checker::expected::as_expected;
use overtake_checker::prove::WARNINGS;
use overtake_checker::search::Seen;
use overtake_checker::{Checked, Coverage, Scenario, Tested, Trace, Verdict};
use serde_json::{Value, json};

use super::exit::{Exit, Outcome};
use super::files;
use super::names::typed_bounds;
use super::plan_log;
use super::warnings::{self, Level, SavedWarning};

/// A finding and its file.
pub(super) struct Written {
    pub trace: Trace,
    /// How many of the last steps repeat forever.
    pub cycle: usize,
    /// No counterexample is shorter.
    pub shortest: bool,
    /// For threads: no counterexample has fewer preemptions.
    pub preemptions: Option<usize>,
    /// The path, once it is saved.
    pub file: Option<String>,
}

/// The result of one scenario, without its world. For a threaded program, executions take the place of states.
#[derive(Default)]
pub(super) struct ScenarioResult {
    pub name: String,
    pub bounds: String,
    pub expected: String,
    /// The verdict in one word.
    pub verdict: &'static str,
    /// Why it is neither a proof nor a counterexample.
    pub why: Option<String>,
    /// How the verdict differs from the expected one.
    pub unexpected: Option<String>,
    pub seen: Seen,
    pub collision_odds: f64,
    pub program_runs: u64,
    pub run_time: Duration,
    pub taken_to_be_alike: usize,
    pub assumptions: Vec<String>,
    pub coverage: Option<Coverage>,
    pub findings: Vec<Written>,
    /// The warnings, and then the notices.
    pub warnings: Vec<SavedWarning>,
    /// What a pass has run.
    pub tested: Tested,
    /// How a client fails even when it runs alone.
    pub failure_alone: Option<String>,
    pub log: Vec<LogEntry>,
    /// The exit code of the verdict, regardless of the expectation.
    pub verdict_exit: Exit,
    /// The flags for the bounds, if they differ from the scenario's own. The expected verdict does not apply to those.
    pub other_bounds: String,
}

impl ScenarioResult {
    /// Writes the findings into the folder. A finding that cannot be written is still reported. A pass does not
    /// depend on a writable folder, so a warning may stay without its file.
    pub fn save(&mut self, out: &Path) -> Outcome<()> {
        for finding in &mut self.findings {
            finding.file = Some(files::write_trace(out, &finding.trace, &self.other_bounds)?.display().to_string());
        }
        for SavedWarning { warning, file, .. } in &mut self.warnings {
            let denied = self.findings.iter().find(|finding| finding.trace.violates == warning.property);
            let write = |trace| files::write_trace(&out.join(WARNINGS), trace, &self.other_bounds).ok();
            *file = match denied {
                Some(finding) => finding.file.clone(),
                None => warning.trace.as_ref().and_then(write).map(|path| path.display().to_string()),
            };
        }
        Ok(())
    }

    /// Summarises a check. `own` is the scenario with its own bounds.
    pub fn judged(scenario: &Scenario, own: &Scenario, checked: &Checked, interrupted: bool) -> Self {
        let bounds = typed_bounds(scenario);
        Self {
            name: scenario.name().into(),
            bounds: scenario.bounds(),
            expected: scenario.expected().to_string(),
            verdict: checked.verdict.word(),
            why: checked.verdict.why().map(str::to_owned),
            unexpected: as_expected(scenario, checked).err(),
            seen: checked.seen.clone(),
            collision_odds: checked.collision_odds,
            program_runs: checked.program_runs,
            run_time: checked.run_time,
            taken_to_be_alike: checked.taken_to_be_alike,
            assumptions: checked.assumptions().iter().map(ToString::to_string).collect(),
            coverage: checked.coverage.clone(),
            findings: findings(checked),
            warnings: SavedWarning::all_of(checked),
            tested: checked.tested().clone(),
            failure_alone: checked.failure_alone().map(String::from),
            log: checked.log().to_vec(),
            verdict_exit: verdict_exit(checked, interrupted),
            other_bounds: if bounds == typed_bounds(own) { String::new() } else { bounds.join(" ") },
        }
    }

    /// The result for an invalid scenario.
    pub fn impossible(scenario: &Scenario, why: String) -> Self {
        Self {
            name: scenario.name().into(),
            bounds: scenario.bounds(),
            expected: scenario.expected().to_string(),
            verdict: "impossible",
            why: Some(why.clone()),
            unexpected: Some(why),
            verdict_exit: Exit::BadInput,
            ..Self::default()
        }
    }

    /// The verdict for people: a pass that is complete only within bounds on time or depth reads "holds".
    pub fn word(&self) -> &'static str {
        if self.coverage.as_ref().is_some_and(|coverage| !coverage.is_exhaustive) { "holds" } else { self.verdict }
    }

    /// The exit code, relative to the expected verdict.
    pub fn expected_exit(&self) -> Exit {
        match (&self.unexpected, self.verdict_exit) {
            (None, _) => Exit::AsExpected,
            (Some(_), Exit::AsExpected) => Exit::NothingBreaks,
            (Some(_), exit) => exit,
        }
    }

    /// As JSON. The keys are part of the interface.
    pub fn json(&self) -> Value {
        let findings = self.findings.iter().map(|f| {
            json!({
                "property": f.trace.violates,
                "because": f.trace.because,
                "steps": f.trace.all_steps(),
                "cycle": f.cycle,
                "shortest": f.shortest,
                "file": f.file,
            })
        });
        json!({
            "name": self.name,
            "bounds": self.bounds,
            "expected": self.expected,
            "verdict": self.verdict,
            "as_expected": self.unexpected.is_none(),
            "why": self.why,
            "states": self.seen.states,
            // No search begins with a depth-first probe.
            "probed": 0,
            "transitions": self.seen.transitions,
            "depth": self.seen.depth,
            "bytes": self.seen.bytes,
            "seconds": self.seen.time.as_secs_f64(),
            "collision_odds": self.collision_odds,
            "program_runs": self.program_runs,
            "taken_to_be_alike": self.taken_to_be_alike,
            "assumptions": self.assumptions,
            "coverage": self.coverage.as_ref().map(coverage_json),
            "findings": findings.collect::<Vec<_>>(),
            "warnings": warnings::json(&self.warnings, Level::Warning),
            "notices": warnings::json(&self.warnings, Level::Notice),
            "tested": { "results": self.tested.results, "written": self.tested.written },
            "failure_alone": self.failure_alone,
            "log": plan_log::json(&self.log),
        })
    }
}

/// The keys are part of the interface. `null` means that there is no such bound.
pub(super) fn coverage_json(coverage: &Coverage) -> Value {
    let seconds = |time: Option<Duration>| time.map(|time| time.as_secs_f64());
    json!({
        "exhaustive": coverage.is_exhaustive,
        "pauses": coverage.pauses,
        "longest_pause_seconds": coverage.longest_pause.as_secs_f64(),
        "longest_work_seconds": seconds(coverage.longest_work),
        "leased_work_seconds": seconds(coverage.leased_work),
        "start_window_seconds": seconds(coverage.start_window),
        "long_waits": coverage.long_waits,
        "waits_beside_pauses": coverage.waits_beside_pauses,
        "clock_skew_seconds": coverage.clock_skew.as_secs_f64(),
        "reorderings": coverage.reorderings,
        "overtakes": coverage.overtakes,
        "preemptions": coverage.preemptions,
        "random_streams": coverage.random_streams,
        "depth": coverage.depth,
        "horizon_seconds": seconds(coverage.horizon),
        "cut_in_wait_seconds": seconds(coverage.cut_in_wait),
        "idle_after_seconds": seconds(coverage.idle_after),
        "untested_properties": coverage.untested,
        "endless_clients": coverage.endless,
        "has_complete_run": coverage.has_complete_run,
        "lines": coverage.lines(),
    })
}

fn findings(checked: &Checked) -> Vec<Written> {
    let Verdict::Falsified(found) = &checked.verdict else { return Vec::new() };
    let unsaved = found.iter().map(|finding| Written {
        trace: finding.trace.clone(),
        cycle: finding.cycle,
        shortest: checked.is_shortest(finding),
        preemptions: None,
        file: None,
    });
    unsaved.collect()
}

fn verdict_exit(checked: &Checked, interrupted: bool) -> Exit {
    match &checked.verdict {
        Verdict::Proved => Exit::AsExpected,
        Verdict::Falsified(_) => Exit::Falsified,
        // The signal may have reached a client or a server too, and so be the cause of an error.
        Verdict::Inconclusive(_) | Verdict::NotCheckable(_) if interrupted => Exit::Interrupted,
        Verdict::NotCheckable(_) if checked.world.error().is_some() => Exit::NotCheckable,
        Verdict::Inconclusive(_) => Exit::Inconclusive,
        // A violation was seen; only its story was not found.
        Verdict::NotCheckable(_) => Exit::Falsified,
    }
}
