//! Shrinks a counterexample: first to fewer preemptions, then to fewer steps, with the same violation.

use std::sync::atomic::Ordering;

use overtake_checker::finding::shrink::reason_kind;
use overtake_checker::finding::trace::Trace;

use super::reason::Reason;
use super::replay::Words;
use super::search::{Engine, Limits, run, search_with_reason, trace as told};
use super::{Program, Verdict};

/// A shrunk counterexample.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shrunk {
    /// Its trace.
    pub trace: Trace,
    /// Whether an exhaustive search showed that no schedule with fewer preemptions has this violation.
    pub fewest: Option<usize>,
}

/// The maximum number of executions in the search for fewer preemptions.
const MOST: u64 = 20_000;

/// The numbers of context switches and steps.
fn size(steps: &[String]) -> (usize, usize) {
    let thread = |step: &String| step.split(':').next().unwrap_or_default().to_owned();
    let threads: Vec<String> = steps.iter().map(thread).collect();
    (threads.windows(2).filter(|pair| pair[0] != pair[1]).count(), steps.len())
}

/// Shrinks the trace. A trace from loom is left unchanged, because loom cannot follow a given schedule.
pub fn shrink(program: &Program, trace: &Trace, limits: &Limits) -> Shrunk {
    let mut shrunk = Shrunk { trace: trace.clone(), fewest: None };
    if program.engine() == Engine::Loom {
        return shrunk;
    }
    let limits = Limits { executions: MOST, ..limits.clone() };
    let same = |property: &str, because: &str| {
        property == trace.violates && reason_kind(because) == reason_kind(&trace.because)
    };
    let best = &mut shrunk.trace;
    for most in 0..4 {
        let (outcome, reason) = search_with_reason(program, Engine::Preemptions(most), &limits);
        match outcome.verdict {
            Verdict::Falsified(found) if same(&found.violates, &found.because) => {
                if size(&found.steps) < size(&best.steps) {
                    *best = found;
                }
                shrunk.fewest = Some(most);
                break;
            }
            Verdict::Inconclusive(_) if matches!(reason, Some(Reason::PreemptionBound(_))) => {}
            _ => break,
        }
    }
    let once = Limits { executions: 1, ..limits.clone() };
    let mut piece = best.steps.len();
    while piece > 0 && !limits.stop.load(Ordering::Relaxed) {
        let (before, mut at) = (size(&best.steps), 0);
        while at < best.steps.len() {
            let mut left = best.steps.clone();
            left.drain(at..(at + piece).min(left.len()));
            let tally = run(program, Words::new(left, true), &once).1;
            match tally.violation {
                Some(it) if same(it.property, &it.because) && size(&tally.trace) < size(&best.steps) => {
                    *best = told(program, &it, tally.trace, trace.found_by.clone());
                }
                _ => at += piece,
            }
        }
        // Pieces of one step are left out until none can be.
        if piece > 1 || size(&best.steps) == before {
            piece /= 2;
        }
    }
    shrunk
}
