//! Why a check has no verdict at all.

use std::fmt;

use overtake_platform::panics::{self, Panic, Unwind};
use overtake_platform::refusal::Cause;
use overtake_platform::{Diagnostic, Refusal};

use crate::scenario::ScenarioError;

#[derive(Debug)]
pub(crate) enum CheckError {
    InvalidScenario(ScenarioError),
    Refused(Refusal),
    /// The closure of the named property panicked.
    PropertyPanicked(&'static str, Panic),
    /// Overtake has a bug.
    Internal(Diagnostic),
}

impl From<Unwind> for CheckError {
    fn from(unwind: Unwind) -> Self {
        match unwind {
            Unwind::Refused(Refusal { cause: Cause::Internal, diagnostic }) => Self::Internal(diagnostic),
            Unwind::Refused(refusal) => Self::Refused(refusal),
            Unwind::Panicked(panic) => match panic.callback {
                Some(property) => Self::PropertyPanicked(property, panic),
                None => Self::Internal(Diagnostic::internal_error(format!("Overtake {panic}"))),
            },
        }
    }
}

impl fmt::Display for CheckError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InvalidScenario(error) => error.fmt(f),
            Self::Refused(refusal) => refusal.fmt(f),
            Self::PropertyPanicked(property, panic) => Diagnostic::new(
                "property panicked",
                format!("{property:?} {panic}"),
                "return `Err` for a violation, handle states in which the data does not exist yet, and add every store \
                 and client that it reads to the scenario",
            )
            .fmt(f),
            Self::Internal(diagnostic) => diagnostic.fmt(f),
        }
    }
}

/// Calls a function of the checker, and turns a panic into an error message instead of printing it.
///
/// # Errors
/// The function's own error, a limit that it reached, a property that panicked, or an internal error.
pub fn guarded<T>(call: impl FnOnce() -> Result<T, String>) -> Result<T, String> {
    panics::catch(call).map_err(|unwind| CheckError::from(unwind).to_string())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bug_of_the_checker_is_not_a_limit() {
        let bug = guarded::<()>(|| panic!("index out of bounds")).unwrap_err();
        assert!(bug.starts_with("internal error\n") && bug.contains("error.rs:") && !bug.contains("limit"), "{bug}");
        let limit = guarded::<()>(|| Refusal::limit("13 clients", "use 12").raise()).unwrap_err();
        assert_eq!(limit, "checker limit reached\n  13 clients\n  help: use 12");
    }
}
