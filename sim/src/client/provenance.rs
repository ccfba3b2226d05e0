//! Tells the ids that a program generates from constants that only look like them.
//!
//! A search renames generated ids, and must pass constants on byte for byte. The evidence is a replay with other random
//! numbers: a constant is sent again, and a generated id is not. Every history is replayed like that before a verdict,
//! so a new id may count as generated until then. If that was wrong, the search restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

/// The seeds of a run during its imports and after them. An id may come from either.
type Seeds = [u64; 2];

/// What is known about the ids of one program, each by its hexadecimal digits.
#[derive(Debug, Default)]
pub(crate) struct Provenance(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    /// The ids that count as generated, each with the seeds of the run that has sent it.
    seeds: BTreeMap<String, Seeds>,
    /// Those that were sent again under other seeds.
    repeated: BTreeSet<String>,
    /// Those that the setup has sent or received. They need no replay to be known as constants.
    of_setup: Arc<BTreeSet<String>>,
}

impl Provenance {
    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().expect("provenance")
    }

    /// Records that a run with these seeds sends the id, and returns whether it counts as generated.
    pub fn is_generated(&self, id: &str, seeds: Seeds) -> bool {
        let mut known = self.known();
        if known.of_setup.contains(id) || known.repeated.contains(id) {
            return false;
        }
        let first = *known.seeds.entry(id.into()).or_insert(seeds);
        let is_repeated = first.into_iter().zip(seeds).all(|(first, second)| first != second);
        if is_repeated {
            known.repeated.insert(id.into());
        }
        !is_repeated
    }

    /// How many ids have counted as generated, and turned out to be constants.
    pub fn corrections(&self) -> usize {
        self.known().repeated.len()
    }

    pub fn note_in_setup(&self, id: &str) {
        Arc::make_mut(&mut self.known().of_setup).insert(id.into());
    }

    pub fn inherit_from_setup(&self, setup: &Self) {
        let ids = setup.known().of_setup.clone();
        self.known().of_setup = ids;
    }

    /// A copy that knows the same constants, and from then on learns by itself.
    pub fn detached(&self) -> Self {
        let Known { repeated, of_setup, .. } = &*self.known();
        Self(Mutex::new(Known { seeds: BTreeMap::new(), repeated: repeated.clone(), of_setup: of_setup.clone() }))
    }
}
