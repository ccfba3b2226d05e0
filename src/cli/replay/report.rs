//! The result of one trace file: its exit code, its message and its JSON.

use std::path::Path;

use overtake_checker::finding::former::Former;
use overtake_checker::finding::guard::{Guarded, Search};
use overtake_checker::finding::replay::Stale;
use overtake_checker::finding::stored::{Replay, Replayed};
use overtake_checker::finding::trace::excerpt;
use overtake_checker::{Trace, Verdict};
use serde_json::{Value, json};

use crate::cli::exit::{Exit, Failure};

pub(super) struct Report {
    pub exit: Exit,
    pub sentence: String,
    pub notes: Vec<String>,
    /// The search that `--guard` ran in place of the trace.
    pub search: Option<Box<Search>>,
    /// What the steps did, with or without `--guard`.
    outcome: &'static str,
    /// The scenario and the steps of a trace that has nothing to run in.
    removed: Option<(Former, Vec<String>)>,
    /// The JSON of `--real`.
    real: Option<Value>,
}

/// The result of `--real`.
pub(super) struct Real {
    pub exit: Exit,
    pub sentence: String,
    pub json: Value,
}

impl Report {
    fn new(exit: Exit, sentence: String) -> Self {
        let outcome = match exit {
            Exit::AsExpected => "violates",
            Exit::NothingBreaks => "does not violate",
            Exit::Stale => "stale",
            Exit::NotCheckable => "broken",
            _ => "unreadable",
        };
        Self { exit, sentence, notes: Vec::new(), search: None, outcome, removed: None, real: None }
    }

    pub fn with_real(self, Real { exit, sentence, json }: Real) -> Self {
        Self { exit, sentence, real: Some(json), ..self }
    }

    pub fn failed(failure: Failure) -> Self {
        Self::new(failure.exit, failure.sentence)
    }

    pub fn removed(former: Former, trace: &Trace) -> Self {
        let report = Self::new(Exit::BadInput, format!("the trace cannot be replayed: {}", former.notice()));
        Self { removed: Some((former, trace.all_steps())), ..report }
    }

    /// `guarded` is the result of `--guard`, if that was given.
    pub fn of<R>(replay: &Replay<R>, guarded: Option<Guarded>) -> Self {
        let mut report = Self { notes: replay.notes.clone(), ..Self::unguarded(replay) };
        let Some(guarded) = guarded else { return report };
        report.exit = match &guarded {
            Guarded::NotReproduced => return report,
            Guarded::Reproduced => Exit::AsExpected,
            Guarded::StillBreaks => Exit::Falsified,
            Guarded::Searched(search) => match search.verdict {
                Verdict::Proved => Exit::AsExpected,
                Verdict::Falsified(_) => Exit::Falsified,
                Verdict::Inconclusive(_) => Exit::Inconclusive,
                Verdict::NotCheckable(_) => Exit::NotCheckable,
            },
        };
        report.sentence = guarded.message(replay);
        if replay.reproduced {
            report.outcome = "violates";
        }
        if let Guarded::Searched(search) = guarded {
            report.search = Some(search);
        }
        report
    }

    fn unguarded<R>(replay: &Replay<R>) -> Self {
        let summary = replay.summary();
        match &replay.outcome {
            Replayed::Violates(_) => Self::new(Exit::AsExpected, summary),
            Replayed::ForAnotherReason(..) => Self::new(
                Exit::NothingBreaks,
                format!("{summary}; update the `because:` line if the new reason is acceptable"),
            ),
            Replayed::ViolatesNothing(_) => {
                let help = "if the bug was fixed, keep the trace: replay --guard fails if the bug comes back";
                Self::new(Exit::NothingBreaks, format!("{summary}; {help}"))
            }
            Replayed::Stale(stale) => Self::new(Exit::Stale, stale_sentence(stale)),
            Replayed::NotCheckable(_) => Self::new(Exit::NotCheckable, summary),
        }
    }

    /// The trace that the search found.
    pub fn counterexample(&self) -> Option<&Trace> {
        match &self.search.as_ref()?.verdict {
            Verdict::Falsified(trace) => Some(trace),
            _ => None,
        }
    }

    pub fn json(&self, file: &Path) -> Value {
        let search = self.search.as_ref().map(|search| {
            let trace = self.counterexample().map(Trace::to_string);
            json!({ "bounds": search.bounds, "verdict": search.verdict.word(), "trace": trace })
        });
        let removed =
            self.removed.as_ref().map(|(former, steps)| json!({ "covered_by": former.successor(), "steps": steps }));
        json!({
            "file": file.display().to_string(),
            "outcome": self.outcome,
            "sentence": self.sentence,
            "exit": self.exit as u8,
            "notes": self.notes,
            "search": search,
            "removed": removed,
            "real": self.real,
        })
    }
}

/// Why a trace is stale, and what can be done.
pub(in crate::cli) fn stale_sentence(stale: &Stale) -> String {
    let steps: Vec<String> = stale.enabled.iter().map(|step| excerpt(step)).collect();
    let enabled = match &steps[..] {
        [] => "no step is enabled there".into(),
        steps => format!("the enabled steps are: {}", steps.join("; ")),
    };
    format!("{stale}; {enabled}; edit the step, or check the scenario again")
}
