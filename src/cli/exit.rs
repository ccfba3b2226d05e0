//! Exit codes, and errors that carry one.

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::ValueEnum;

/// Exit codes, from the least to the most severe. `--help` prints the doc comment of each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
#[repr(u8)]
pub enum Exit {
    /// proved; without a command, every verdict is as expected; for replay, the trace reproduces
    #[default]
    AsExpected = 0,
    /// inconclusive: no violation and no proof either
    Inconclusive = 3,
    /// expected violation not found: a trace violates nothing or something else, or a mutant is proved
    NothingBreaks = 9,
    /// stale trace: one of its steps is no longer possible
    Stale = 4,
    /// falsified: a violation was found (even where it is expected)
    Falsified = 1,
    /// a committed file differs from a fresh run, or a real server from a trace
    Differs = 10,
    /// malformed trace, unreadable file, unknown scenario or property, bound out of range
    BadInput = 5,
    /// not checkable: the client is nondeterministic, depends on concrete ids, or never yields
    NotCheckable = 6,
    /// a port is already in use
    PortTaken = 7,
    /// a file or the output cannot be written
    CannotWrite = 8,
    /// invalid command line
    Usage = 2,
    /// interrupted; findings written so far are kept
    Interrupted = 130,
}

impl Exit {
    /// Every code with its meaning, in the order of the numbers.
    pub fn table() -> impl Iterator<Item = (Exit, String)> {
        let meaning = |exit: &Exit| exit.to_possible_value()?.get_help().map(ToString::to_string);
        let mut all = Self::value_variants().to_vec();
        all.sort_by_key(|exit| *exit as u8);
        all.into_iter().map(move |exit| (exit, meaning(&exit).unwrap_or_default()))
    }

    /// The more severe of two exit codes.
    pub fn worse(self, other: Exit) -> Exit {
        let rank = |exit: Exit| Self::value_variants().iter().position(|other| *other == exit);
        if rank(self) < rank(other) { other } else { self }
    }

    /// The table as text.
    pub(super) fn help() -> String {
        let mut text = String::from("Exit codes:\n");
        for (exit, meaning) in Exit::table() {
            text += &format!("  {:>3}  {meaning}\n", exit as u8);
        }
        text
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit as u8)
    }
}

/// An error that ends a command: a message with advice, and the exit code.
#[derive(Clone, Debug)]
pub(super) struct Failure {
    pub exit: Exit,
    pub sentence: String,
}

impl Failure {
    pub fn new(exit: Exit, sentence: impl Into<String>) -> Self {
        Self { exit, sentence: sentence.into() }
    }

    pub fn bad_input(sentence: impl Into<String>) -> Self {
        Self::new(Exit::BadInput, sentence)
    }

    /// Ctrl-C may have reached a client or a server too, and so be the cause of the failure.
    pub fn or_interrupted(self, stop: &AtomicBool) -> Self {
        if stop.load(Ordering::Relaxed) { Self { exit: Exit::Interrupted, ..self } } else { self }
    }
}

pub(super) type Outcome<T = Exit> = Result<T, Failure>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn worse_is_symmetric_and_keeps_the_worst() {
        for (a, _) in Exit::table() {
            for (b, _) in Exit::table() {
                assert_eq!(a.worse(b), b.worse(a));
            }
            assert_eq!(a.worse(Exit::AsExpected), a);
            assert_eq!(a.worse(Exit::Interrupted), Exit::Interrupted);
        }
    }
}
