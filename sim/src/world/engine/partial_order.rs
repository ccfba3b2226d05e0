//! Partial-order reduction by eager delivery: a reply or event that is invisible and independent of other steps is
//! delivered immediately. Worlds with a clock use `ample_sets`.

use super::{Engine, Words};
use crate::world::Fault::{Crash, Disconnect, Election, Expiry, Interrupt, Resync, Timeout};

impl Engine<'_> {
    /// Delivers every reply and event that may go first.
    #[inline]
    pub(super) fn deliver_eagerly(&mut self, next: &mut Words, n: usize) {
        let faults = if self.stores { self.world.services.get(next[1]).faults } else { 0 };
        let budget = (next[0], faults);
        let mut slot = 0;
        while slot < n - 2 {
            let cid = next[2 + slot];
            if self.may_go_first(cid, slot, next[1], budget) {
                next[2 + slot] = self.delivered(cid).0;
            } else if self.stores && self.answer_may_go_first(cid, budget) {
                next[2 + slot] = self.answered(cid, 0).0;
            } else {
                slot += 1;
            }
        }
    }

    /// Whether the delivery of the client's oldest frame is invisible, and independent of the client's other steps and
    /// of every remaining fault.
    #[inline]
    fn may_go_first(&mut self, cid: u32, slot: usize, zid: u32, budget: (u32, u64)) -> bool {
        let before = self.hot_client(cid);
        if !before.incoming
            || before.calls
            || before.has_further
            || [Disconnect, Crash, Election, Resync].iter().any(|fault| fault.left_in(budget) > 0)
        {
            return false;
        }
        let info = self.client(cid);
        if !info.only_deliveries || info.interrupts && Interrupt.left_in(budget) > 0 {
            return false;
        }
        if self.world.setup.calls_are_steps {
            // Where a client learns of its expiry at once, the news clears the wire.
            let alive = (self.hot_service(zid).alive >> (4 * slot)) as u8 & 15 == before.session;
            if Expiry.left_in(budget) > 0 || before.session != 0 && !alive {
                return false;
            }
        }
        let (to, silent) = self.delivered(cid);
        if !silent {
            return false;
        }
        let after = self.hot_client(to);
        // The session of a finished client does not expire. Properties can read the end and the connection, and a
        // change of the connection affects the requests in flight.
        (Expiry.left_in(budget) == 0 || !after.over)
            && !after.has_further
            && (before.over, before.session, before.link) == (after.over, after.session, after.link)
    }

    /// Like [`may_go_first`](Self::may_go_first), for the only reply of a store that is in flight to the client.
    fn answer_may_go_first(&mut self, cid: u32, budget: (u32, u64)) -> bool {
        if !self.is_answer_undisturbed(cid, budget) {
            return false;
        }
        // Anything else that the program waits for may come before it.
        let key = self.world.clients.get(cid).key(&self.world.automaton);
        if key.is_none_or(|key| key.ops.len() != 1) {
            return false;
        }
        let (to, silent) = self.answered(cid, 0);
        silent && self.stays_as_connected(cid, to)
    }

    /// Whether the client still runs after an answer, with the same ZooKeeper connection. Properties can read both.
    pub(super) fn stays_as_connected(&mut self, before: u32, after: u32) -> bool {
        let (before, after) = (self.hot_client(before), self.hot_client(after));
        !after.over && !after.has_further && (before.session, before.link) == (after.session, after.link)
    }

    /// Whether an answer is all that the client has in flight, and neither a fault nor a new hash ring can precede it.
    fn is_answer_undisturbed(&mut self, cid: u32, budget: (u32, u64)) -> bool {
        let hot = self.hot_client(cid);
        hot.one_answer
            && !hot.incoming
            && !hot.outgoing
            && !hot.has_further
            && [Timeout, Crash, Disconnect, Election, Resync, Expiry].iter().all(|fault| fault.left_in(budget) == 0)
            && !self.world.setup.stores.iter().any(|server| server.ring_changes())
    }
}
