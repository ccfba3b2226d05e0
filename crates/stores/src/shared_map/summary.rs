//! What a search needs to know of a subtree, computed once for all states that share it.

use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::OnceLock;

use overtake_base::names::{Id, OwnerId, VisitIds};
use overtake_platform::environment::EPOCH;
use rustc_hash::{FxBuildHasher, FxHasher};

use super::{Entry, SharedMap};
use crate::server::in_millis;

/// A map with more bytes than this is large.
const MAX_SMALL: usize = 8 << 10;
/// The base of the polynomial that hashes a sequence of entries, whatever the shape of its tree is.
const BASE: u64 = 0x9E37_79B9_7F4A_7C15;
/// The first instant after the start of a run, in milliseconds since 1970.
const FUTURE: i64 = 1000 * (EPOCH + 1);

/// A value in a map with keys of type `K`.
pub(crate) trait Stored<K>: Clone + Eq + Hash + VisitIds {
    /// Whether the key is part of the data. Otherwise it only orders the values.
    const HAS_KEY: bool;

    /// Hashes the value without its deadline.
    fn hash_data(&self, hasher: &mut impl Hasher) {
        self.hash(hasher);
    }

    /// Whether it can change without a request.
    fn is_active(&self) -> bool {
        false
    }

    /// Adds the numbers in it.
    fn numbers(&self, numbers: &mut Vec<i64>);
}

#[derive(Clone, Copy)]
pub(crate) struct Summary {
    print: u64,
    /// A hash without deadlines.
    pub data_print: u64,
    /// [`BASE`] to the power of the number of entries.
    shift: u64,
    bytes: usize,
    /// Whether there is an id that a search may rename.
    has_ids: bool,
    pub is_active: bool,
}

/// A copy is about to change, so it starts empty.
#[derive(Default)]
pub(super) struct Cache {
    summary: OnceLock<Summary>,
    /// The first future instant that a number may stand for. Only worlds with a clock ask.
    first_instant: OnceLock<i64>,
}

impl Clone for Cache {
    fn clone(&self) -> Self {
        Self::default()
    }
}

