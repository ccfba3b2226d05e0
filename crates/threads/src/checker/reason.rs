//! Why a search over schedules ended in neither a proof nor a counterexample.

use std::fmt;

use overtake_platform::Diagnostic;

#[derive(Clone, Debug)]
pub(super) enum Reason {
    Interrupted,
    ExecutionLimit(u64),
    StepLimit {
        executions: u64,
        steps: usize,
    },
    /// The search was complete up to this number of preemptions.
    PreemptionBound(usize),
    Sampled {
        executions: u64,
        seed: u64,
    },
    /// No execution reached this goal of `Program::sometimes`.
    Unreached(&'static str),
    /// One schedule had two outcomes, as this evidence shows.
    NotDeterministic(String),
    /// loom gave up with this message.
    Loom(LoomFailure, String),
}

#[derive(Clone, Copy, Debug)]
pub(super) enum LoomFailure {
    TooManyThreads,
    UnparkedOnMutex,
    InvalidEnvironment,
    Bug,
}

impl Reason {
    /// Whether the verdict is "not checkable" rather than "inconclusive".
    pub fn is_refusal(&self) -> bool {
        matches!(self, Self::NotDeterministic(_) | Self::Loom(..))
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let diagnostic = match self {
            Self::Interrupted => {
                Diagnostic::new("search stopped: interrupted", "some schedules were not tried", "run the check again")
            }
            Self::ExecutionLimit(limit) => Diagnostic::new(
                "search stopped: execution limit",
                format!("the limit of {limit} executions was reached"),
                "raise --executions (`Limits::executions`), or use fewer threads",
            ),
            Self::StepLimit { executions, steps } => Diagnostic::new(
                "search stopped: step limit",
                match executions {
                    1 => format!("an execution was cut off after {steps} steps"),
                    _ => format!("{executions} executions were cut off after {steps} steps"),
                },
                "raise --steps (`Limits::steps`), or bound the loop that does not end",
            ),
            Self::PreemptionBound(bound) => Diagnostic::new(
                "search stopped: preemption bound",
                format!("every schedule with at most {bound} preemptions was tried, and there are others"),
                "search without the bound (`Engine::Systematic`)",
            ),
            Self::Sampled { executions, seed } => Diagnostic::new(
                "schedules were only sampled",
                format!("{executions} schedules were tried, a sample by PCT, seed {seed}"),
                "search without --sample (`Engine::Systematic`)",
            ),
            Self::Unreached(goal) => Diagnostic::new(
                "expected state never reached",
                format!("this never happened: {goal}"),
                format!("call `reached({goal:?})` where it happens, or remove it from `.sometimes(…)`"),
            ),
            Self::NotDeterministic(evidence) => Diagnostic::new(
                "program is not deterministic",
                evidence,
                "create all shared state inside the program's body, and read neither the clock nor random numbers",
            ),
            Self::Loom(failure, message) => {
                let (cause, help) = failure.explain();
                Diagnostic::new("loom cannot run the program", format!("{cause}\nloom reported: {message}"), help)
            }
        };
        diagnostic.fmt(f)
    }
}

impl LoomFailure {
    /// The cause and the help.
    fn explain(self) -> (&'static str, &'static str) {
        const USE_SHUTTLE: &str = "use `program` and `Shuttle`, which explore schedules but not weak memory orderings";
        match self {
            Self::TooManyThreads => ("loom runs five threads at most, including the main thread", USE_SHUTTLE),
            Self::UnparkedOnMutex => ("a thread was unparked while it waited for a mutex", USE_SHUTTLE),
            Self::InvalidEnvironment => ("a `LOOM_` environment variable has an invalid value", "unset the variable"),
            Self::Bug => ("loom has a bug", USE_SHUTTLE),
        }
    }
}
