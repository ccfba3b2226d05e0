//! Brings a successor into its canonical form, with `partial_order` and `symmetry_and_renumbering`.

use super::super::symmetry_and_renumbering::{AS_THEY_ARE, Masks, highest_is_dense, is_dense};
use super::{Engine, Words};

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
            self.deliver_eagerly(next, n);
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