/// A hash in which all bits depend on all bits of the value's (the finaliser of SplitMix64).
pub(crate) fn scrambled(value: impl Hash) -> u64 {
    let hash = FxBuildHasher.hash_one(value);
    let hash = (hash ^ hash >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let hash = (hash ^ hash >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
    hash ^ hash >> 31
}

/// Hashes a value, and counts its bytes.
#[derive(Clone, Default)]
struct Digest(FxHasher, usize);

impl Hasher for Digest {
    fn write(&mut self, bytes: &[u8]) {
        self.0.write(bytes);
        self.1 += bytes.len();
    }

    fn finish(&self) -> u64 {
        scrambled(self.0.finish())
    }
}

impl Summary {
    const EMPTY: Self = Self { print: 0, data_print: 0, shift: 1, bytes: 0, has_ids: false, is_active: false };

    fn followed_by(self, next: Self) -> Self {
        Self {
            print: self.print.wrapping_mul(next.shift).wrapping_add(next.print),
            data_print: self.data_print.wrapping_mul(next.shift).wrapping_add(next.data_print),
            shift: self.shift.wrapping_mul(next.shift),
            bytes: self.bytes + next.bytes,
            has_ids: self.has_ids || next.has_ids,
            is_active: self.is_active || next.is_active,
        }
    }
}

impl<K: Clone + Hash + VisitIds, V: Stored<K>> Entry<K, V> {
    fn summary(&self) -> Summary {
        *self.cache.summary.get_or_init(|| {
            let mut all = Digest::default();
            if V::HAS_KEY {
                self.key.hash(&mut all);
            }
            let (mut data, mut has_ids) = (all.clone(), false);
            self.value.hash(&mut all);
            self.value.hash_data(&mut data);
            let mut note = |id: Id<'_>| has_ids |= !matches!(id, Id::Owner(&mut OwnerId::MAX));
            self.key.clone().names(&mut note);
            self.value.clone().names(&mut note);
            let (print, data_print, is_active) = (all.finish(), data.finish(), self.value.is_active());
            Summary { print, data_print, shift: BASE, bytes: all.1, has_ids, is_active }
        })
    }

    fn first_instant(&self) -> i64 {
        *self.cache.first_instant.get_or_init(|| {
            let mut numbers = Vec::new();
            self.value.numbers(&mut numbers);
            numbers.into_iter().flat_map(in_millis).filter(|at| *at >= FUTURE).min().unwrap_or(i64::MAX)
        })
    }
}

impl<K: Clone + Ord + Hash + VisitIds, V: Stored<K>> SharedMap<K, V> {
    pub fn summary(&self) -> Summary {
        let Some(node) = &self.0 else { return Summary::EMPTY };
        let join = || node.left.summary().followed_by(node.entry.summary()).followed_by(node.right.summary());
        *node.cache.summary.get_or_init(join)
    }

    /// Whether it is worth treating the map as a whole, and reporting only what has changed in it.
    pub fn is_large(&self) -> bool {
        self.summary().bytes > MAX_SMALL
    }

    /// The size of the data that is hashed as one number.
    pub fn summarised_bytes(&self) -> usize {
        if self.is_large() { self.summary().bytes } else { 0 }
    }

    /// The entries that [can change without a request](Stored::is_active).
    pub fn active(&self) -> Vec<(&K, &V)> {
        let mut found = Vec::new();
        self.select(&|summary| summary.is_active, &mut found);
        found
    }

    fn select<'a>(&'a self, test: &dyn Fn(Summary) -> bool, found: &mut Vec<(&'a K, &'a V)>) {
        let Some(node) = self.0.as_ref().filter(|_| test(self.summary())) else { return };
        node.left.select(test, found);
        found.extend(test(node.entry.summary()).then_some((&node.entry.key, &node.entry.value)));
        node.right.select(test, found);
    }

    /// Visits the ids in copies of the entries. Returns each old key with the new entry, if anything has changed.
    pub fn renamed(&self, visit: &mut dyn FnMut(Id<'_>)) -> Vec<(K, (K, V))> {
        // Hashes break ties between counterexamples, so in a small map the holders that are no clients count too.
        let (is_small, mut found) = (!self.is_large(), Vec::new());
        self.select(&|summary| summary.has_ids || is_small && summary.is_active, &mut found);
        let rename = |(key, value): (&K, &V)| {
            let mut new = (key.clone(), value.clone());
            new.0.names(visit);
            new.1.names(visit);
            ((&new.0, &new.1) != (key, value)).then(|| (key.clone(), new))
        };
        found.into_iter().filter_map(rename).collect()
    }

    fn first_instant(&self) -> i64 {
        let Some(node) = &self.0 else { return i64::MAX };
        let join = || node.left.first_instant().min(node.entry.first_instant()).min(node.right.first_instant());
        *node.cache.first_instant.get_or_init(join)
    }

    /// Adds the numbers of the entries that may name an instant between the start of the run and `until`.
    pub fn numbers(&self, until: i64, numbers: &mut Vec<i64>) {
        let Some(node) = self.0.as_ref().filter(|_| self.first_instant() <= until) else { return };
        node.left.numbers(until, numbers);
        if node.entry.first_instant() <= until {
            node.entry.value.numbers(numbers);
        }
        node.right.numbers(until, numbers);
    }
}

impl<K: Clone + Ord + Hash + VisitIds, V: Stored<K>> VisitIds for SharedMap<K, V> {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let renamed = self.renamed(visit);
        renamed.iter().for_each(|(old, _)| _ = self.remove(old));
        renamed.into_iter().for_each(|(_, (key, value))| _ = self.insert(key, value));
    }
}

/// Hashes break ties between counterexamples, so a small map hashes like the standard collections.
impl<K: Clone + Ord + Hash + VisitIds, V: Stored<K>> Hash for SharedMap<K, V> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.len().hash(hasher);
        if self.is_empty() {
            return;
        }
        if self.is_large() {
            return self.summary().print.hash(hasher);
        }
        self.iter().for_each(|entry| if V::HAS_KEY { entry.hash(hasher) } else { entry.1.hash(hasher) });
    }
}
