//! A stable sort that is cheap to compile.
//!
//! The standard library's sorts are optimised again for each element type and comparison, and most lists in a state
//! are short. Here only an insertion sort is generic, and long lists share one instance of the standard sort.

use std::cmp::Ordering;

const MAX_INSERTION_LEN: usize = 20;

/// Like the slice methods `sort`, `sort_by` and `sort_by_key`.
pub trait Sort<T> {
    /// Sorts with a comparison function.
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering);

    /// Sorts by a key, which is computed for each comparison.
    fn order_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        self.order_by(|a, b| key(a).cmp(&key(b)));
    }

    /// Sorts in ascending order.
    fn order(&mut self)
    where
        T: Ord,
    {
        self.order_by(T::cmp);
    }
}

impl<T> Sort<T> for [T] {
    fn order_by(&mut self, compare: impl Fn(&T, &T) -> Ordering) {
        if self.len() > MAX_INSERTION_LEN {
            for (a, b) in sorting_swaps(self.len(), &|a, b| compare(&self[a], &self[b])) {
                self.swap(a, b);
            }
            return;
        }
        for end in 1..self.len() {
            let mut at = end;
            while at > 0 && compare(&self[at], &self[at - 1]).is_lt() {
                self.swap(at, at - 1);
                at -= 1;
            }
        }
    }
}

/// The swaps that sort a list, given a comparison of its indices.
fn sorting_swaps(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut sources: Vec<usize> = (0..len).collect();
    sources.sort_by(|a, b| compare(*a, *b));
    let mut swaps = Vec::new();
    for start in 0..len {
        // Follows one cycle of the permutation, and marks its indices as done.
        let mut at = start;
        while sources[at] != start && sources[at] != at {
            let source = std::mem::replace(&mut sources[at], at);
            swaps.push((at, source));
            at = source;
        }
        sources[at] = at;
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Rng;

    #[test]
    fn it_agrees_with_the_standard_stable_sort() {
        let mut rng = Rng::new(1);
        for len in 0..4 * MAX_INSERTION_LEN {
            let mut ours: Vec<_> = (0..len).map(|at| (rng.below(12), at)).collect();
            let mut standard = ours.clone();
            ours.order_by_key(|item| item.0);
            standard.sort_by_key(|item| item.0);
            assert_eq!(ours, standard);
        }
    }
}
