//! Classifies loom's panics. loom has no error type, so this is the one place that matches the text of a message.

use super::reason::LoomFailure;

#[derive(Clone, Copy)]
pub(super) enum LoomPanic {
    Deadlock,
    BranchLimit,
    NotDeterministic,
    Failure(LoomFailure),
}

/// Parts of the messages of loom 0.7, in lower case.
const MESSAGES: [(&str, LoomPanic); 7] = [
    ("maximum number of branches", LoomPanic::BranchLimit),
    ("threads.len() <", LoomPanic::Failure(LoomFailure::TooManyThreads)),
    ("[loom internal bug]", LoomPanic::Failure(LoomFailure::Bug)),
    ("is the model fully deterministic", LoomPanic::NotDeterministic),
    ("expected to be able to acquire lock", LoomPanic::Failure(LoomFailure::UnparkedOnMutex)),
    ("invalid value for `loom", LoomPanic::Failure(LoomFailure::InvalidEnvironment)),
    ("deadlock; threads", LoomPanic::Deadlock),
];

/// Returns `None` for a panic of the checked program.
pub(super) fn classify(message: &str) -> Option<LoomPanic> {
    let message = message.to_lowercase();
    MESSAGES.iter().find(|(part, _)| message.contains(part)).map(|(_, kind)| *kind)
}
