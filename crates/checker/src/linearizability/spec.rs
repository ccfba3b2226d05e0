//! Sequential specifications.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

/// A word of a history.
pub(super) type Word = Arc<str>;

/// The behaviour of an object that serves one call at a time.
pub(super) trait Spec {
    type State: Clone + Eq + Hash + Debug;
    type Op: Clone + PartialEq + Debug;
    type Answer: Clone + Debug;

    /// The state after the call, or `None` if the object cannot give this reply. Without a reply, any is accepted.
    fn step(&self, state: &Self::State, op: &Self::Op, answer: Option<&Self::Answer>) -> Option<Self::State>;

    /// Describes a state: `it holds 1`.
    fn holds(&self, state: &Self::State) -> String;

    /// Describes the precondition of a reply: `the object must hold 1`.
    fn needs(&self, op: &Self::Op, answer: &Self::Answer) -> String;
}

/// A specification whose histories can be read from text.
pub(super) trait Parse: Spec {
    /// Parses the words after `initially`, which are empty if the history has no such line.
    fn initially(&self, words: &[Word]) -> Result<Self::State, String>;

    /// Parses a call.
    fn call(&self, words: &[Word]) -> Result<Self::Op, String>;

    /// Parses the reply to a call.
    fn answer(&self, op: &Self::Op, words: &[Word]) -> Result<Self::Answer, String>;
}

pub(super) fn unknown_call<T>(words: &[Word], calls: &str) -> Result<T, String> {
    Err(format!("unknown call {:?}; expected {calls}", words.join(" ")))
}

pub(super) fn unknown_answer<T>(words: &[Word], call: &str, answers: &str) -> Result<T, String> {
    Err(format!("invalid reply {:?} to `{call}`; expected {answers}, or unknown, or failed", words.join(" ")))
}

/// Borrows the words for pattern matching.
pub(super) fn plain(words: &[Word]) -> Vec<&str> {
    words.iter().map(|word| &**word).collect()
}
