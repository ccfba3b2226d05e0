//! Lock-free insertion by linear probing. A slot changes once, from 0 to a fingerprint.
//!
//! Relaxed ordering suffices, because a fingerprint publishes no other data.

use std::sync::atomic::Ordering::Relaxed;

/// An atomic word, from std or from loom.
pub(super) trait Slot {
    fn read(&self) -> u64;
    /// Fills the slot if it is empty, and returns what it held before.
    fn claim(&self, fingerprint: u64) -> u64;
}

macro_rules! impl_slot {
    ($atomic:ty) => {
        impl Slot for $atomic {
            #[inline]
            fn read(&self) -> u64 {
                self.load(Relaxed)
            }

            #[inline]
            fn claim(&self, fingerprint: u64) -> u64 {
                self.compare_exchange(0, fingerprint, Relaxed, Relaxed).unwrap_or_else(|other| other)
            }
        }
    };
}

impl_slot!(std::sync::atomic::AtomicU64);

/// Returns whether the fingerprint is new. The number of slots is a power of two, and one of them is empty.
#[inline]
pub(super) fn insert(slots: &[impl Slot], mut at: usize, fingerprint: u64) -> bool {
    loop {
        let found = match slots[at].read() {
            0 => slots[at].claim(fingerprint),
            found => found,
        };
        if found == 0 || found == fingerprint {
            return found == 0;
        }
        at = (at + 1) & (slots.len() - 1);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use loom::sync::atomic::AtomicU64;

    use super::*;

    impl_slot!(AtomicU64);

    /// Two threads insert the same two fingerprints in opposite orders. Both start at the last slot and wrap around.
    fn race<S: Slot + Send + Sync + 'static>(wrap: fn(AtomicU64) -> S) {
        loom::model(move || {
            let slots = Arc::new([0; 4].map(|empty| wrap(AtomicU64::new(empty))));
            let shared = slots.clone();
            let other = loom::thread::spawn(move || [7, 9].map(|print| insert(&*shared, 3, print)));
            let [nine, seven] = [9, 7].map(|print| insert(&*slots, 3, print));
            assert_eq!(other.join().unwrap(), [!seven, !nine], "each state is new exactly once");
            assert_eq!(slots.iter().map(Slot::read).sum::<u64>(), 16, "each state is stored exactly once");
        });
    }

    #[test]
    fn concurrent_inserts_neither_lose_nor_duplicate_a_state() {
        race(|slot| slot);
    }

    #[test]
    #[should_panic = "exactly once"]
    fn a_store_in_place_of_the_compare_and_swap_is_caught() {
        struct Racy(AtomicU64);
        impl Slot for Racy {
            fn read(&self) -> u64 {
                self.0.read()
            }

            fn claim(&self, fingerprint: u64) -> u64 {
                self.0.store(fingerprint, Relaxed);
                0
            }
        }
        race(Racy);
    }
}
