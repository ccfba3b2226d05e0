//! The data that clients have changed in any step of a world's searches. It is no part of a state.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard};

use overtake_base::identified::mask_ids;
use overtake_base::record::{Ignored, Record};
use overtake_stores::server::ServerSet;
use rustc_hash::{FxHashMap, FxHashSet};

use super::World;
use crate::zookeeper::ZooKeeper;

#[derive(Debug, Default)]
pub(super) struct Changes(Mutex<Seen>);

#[derive(Debug, Default)]
struct Seen {
    groups: BTreeSet<String>,
    /// The hashes of the data before and after each change. Many steps make the same change.
    transitions: FxHashSet<[u64; 2]>,
}

impl Changes {
    fn seen(&self) -> MutexGuard<'_, Seen> {
        self.0.lock().expect("changes")
    }

    pub fn note_call(&self, before: &ServerSet, after: &ServerSet) {
        let transition = [before.data_print(), after.data_print()];
        if transition[0] == transition[1] || !self.seen().transitions.insert(transition) {
            return;
        }
        // Identified ids show that one client's token has replaced another's.
        let all = Ignored::default().identifying();
        let [before, after] = before.differences(after).0.map(|servers| servers.records(&all, 0));
        let mut surplus = FxHashMap::<&Record, isize>::default();
        before.iter().for_each(|record| *surplus.entry(record).or_default() -= 1);
        after.iter().for_each(|record| *surplus.entry(record).or_default() += 1);
        let changed = surplus.into_iter().filter(|(_, count)| *count != 0);
        self.seen().groups.extend(changed.map(|(record, _)| mask_ids(&record.group)));
    }

    pub fn note_nodes(&self, before: &ZooKeeper, after: &ZooKeeper) {
        self.seen().groups.extend(after.changed_paths(before));
    }
}

#[doc(hidden)]
impl World {
    /// Collects the [changed data](Self::changed_data) from now on.
    pub fn collect_changes(&mut self) {
        self.changes = Some(Box::default());
    }

    /// The tables, collections, keys and nodes that a client has changed in any step so far, sorted.
    pub fn changed_data(&self) -> Vec<String> {
        self.changes.iter().flat_map(|changes| changes.seen().groups.clone()).collect()
    }

    /// Whether there is any.
    pub fn has_changed_data(&self) -> bool {
        self.changes.as_ref().is_some_and(|changes| !changes.seen().groups.is_empty())
    }
}
