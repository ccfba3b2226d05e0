//! Counts states in a way that does not depend on the run, the compiler, the engine or how client states are
//! identified.
//!
//! A search may distinguish states that differ only in dead data in a client's memory. This module counts the classes
//! of the coarsest bisimulation, whose number is the same for every such representation.

use overtake_base::sort::Sort;
use rustc_hash::{FxHashMap, FxHashSet, FxHasher};

use std::hash::{Hash, Hasher};

use super::table::fingerprint;
use crate::search::space::{Space, Worker};

/// The size of a space up to bisimilarity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Behaviours {
    /// The number of classes of bisimilar states.
    pub states: usize,
    /// The number of pairs of classes that a step connects.
    pub transitions: usize,
    /// The distance from the initial state to the farthest class.
    pub depth: usize,
}

pub(super) fn hash(value: impl Hash) -> u64 {
    let mut hasher = FxHasher::default();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Refines a partition to a bisimulation. `classes` has a hash for each state, and `steps` lists a state's transitions
/// as pairs of a label and the target's class.
pub(super) fn refine(mut classes: Vec<u64>, mut steps: impl FnMut(usize, &[u64], &mut Vec<(u64, u64)>)) -> Vec<u64> {
    let count = |classes: &[u64]| classes.iter().collect::<FxHashSet<_>>().len();
    let (mut before, mut next) = (0, Vec::new());
    while count(&classes) > before {
        before = count(&classes);
        let refined = (0..classes.len()).map(|state| {
            next.clear();
            steps(state, &classes, &mut next);
            next.order();
            next.dedup();
            hash((classes[state], &next))
        });
        classes = refined.collect();
    }
    classes
}

/// Measures the space up to bisimilarity. Returns `None` if it has more than `most` states, or an error.
pub fn behaviours<S: Space>(space: &S, most: usize) -> Option<Behaviours> {
    let mut worker = space.worker();
    let (mut numbers, mut rows) = (FxHashMap::default(), Vec::new());
    // For each state: the hash of its visible part, its distance from the start, and its successors.
    let (mut classes, mut levels, mut steps): (Vec<u64>, Vec<usize>, Vec<Vec<usize>>) = Default::default();
    for row in worker.initial() {
        numbers.insert(fingerprint(&row), rows.len());
        levels.push(0);
        rows.push(row);
    }
    let mut at = 0;
    while at < rows.len() {
        let row = std::mem::take(&mut rows[at]);
        classes.push(worker.outline(&row));
        let mut next = Vec::new();
        worker.expand(&row, |_, _, to| {
            next.push(*numbers.entry(fingerprint(to)).or_insert_with(|| {
                levels.push(levels[at] + 1);
                rows.push(to.to_vec());
                rows.len() - 1
            }));
        });
        steps.push(next);
        at += 1;
        if rows.len() > most || space.error().is_some() {
            return None;
        }
    }
    let classes = refine(classes, |state, classes, next| next.extend(steps[state].iter().map(|&to| (0, classes[to]))));
    let pairs = steps.iter().enumerate().flat_map(|(from, next)| next.iter().map(move |&to| (from, to)));
    let pairs: FxHashSet<_> = pairs.map(|(from, to)| (classes[from], classes[to])).collect();
    // States are numbered in the order of their distance.
    let mut met = FxHashSet::default();
    let depth = classes.iter().zip(&levels).filter(|(class, _)| met.insert(**class)).map(|(_, level)| *level).max();
    Some(Behaviours { states: met.len(), transitions: pairs.len(), depth: depth.unwrap_or(0) })
}
