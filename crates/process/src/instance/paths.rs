//! The paths that one run of a client has looked up, created and removed.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::sync::Arc;

use super::provenance;
use crate::wire::Access;

/// An absolute path.
pub type Path = Vec<u8>;

/// What the run knows of one path.
#[derive(Clone, Copy)]
pub struct Record {
    first: Access,
    /// Whether it exists, as far as the run's own calls say.
    pub exists: bool,
    /// The run has created it with a call that fails if it exists.
    pub is_exclusive: bool,
    /// The run has opened or changed it, or has tried to change it.
    pub is_used: bool,
    /// It has succeeded in that.
    pub is_opened: bool,
    /// The run's last creation or removal still has an effect.
    is_changed: bool,
    /// The number of the run's last access to it.
    pub last: u64,
    /// The turn of its first access.
    first_turn: u64,
    /// In that turn, the run has removed it and has then created it exclusively.
    is_remade: bool,
}

impl Record {
    /// Whether the run has changed its existence, and could have acted on what it found.
    pub fn is_taken(&self) -> bool {
        self.is_changed && self.first != Access::Created
    }

    /// Whether the run has failed to create it exclusively, and has at once removed it to try again. `unhindered` is
    /// the record of a run that has not found it.
    pub fn is_broken(&self, unhindered: &Self) -> bool {
        self.first == Access::NotClaimed && self.is_remade && !unhindered.is_remade
    }

    /// Whether the run has changed its existence without looking first.
    pub fn is_signalled(&self) -> bool {
        self.is_changed && matches!(self.first, Access::Created | Access::Removed)
    }
}

#[derive(Clone, Default)]
pub struct Paths {
    /// A runtime looks at thousands of paths while it starts, so copies share them.
    records: Arc<BTreeMap<Path, Record>>,
    accesses: u64,
    turns: u64,
    /// The paths of the last turn, and whether each was held before it.
    recent: BTreeMap<Path, bool>,
    /// The paths that were released in earlier turns.
    released: BTreeSet<Path>,
    changed: BTreeSet<Path>,
}

impl Paths {
    pub(super) fn begin_turn(&mut self) {
        self.released = self.released().cloned().collect();
        self.turns += 1;
        self.recent.clear();
    }

    /// Notes a frame of the library.
    pub(super) fn note(&mut self, access: u64, path: Path) {
        use Access::{Claimed, Created, Found, Missed, NotClaimed, NotRemoved, Removed, Used};
        let all = [Found, Missed, Used, Created, Claimed, NotClaimed, Removed, NotRemoved];
        let Some(access) = all.into_iter().find(|known| *known as u64 == access) else { return };
        self.accesses += 1;
        let (exists, last) = (matches!(access, Found | Used | Created | Claimed | NotClaimed), self.accesses);
        let new = Record {
            first: access,
            exists,
            is_exclusive: false,
            is_used: false,
            is_opened: false,
            is_changed: false,
            last,
            first_turn: self.turns,
            is_remade: false,
        };
        let record = Arc::make_mut(&mut self.records).entry(path.clone()).or_insert(new);
        let was_held = record.is_taken() && record.exists;
        record.is_remade |= access == Claimed && record.is_opened && record.first_turn == self.turns;
        if matches!(access, Created | Claimed | Removed) {
            // The opposite change undoes an earlier one.
            record.is_changed = !record.is_changed || record.exists == exists;
            (record.exists, record.is_exclusive) = (exists, access == Claimed);
            _ = if record.is_changed { self.changed.insert(path.clone()) } else { self.changed.remove(&path) };
        } else if !record.is_changed {
            record.exists = exists;
        }
        record.is_used |= !matches!(access, Found | Missed);
        record.is_opened |= matches!(access, Used | Created | Claimed | Removed);
        record.last = last;
        self.recent.entry(path).or_insert(was_held);
    }

    pub fn get(&self, path: &[u8]) -> Option<&Record> {
        self.records.get(path)
    }

    /// The paths of the last turn.
    pub fn recent(&self) -> impl Iterator<Item = (&Path, &Record)> {
        self.recent.keys().map(|path| (path, &self.records[path]))
    }

    /// The paths that are [taken](Record::is_taken) now.
    pub fn taken(&self) -> impl Iterator<Item = (&Path, &Record)> {
        self.changed.iter().map(|path| (path, &self.records[path])).filter(|(_, record)| record.is_taken())
    }

    /// The paths that were taken and existed at the end of one turn, and that a later one has removed.
    pub fn released(&self) -> impl Iterator<Item = &Path> {
        let now = self.recent.iter().filter(|(path, was_held)| **was_held && !self.records[*path].exists);
        now.map(|(path, _)| path).chain(&self.released)
    }

    pub fn has_taken_any(&self) -> bool {
        self.taken().next().is_some() || self.released().next().is_some()
    }

    /// [Removes](remove) those of the paths that the run has created which pass the test, and what it has created in
    /// them.
    pub fn undo(&self, test: impl Fn(&Path, &Record) -> bool) {
        let created = || self.changed.iter().filter(|path| self.records[*path].exists);
        let roots: Vec<_> = created().filter(|path| test(path, &self.records[*path])).map(|it| as_path(it)).collect();
        created()
            .rev()
            .filter(|path| roots.iter().any(|root| as_path(path).starts_with(root)))
            .for_each(|it| remove(it));
    }
}

pub fn as_path(path: &[u8]) -> &std::path::Path {
    OsStr::from_bytes(path).as_ref()
}

/// Removes a file or an empty directory, unless it may have anything of the user's.
pub fn remove(path: &[u8]) {
    provenance::remove(as_path(path));
}

pub fn exists(path: &[u8]) -> bool {
    as_path(path).symlink_metadata().is_ok()
}
