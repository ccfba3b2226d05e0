//! Programs inside tests: a claim that passes or panics, with everything in the message that is needed to go on.

use std::fmt::Write as _;

use overtake_checker::finding::trace::Trace;
use overtake_checker::output::escape::terminal;
use overtake_checker::prove::{folder, save};
use overtake_checker::story::Timeline;

use super::{Limits, Outcome, Program, Verdict, search, shrink};

impl Program {
    /// Proves the program, for use in a test: every schedule is tried.
    ///
    /// # Panics
    /// Unless the verdict is [`Verdict::Proved`]: a search that was cut off, or that never saw what it must see, is no
    /// proof. The message shows the finding made small, and says where its trace is saved: in [`folder`].
    #[track_caller]
    pub fn prove(&self) -> Outcome {
        let outcome = search(self, self.engine(), &Limits::default());
        let mut message = format!("{}: {outcome}", self.name());
        match &outcome.verdict {
            Verdict::Proved => {
                println!("{}", terminal(&message));
                return outcome;
            }
            Verdict::Falsified(trace) => {
                let small = shrink(self, trace, &Limits::default()).trace;
                let timeline = Timeline::of_threads(&small.steps, &small.because).text(80);
                let _ = write!(message, "\nviolated: {}\n  {}\n\n{timeline}", small.violates, small.because);
                save(&mut message, &small, &folder());
            }
            _ => {}
        }
        panic!("{}", terminal(&message));
    }

    /// Checks that the property of that name is violated, and returns how, made small; for use in a test.
    ///
    /// # Panics
    /// When it is not.
    #[track_caller]
    pub fn falsify(&self, property: &str) -> Trace {
        let outcome = search(self, self.engine(), &Limits::default());
        match &outcome.verdict {
            Verdict::Falsified(trace) if trace.violates == property => shrink(self, trace, &Limits::default()).trace,
            _ => panic!(
                "{property:?} was expected to be violated in {:?}: {}",
                self.name(),
                terminal(&outcome.to_string())
            ),
        }
    }
}
