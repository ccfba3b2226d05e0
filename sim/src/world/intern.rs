//! Values as numbers, and tables keyed by numbers.

use std::hash::{BuildHasher, Hash};
use std::sync::Mutex;

use hashbrown::HashTable;
use rustc_hash::{FxBuildHasher, FxHashMap};

const SHARDS: usize = 16;

type Shards<T> = Box<[Mutex<T>; SHARDS]>;

/// Assigns an id to each distinct value. All threads share it, and reads take no lock.
#[derive(Debug)]
pub struct Interner<T> {
    items: Box<boxcar::Vec<T>>,
    /// The number of each value, and half of its hash. Growing a table thus reads no value.
    shards: Shards<HashTable<(u32, u32)>>,
}

impl<T> Default for Interner<T> {
    fn default() -> Self {
        Self { items: Box::default(), shards: Default::default() }
    }
}

impl<T: Hash + Eq> Interner<T> {
    /// Returns the id of a value, and assigns one if the value is new.
    pub fn intern(&self, value: T) -> u32 {
        self.intern_with(value, |value| value)
    }

    /// Like [`intern`](Self::intern), but keeps a clone, whose vectors have no spare capacity.
    pub(super) fn intern_compact(&self, value: T) -> u32
    where
        T: Clone,
    {
        self.intern_with(value, |value| value.clone())
    }

    #[inline]
    fn intern_with(&self, value: T, stored: impl FnOnce(T) -> T) -> u32 {
        let hash = FxBuildHasher.hash_one(&value);
        let mut shard = self.shards[(hash >> 60) as usize].lock().expect("interner");
        let half = (hash >> 28) as u32;
        let widen = |half: u32| u64::from(half) << 32 | u64::from(half);
        if let Some(&(id, _)) =
            shard.find(widen(half), |&(id, other)| other == half && self.items[id as usize] == value)
        {
            return id;
        }
        let id = self.items.push(stored(value)) as u32;
        shard.insert_unique(widen(half), (id, half), |&(_, half)| widen(half));
        id
    }

    /// Returns the value with this id.
    #[inline]
    pub fn get(&self, id: u32) -> &T {
        &self.items[id as usize]
    }

    /// The number of distinct values.
    pub fn len(&self) -> usize {
        self.items.count()
    }

    /// Whether no value has been interned.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// Hints the CPU to load a value into its cache.
#[inline]
pub fn prefetch<T>(value: &T) {
    overtake_platform::memory::prefetch(value);
}

/// A single-threaded hash map from 64-bit keys to small values. It uses open addressing, so a hit reads one or two
/// cache lines. The key `u64::MAX` is reserved.
#[derive(Debug)]
pub struct Memo<V = u32> {
    entries: Vec<(u64, V)>,
    len: usize,
}

impl<V: Copy + Default> Default for Memo<V> {
    fn default() -> Self {
        Self { entries: vec![(u64::MAX, V::default()); 1 << 8], len: 0 }
    }
}

impl<V: Copy + Default> Memo<V> {
    #[inline]
    fn place(&self, key: u64) -> usize {
        let hash = (key ^ (key >> 32)).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        (hash >> 20) as usize & (self.entries.len() - 1)
    }

    /// Returns the value for a key.
    #[inline]
    pub fn get(&self, key: u64) -> Option<V> {
        let mut at = self.place(key);
        loop {
            let (k, value) = self.entries[at];
            if k == key {
                return Some(value);
            }
            if k == u64::MAX {
                return None;
            }
            at = (at + 1) & (self.entries.len() - 1);
        }
    }

    /// Prefetches the slot of a key.
    #[inline]
    pub fn prefetch(&self, key: u64) {
        prefetch(&self.entries[self.place(key)]);
    }

    /// Inserts a value. The key must not be present.
    pub fn insert(&mut self, key: u64, value: V) {
        if (self.len + 1) * 3 > self.entries.len() * 2 {
            let grown = vec![(u64::MAX, V::default()); self.entries.len() * 2];
            let old = std::mem::replace(&mut self.entries, grown);
            for (k, v) in old.into_iter().filter(|e| e.0 != u64::MAX) {
                self.put(k, v);
            }
        }
        self.len += 1;
        self.put(key, value);
    }

    fn put(&mut self, key: u64, value: V) {
        let mut at = self.place(key);
        while self.entries[at].0 != u64::MAX {
            at = (at + 1) & (self.entries.len() - 1);
        }
        self.entries[at] = (key, value);
    }

    /// The size of the table in bytes.
    pub fn bytes(&self) -> usize {
        self.entries.len() * size_of::<(u64, V)>()
    }
}

/// The kind of a step, its service, and the step among those.
type SharedKey = (u8, u32, u32);

/// What threads have worked out, so that none works it out again: a table under a few locks, asked only where a thread's
/// own [`Memo`] has no answer.
#[derive(Debug)]
pub struct Shared<V> {
    shards: Shards<FxHashMap<SharedKey, V>>,
}

impl<V> Default for Shared<V> {
    fn default() -> Self {
        Self { shards: Default::default() }
    }
}

impl<V: Clone> Shared<V> {
    fn shard(&self, key: SharedKey) -> &Mutex<FxHashMap<SharedKey, V>> {
        &self.shards[(FxBuildHasher.hash_one(key) >> 60) as usize]
    }

    /// The value under the key.
    pub fn get(&self, key: SharedKey) -> Option<V> {
        self.shard(key).lock().expect("shared table").get(&key).cloned()
    }

    /// Puts a value under a key.
    pub fn insert(&self, key: SharedKey, value: V) {
        self.shard(key).lock().expect("shared table").insert(key, value);
    }
}
