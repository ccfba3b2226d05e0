//! Declared effects, of which a run must not have more than a serial order.
//!
//! They are compared apart from the data. A client that crashes between its effect and its commit has only the effect,
//! and no serial order has that outcome as a whole.

use overtake_sim::program::End;
use overtake_sim::world::identified::Identified;
use overtake_sim::world::{Ignored, Interleavings, View, World};
use rustc_hash::FxHashMap;

use super::Judgement;
use super::compare::{Contents, Losses};
use super::groups::{Group, any_order, groups, turns};
use super::orders::Aspect;
use super::printed::times;
use super::reference::{Found, Query, Reference, Timing};
use super::results::Returned;

/// How the two messages start.
pub(crate) const TOO_OFTEN: &str = "the effect '";
pub(crate) const NOT_TOGETHER: &str = "no serial order has all effects of this run";
/// How many effects a message lists.
const MAX_SHOWN: usize = 6;

/// All that the verdict on a final state depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Case {
    groups: Vec<Group>,
    /// Sorted.
    effects: Vec<Identified>,
    now: u64,
}

pub(crate) struct Effects {
    reference: Reference,
    known: FxHashMap<Case, Option<String>>,
    /// Whether the effects of a run have met a serial order that ends.
    pub has_compared: bool,
}

impl Effects {
    pub fn new(world: &World, skew: u64, end: Option<End>) -> Self {
        let reference = Reference::new(world, Ignored::default(), skew, end, Aspect::Effects);
        Self { reference, known: FxHashMap::default(), has_compared: false }
    }

    pub(super) fn judge(&mut self, view: &View<'_>) -> Judgement {
        let mut effects: Vec<_> = view.clients().flat_map(|client| client.declared().effects).collect();
        if effects.is_empty() {
            return Ok(None);
        }
        effects.sort_unstable();
        let case = Case { groups: groups(view, |_| false), effects, now: view.now().as_millis() as u64 };
        if !self.known.contains_key(&case) {
            let violation = self.compare(view, &case)?;
            self.known.insert(case.clone(), violation);
        }
        Ok(self.known[&case].clone())
    }

    fn compare(&mut self, view: &View<'_>, case: &Case) -> Judgement {
        let actual = Contents::of_effects(case.now, case.effects.iter().map(Returned::effect).collect());
        let query = Query {
            setup: view.world().config(),
            actual: &actual,
            losses: Losses::default(),
            groups: &case.groups,
            breadths: &[None, Some(Interleavings::near_sending_order(1)), Some(Interleavings::new(0, 0))],
            forbidden: &[],
            timing: Timing::whole(&actual),
        };
        let found = self.reference.find(query)?;
        self.has_compared |= !matches!(found, Found::Nothing);
        let Found::Nearest(nearest) = found else { return Ok(None) };

        let mut orders = Vec::new();
        any_order(&case.groups, &mut Vec::new(), &mut |order| {
            let outcomes = self.reference.plain.outcomes(&turns(&case.groups, order), None)?;
            orders.extend(outcomes.iter().map(|outcome| self.reference.plain.contents(outcome).results));
            Ok(false)
        })?;
        Ok(Some(explain(&actual.results, &orders, &nearest.contents.results)))
    }
}

/// Names an effect that occurs too often. If the texts show none, as when they have tokens, this lists both sides.
fn explain(actual: &[Returned], orders: &[Vec<Returned>], nearest: &[Returned]) -> String {
    let count = |all: &[Returned], effect: &Returned| all.iter().filter(|it| it.texts == effect.texts).count() as u32;
    for effect in actual {
        let (own, most) = (count(actual, effect), orders.iter().map(|all| count(all, effect)).max().unwrap_or(0));
        if own > most && most > 0 {
            let (text, own, most) = (&effect.texts[0], times(own), times(most));
            return format!("{TOO_OFTEN}{text}' occurs {own}, and at most {most} in any serial order");
        }
    }
    let list = |effects: &[Returned]| {
        let mut lines: String = effects.iter().take(MAX_SHOWN).map(|it| format!("\n  '{}'", it.texts[0])).collect();
        if let Some(more @ 1..) = effects.len().checked_sub(MAX_SHOWN) {
            lines += &format!("\n  and {more} more");
        }
        if effects.is_empty() { " none".into() } else { lines }
    };
    format!("{NOT_TOGETHER}:{}\nthe nearest has:{}", list(actual), list(nearest))
}
