//! Checks programs in tests, and panics with a full explanation on failure.

use std::fmt::Write as _;

use overtake_checker::finding::trace::Trace;
use overtake_checker::output::escape::terminal;
use overtake_checker::prove::{folder, save};
use overtake_checker::story::Timeline;

use super::{Limits, Outcome, Program, Verdict, search, shrink};

impl Program {
    /// Proves the program in a test by trying every schedule.
    ///
    /// # Panics
    /// Unless the verdict is [`Verdict::Proved`]. A search that reached a limit or missed a goal is not a proof. The
    /// message shows the shrunk counterexample, whose trace is saved in [`folder`].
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

    /// Asserts that the named property is violated, and returns the shrunk counterexample.
    ///
    /// # Panics
    /// If the property is not violated.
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
