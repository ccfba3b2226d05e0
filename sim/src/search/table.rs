//! The set of visited states: 64-bit fingerprints in open addressing, shared by all threads.
//!
//! A large table consists of segments. Growing reuses each old segment as soon as it is moved, so the old and the new
//! table are never in memory together, and the kernel supplies only the additional pages.

mod probing;

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use overtake_platform::Refusal;
use overtake_platform::memory::{AtomicWords, prefetch};

use super::start_thread;

/// Fingerprints of states, 8 bytes each. It grows between batches, under exclusive access.
#[derive(Debug)]
pub struct Table {
    /// All have the same number of slots, which is a power of two.
    segments: Vec<AtomicWords>,
    len: AtomicUsize,
}

/// The table grows when more than 3/4 of it is full.
const FULL: (usize, usize) = (3, 4);

/// The slots in a cache line. Probing starts at the first, so it rarely needs a second line.
const LINE: usize = 8;

/// The fingerprints that are filtered together. An index among them is a byte.
const CHUNK: usize = 256;

/// The slots of a full-size segment.
const SEGMENT: usize = 1 << 19;

fn zeroed(len: usize) -> AtomicWords {
    AtomicWords::zeroed(len).unwrap_or_else(|error| {
        Refusal::limit(format!("there is no memory for {len} states: {error}"), "lower --memory or the bounds").raise()
    })
}

/// The high half of a fingerprint selects one of `count` segments.
#[inline]
fn segment_of(fingerprint: u64, count: usize) -> usize {
    (((fingerprint >> 32) * count as u64) >> 32) as usize
}

/// The low half selects a line.
#[inline]
fn first_slot(fingerprint: u64, slots: &[AtomicU64]) -> usize {
    fingerprint as usize & (slots.len() - LINE)
}

/// Empties `old` into `new`, which begins at segment `first` of `count`. No other thread uses either.
fn move_fingerprints(old: &AtomicWords, new: &[AtomicWords], first: usize, count: usize) {
    for slot in old.get() {
        let fingerprint = slot.load(Ordering::Relaxed);
        if fingerprint == 0 {
            continue;
        }
        slot.store(0, Ordering::Relaxed);
        let slots = new[segment_of(fingerprint, count) - first].get();
        let mut at = first_slot(fingerprint, slots);
        while slots[at].load(Ordering::Relaxed) != 0 {
            at = (at + 1) & (slots.len() - 1);
        }
        slots[at].store(fingerprint, Ordering::Relaxed);
    }
}

impl Default for Table {
    fn default() -> Self {
        Self::new()
    }
}

impl Table {
    /// A table with room for a few thousand states.
    pub fn new() -> Self {
        Self { segments: vec![zeroed(1 << 13)], len: AtomicUsize::new(0) }
    }

    /// The segment of a fingerprint, and its first slot there.
    #[inline]
    fn place(&self, fingerprint: u64) -> (&[AtomicU64], usize) {
        let slots = self.segments[segment_of(fingerprint, self.segments.len())].get();
        (slots, first_slot(fingerprint, slots))
    }

    /// Prefetches a fingerprint's slot, so that a later [`insert`](Self::insert) does not wait for memory.
    #[inline]
    pub fn touch(&self, fingerprint: u64) {
        let (slots, at) = self.place(fingerprint);
        prefetch(&slots[at]);
    }

    /// Adds a non-zero fingerprint. Returns whether it is new.
    #[inline]
    pub fn insert(&self, fingerprint: u64) -> bool {
        let (slots, at) = self.place(fingerprint);
        probing::insert(slots, at, fingerprint)
    }

