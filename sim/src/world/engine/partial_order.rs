//! Partial-order reduction by eager delivery: a reply or event that is invisible and independent of other steps is
//! delivered immediately. Worlds with a clock use `ample_sets`.

use super::Engine;
use crate::world::Fault::{Crash, Disconnect, Election, Expiry, Interrupt, Resync, Timeout};
use crate::world::state::{ClientId, Row, ServicesId, State};

impl Engine<'_> {
    /// Delivers every reply and event that may precede all other steps.
    #[inline]
    pub(super) fn deliver_eagerly(&mut self, next: &mut State) {
        let faults = if self.has_stores { self.world.services.get(next.services()).faults } else { 0 };
        let budget = (next.budget(), faults);
        let mut slot = 0;
        while slot < self.client_count {
            let client_id = next.client(slot);
            if self.may_go_first(client_id, slot, next.services(), budget) {
                next.set_client(slot, self.delivered(client_id).client);
            } else if self.has_stores && self.answer_may_go_first(client_id, budget) {
                next.set_client(slot, self.answered(client_id, 0).client);
            } else {
                slot += 1;
            }
        }
    }

    /// Whether the delivery of the client's oldest frame is invisible, and independent of the client's other steps and
    /// of every remaining fault.
    #[inline]
    fn may_go_first(&mut self, client_id: ClientId, slot: usize, services_id: ServicesId, budget: (u32, u64)) -> bool {
        let before = self.hot_client(client_id);
        if !before.incoming
            || before.calls
            || before.has_further
            || [Disconnect, Crash, Election, Resync].iter().any(|fault| fault.left_in(budget) > 0)
        {
            return false;
        }
        let info = self.client(client_id);
        if !info.only_deliveries || info.interrupts && Interrupt.left_in(budget) > 0 {
            return false;
        }
        if self.world.setup.calls_are_steps {
            // With atomic calls, the notice of an expiry discards the frames in flight, so it competes with them.
            let alive = (self.hot_service(services_id).alive >> (4 * slot)) as u8 & 15 == before.session;
            if Expiry.left_in(budget) > 0 || before.session != 0 && !alive {
                return false;
            }
        }
        let delivered = self.delivered(client_id);
        if !delivered.is_silent {
            return false;
        }
        let after = self.hot_client(delivered.client);
        // The session of a finished client does not expire. Properties can read the end and the connection, and a
        // change of the connection affects the requests in flight.
        (Expiry.left_in(budget) == 0 || !after.over)
            && !after.has_further
            && (before.over, before.session, before.link) == (after.over, after.session, after.link)
    }

    /// Like [`may_go_first`](Self::may_go_first), for the only reply of a store that is in flight to the client.
    fn answer_may_go_first(&mut self, client_id: ClientId, budget: (u32, u64)) -> bool {
        if !self.is_answer_undisturbed(client_id, budget) {
            return false;
        }
        // Any other input that the program waits for could arrive first.
        let key = self.world.clients.get(client_id).key(&self.world.automaton);
        if key.is_none_or(|key| key.ops.len() != 1) {
            return false;
        }
        let delivered = self.answered(client_id, 0);
        delivered.is_silent && self.stays_as_connected(client_id, delivered.client)
    }

    /// Whether the client still runs after an answer, with the same ZooKeeper connection. Properties can read both.
    pub(super) fn stays_as_connected(&mut self, before: u32, after: u32) -> bool {
        let (before, after) = (self.hot_client(before), self.hot_client(after));
        !after.over && !after.has_further && (before.session, before.link) == (after.session, after.link)
    }

    /// Whether an answer is all that the client has in flight, and neither a fault nor a new hash ring can precede it.
    fn is_answer_undisturbed(&mut self, client_id: ClientId, budget: (u32, u64)) -> bool {
        let hot = self.hot_client(client_id);
        hot.one_answer
            && !hot.incoming
            && !hot.outgoing
            && !hot.has_further
            && [Timeout, Crash, Disconnect, Election, Resync, Expiry].iter().all(|fault| fault.left_in(budget) == 0)
            && !self.world.setup.stores.iter().any(|server| server.ring_changes())
    }
}
