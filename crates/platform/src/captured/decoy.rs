//! Tells whether a client writes an `Arc` through a word of its closure.
//!
//! Padding can hold a stale pointer to an `Arc` that something else writes. In a forked child, the word is pointed at
//! a copy of the `Arc` that nothing else can reach, so only a client that follows the word changes the copy.
#![allow(unsafe_code, reason = "a forked child rewrites a pointer in a closure of unknown layout")]

use std::hint::black_box;

use super::{ARC_HEADER, Captured, read, words};
use crate::fork;

/// The copy keeps the low bits of the address, which may be a field in front of the padding.
const PAGE: usize = 4096;

impl Captured {
    /// Whether `repeat` changes a copy of the directly held `Arc` at index `at`, whose contents start with `before`.
    /// A crash or a hang counts as a change.
    pub(super) fn is_written_through_closure(&self, at: usize, before: &[u8], repeat: &dyn Fn()) -> bool {
        let experiment = || {
            let contents = self.redirect(self.places[at].0 - ARC_HEADER, before)?;
            repeat();
            Some(read(contents)? != before)
        };
        !fork::in_child(fork::exclusive, || vec![experiment().unwrap_or(true).into()]).is_ok_and(|it| it == [0])
    }

    /// Points the closure at a copy of `arc`. Returns the place of `before` in the copy.
    fn redirect(&self, arc: u64, before: &[u8]) -> Option<(u64, usize)> {
        assert!(fork::is_child());
        let size = *words((arc - 8, 8)).first()? as usize & !7;
        let mut block = read((arc, size.checked_sub(8)?))?;
        block.get_mut(ARC_HEADER as usize..)?.get_mut(..before.len())?.copy_from_slice(before);

        let memory = vec![0; block.len() + PAGE].leak();
        let offset = (arc as usize).wrapping_sub(memory.as_ptr() as usize) % PAGE;
        memory[offset..][..block.len()].copy_from_slice(&block);
        let copy = black_box(memory[offset..].as_mut_ptr()) as u64;

        for (index, _) in words(self.places[0]).into_iter().enumerate().filter(|(_, word)| *word == arc) {
            // SAFETY: the word is inside the closure, which is on the heap, and this child has no other thread. If it
            // is an `Arc`, the copy may own freed memory. The child is discarded, and its parent reports a crash.
            unsafe { (self.places[0].0 as *mut u64).add(index).write_volatile(copy) };
        }
        Some((copy + ARC_HEADER, before.len()))
    }
}
