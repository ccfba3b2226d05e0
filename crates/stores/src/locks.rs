//! The keys that a run has used as locks. Clients rightly share other expiring keys, such as a cached value.

use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

use overtake_base::names::Data;
use overtake_base::record::Ignored;

/// The names of the keys that were acquired exclusively, if that is tracked. All generated ids in them are equal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Locks(Option<BTreeSet<String>>);

/// A server without locks hashes as if it did not have this field.
impl Hash for Locks {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.iter().flatten().for_each(|name| name.hash(state));
    }
}

fn name(key: &Data) -> String {
    Ignored::default().data(key)
}

impl Locks {
    pub fn track(&mut self) {
        self.0.get_or_insert_default();
    }

    pub fn is_tracked(&self) -> bool {
        self.0.is_some()
    }

    pub fn insert(&mut self, key: &Data) {
        self.0.iter_mut().for_each(|names| _ = names.insert(name(key)));
    }

    pub fn remove(&mut self, key: &Data) {
        self.0.iter_mut().for_each(|names| _ = names.remove(&name(key)));
    }

    pub fn contains(&self, key: &Data) -> bool {
        self.0.as_ref().is_some_and(|names| names.contains(&name(key)))
    }
}
