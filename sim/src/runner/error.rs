//! Why a program cannot be checked.

use std::fmt;

/// A program that breaks the rules under which a table may stand for it.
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
    /// The program goes on differently with another clock or other random numbers.
    DependsOnSurroundings {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
        /// It has looked at the clock.
        clock: bool,
        /// What the first run did.
        first: String,
        /// What the second run did.
        second: String,
    },
    /// The program looks at more of a name than equality and order.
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
    /// The check was to end: its time is over, or it was interrupted.
    Stopped,
    /// Something was learnt of a program, by which it has to be run from now on: search again.
    LearntMore {
        /// The program.
        program: String,
    },
    /// The program needs more than a world can hold.
    Limit {
        /// The program.
        program: String,
        /// Of what.
        what: String,
    },
    /// The program asks for a service that the world does not have.
    Absent {
        /// The program.
        program: String,
        /// Which, and what to do.
        what: String,
    },
    /// A client opened more sessions than a world can name.
    TooManySessions {
        /// The program.
        program: String,
    },
    /// A thread on which no program runs has woken one.
    WokenFromOutside {
        /// The program.
        program: String,
    },
    /// The program went on and on without waiting for anything.
    NeverRests {
        /// The program.
        program: String,
        /// The last observation of the history.
        observation: String,
    },
}

impl fmt::Display for ProgramError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotDeterministic { program, observation, first, second } => write!(
                f,
                "program {program:?} is not deterministic: after {observation} one run did {first}, the same run again did {second}; \
                 clients may share nothing but the world (statics, channels, an Arc that several hold), and take time, randomness and ids from \
                 the Context"
            ),
            Self::DependsOnSurroundings { program, observation, clock, first, second } => write!(
                f,
                "program {program:?} depends on {}: after {observation} it did {first}, and {second} with another; {}",
                if *clock {
                    "the machine's clock or the process id"
                } else {
                    "random numbers, or on the order of a hash map or of addresses"
                },
                if *clock {
                    "take time from the Context (sleep), so that the search decides when it is over"
                } else {
                    "take ids and choices from the Context, sort what comes out of a hash map, and say `biased;` in tokio's select! (on other systems than \
                     Linux on x86-64 also select_biased! for that of futures); if it takes its own ids to pieces, say literal_owners() in the scenario"
                }
            ),
            Self::LooksIntoNames { program, observation, first, second } => write!(
                f,
                "program {program:?} depends on more than the order of sequence numbers and zxids and the equality of owners: after {observation} it did {first}, \
                 with other numbers in the same order it did {second}; compare names only, or say literal_numbers() or literal_owners() (and zxids() if it reads them) in the scenario"
            ),
            Self::ChangesCaptured { program } => write!(
                f,
                "program {program:?} is not deterministic: it changes a value that its closure has captured (an atomic, a mutex, a OnceLock), which all runs of all its \
                 clients share; make the value inside the closure or finish it beforehand, and show facts to properties with marks"
            ),
            Self::Stopped => write!(f, "the check was to end"),
            Self::LearntMore { program } => {
                write!(f, "something was learnt of program {program:?}, by which it has to be run: search again")
            }
            Self::Limit { program, what } => write!(f, "program {program:?} came to a limit of the checker: {what}"),
            Self::Absent { program, what } => write!(f, "program {program:?} asks for {what} to the scenario"),
            Self::TooManySessions { program } => write!(
                f,
                "program {program:?} opens more than 15 sessions in one run; put a bound on the loop in which it connects"
            ),
            Self::WokenFromOutside { program } => write!(
                f,
                "program {program:?} was woken by another thread, whose steps nobody controls; let it use tasks \
                 (Context::spawn_task), or check threads with overtake::threads"
            ),
            Self::NeverRests { program, observation } => write!(
                f,
                "program {program:?} goes on forever without waiting for anything after {observation}; let it await something in its loop"
            ),
        }
    }
}

impl std::error::Error for ProgramError {}
