//! Keeps a view beside an interned value, so that a released function can return a reference to it.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::OnceLock;

/// A value that is computed on first use. It takes no part in equality or hashing, and a clone is empty, so it must
/// only be filled in a value that no longer changes.
pub(crate) struct Cached<T>(OnceLock<Box<T>>);

impl<T> Cached<T> {
    pub(super) fn get(&self, compute: impl FnOnce() -> T) -> &T {
        self.0.get_or_init(|| Box::new(compute()))
    }
}

impl<T> Default for Cached<T> {
    fn default() -> Self {
        Self(OnceLock::new())
    }
}

impl<T> Clone for Cached<T> {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl<T> PartialEq for Cached<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T> Eq for Cached<T> {}

impl<T> Hash for Cached<T> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<T> fmt::Debug for Cached<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}
