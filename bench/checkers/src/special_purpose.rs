//! A breadth-first search for the packed model alone. It keeps no traces, and shows what the hardware can do.

use crate::Counts;
use crate::packed::{Lock, State};
use crate::prefetch::prefetch;

/// The number of states whose successors are looked up together.
const BATCH: usize = 48;

/// A set of fingerprints with linear probing. An empty slot holds 0.
struct Visited {
    slots: Vec<u64>,
    len: usize,
}

impl Visited {
    fn home(&self, fingerprint: u64) -> usize {
        (fingerprint >> 7) as usize & (self.slots.len() - 1)
    }

    #[inline(always)]
    fn insert(&mut self, fingerprint: u64) -> bool {
        let mut at = self.home(fingerprint);
        while self.slots[at] != 0 {
            if self.slots[at] == fingerprint {
                return false;
            }
            at = (at + 1) & (self.slots.len() - 1);
        }
        self.slots[at] = fingerprint;
        self.len += 1;
        true
    }

    fn grow_if_full(&mut self) {
        if self.len * 10 > self.slots.len() * 7 {
            let old = std::mem::replace(self, Self { slots: vec![0; self.slots.len() * 2], len: 0 });
            for fingerprint in old.slots.into_iter().filter(|slot| *slot != 0) {
                self.insert(fingerprint);
            }
        }
    }
}

#[inline(always)]
fn fingerprint(state: State) -> u64 {
    let fold = |a: u64, b: u64| {
        let product = u128::from(a) * u128::from(b);
        product as u64 ^ (product >> 64) as u64
    };
    let (low, high) = (state.clients, u64::from(state.queue));
    let mixed = fold(low ^ 0x9E37_79B9_7F4A_7C15, high ^ 0xD1B5_4A32_D192_ED03);
    let sum = high.wrapping_add(low.wrapping_mul(0xE703_7ED1_A0B4_28DB));
    fold(mixed ^ low.rotate_left(29) ^ 0xA076_1D64_78BD_642F, sum ^ 0x8EBC_6AF0_9C88_C6E3).max(1)
}

/// Visits every state. If `BATCHED`, the slots of many successors are prefetched before the first is looked up.
pub fn search<const BATCHED: bool>(lock: Lock) -> Counts {
    let mut visited = Visited { slots: vec![0; 1 << 20], len: 0 };
    let (mut level, mut next, mut successors) = (vec![State::default()], Vec::new(), Vec::new());
    visited.insert(fingerprint(level[0]));
    let mut transitions = 0;
    while !level.is_empty() {
        for batch in level.chunks(if BATCHED { BATCH } else { 1 }) {
            for &state in batch {
                assert!(lock.has_one_holder_at_most(state), "two clients hold the lock");
                lock.successors(state, |successor| {
                    let fingerprint = fingerprint(successor);
                    if BATCHED {
                        prefetch(&visited.slots[visited.home(fingerprint)]);
                    }
                    successors.push((fingerprint, successor));
                });
            }
            transitions += successors.len();
            next.extend(successors.drain(..).filter(|(print, _)| visited.insert(*print)).map(|(_, state)| state));
            visited.grow_if_full();
        }
        level.clear();
        std::mem::swap(&mut level, &mut next);
    }
    Counts { states: visited.len, transitions }
}
