//! A memo whose entries are grouped by service.
//!
//! The steps of a state all look up the same service, and one level of a search has few of all services. Entries that
//! lie together therefore need far fewer cache lines and pages than in one large table.

use crate::world::intern::prefetch;

/// The key of an unused entry.
const FREE: u32 = u32::MAX;

/// Maps the number of a service and a key other than `u32::MAX` to a small value.
#[derive(Debug, Default)]
pub(super) struct ServiceMemo<V> {
    groups: Vec<Group<V>>,
    /// The number of entries in all groups, used or not.
    capacity: usize,
}

/// A table with linear probing. It has no entries, or a power of two of which at least one is free.
#[derive(Debug, Default)]
struct Group<V> {
    entries: Box<[(u32, V)]>,
    len: usize,
}

impl<V: Copy + Default> ServiceMemo<V> {
    #[inline]
    pub fn get(&self, service: u32, key: u32) -> Option<V> {
        let group = self.groups.get(service as usize)?;
        let &(found, value) = group.entries.get(group.find(key))?;
        (found == key).then_some(value)
    }

    /// Prepares for [`prefetch`](Self::prefetch), which has to read where the service's entries are.
    #[inline]
    pub fn prefetch_group(&self, service: u32) {
        self.groups.get(service as usize).into_iter().for_each(prefetch);
    }

    /// Prepares for a [`get`](Self::get) of each key.
    #[inline]
    pub fn prefetch(&self, service: u32, keys: impl Iterator<Item = u32>) {
        if let Some(group) = self.groups.get(service as usize) {
            keys.filter_map(|key| group.entries.get(group.home(key))).for_each(prefetch);
        }
    }

    /// Adds a key that is not there yet.
    pub fn insert(&mut self, service: u32, key: u32, value: V) {
        if self.groups.len() <= service as usize {
            self.groups.resize_with(service as usize + 1, Group::default);
        }
        let group = &mut self.groups[service as usize];
        if 4 * (group.len + 1) > 3 * group.entries.len() {
            self.capacity += group.grow();
        }
        group.entries[group.find(key)] = (key, value);
        group.len += 1;
    }

    pub fn bytes(&self) -> usize {
        size_of_val(&self.groups[..]) + self.capacity * size_of::<(u32, V)>()
    }
}

impl<V: Copy + Default> Group<V> {
    /// Where probing starts.
    #[inline]
    fn home(&self, key: u32) -> usize {
        ((u64::from(key.wrapping_mul(0x9E37_79B9)) * self.entries.len() as u64) >> 32) as usize
    }

    /// The index of the key, or of the free entry where it belongs. It is out of bounds if there are no entries.
    #[inline]
    fn find(&self, key: u32) -> usize {
        let mut at = self.home(key);
        while self.entries.get(at).is_some_and(|entry| entry.0 != key && entry.0 != FREE) {
            at = (at + 1) & (self.entries.len() - 1);
        }
        at
    }

    /// Returns the number of new entries.
    fn grow(&mut self) -> usize {
        let grown = vec![(FREE, V::default()); (2 * self.entries.len()).max(4)];
        let old = std::mem::replace(&mut self.entries, grown.into());
        for &(key, value) in old.iter().filter(|entry| entry.0 != FREE) {
            self.entries[self.find(key)] = (key, value);
        }
        self.entries.len() - old.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_service_keeps_its_own_values_across_growth() {
        let mut memo = ServiceMemo::default();
        let pairs = || (0..1_000).flat_map(|key| [7, 0, 3].map(|service| (service, key << 4)));
        for (service, key) in pairs() {
            assert_eq!(memo.get(service, key), None);
            memo.insert(service, key, service + key);
        }
        assert!(pairs().all(|(service, key)| memo.get(service, key) == Some(service + key)));
        assert_eq!([memo.get(1, 0), memo.get(8, 0), memo.get(7, 1)], [None; 3]);
    }
}
