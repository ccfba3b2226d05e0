//! Iterates in order, and over two maps at once without entering the subtrees that they share.

use std::cmp::Ordering;
use std::sync::Arc;

use super::{Entry, Node, SharedMap, Stored};

enum Part<'a, K, V> {
    Tree(&'a Node<K, V>),
    Entry(&'a Arc<Entry<K, V>>),
}

/// What is left to visit, the next part last.
pub(super) struct Walk<'a, K, V>(Vec<Part<'a, K, V>>);

impl<'a, K, V> Walk<'a, K, V> {
    pub fn new(map: &'a SharedMap<K, V>) -> Self {
        Self(if let Some(node) = &map.0 { vec![Part::Tree(node)] } else { Vec::new() })
    }

    pub fn from_key(mut map: &'a SharedMap<K, V>, key: &K) -> Self
    where
        K: Ord,
    {
        let mut walk = Self(Vec::new());
        while let Some(node) = &map.0 {
            map = if node.entry.key < *key { &node.right } else { walk.postpone(node) };
        }
        walk
    }

    /// Keeps the node's entry and its right side for later, and returns its left side.
    fn postpone(&mut self, node: &'a Node<K, V>) -> &'a SharedMap<K, V> {
        self.0.extend(node.right.0.as_deref().map(Part::Tree));
        self.0.push(Part::Entry(&node.entry));
        &node.left
    }

    fn tree(&self) -> Option<&'a Node<K, V>> {
        if let Some(&Part::Tree(node)) = self.0.last() { Some(node) } else { None }
    }

    /// Replaces the next part, which is this tree, with its parts.
    fn open(&mut self, node: &'a Node<K, V>) {
        self.0.pop();
        let left = self.postpone(node);
        self.0.extend(left.0.as_deref().map(Part::Tree));
    }

    /// Skips the subtrees that come next in both, and returns the next entry of each without taking it.
    fn align(&mut self, other: &mut Self) -> [Option<&'a Arc<Entry<K, V>>>; 2] {
        loop {
            match (self.tree(), other.tree()) {
                (Some(own), Some(theirs)) if std::ptr::eq(own, theirs) => _ = (self.0.pop(), other.0.pop()),
                (Some(own), theirs) if theirs.is_none_or(|theirs| theirs.len <= own.len) => self.open(own),
                (_, Some(theirs)) => other.open(theirs),
                _ => return [self.entry(), other.entry()],
            }
        }
    }

    fn entry(&self) -> Option<&'a Arc<Entry<K, V>>> {
        if let Some(&Part::Entry(entry)) = self.0.last() { Some(entry) } else { None }
    }
}

impl<'a, K, V> Iterator for Walk<'a, K, V> {
    type Item = &'a Arc<Entry<K, V>>;

    fn next(&mut self) -> Option<Self::Item> {
        while let Some(node) = self.tree() {
            self.open(node);
        }
        self.entry().inspect(|_| _ = self.0.pop())
    }
}

/// The entries of each map that are not the same allocation in the other.
pub(super) fn unshared<'a, K: Ord, V>(
    first: &'a SharedMap<K, V>,
    second: &'a SharedMap<K, V>,
) -> [Vec<&'a Arc<Entry<K, V>>>; 2] {
    let (mut first, mut second, mut found) = (Walk::new(first), Walk::new(second), [Vec::new(), Vec::new()]);
    loop {
        let (order, is_shared) = match first.align(&mut second) {
            [None, None] => return found,
            [Some(_), None] => (Ordering::Less, false),
            [None, Some(_)] => (Ordering::Greater, false),
            [Some(a), Some(b)] => (a.key.cmp(&b.key), Arc::ptr_eq(a, b)),
        };
        found[0].extend(order.is_le().then(|| first.next()).flatten().filter(|_| !is_shared));
        found[1].extend(order.is_ge().then(|| second.next()).flatten().filter(|_| !is_shared));
    }
}

impl<K: Eq, V: Stored<K>> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (None, None) => return true,
            (Some(own), Some(theirs)) if own.len == theirs.len => {}
            _ => return false,
        }
        let (mut own, mut theirs) = (Walk::new(self), Walk::new(other));
        while let [Some(a), Some(b)] = own.align(&mut theirs) {
            let is_equal = Arc::ptr_eq(a, b) || (!V::HAS_KEY || a.key == b.key) && a.value == b.value;
            if !is_equal {
                return false;
            }
            _ = (own.next(), theirs.next());
        }
        true
    }
}

impl<K: Eq, V: Stored<K>> Eq for SharedMap<K, V> {}
