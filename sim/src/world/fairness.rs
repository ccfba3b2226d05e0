//! Weak fairness: the steps that must eventually happen in an infinite run.

use super::state::Row;
use super::step::OF_WORK;
use super::{ServerState, Step, StepKind, World};
use crate::program::{Operation, local_operations};
use overtake_stores::server::{AnyExpiring, Deadline};

impl World {
    /// Whether the step from `before` to `after` satisfies this [fairness class](Step::fair_class). A step that
    /// restarts all of a client's work also satisfies the class of that work, because a timeout may cancel the work
    /// every time.
    pub fn takes(&self, class: u16, before: &[u32], step: Step, after: &[u32]) -> bool {
        let slot = class >> 8;
        if self.has_clock() && class & 0xFF == OF_WORK {
            let work = |row: &[u32]| self.automaton.local_time(self.clients.get(row.client(usize::from(slot))).node);
            return step.fair_class() == Some(class)
                || work(before).map(|it| it.work_since) != work(after).map(|it| it.work_since);
        }
        step.fair_class() == Some(class)
            || class & 0xFF == OF_WORK
                && step.client() == Some(slot.into())
                && self.made(before, step).is_some_and(|made| {
                    let key = self.automaton.state(self.clients.get(after.client(usize::from(slot))).node);
                    let waits: Vec<_> = local_operations(key).map(|(_, op)| op).collect();
                    let kept = waits.len().saturating_sub(made);
                    !waits[..kept].iter().any(|op| matches!(op, Operation::Work(_)))
                })
    }

    /// The number of leases in the state, or 0 in a world with a clock. In an infinite run, each of them
    /// is eventually renewed or deleted.
    pub fn expirations(&self, row: &[u32]) -> usize {
        if self.has_clock() { 0 } else { leases(self.services.get(row.services())).count() }
    }

    /// Whether the step from `before` to `after` renews a key, or the key is gone afterwards. `nth` selects one of the
    /// keys that have a TTL in `start`.
    pub fn renews(&self, start: &[u32], nth: usize, before: &[u32], step: Step, after: &[u32]) -> bool {
        let key = leases(self.services.get(start.services())).nth(nth).expect("the state has this lease").what;
        let deadline = |services: &ServerState| leases(services).find(|it| it.what == key).map(|it| it.earliest);
        let Some(until) = deadline(self.services.get(after.services())) else { return true };
        if step.kind != StepKind::Call {
            return false;
        }
        // The clock is frozen, so a renewal would leave the deadline unchanged. Repeating the call a millisecond later
        // shows whether it sets a new one.
        let mut services = self.services.get(before.services()).clone();
        services.stores.iter_mut().for_each(|server| server.advance_own_clock(1));
        let slot = usize::from(step.slot);
        let called = self.call(&services, self.clients.get(before.client(slot)), slot, step.arg as u8);
        called.is_some_and(|called| deadline(&called.services) != Some(until))
    }
}

fn leases(services: &ServerState) -> impl Iterator<Item = Deadline<AnyExpiring>> {
    services.stores.deadlines().into_iter().filter(|deadline| deadline.is_lease)
}
