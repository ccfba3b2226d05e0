//! A simplified check for callers that try many bounds: shrinking, frontiers and odds.

use overtake_sim::world::World;

use crate::check::{CheckError, Finding, Options, Reason, Vacuity, Verdict, try_check};
use crate::scenario::Scenario;
use crate::search::Limits;

/// A verdict that distinguishes the reasons for being inconclusive.
pub(crate) enum Decided {
    /// Properties are violated in this world.
    Violated(Box<World>, Vec<Finding>),
    /// All properties are proved.
    Proved,
    /// No property is violated, but an allowed kind of fault was never injected.
    UnusedFault,
    /// The properties hold vacuously, for the given reason.
    Vacuous(String),
    /// The search is incomplete, for the given reason.
    Cut(String),
}

impl Decided {
    /// Whether the search was exhaustive and found no violation.
    pub fn holds(&self) -> bool {
        matches!(self, Self::Proved | Self::UnusedFault | Self::Vacuous(_))
    }
}

/// Checks the scenario, without the faults that cannot be injected into it.
///
/// # Errors
/// When a client cannot be checked.
pub(crate) fn decide(scenario: &Scenario, limits: &Limits) -> Result<Decided, String> {
    let scenario = scenario.clone().with_budget(scenario.that_may_strike(scenario.budget()));
    let scenario = scenario.clone().with_policy(scenario.policy().clone().only_shortest());
    let checked = match try_check(&scenario, &Options { limits: limits.clone(), ..Options::default() }) {
        Ok(checked) => checked,
        Err(error @ CheckError::Internal(_)) => return Err(error.to_string()),
        // Other bounds than the scenario's own may be invalid, or lack a client that a property reads.
        Err(error) => return Ok(Decided::Cut(error.to_string())),
    };
    if let Verdict::Falsified(findings) = checked.verdict {
        return Ok(Decided::Violated(Box::new(checked.world), findings));
    }
    let Some(reason) = checked.reason else { return Ok(Decided::Proved) };
    let message = reason.message(scenario.wording());
    let is_unused_fault = |vacuity: &Vacuity| matches!(vacuity, Vacuity::UnusedFault { .. });
    Ok(match &reason {
        Reason::Client(_) => return Err(message),
        _ if checked.taken_to_be_alike > 0 && !scenario.may_grow() => Decided::Cut(message),
        Reason::Vacuous(all) if all.iter().any(is_unused_fault) => Decided::UnusedFault,
        Reason::Vacuous(_) => Decided::Vacuous(message),
        _ => Decided::Cut(message),
    })
}
