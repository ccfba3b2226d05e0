//! Requests that a real server may accept and a simulated one cannot serve.

use std::fmt;

use overtake_platform::Refusal;

/// A command, option or size that is not simulated.
///
/// A server on a port sends it as a protocol error. A check must not: the code under test could swallow the error,
/// and be proved without ever doing its job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsupported {
    server: &'static str,
    what: String,
    help: &'static str,
}

impl Unsupported {
    /// `what` completes the sentence "the simulated server does not know ...".
    pub fn new(server: &'static str, what: impl Into<String>) -> Self {
        Self { server, what: what.into(), help: "express it in another way, or keep it out of the checked code" }
    }

    pub(crate) fn with_help(self, help: &'static str) -> Self {
        Self { help, ..self }
    }

    /// Ends the running check as not checkable, whatever errors the scenario tolerates.
    pub fn end_check(&self) -> ! {
        self.refusal().raise()
    }

    /// The refusal with which [`end_check`](Self::end_check) ends it.
    #[doc(hidden)]
    pub fn refusal(&self) -> Refusal {
        Refusal::unsupported(self.to_string(), self.help)
    }
}

impl fmt::Display for Unsupported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the simulated {} does not know {}", self.server, self.what)
    }
}
