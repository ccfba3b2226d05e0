//! Knows which files the clients have made. The checker removes or changes no other.
//!
//! A name says nothing about that, because a client may rename or link a user's file, and anybody may replace one. A
//! file is therefore known by its inode and its birth time. Runs pass files on to each other, so this covers all runs.

use std::collections::BTreeSet;
use std::fs::{self, File, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::wire::Usage;

/// The inode, and the birth time in nanoseconds if the file system has one. Inodes are reused at once.
type Identity = [u64; 2];

struct Files {
    made: BTreeSet<Identity>,
    /// Other files that a client has read, and that one has removed or overwritten.
    read: BTreeSet<Identity>,
    destroyed: BTreeSet<Identity>,
}

fn files() -> MutexGuard<'static, Files> {
    overtake_platform::internal_static! {
        static FILES: Mutex<Files> =
            Mutex::new(Files { made: BTreeSet::new(), read: BTreeSet::new(), destroyed: BTreeSet::new() });
    }
    FILES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Notes a frame of a client's library.
pub(super) fn note(usage: u64, file: Identity) {
    let Files { made, read, destroyed } = &mut *files();
    if usage == Usage::Made as u64 {
        made.insert(file);
    } else if usage == Usage::Read as u64 && !made.contains(&file) {
        read.insert(file);
    } else if usage == Usage::Destroyed as u64 && !made.contains(&file) {
        destroyed.insert(file);
    }
}

fn is_made(file: &Metadata) -> bool {
    let birth = file.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
    files().made.contains(&[file.ino(), birth.as_nanos() as u64])
}

/// Whether a client has read and destroyed a user's file, as a move between file systems does. Any file with contents
/// may then be the only copy.
fn may_have_moved_contents() -> bool {
    let files = files();
    !files.destroyed.is_disjoint(&files.read)
}

/// Removes a file or an empty directory, if a client has made it and nothing can be lost with it.
pub fn remove(path: &Path) {
    let Some(file) = path.symlink_metadata().ok().filter(is_made) else { return };
    if file.is_dir() {
        let _ = fs::remove_dir(path);
    } else if !(file.is_file() && file.len() > 0 && may_have_moved_contents()) {
        let _ = fs::remove_file(path);
    }
}

/// Gives a client's file or directory another time of modification until it is dropped.
pub struct Redated(File, SystemTime);

impl Redated {
    /// The time is in milliseconds since 1970.
    pub fn new(path: &Path, time: u64) -> Option<Self> {
        path.symlink_metadata().ok().filter(|it| is_made(it) && (it.is_file() || it.is_dir()))?;
        let file = File::open(path).ok()?;
        let before = file.metadata().ok().filter(is_made)?.modified().ok()?;
        file.set_modified(UNIX_EPOCH + Duration::from_millis(time)).ok()?;
        Some(Self(file, before))
    }
}

impl Drop for Redated {
    fn drop(&mut self) {
        let _ = self.0.set_modified(self.1);
    }
}
