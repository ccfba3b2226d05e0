//! The record of a process that changed another process's expiring key.

use overtake_base::names::{Data, OwnerId};

/// A key that expires, and that was deleted, overwritten or renewed by another process than the one that has set when.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Seized {
    /// The key.
    pub key: Data,
    /// Whose it was.
    pub from: OwnerId,
    /// The client that took the key.
    pub by: OwnerId,
    /// How it took the key.
    pub how: &'static str,
}