    /// Calls `on_new` with the index of each fingerprint that it adds, in order. They should have been
    /// [touched](Self::touch).
    #[inline]
    pub(super) fn insert_all(&self, fingerprints: &[u64], mut on_new: impl FnMut(usize)) {
        for (start, chunk) in (0..).step_by(CHUNK).zip(fingerprints.chunks(CHUNK)) {
            // Most states are known and in their first line. This loop drops them without a branch, and starts to load
            // the second line for those that will need it.
            let (mut open, mut count) = ([0; CHUNK], 0);
            for (index, &fingerprint) in (0..=u8::MAX).zip(chunk) {
                let (slots, at) = self.place(fingerprint);
                let line: [u64; LINE] = std::array::from_fn(|i| slots[at..at + LINE][i].load(Ordering::Relaxed));
                let is_known = line.iter().fold(false, |is_known, slot| is_known | (*slot == fingerprint));
                let overflows = !is_known & (line[LINE - 1] != 0);
                prefetch(&slots[(at + LINE * usize::from(overflows)) & (slots.len() - 1)]);
                open[count] = index;
                count += usize::from(!is_known);
            }
            for index in open[..count].iter().map(|index| usize::from(*index)) {
                if self.insert(chunk[index]) {
                    on_new(start + index);
                }
            }
        }
    }

    /// Adds a thread's insertions to the number of states.
    pub fn count(&self, inserted: usize) {
        self.len.fetch_add(inserted, Ordering::Relaxed);
    }

    /// Number of fingerprints that threads have counted.
    pub fn states(&self) -> usize {
        self.len.load(Ordering::Relaxed)
    }

    fn slots(&self) -> usize {
        self.segments.len() * self.segments[0].get().len()
    }

    /// The number of slots after growing. Those of a large table alternate between 2ⁿ and 1.5 × 2ⁿ.
    fn grown_slots(&self) -> usize {
        let slots = self.slots();
        if slots <= SEGMENT { 2 * slots } else { slots + (1 << slots.ilog2()) / 2 }
    }

    /// Whether `more` insertions could exceed the maximum load.
    pub fn must_grow(&self, more: usize) -> bool {
        (self.states() + more) * FULL.1 > self.slots() * FULL.0
    }

    /// Bytes held now.
    pub fn bytes(&self) -> usize {
        self.slots() * 8
    }

    /// The peak size in bytes while the table grows.
    pub fn bytes_to_grow(&self) -> usize {
        self.bytes_to_grow_on(1)
    }

    pub(super) fn bytes_to_grow_on(&self, threads: usize) -> usize {
        (self.grown_slots() + self.slots().min(3 * SEGMENT * self.threads_to_grow(threads))) * 8
    }

    /// Each thread holds up to three segments in addition, which must stay a small share of the table.
    fn threads_to_grow(&self, threads: usize) -> usize {
        threads.min(self.segments.len() / 4).max(1)
    }

    /// Enlarges the table by a third at least.
    pub fn grow(&mut self) {
        self.grow_on(1);
    }

    /// Like [`grow`](Self::grow), on several threads if the table is large.
    pub(super) fn grow_on(&mut self, threads: usize) {
        let (slots, threads) = (self.grown_slots(), self.threads_to_grow(threads));
        let (count, len) = (slots.div_ceil(SEGMENT), slots.min(SEGMENT));
        // A group of old segments covers the same fingerprints as a group of new ones, which has one segment more.
        let groups = (count - self.segments.len()).max(1);
        let (before, after) = (self.segments.len() / groups, count / groups);
        // Emptied segments go on top, so most of these mappings are never touched.
        let free = Mutex::new((0..count).map(|_| zeroed(len)).collect::<Vec<_>>());
        let old = Mutex::new((0, std::mem::take(&mut self.segments).into_iter()));
        let next_group = || {
            let (first, old) = &mut *old.lock().expect("segments");
            let group: Vec<_> = old.take(before).collect();
            (!group.is_empty()).then(|| (std::mem::replace(first, *first + after), group))
        };
        let grown = Mutex::new(BTreeMap::new());
        let move_groups = || {
            while let Some((first, old)) = next_group() {
                let new: Vec<_> = (0..after).filter_map(|_| free.lock().expect("segments").pop()).collect();
                old.iter().for_each(|segment| move_fingerprints(segment, &new, first, count));
                free.lock().expect("segments").extend(old.into_iter().filter(|segment| segment.get().len() == len));
                grown.lock().expect("segments").insert(first, new);
            }
        };
        std::thread::scope(|scope| {
            (1..threads).for_each(|_| start_thread(scope, move_groups));
            move_groups();
        });
        self.segments = grown.into_inner().expect("segments").into_values().flatten().collect();
    }
}

