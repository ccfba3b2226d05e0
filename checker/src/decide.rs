//! A check for those who try many bounds, and need not have all of them proved: shrinking, frontiers, odds.

use overtake_sim::world::World;

use crate::check::{CheckError, Finding, Options, Reason, Vacuity, Verdict, try_check};
use crate::scenario::Scenario;
use crate::search::Limits;

/// A verdict, with the reasons for an inconclusive one told apart.
pub(crate) enum Decided {
    /// Properties are violated in this world.
    Violated(Box<World>, Vec<Finding>),
    /// It is proved.
    Proved,
    /// No state violates anything, but a kind of fault that is allowed never struck.
    Unstruck,
    /// No state violates anything, but the properties hold vacuously: why.
    Vacuous(String),
    /// The search was cut off: why.
    Cut(String),
}

impl Decided {
    /// Whether all states were seen, and none violates anything.
    pub fn holds(&self) -> bool {
        matches!(self, Self::Proved | Self::Unstruck | Self::Vacuous(_))
    }
}

/// Checks the scenario, without the faults that can strike nobody.
///
/// # Errors
/// A sentence, when a program broke the rules.
pub(crate) fn decide(scenario: &Scenario, limits: &Limits) -> Result<Decided, String> {
    let scenario = scenario.clone().with_budget(scenario.that_may_strike(scenario.budget()));
    let checked = match try_check(&scenario, &Options { limits: limits.clone(), ..Options::default() }) {
        Ok(checked) => checked,
        Err(error @ (CheckError::InvalidScenario(_) | CheckError::Refused(_))) => {
            return Ok(Decided::Cut(error.to_string()));
        }
        Err(error) => return Err(error.to_string()),
    };
    if let Verdict::Falsified(findings) = checked.verdict {
        return Ok(Decided::Violated(Box::new(checked.world), findings));
    }
    let Some(reason) = checked.reason else { return Ok(Decided::Proved) };
    let is_unused_fault = |vacuity: &Vacuity| matches!(vacuity, Vacuity::UnusedFault { .. });
    Ok(match &reason {
        Reason::Client(error) => return Err(error.to_string()),
        _ if checked.taken_to_be_alike > 0 && !scenario.may_grow() => Decided::Cut(reason.to_string()),
        Reason::Vacuous(all) if all.iter().any(is_unused_fault) => Decided::Unstruck,
        Reason::Vacuous(_) => Decided::Vacuous(reason.to_string()),
        _ => Decided::Cut(reason.to_string()),
    })
}
