//! The format of every refusal and inconclusive verdict, modelled on rustc's errors.

use std::fmt;

/// A message in three parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// A few fixed words that can be searched for in the manual.
    pub headline: &'static str,
    /// What was observed, in the user's terms. It may span several lines.
    pub evidence: String,
    /// A change that leads to a verdict.
    pub help: String,
}

impl Diagnostic {
    /// Creates a diagnostic.
    pub fn new(headline: &'static str, evidence: impl Into<String>, help: impl Into<String>) -> Self {
        Self { headline, evidence: evidence.into(), help: help.into() }
    }

    /// Reports a bug in Overtake itself.
    pub fn internal_error(evidence: impl Into<String>) -> Self {
        let help = "this is a bug in Overtake, not in your code; please report it with the scenario";
        Self::new("internal error", evidence, help)
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.headline)?;
        for line in self.evidence.lines() {
            write!(f, "\n  {line}")?;
        }
        write!(f, "\n  help: {}", self.help)
    }
}
