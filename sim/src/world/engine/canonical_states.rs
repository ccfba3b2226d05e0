//! Applies the reductions that map a successor to its canonical form. `partial_order.rs` and
//! `../symmetry_and_renumbering.rs` implement them.

use super::super::symmetry_and_renumbering::{Masks, NO_RENUMBERING, highest_is_dense, is_dense};
use super::Engine;
use crate::world::state::{Row, State};

impl Engine<'_> {
    /// Applies the enabled reductions in order: eager delivery, renumbering and symmetry.
    #[inline(always)]
    pub(in crate::world) fn canonicalise(&mut self, next: &mut State) {
        if self.delivers_eagerly || self.reductions.symmetry || self.reductions.renumber && !self.names_follow_service {
            self.reduce(next);
        }
    }

    fn reduce(&mut self, next: &mut State) {
        if self.delivers_eagerly {
            self.deliver_eagerly(next);
        }
        if self.reductions.renumber && !self.names_follow_service {
            let service = self.hot_service(next.services()).seq;
            let mut all = service;
            for &client_id in next.clients(self.client_count) {
                all |= self.hot_client(client_id).seq;
            }
            // These sequence numbers keep a rank. With `forget_gone`, one that only clients remember loses it.
            let seq = match self.reductions.forget_gone {
                _ if self.keeps_sequence_numbers => NO_RENUMBERING,
                true => service,
                false => all,
            };
            let zxid = if self.world.setup.zxids { self.zxids(next) } else { 0 };
            // Most successors are already canonical: the numbers have no gaps, and none is to be forgotten.
            if !(is_dense(seq) && is_dense(zxid) && all & !seq == 0) {
                self.renumber(next, Masks { seq, zxid });
            }
        }
        if self.reductions.symmetry {
            self.sort_clients(next);
        }
    }

    /// The zxids that occur in the state, as bits.
    fn zxids(&mut self, next: &State) -> u64 {
        let service = self.service(next.services()).zxid;
        let clients = next.clients(self.client_count);
        clients.iter().fold(service, |all, &client_id| all | self.client(client_id).zxid)
    }

    /// Replaces each number with its rank in `keep`. A value whose numbers are all their own ranks is skipped.
    fn renumber(&mut self, next: &mut State, keep: Masks) {
        let zxids = keep.zxid != 0;
        let seq = self.hot_service(next.services()).seq;
        let zxid = if zxids { self.service(next.services()).zxid } else { 0 };
        if !(highest_is_dense(seq, keep.seq) && highest_is_dense(zxid, keep.zxid)) {
            next.set_services(self.rename_service(next.services(), keep));
        }
        for word in next.clients_mut(self.client_count) {
            let seq = self.hot_client(*word).seq;
            let zxid = if zxids { self.client(*word).zxid } else { 0 };
            if !(highest_is_dense(seq, keep.seq) && highest_is_dense(zxid, keep.zxid)) {
                *word = self.rename_client(*word, keep);
            }
        }
    }
}
