//! The record of a process that changed another process's expiring key.

use crate::names::{Data, OwnerId};

/// A key that expires, and that was deleted, overwritten or renewed by another process than the one that has set when.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Seized {
    /// The key.
    pub key: Data,
    /// Whose it was.
    pub from: OwnerId,
    /// Who has done it.
    pub by: OwnerId,
    /// What was done to it.
    pub how: &'static str,
}
