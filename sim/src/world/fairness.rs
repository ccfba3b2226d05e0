//! Weak fairness: the steps that must eventually happen in an infinite run.

use super::step::OF_WORK;
use super::{Step, StepKind, World};
use crate::program::{OpView, local_ops};

impl World {
    /// Whether the step from `before` to `after` satisfies this [fairness class](Step::fair_class). A step that
    /// restarts all of a client's work also satisfies the class of that work, because a timeout may cancel the work
    /// every time.
    pub fn takes(&self, class: u16, before: &[u32], step: Step, after: &[u32]) -> bool {
        let slot = class >> 8;
        if self.has_clock() && class & 0xFF == OF_WORK {
            let work = |row: &[u32]| self.automaton.local_time(self.clients.get(row[2 + usize::from(slot)]).node);
            return step.fair_class() == Some(class)
                || work(before).map(|it| it.work_since) != work(after).map(|it| it.work_since);
        }
        step.fair_class() == Some(class)
            || class & 0xFF == OF_WORK
                && step.client() == Some(slot.into())
                && self.made(before, step).is_some_and(|made| {
                    let key = self.automaton.node(self.clients.get(after[2 + usize::from(slot)]).node);
                    let waits: Vec<_> = local_ops(key).map(|(_, op)| op).collect();
                    let kept = waits.len().saturating_sub(made);
                    !waits[..kept].iter().any(|op| matches!(op, OpView::Work(_)))
                })
    }

    /// The number of Redis keys with a TTL in the state, or 0 in a world with a clock. In an infinite run, each of them
    /// is eventually renewed or deleted.
    pub fn expirations(&self, words: &[u32]) -> usize {
        if self.has_clock() { 0 } else { self.services.get(words[1]).stores.expiring_keys().len() }
    }

    /// Whether the step from `before` to `after` renews a key, or the key is gone afterwards. `nth` selects one of the
    /// keys that have a TTL in `start`.
    pub fn renews(&self, start: &[u32], nth: usize, before: &[u32], step: Step, after: &[u32]) -> bool {
        let key = &self.services.get(start[1]).stores.expiring_keys()[nth];
        let Some(until) = self.services.get(after[1]).stores.deadline(key) else { return true };
        if step.kind != StepKind::Call {
            return false;
        }
        // The clock stands still. What the call does a moment later tells whether it sets the end anew.
        let mut services = self.services.get(before[1]).clone();
        services.stores.advance_clocks(1);
        let slot = usize::from(step.slot);
        let called = self.call(&services, self.clients.get(before[2 + slot]), slot, step.arg as u8);
        called.is_some_and(|called| called.services.stores.deadline(key) != Some(until))
    }
}
