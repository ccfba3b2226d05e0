//! Partial-order reduction by eager delivery: a reply or event that is invisible and independent of other steps is
//! delivered immediately. The resulting state is then canonicalised with `symmetry_and_renumbering`.
//!
//! Under a clock such a reply stays a step, and forms an ample set (Peled, 1993). No state recurs there, so no other
//! step is ignored forever.

use super::super::symmetry_and_renumbering::{AS_THEY_ARE, Masks, highest_is_dense, is_dense};
use super::timed_steps::TimedSteps;
use super::{Engine, Words};
use crate::program::Operation;
use crate::world::clock::{TimedStep, Urgency};
use crate::world::{Fault, Step, StepKind};

impl Engine<'_> {
    /// Applies the enabled reductions in order: eager delivery, renumbering and symmetry.
    #[inline(always)]
    pub(in crate::world) fn settle(&mut self, next: &mut Words, n: usize) {
        if self.delivers_eagerly || self.reductions.symmetry || self.reductions.renumber && !self.names_follow_service {
            self.reduce(next, n);
        }
    }

    fn reduce(&mut self, next: &mut Words, n: usize) {
        if self.delivers_eagerly {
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
        if self.reductions.renumber && !self.names_follow_service {
            let service = self.hot_service(next[1]).seq;
            let mut all = service;
            for &cid in &next[2..n] {
                all |= self.hot_client(cid).seq;
            }
            let seq = match self.reductions.forget_gone {
                _ if self.literal => AS_THEY_ARE,
                true => service,
                false => all,
            };
            let zxid = if self.world.setup.zxids { self.zxids(next, n) } else { 0 };
            if !(is_dense(seq) && is_dense(zxid) && all & !seq == 0) {
                self.renumber(next, n, Masks { seq, zxid });
            }
        }
        if self.reductions.symmetry {
            self.sort_clients(next, n);
        }
    }

    /// Under a clock: a store's reply that can be explored in place of all steps of the state, and where it leads.
    pub(super) fn ample_reply(&mut self, words: &Words, timed: &TimedSteps) -> Option<(Step, Words)> {
        if !self.reductions.deliver_first || timed.is_cut {
            return None;
        }
        let steps_of = |slot| timed.steps.iter().filter(move |(step, _)| step.client() == slot).count();
        let urgent = timed.steps.iter().filter(|(_, urgency)| *urgency == Urgency::Urgent);
        let replies = urgent.filter_map(|(step, _)| step.of_kind(StepKind::Answer));
        replies.filter(|step| steps_of(step.client()) == 1).find_map(|step| {
            let slot = usize::from(step.slot);
            self.awaits_only_its_reply(words, slot).then_some(())?;
            let mut next = *words;
            self.take_timed(&mut next, TimedStep::Untimed(step));
            self.is_invisible(words, &next, slot).then_some((step, next))
        })
    }

    /// Whether no other step can reach the client before its reply does. The reply is urgent, so time cannot pass, and
    /// a timer that is not due now does not compete.
    fn awaits_only_its_reply(&mut self, words: &Words, slot: usize) -> bool {
        let (world, cid) = (self.world, words[2 + slot]);
        let budget = (words[0], world.services.get(words[1]).faults);
        let is_call_or_timer = |op: &Operation| matches!(op, Operation::Call(..) | Operation::Timer(_));
        // A pause is offered only once the other clients are done with the instant.
        Fault::Interrupt.left_in(budget) == 0
            && self.is_answer_undisturbed(cid, budget)
            && self.hot_client(cid).session == 0
            && world.clients.get(cid).key(&world.automaton).is_some_and(|key| key.ops.iter().all(is_call_or_timer))
    }

    /// Whether properties and other clients see the same in both states, which differ by an observation of this client.
    fn is_invisible(&mut self, before: &Words, after: &Words, slot: usize) -> bool {
        let (old, new) = (before[2 + slot], after[2 + slot]);
        // Equal marks stand for the same ids only under the same binding.
        before[1] == after[1]
            && self.stays_as_connected(old, new)
            && self.visible_print(old) == self.visible_print(new)
            && self.world.clients.get(old).bind == self.world.clients.get(new).bind
    }

    fn zxids(&mut self, next: &Words, n: usize) -> u64 {
        let service = self.service(next[1]).zxid;
        let clients = &next[2..n];
        clients.iter().fold(service, |all, &cid| all | self.client(cid).zxid)
    }

    fn renumber(&mut self, next: &mut Words, n: usize, keep: Masks) {
        let zxids = keep.zxid != 0;
        let seq = self.hot_service(next[1]).seq;
        let zxid = if zxids { self.service(next[1]).zxid } else { 0 };
        if !(highest_is_dense(seq, keep.seq) && highest_is_dense(zxid, keep.zxid)) {
            next[1] = self.rename_service(next[1], keep);
        }
        for word in &mut next[2..n] {
            let seq = self.hot_client(*word).seq;
            let zxid = if zxids { self.client(*word).zxid } else { 0 };
            if !(highest_is_dense(seq, keep.seq) && highest_is_dense(zxid, keep.zxid)) {
                *word = self.rename_client(*word, keep);
            }
        }
    }
}
