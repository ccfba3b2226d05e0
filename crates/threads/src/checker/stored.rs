//! Stored traces of thread programs, which may be older than the program's names and wording.

use overtake_checker::Expected;
use overtake_checker::finding::former::{Translated, translate};
use overtake_checker::finding::guard::{Guarded, Search};
use overtake_checker::finding::matching::{Tolerance, follows_enough};
use overtake_checker::finding::shape::Shape;
use overtake_checker::finding::stored::{Replay, matching_note};
use overtake_checker::finding::trace::Trace;

use super::replay::{Replayed, verbatim};
use super::scheduler::{Decision, Strategy};
use super::search::{Engine, Limits, run, search};
use super::{NO_HANG, NO_PANIC, Program};
use crate::sync::execution::{Task, with};

/// Takes the steps of the trace, matched by thread and operation.
///
/// With `go_on`, a step that cannot be taken is left out, and the threads run on after the last step.
pub fn replay(program: &Program, trace: &Trace, go_on: bool) -> Replayed {
    replay_stored(program, trace, go_on).outcome
}

/// Runs a trace as a regression test, by the rule of [`overtake_checker::finding::corpus::guard`]: if the steps no
/// longer show the violation, all schedules are searched, and only a proof passes.
///
/// # Errors
/// If the test fails. The message contains the new trace if the search found one.
pub fn guard(program: &Program, trace: &Trace) -> Result<(), String> {
    let replay = replay_stored(program, trace, false);
    judge_program(program, &replay, &Limits::default())?.into_test_result(&replay)
}

/// Judges a replay as a regression test.
#[doc(hidden)]
pub fn judge_program(program: &Program, replay: &Replay<Vec<String>>, limits: &Limits) -> Result<Guarded, String> {
    Guarded::judge(replay, program.expected(), || {
        Ok(Search {
            bounds: "all schedules".into(),
            within: Vec::new(),
            verdict: search(program, program.engine(), limits).verdict,
        })
    })
}

/// Like [`replay`], and also returns the trace in today's words.
#[doc(hidden)]
pub fn replay_stored(program: &Program, trace: &Trace, go_on: bool) -> Replay<Vec<String>> {
    let mut properties = vec![NO_HANG, NO_PANIC];
    if let Expected::Falsified(expected) = program.expected() {
        properties.push(expected);
    }
    let Translated { trace, mut notes, tolerance } = translate(trace, program.name(), &properties);
    let (outcome, reproduced) = verbatim(program, &trace, go_on);
    let may_be_reworded = matches!(outcome, Replayed::Stale(_)) || tolerance == Tolerance::Granularity;
    if may_be_reworded && let Some((today, note)) = by_structure(program, &trace, tolerance) {
        notes.push(note);
        return Replay { outcome: Replayed::Violates(today.steps.clone()), reproduced: true, trace: today, notes };
    }
    Replay { outcome, reproduced, trace, notes }
}

/// The trace in today's words, and a note on the difference, if its schedule still violates its property.
fn by_structure(program: &Program, trace: &Trace, tolerance: Tolerance) -> Option<(Trace, String)> {
    let is_same_schedule = |steps: &[String]| {
        steps.len() == trace.steps.len()
            && steps.iter().zip(&trace.steps).all(|(new, old)| Shape::of(new).has_operation_of(&Shape::of(old)))
    };
    let is_rewritten = tolerance == Tolerance::Granularity;
    if program.engine() == Engine::Loom {
        let outcome = search(program, Engine::Loom, &Limits::default());
        let found = outcome.trace().filter(|found| found.violates == trace.violates)?;
        let note = "loom cannot follow a recorded schedule; its search found the violation again";
        return (is_rewritten || is_same_schedule(&found.steps)).then(|| (found.clone(), note.into()));
    }
    let once = Limits { executions: 1, ..Limits::default() };
    let recorded = trace.steps.iter().take(once.steps).map(|step| Shape::of(step)).collect();
    let (strategy, tally) = run(program, Guided { recorded, kept: 0, began: false }, &once);
    let violation = tally.violation.filter(|violation| violation.property == trace.violates)?;
    let kept = strategy.borrow().kept;
    let is_replay = is_same_schedule(&tally.trace) || (is_rewritten && follows_enough(kept, trace));
    let note = matching_note(trace, kept, tally.trace.len() - kept);
    is_replay.then(|| (Trace { steps: tally.trace, because: violation.because, ..trace.clone() }, note))
}

/// How many recorded steps of a thread are compared with its next operation.
const LOOKAHEAD: usize = 4;

/// Runs the threads in the order of a trace, also where operations were added, removed or reworded.
struct Guided {
    /// The steps that were neither taken nor passed over.
    recorded: Vec<Shape>,
    /// How many recorded steps were taken.
    kept: usize,
    began: bool,
}

impl Guided {
    /// The positions of the next recorded steps of a thread.
    fn upcoming(&self, thread: &str) -> impl Iterator<Item = usize> {
        (0..self.recorded.len()).filter(move |at| self.recorded[*at].actor == thread).take(LOOKAHEAD)
    }

    fn counterpart(&self, step: &Shape) -> Option<usize> {
        self.upcoming(&step.actor).find(|at| self.recorded[*at].has_operation_of(step))
    }

    /// Picks the step that comes first in the trace. A new operation is due when its thread is.
    fn take(&mut self, options: impl Iterator<Item = String>) -> usize {
        let rank = |step: &Shape| match self.counterpart(step) {
            Some(at) => (at, self.recorded[at].distance(step).unwrap_or(usize::MAX)),
            None => (self.upcoming(&step.actor).next().unwrap_or(usize::MAX), usize::MAX),
        };
        let options = options.map(|text| Shape::of(&text)).enumerate();
        let Some((index, step)) = options.min_by_key(|(_, step)| rank(step)) else { return 0 };
        if let Some(at) = self.counterpart(&step) {
            self.kept += 1;
            let later = self.recorded.split_off(at + 1);
            self.recorded.retain(|earlier| earlier.actor != step.actor);
            self.recorded.extend(later);
        }
        index
    }
}

impl Strategy for Guided {
    fn begin(&mut self) -> bool {
        !std::mem::replace(&mut self.began, true)
    }

    fn pick(&mut self, at: &Decision<'_>) -> Option<Task> {
        Some(at.options[self.take(at.options.iter().map(|task| at.state.describe(*task)))])
    }

    fn number(&mut self, among: usize, names: &dyn Fn(usize) -> String) -> usize {
        let thread = with(|execution| execution.name());
        self.take((0..among).map(|number| format!("{thread}: {}", names(number))))
    }
}
