//! The input and the result of a check.

use std::time::{Duration, Instant};

use overtake_sim::world::{Reductions, World};

use super::assumptions::Assumption;
use super::counterexample::Finding;
use super::coverage::Coverage;
use super::inconclusive::Reason;
use super::warnings::Warning;
use crate::plan::log::LogEntry;
use crate::search::{Limits, Seen};

/// The options of a check.
#[derive(Clone, Debug)]
pub struct Options {
    /// The state-space reductions to use.
    pub reductions: Reductions,
    /// Threads, memory and time.
    pub limits: Limits,
}

impl Default for Options {
    fn default() -> Self {
        Self { reductions: Reductions::ALL, limits: Limits::default() }
    }
}

impl Options {
    /// The same options, less the time that has passed since `start`.
    pub(super) fn since(&self, start: Instant) -> Self {
        Self { limits: self.limits.since(start), ..self.clone() }
    }
}

/// The verdict of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict<F = Vec<Finding>> {
    /// Every state within the bounds was visited, every property holds, and every `sometimes` was reached.
    Proved,
    /// No violation was found, but there is no proof, for the given reason.
    Inconclusive(String),
    /// Properties are violated.
    Falsified(F),
    /// A client, or this platform, cannot be checked, for the given reason.
    NotCheckable(String),
}

impl<F> Verdict<F> {
    /// Why this is neither a proof nor a counterexample.
    pub fn why(&self) -> Option<&str> {
        match self {
            Verdict::Inconclusive(why) | Verdict::NotCheckable(why) => Some(why),
            Verdict::Proved | Verdict::Falsified(_) => None,
        }
    }

    /// The name of the verdict.
    pub fn word(&self) -> &'static str {
        match self {
            Verdict::Proved => "proved",
            Verdict::Inconclusive(_) => "inconclusive",
            Verdict::Falsified(_) => "falsified",
            Verdict::NotCheckable(_) => "not checkable",
        }
    }
}

/// What the clients of a pass on production code have done, so that its author can see that the intended code has run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Tested {
    /// What the clients return in serial orders, one line for each outcome, such as `'paid', then 'refused'`. It is
    /// empty if no client declares a result.
    pub results: Vec<String>,
    /// The tables, collections, keys and nodes that a client has changed in some run, sorted.
    pub written: Vec<String>,
    /// The properties that the check has added for declared results or effects.
    #[doc(hidden)]
    pub implied: Vec<&'static str>,
}

impl Tested {
    /// The written data for a message. Keys with a token or a time can be many.
    #[doc(hidden)]
    pub fn written_in_short(&self) -> Vec<String> {
        const MAX_SHOWN: usize = 12;
        let mut shown: Vec<_> = self.written.iter().take(MAX_SHOWN).cloned().collect();
        if let Some(more @ 1..) = self.written.len().checked_sub(MAX_SHOWN) {
            shown.push(format!("and {more} more"));
        }
        shown
    }
}

/// The result of a check.
#[derive(Debug)]
pub struct Checked {
    /// The verdict.
    pub verdict: Verdict,
    /// The statistics of the last search.
    pub seen: Seen,
    /// The world in which counterexamples replay.
    pub world: World,
    /// The probability that two states had the same fingerprint: n²/2⁶⁵.
    pub collision_odds: f64,
    /// How often a client was run to compute a new transition.
    pub program_runs: u64,
    /// The total time of those runs.
    pub run_time: Duration,
    /// How many client states were assumed equivalent to others, because the client's state never repeats. A proof may
    /// rest on them only with [`memory_may_grow`](crate::Scenario::memory_may_grow).
    #[doc(alias = "assumed_equivalent")]
    pub taken_to_be_alike: usize,
    /// For a pass on production code: the bounds on time, orders and depth within which it is complete.
    pub coverage: Option<Coverage>,
    /// The quotient world, if the last search was over classes of client states.
    pub(super) classes: Option<World>,
    pub(super) assumptions: Vec<Assumption>,
    pub(super) warnings: Vec<Warning>,
    pub(super) notices: Vec<Warning>,
    pub(super) tested: Tested,
    pub(super) is_shortest: bool,
    pub(super) failure_alone: Option<String>,
    /// Advice, by the name of a violated property.
    pub(super) help: Vec<(&'static str, String)>,
    pub(super) log: Vec<LogEntry>,
    /// The typed form of [`Verdict::why`].
    pub(crate) reason: Option<Reason>,
}

impl Checked {
    /// The world of the last search, whose states [`seen`](Self::seen) counts.
    pub fn searched(&self) -> &World {
        self.classes.as_ref().unwrap_or(&self.world)
    }

    /// The name of the verdict for people. A pass that is not [exhaustive](Coverage::is_exhaustive) reads "holds".
    pub fn word(&self) -> &'static str {
        if self.coverage.as_ref().is_some_and(|coverage| !coverage.is_exhaustive) {
            "holds"
        } else {
            self.verdict.word()
        }
    }

    /// Whether no shorter run than this counterexample violates its property within the bounds that were searched. That
    /// is not known for a cycle, a denied warning, or the finding of a random run.
    pub fn is_shortest(&self, finding: &Finding) -> bool {
        self.is_shortest && finding.cycle == 0 && self.warnings.is_empty() && self.notices.is_empty()
    }

    /// The assumptions of a proof, besides the scenario's [bounds](crate::Scenario::bounds). Other verdicts have none.
    pub fn assumptions(&self) -> &[Assumption] {
        &self.assumptions
    }

    /// The guesses that a pass on production code has needed. With [`deny_warnings`](crate::Scenario::deny_warnings)
    /// they are the verdict's counterexamples, too.
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// The guesses of a pass that right programs often need too. They become counterexamples only with
    /// [`deny_notices`](crate::Scenario::deny_notices).
    pub fn notices(&self) -> &[Warning] {
        &self.notices
    }

    /// What a pass on production code has tested. It is empty for other verdicts.
    pub fn tested(&self) -> &Tested {
        &self.tested
    }

    /// The stages of the check in the order in which they began, with their bounds, costs and budgets.
    pub fn log(&self) -> &[LogEntry] {
        &self.log
    }

    /// What to do about the violation of this property, if it is a denied warning or may be intended.
    #[doc(hidden)]
    pub fn help(&self, property: &str) -> Option<&str> {
        let of_warning = self.warnings.iter().chain(&self.notices).find(|it| it.property == property).map(|it| it.help);
        self.help.iter().find(|(name, _)| *name == property).map(|(_, help)| help.as_str()).or(of_warning)
    }

    /// If a client's failure is no race, because it also fails alone and without faults: its error and its last output.
    pub fn failure_alone(&self) -> Option<&str> {
        self.failure_alone.as_deref()
    }
}
