//! Replays a trace.

use overtake_checker::finding::replay::Stale;
use overtake_checker::finding::shape::is_same_message;
use overtake_checker::finding::trace::Trace;

use super::scheduler::{Decision, Strategy};
use super::search::{Engine, Limits, run, search};
use super::{Program, Verdict};
use crate::sync::execution::{Task, with};

/// The result of a replay, with the steps that were taken.
pub type Replayed = overtake_checker::finding::corpus::Replayed<Vec<String>>;

/// Takes the steps with exactly the texts of the trace. Also returns whether they violate the trace's own property.
pub(super) fn verbatim(program: &Program, trace: &Trace, go_on: bool) -> (Replayed, bool) {
    if program.engine() == Engine::Loom {
        return search_again(program, trace);
    }
    let once = Limits { executions: 1, ..Limits::default() };
    let (strategy, tally) = run(program, Words::new(trace.steps.clone(), go_on), &once);
    let strategy = strategy.borrow();
    match (&strategy.stale, tally.violation) {
        (Some((at, possible)), _) => stale(trace, *at, possible.clone()),
        // It came too early.
        (None, Some(_)) if !go_on && strategy.next < trace.steps.len() => stale(trace, strategy.next, Vec::new()),
        (None, Some(it)) => judge(it.property, it.because, trace, tally.trace),
        (None, None) => (Replayed::ViolatesNothing(tally.trace), false),
    }
}

/// Describes a step that is no longer enabled, and the alternatives. This is neither a pass nor a finding.
fn stale(trace: &Trace, at: usize, enabled: Vec<String>) -> (Replayed, bool) {
    let step = trace.steps.get(at).map_or("the end", |step| step);
    (Replayed::Stale(Stale { number: at + 1, step: step.into(), enabled }), false)
}

fn judge(property: &str, because: String, trace: &Trace, taken: Vec<String>) -> (Replayed, bool) {
    let reproduced = property == trace.violates;
    let outcome = match reproduced {
        true if is_same_message(&because, &trace.because) => Replayed::Violates(taken),
        true => Replayed::ForAnotherReason(taken, because),
        false => Replayed::ForAnotherReason(taken, format!("{property:?} is violated, {because}")),
    };
    (outcome, reproduced)
}

/// loom cannot follow a given schedule, which also includes the values read. Its search is deterministic, so repeat it.
fn search_again(program: &Program, trace: &Trace) -> (Replayed, bool) {
    let found = match search(program, Engine::Loom, &Limits::default()).verdict {
        Verdict::Falsified(found) => found,
        Verdict::Proved => return (Replayed::ViolatesNothing(Vec::new()), false),
        // The search has not shown that the steps violate nothing.
        Verdict::Inconclusive(_) => return stale(trace, 0, Vec::new()),
        Verdict::NotCheckable(why) => return (Replayed::NotCheckable(why), false),
    };
    match (0..found.steps.len().max(trace.steps.len())).find(|at| found.steps.get(*at) != trace.steps.get(*at)) {
        Some(at) => stale(trace, at, found.steps.get(at).cloned().into_iter().collect()),
        None => judge(&found.violates, found.because, trace, found.steps),
    }
}

/// Follows the steps of a trace by their text.
pub(super) struct Words {
    steps: Vec<String>,
    next: usize,
    go_on: bool,
    began: bool,
    /// The index of the step that was not enabled, and the alternatives.
    stale: Option<(usize, Vec<String>)>,
}

impl Words {
    pub fn new(steps: Vec<String>, go_on: bool) -> Self {
        Self { steps, next: 0, go_on, began: false, stale: None }
    }

    /// Picks the trace's next step among the enabled ones.
    fn take(&mut self, can: Vec<String>) -> Option<usize> {
        while let Some(wanted) = self.steps.get(self.next) {
            if let Some(at) = can.iter().position(|text| text == wanted) {
                self.next += 1;
                return Some(at);
            }
            if !self.go_on {
                break;
            }
            self.next += 1;
        }
        if !self.go_on {
            // Where the steps are over, what follows would be another story.
            self.stale.get_or_insert((self.next, can));
            return None;
        }
        Some(0)
    }
}

impl Strategy for Words {
    fn begin(&mut self) -> bool {
        !std::mem::replace(&mut self.began, true)
    }

    fn pick(&mut self, at: &Decision<'_>) -> Option<Task> {
        let can = at.options.iter().map(|task| at.state.describe(*task)).collect();
        self.take(can).map(|place| at.options[place])
    }

    fn number(&mut self, among: usize, names: &dyn Fn(usize) -> String) -> usize {
        let thread = with(|execution| execution.name());
        self.take((0..among).map(|number| format!("{thread}: {}", names(number))).collect()).unwrap_or(0)
    }
}
