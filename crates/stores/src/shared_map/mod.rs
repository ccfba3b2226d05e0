//! A persistent ordered map, so that the states of a search share the data that they have in common.
//!
//! It is a treap whose priorities are hashes of the keys. A clone copies one pointer, and a change copies one path.
//! Each subtree caches a summary, so hashing, comparing and renaming ids skip what has not changed.

mod summary;
#[cfg(test)]
mod tests;
mod walk;

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::hash::Hash;
use std::sync::Arc;

use self::summary::Cache;
pub(crate) use self::summary::{Stored, scrambled};
use self::walk::Walk;

pub(crate) struct SharedMap<K, V>(Option<Arc<Node<K, V>>>);

#[derive(Clone)]
struct Node<K, V> {
    left: SharedMap<K, V>,
    entry: Arc<Entry<K, V>>,
    right: SharedMap<K, V>,
    priority: u32,
    len: u32,
    cache: Cache,
}

#[derive(Clone)]
pub(crate) struct Entry<K, V> {
    pub key: K,
    pub value: V,
    cache: Cache,
}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self(None)
    }
}

impl<K, V> Clone for SharedMap<K, V> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K, V> SharedMap<K, V> {
    pub fn len(&self) -> usize {
        self.0.as_ref().map_or(0, |node| node.len as usize)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        Walk::new(self).map(|entry| (&entry.key, &entry.value))
    }

    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    pub fn last_key(&self) -> Option<&K> {
        let last = std::iter::successors(self.0.as_deref(), |node| node.right.0.as_deref()).last()?;
        Some(&last.entry.key)
    }
}

impl<K: Clone + Ord + Hash, V: Clone> SharedMap<K, V> {
    fn entry<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&Arc<Entry<K, V>>>
    where
        K: Borrow<Q>,
    {
        let node = self.0.as_ref()?;
        match key.cmp(node.entry.key.borrow()) {
            Ordering::Less => node.left.entry(key),
            Ordering::Equal => Some(&node.entry),
            Ordering::Greater => node.right.entry(key),
        }
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.entry(key).map(|entry| &entry.value)
    }

    pub fn contains_key(&self, key: &K) -> bool {
        self.entry(key).is_some()
    }

    /// The entries from this key on.
    pub fn iter_from<'a>(&'a self, key: &K) -> impl Iterator<Item = (&'a K, &'a V)> + use<'a, K, V> {
        Walk::from_key(self, key).map(|entry| (&entry.key, &entry.value))
    }

    /// The entry counts as [different](Self::differences) from then on, even if its value stays the same.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.entry(key)?;
        let entry = Arc::make_mut(self.entry_mut(key));
        entry.cache = Cache::default();
        Some(&mut entry.value)
    }

    /// Returns the entry that it replaces.
    pub fn insert(&mut self, key: K, value: V) -> Option<Arc<Entry<K, V>>> {
        self.insert_entry(Arc::new(Entry { key, value, cache: Cache::default() }))
    }

    pub fn remove(&mut self, key: &K) -> Option<Arc<Entry<K, V>>> {
        self.contains_key(key).then(|| self.remove_present(key))
    }

    /// The entries of each map that the other does not share, because either has written them since they were one.
    pub fn differences(&self, other: &Self) -> [Self; 2] {
        let mut differences = [Self::default(), Self::default()];
        for (own, entries) in differences.iter_mut().zip(walk::unshared(self, other)) {
            entries.into_iter().for_each(|entry| _ = own.insert_entry(entry.clone()));
        }
        differences
    }

    fn insert_entry(&mut self, entry: Arc<Entry<K, V>>) -> Option<Arc<Entry<K, V>>> {
        if self.contains_key(&entry.key) {
            let place = self.entry_mut(&entry.key);
            return Some(std::mem::replace(place, entry));
        }
        self.insert_new(scrambled(&entry.key) as u32, entry);
        None
    }

    fn root_mut(&mut self) -> &mut Node<K, V> {
        let node = Arc::make_mut(self.0.as_mut().expect("the map is not empty"));
        node.cache = Cache::default();
        node
    }

    fn entry_mut(&mut self, key: &K) -> &mut Arc<Entry<K, V>> {
        let node = self.root_mut();
        match key.cmp(&node.entry.key) {
            Ordering::Less => node.left.entry_mut(key),
            Ordering::Equal => &mut node.entry,
            Ordering::Greater => node.right.entry_mut(key),
        }
    }

    fn insert_new(&mut self, priority: u32, entry: Arc<Entry<K, V>>) {
        if self.0.as_ref().is_some_and(|root| root.priority > priority) {
            let root = self.root_mut();
            root.len += 1;
            let side = if entry.key < root.entry.key { &mut root.left } else { &mut root.right };
            return side.insert_new(priority, entry);
        }
        let (left, right) = std::mem::take(self).split(&entry.key);
        *self = Self::of(left, (priority, entry), right);
    }

    fn remove_present(&mut self, key: &K) -> Arc<Entry<K, V>> {
        let root = self.root_mut();
        root.len -= 1;
        match key.cmp(&root.entry.key) {
            Ordering::Less => root.left.remove_present(key),
            Ordering::Greater => root.right.remove_present(key),
            Ordering::Equal => {
                let (entry, left, right) = (root.entry.clone(), root.left.0.take(), root.right.0.take());
                *self = Self(left).followed_by(Self(right));
                entry
            }
        }
    }

    fn of(left: Self, (priority, entry): (u32, Arc<Entry<K, V>>), right: Self) -> Self {
        let len = (left.len() + 1 + right.len()) as u32;
        Self(Some(Arc::new(Node { left, entry, right, priority, len, cache: Cache::default() })))
    }

    /// The entries before a key that the map does not have, and those after it.
    fn split(self, key: &K) -> (Self, Self) {
        let Some(Node { left, entry, right, priority, .. }) = self.0.map(Arc::unwrap_or_clone) else {
            return Default::default();
        };
        if entry.key < *key {
            let (middle, after) = right.split(key);
            (Self::of(left, (priority, entry), middle), after)
        } else {
            let (before, middle) = left.split(key);
            (before, Self::of(middle, (priority, entry), right))
        }
    }

    fn followed_by(self, after: Self) -> Self {
        match (self.0, after.0) {
            (only, None) | (None, only) => Self(only),
            (Some(first), Some(second)) if first.priority > second.priority => {
                let Node { left, entry, right, priority, .. } = Arc::unwrap_or_clone(first);
                Self::of(left, (priority, entry), right.followed_by(Self(Some(second))))
            }
            (first, Some(second)) => {
                let Node { left, entry, right, priority, .. } = Arc::unwrap_or_clone(second);
                Self::of(Self(first).followed_by(left), (priority, entry), right)
            }
        }
    }
}

impl<K: Clone + Ord + Hash, V: Clone> FromIterator<(K, V)> for SharedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::default();
        entries.into_iter().for_each(|(key, value)| _ = map.insert(key, value));
        map
    }
}
