//! A check for those who try many bounds, and need not have all of them proved: shrinking, frontiers, odds.

use overtake_sim::world::World;

use crate::check::{Finding, NEVER_STRUCK, Options, VACUOUS, Verdict, check, guarded};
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
    let checked = match guarded(|| check(&scenario, &Options { limits: limits.clone(), ..Options::default() })) {
        Ok(checked) => checked,
        Err(why) => return Ok(Decided::Cut(why)),
    };
    Ok(match checked.verdict {
        Verdict::Proved => Decided::Proved,
        Verdict::Falsified(findings) => Decided::Violated(Box::new(checked.world), findings),
        Verdict::Inconclusive(why) if checked.taken_to_be_alike > 0 && !scenario.may_grow() => Decided::Cut(why),
        Verdict::Inconclusive(why) if why.starts_with(VACUOUS) && why.contains(NEVER_STRUCK) => Decided::Unstruck,
        Verdict::Inconclusive(why) if why.starts_with(VACUOUS) => Decided::Vacuous(why),
        Verdict::NotCheckable(why) if checked.world.error().is_some() => return Err(why),
        Verdict::Inconclusive(why) | Verdict::NotCheckable(why) => Decided::Cut(why),
    })
}