/// The 64-bit fingerprint of a row, with two folded multiplications for each pair of words. 0 marks an empty slot, so
/// it is mapped to 1.
#[inline]
pub fn fingerprint(row: &[u32]) -> u64 {
    #[inline]
    fn fold(a: u64, b: u64) -> u64 {
        let m = u128::from(a) * u128::from(b);
        (m as u64) ^ ((m >> 64) as u64)
    }
    let (mut a, mut b) = (0x9E37_79B9_7F4A_7C15u64, 0xD1B5_4A32_D192_ED03u64 ^ row.len() as u64);
    let mut mix = |four: [u32; 4]| {
        let word = |i: usize| u64::from(four[i]);
        let (lo, hi) = (word(0) | word(1) << 32, word(2) | word(3) << 32);
        a = fold(a ^ lo, 0xA076_1D64_78BD_642F ^ hi);
        b = fold(b ^ hi.rotate_left(32), 0xE703_7ED1_A0B4_28DB ^ lo.rotate_left(17));
    };
    let mut fours = row.chunks_exact(4);
    for four in &mut fours {
        mix([four[0], four[1], four[2], four[3]]);
    }
    let rest = fours.remainder();
    if !rest.is_empty() {
        mix(std::array::from_fn(|i| rest.get(i).copied().unwrap_or(0)));
    }
    let hash = fold(a ^ 0x8EBC_6AF0_9C88_C6E3, b ^ 0x5899_65CC_7537_4CC3) ^ a.rotate_left(23);
    if hash == 0 { 1 } else { hash }
}

/// The probability that two of `states` states share a fingerprint, so that one was skipped: n²/2⁶⁵.
pub fn collision_odds(states: usize) -> f64 {
    let n = states as f64;
    n * n / 2f64.powi(65)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_each_row_once_across_growth() {
        let mut table = Table::new();
        let mut inserted = 0;
        for round in 0..2 {
            for i in 0..1_000_000u32 {
                if table.must_grow(1) {
                    table.grow();
                }
                let new = table.insert(fingerprint(&[i, i / 7, 3]));
                assert_eq!(new, round == 0);
                table.count(usize::from(new));
                inserted += usize::from(new);
            }
        }
        assert_eq!((inserted, table.states()), (1_000_000, 1_000_000));
        assert_eq!(table.segments.len(), 3);
    }

    #[test]
    fn batches_report_each_new_row_once_across_parallel_growth() {
        let mut table = Table::new();
        for start in (0..4_000_000u32).step_by(1_000) {
            if table.must_grow(1_000) {
                table.grow_on(2);
            }
            // Each row comes twice, and then a row of an earlier batch.
            let rows = (start..start + 1_000).flat_map(|row| [row, row, row / 2]);
            let fingerprints: Vec<u64> = rows.map(|row| fingerprint(&[row])).collect();
            let mut new = Vec::new();
            table.insert_all(&fingerprints, |index| new.push(index));
            assert!(new.into_iter().eq((0..3_000).step_by(3)));
            table.count(1_000);
        }
        assert_eq!(table.segments.len(), 12);
    }

    #[test]
    fn every_bit_of_a_row_reaches_the_fingerprint() {
        let row = [3, 70_000, 9, 1, 2, 3, 4];
        for word in 0..row.len() {
            for bit in 0..32 {
                let mut other = row;
                other[word] ^= 1 << bit;
                let changed = (fingerprint(&row) ^ fingerprint(&other)).count_ones();
                assert!((8..57).contains(&changed), "word {word} bit {bit} changes {changed} bits");
            }
        }
    }
}
