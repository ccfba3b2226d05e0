//! Copies statics, and restores them in a forked child.
#![allow(unsafe_code, reason = "statics are read and written by address")]

use std::ops::Range;

use super::symbols::CLIENT_STATICS;
use crate::fork::{self, ChildFailed};
use crate::sandbox::Sandbox;
use crate::{elf, memory, panics};

/// The contents of the clients' statics at one moment.
#[derive(Debug)]
pub struct Statics(Vec<Vec<u8>>);

impl Statics {
    /// Copies the statics.
    pub fn snapshot() -> Self {
        // Without symbols the snapshot includes std's pointer to the hook.
        panics::install_hook();
        Self(CLIENT_STATICS.all.iter().map(read).collect())
    }

    /// If a static has changed since the snapshot, runs `check` in a child process and returns its finding.
    ///
    /// `check` calls its argument before each run to restore the snapshot.
    pub fn recheck(
        &self,
        sandbox: &Sandbox,
        check: impl Fn(&dyn Fn()) -> Option<String>,
    ) -> Result<Option<String>, ChildFailed> {
        if Self::snapshot().0 == self.0 {
            return Ok(None);
        }
        let restore = || {
            fork::extend_deadline();
            // SAFETY: this closure exists only in the child of `in_child`, which is discarded.
            let write = |(range, bytes): (_, &Vec<u8>)| unsafe { write_in_child(range, bytes) };
            CLIENT_STATICS.all.iter().zip(&self.0).for_each(write);
        };
        let lock = || (sandbox.lock_for_fork(), fork::exclusive());
        let finding = fork::in_child(lock, || check(&restore).unwrap_or_default().into_bytes())?;
        Ok((!finding.is_empty()).then(|| String::from_utf8_lossy(&finding).into()))
    }
}

/// Appends the words that overlap a static.
pub(super) fn append_words(range: &Range<usize>, words: &mut Vec<u64>) {
    let (start, at) = (range.start & !7, words.len());
    words.resize(at + (range.end - start).div_ceil(8), 0);
    // SAFETY: every word overlaps the range, so it lies in a mapped page of the executable. `copy_words` tolerates
    // padding and concurrent writes.
    unsafe { memory::copy_words(start as *const u64, words[at..].as_mut_ptr(), words.len() - at) };
}

/// The bytes of a static among the words that overlap it.
pub(super) fn bytes_in(range: &Range<usize>, words: &[u64]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_ne_bytes()).skip(range.start & 7).take(range.len()).collect()
}

pub(super) fn read(range: &Range<usize>) -> Vec<u8> {
    let mut words = Vec::new();
    append_words(range, &mut words);
    bytes_in(range, &words)
}

/// Whether a copy of a static may point into the heap, which lies above the executable.
pub(super) fn may_own_memory(range: &Range<usize>, bytes: &[u8]) -> bool {
    const END_OF_USER_SPACE: usize = usize::MAX >> 16;
    let end_of_executable = elf::segments(|header| header.p_type == libc::PT_LOAD).iter().map(|it| it.end).max();
    let aligned = bytes.get(range.start.next_multiple_of(size_of::<usize>()) - range.start..).unwrap_or_default();
    let mut words = aligned.as_chunks().0.iter().copied().map(usize::from_ne_bytes);
    words.any(|word| (end_of_executable.unwrap_or(0)..END_OF_USER_SPACE).contains(&word))
}

/// Overwrites a static with an earlier copy, in a forked child that has no other thread.
///
/// # Safety
/// The memory that the copy [may own](may_own_memory) can have been freed since. Either it owns none, or the caller
/// accepts undefined behaviour in this process: it is a child of [`fork::in_child`], whose client is kept from files
/// and connections, and whose crash or hang the parent reports.
pub(super) unsafe fn write_in_child(range: &Range<usize>, bytes: &[u8]) {
    assert!(fork::is_child() && range.len() == bytes.len());
    // SAFETY: the range is writable and as long as the copy, and no other thread uses it.
    unsafe { (range.start as *mut u8).copy_from_nonoverlapping(bytes.as_ptr(), bytes.len()) };
}
