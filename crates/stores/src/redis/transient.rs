//! Bookkeeping that is not part of a server's state.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

use super::writes::Key;
use super::{DATABASES, Redis};
use crate::unsupported::Unsupported;
use overtake_base::footprints::Writes;
use overtake_base::names::Data;

/// Ignored when servers are compared or hashed.
#[derive(Clone, Debug, Default)]
pub(super) struct Transient {
    /// See [`Redis::unsupported`].
    pub unsupported: Option<Unsupported>,
    /// Whether a world's shared clock sets the time. That is the same in all of its states.
    pub follows_clock: bool,
    /// Keys by deadline, built when the clock first moves. An entry is stale if its key was renewed or removed since.
    pub deadlines: Option<BTreeSet<(i64, Data)>>,
    /// The keys written in each database while [tracking](Redis::track_writes) is on.
    pub writes: Option<Box<Writes<Key>>>,
    /// The keys that the current command has created, if locks are tracked.
    pub created: Vec<Key>,
}

impl PartialEq for Transient {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Transient {}

impl Hash for Transient {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Redis {
    /// Must be called whenever a key gets a deadline.
    pub(super) fn index_deadline(&mut self, key: &Data, deadline: i64) {
        if let Some(deadlines) = &mut self.transient.deadlines {
            deadlines.insert((deadline, key.clone()));
        }
    }

    /// Expires the keys whose deadline has passed, without visiting the others.
    pub(super) fn expire_due_keys(&mut self) {
        let mut deadlines = self.transient.deadlines.take().unwrap_or_else(|| {
            self.active_items().filter_map(|(_, key, item)| Some((item.deadline?, key.clone()))).collect()
        });
        while deadlines.first().is_some_and(|(deadline, _)| *deadline <= self.now) {
            let (deadline, key) = deadlines.pop_first().expect("the index is not empty");
            // The index omits the database, which SWAPDB can change.
            for db in 0..DATABASES {
                if self.databases[db].get(&key).is_some_and(|item| item.deadline == Some(deadline)) {
                    self.expire(db, &key);
                }
            }
        }
        self.transient.deadlines = Some(deadlines);
    }
}
