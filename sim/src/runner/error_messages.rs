//! Why a program cannot be checked.

use std::fmt;

use overtake_platform::advice::{Setting, Source};
use overtake_platform::refusal::Cause;
use overtake_platform::{Diagnostic, Refusal};

/// The reason why a program's runs cannot be memoised or continued.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProgramError {
    /// Two runs on one history ended differently.
    NotDeterministic {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
        /// What the first run did.
        first: String,
        /// What the second run did.
        second: String,
    },
    /// The program changes what its closure has captured.
    ChangesCaptured {
        /// The program.
        program: String,
    },
    /// The program depends on the clock or on random numbers.
    #[doc(alias = "DependsOnEnvironment")]
    DependsOnSurroundings {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
        /// Whether the program read the clock.
        clock: bool,
        /// What the first run did.
        first: String,
        /// What the second run did.
        second: String,
    },
    /// The program depends on more than the equality and order of ids.
    #[doc(alias = "DependsOnConcreteIds")]
    LooksIntoNames {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
        /// What it did with the numbers of the first run.
        first: String,
        /// What it did with other numbers in the same order.
        second: String,
    },
    /// The check ran out of time or was interrupted.
    Stopped,
    /// A controllable source of nondeterminism was discovered. The search must restart.
    LearntMore {
        /// The program.
        program: String,
    },
    /// The program exceeds a limit of the simulator, or does something unsupported.
    Limit {
        /// The program.
        program: String,
        /// The diagnostic.
        what: String,
    },
    /// The program asks for a service that the world does not have.
    Absent {
        /// The program.
        program: String,
        /// The diagnostic.
        what: String,
    },
    /// A client opened more sessions than a world can name.
    TooManySessions {
        /// The program.
        program: String,
    },
    /// A thread outside the simulation woke the program.
    WokenFromOutside {
        /// The program.
        program: String,
    },
    /// The program never became quiescent.
    #[doc(alias = "NeverQuiescent")]
    NeverRests {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
    },
}

impl ProgramError {
    /// The released variants carry a refusal as text.
    pub(crate) fn refused(program: &str, refusal: &Refusal) -> Self {
        if *refusal == super::Allowance::refusal() {
            return Self::Stopped;
        }
        let (program, what) = (program.into(), refusal.to_string());
        match refusal.cause {
            Cause::MissingServer => Self::Absent { program, what },
            _ => Self::Limit { program, what },
        }
    }

    pub(crate) fn statics_not_rechecked(program: &str) -> Self {
        let refusal = Refusal::new(
            Cause::Platform,
            "statics could not be rechecked",
            "a static changed during the search, and the child process that repeats the runs crashed or hung",
            "run this test alone, or with `--test-threads=1`",
        );
        Self::refused(program, &refusal)
    }
}

/// The evidence of two runs that differ.
fn diverges(program: &str, observation: &str, first: &str, condition: &str, second: &str) -> String {
    format!("after {observation}, {program:?} {first}\n{condition}, it {second}")
}

impl fmt::Display for ProgramError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message(Source::Library))
    }
}

impl ProgramError {
    /// The message for a scenario from this source.
    #[doc(hidden)]
    pub fn message(&self, source: Source) -> String {
        let zxids = source.name(Setting::Switch("zxids"));
        let diagnostic = match self {
            Self::Limit { program, what } | Self::Absent { program, what } => {
                return format!("{what}\n  note: while checking {program:?}");
            }
            Self::NotDeterministic { program, observation, first, second } => Diagnostic::new(
                "client is not deterministic",
                diverges(program, observation, first, "when the same run is repeated", second),
                source.pick(
                    "move statics, thread-locals and shared channels into the client's closure; clients may share \
                     state only through the servers",
                    overtake_platform::layout::help_for_differing_runs(),
                ),
            ),
            Self::DependsOnSurroundings { program, observation, clock: true, first, second } => Diagnostic::new(
                "client depends on the system clock or the process id",
                diverges(program, observation, first, "with another clock and process id", second),
                source.pick(
                    "wait with a timer (`ctx.sleep`) instead of reading the time, and take ids from `ctx.unique_id()`",
                    "sleep instead of reading the time, and use random ids",
                ),
            ),
            Self::DependsOnSurroundings { program, observation, clock: false, first, second } => Diagnostic::new(
                "client depends on randomness",
                diverges(
                    program,
                    observation,
                    first,
                    "with other random numbers, ids and addresses, and another order of a hash map",
                    second,
                ),
                source.pick(
                    "use `ctx.choose(n)` and `ctx.unique_id()`, sort what comes out of a hash map, and write `biased;` \
                     in tokio's `select!`; if the code parses or orders its ids, add `.literal_owners()`",
                    "sort what comes out of a hash table, and compare generated ids only for equality",
                ),
            ),
            Self::LooksIntoNames { program, observation, first, second } => Diagnostic::new(
                "client depends on concrete ids",
                diverges(program, observation, first, "with other ids in the same order", second),
                source.pick(
                    format!(
                        "add `.literal_numbers()` if it computes with sequence numbers, also {zxids} if it reads \
                         zxids, or `.literal_owners()` if it orders sessions or unique ids"
                    ),
                    format!(
                        "compare sessions and generated ids only for equality; if it reads ZooKeeper's zxids, add \
                         {zxids}"
                    ),
                ),
            ),
            Self::ChangesCaptured { program } => Diagnostic::new(
                "client changes a captured value",
                format!("{program:?} changes a value that its closure has captured, which all runs and clients share"),
                "create the atomic, mutex or `OnceLock` inside the closure; show facts to properties with `ctx.mark`",
            ),
            Self::TooManySessions { program } => {
                let evidence = format!("{program:?} opens more than 15 sessions in one run");
                Refusal::limit(evidence, "bound the loop that connects").diagnostic
            }
            Self::WokenFromOutside { program } => Diagnostic::new(
                "client was woken by another thread",
                format!("{program:?} waits for a thread that the checker does not schedule"),
                "use `ctx.spawn_task`, or check the threads with `overtake::threads`",
            ),
            Self::NeverRests { program, observation } => Diagnostic::new(
                "client never yields",
                format!("after {observation}, {program:?} keeps running without waiting for anything"),
                source.pick(
                    "await a reply, an event or `ctx.sleep` in the loop",
                    "sleep or wait for a reply in each loop",
                ),
            ),
            Self::Stopped => return "the check was interrupted or ran out of time".into(),
            Self::LearntMore { program } => {
                return format!("{program:?} has a source of nondeterminism that was not known: search again");
            }
        };
        diagnostic.to_string()
    }
}

impl std::error::Error for ProgramError {}
