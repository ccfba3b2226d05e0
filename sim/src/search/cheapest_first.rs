//! A search that follows each run to its end before it deviates from it, as in iterative context bounding (Musuvathi
//! and Qadeer, 2007).
//!
//! Each step has a cost. Free steps are followed depth first, and the others wait in a bucket queue (Dial, 1969). A
//! violation at the end of a long run is thus reached long before a breadth-first search would reach it, and a real
//! server executes whole runs without being restored. The path to a violation is a cheap one, and not the shortest.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::Ordering;

use rustc_hash::FxHashSet;

use super::shortest::{Kept, Paths};
use super::table::fingerprint;
use super::{Limits, Seen, Stopped, Watch};
use crate::search::space::{Space, Worker};

/// A state that is yet to be expanded.
struct Open {
    index: usize,
    depth: usize,
}

/// Visits every state once, on one thread, and returns a path to each violated property. `cost` receives a transition.
pub fn cheapest_first<S: Space>(
    space: &S,
    cost: impl Fn(&[u32], S::Step, &[u32]) -> u32,
    limits: &Limits,
) -> (Seen, Paths<S::Step>) {
    let (watch, mut worker) = (Watch::new(limits), space.worker());
    let mut kept = Kept { rows: Vec::new(), from: Vec::new(), width: space.width() };
    let (mut known, mut buckets) = (FxHashSet::default(), BTreeMap::<u32, VecDeque<Open>>::new());
    for row in worker.initial().into_iter().filter(|row| known.insert(fingerprint(row))) {
        buckets.entry(0).or_default().push_back(Open { index: kept.push(&row, None), depth: 1 });
    }
    let (mut seen, mut paths) = (Seen::default(), Vec::new());
    while let Some(mut bucket) = buckets.first_entry() {
        let spent = *bucket.key();
        let Some(Open { index, depth }) = bucket.get_mut().pop_front() else {
            bucket.remove();
            continue;
        };
        watch.counts(kept.from.len());
        if kept.bytes() + space.bytes() > limits.memory {
            watch.stop(Stopped::Memory);
        }
        if watch.check(space.error().is_some()) {
            break;
        }

        let (row, mut free) = (kept.row(index).to_vec(), Vec::new());
        let expanded = worker.expand(&row, |step, notified, next| {
            seen.transitions += 1;
            seen.notified = seen.notified.max(notified);
            if known.insert(fingerprint(next)) {
                let open = Open { index: kept.push(next, Some((index, step))), depth: depth + 1 };
                match cost(&row, step, next) {
                    0 => free.push(open),
                    cost => buckets.entry(spent + cost).or_default().push_back(open),
                }
            }
        });
        free.into_iter().rev().for_each(|open| buckets.entry(spent).or_default().push_front(open));

        let is_new = |id: &usize| (expanded.violated & !seen.violated) >> id & 1 == 1;
        paths.extend((0..space.properties()).filter(is_new).map(|id| (id, kept.path(index))));
        seen.violated |= expanded.violated;
        seen.reached |= expanded.reached;
        seen.depth = seen.depth.max(depth);
        limits.progress.states.store(kept.from.len(), Ordering::Relaxed);
        limits.progress.depth.store(seen.depth, Ordering::Relaxed);
        if seen.violated != 0 && !limits.every_property {
            watch.stop(Stopped::Violation);
        }
    }
    // The last expansion may have met an error or exhausted the budget.
    if space.error().is_some() {
        watch.stop(Stopped::Error);
    }
    (seen.states, seen.bytes) = (kept.from.len(), kept.bytes());
    (seen.stopped, seen.time) = (watch.stopped(), watch.start.elapsed());
    (seen, paths)
}
