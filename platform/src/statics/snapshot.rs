//! Copies statics, and restores them in a forked child.
#![allow(unsafe_code, reason = "statics are read and written by address, and the child is forked")]

use std::io::{Read, Write};
use std::ops::Range;

use super::ChildFailed;
use super::symbols::CLIENT_STATICS;
use crate::sandbox::Sandbox;
use crate::{allocator, memory, panics};

/// The child has only the forking thread, so it hangs on any lock that another thread held at the fork.
const MAX_SECONDS_PER_RUN: u32 = 20;
const MAX_ATTEMPTS: usize = 3;

/// The contents of the clients' statics at one moment.
#[derive(Debug)]
pub struct Statics(Vec<Vec<u8>>);

impl Statics {
    /// Copies the statics.
    pub fn snapshot() -> Self {
        // Without symbols the snapshot includes std's pointer to the hook.
        panics::install_hook();
        Self(CLIENT_STATICS.iter().map(read).collect())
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
        let finding = (0..MAX_ATTEMPTS).find_map(|_| self.run_in_child(sandbox, &check)).ok_or(ChildFailed)?;
        Ok(Some(finding).filter(|finding| !finding.is_empty()))
    }

    fn run_in_child(&self, sandbox: &Sandbox, check: &dyn Fn(&dyn Fn()) -> Option<String>) -> Option<String> {
        let (mut reader, mut writer) = std::io::pipe().ok()?;
        let locks = sandbox.lock_for_fork();
        // SAFETY: the parent is unaffected. The child is not limited to async-signal-safe calls, so it may hang or
        // crash. Both are detected, and neither counts as a pass.
        let child = unsafe { libc::fork() };
        drop(locks);
        if child == 0 {
            allocator::set_forked();
            // SAFETY: `alarm` has no preconditions.
            let set_deadline = || _ = unsafe { libc::alarm(MAX_SECONDS_PER_RUN) };
            set_deadline();
            let restore = || {
                set_deadline();
                for (range, bytes) in CLIENT_STATICS.iter().zip(&self.0) {
                    // SAFETY: the range is writable and as long as the copy; the child has no other thread.
                    unsafe { (range.start as *mut u8).copy_from_nonoverlapping(bytes.as_ptr(), bytes.len()) };
                }
            };
            let finding = panics::catch(|| check(&restore).unwrap_or_default());
            let is_reported = finding.is_ok_and(|finding| writer.write_all(finding.as_bytes()).is_ok());
            // SAFETY: `_exit` has no preconditions. It skips the exit handlers, which belong to the parent.
            unsafe { libc::_exit((!is_reported).into()) };
        }
        drop(writer);
        let mut finding = String::new();
        let is_read = reader.read_to_string(&mut finding).is_ok();
        let mut status = 1;
        if child > 0 {
            // SAFETY: `status` is valid for writes.
            unsafe { libc::waitpid(child, &raw mut status, 0) };
        }
        (status == 0 && is_read).then_some(finding)
    }
}

fn read(range: &Range<usize>) -> Vec<u8> {
    let start = range.start & !7;
    let mut words = vec![0u64; (range.end - start).div_ceil(8)];
    // SAFETY: every word overlaps the range, so it lies in a mapped page of the executable. `copy_words` tolerates
    // padding and concurrent writes. The bytes of initialised words are initialised.
    let bytes = unsafe {
        memory::copy_words(start as *const u64, words.as_mut_ptr(), words.len());
        std::slice::from_raw_parts(words.as_ptr().cast::<u8>(), 8 * words.len())
    };
    bytes[range.start - start..][..range.len()].to_vec()
}
