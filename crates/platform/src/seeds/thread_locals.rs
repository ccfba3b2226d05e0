//! Raw access to the executable's thread-local storage (TLS) block.
//!
//! Libraries keep seeds there and offer no way to set them: std's hash keys, and the generators behind `select!`. A
//! seed is located by its value. Its offset from the end of the block is the same on every thread.
#![allow(unsafe_code, reason = "accesses the private thread-locals of libraries")]

/// A snapshot of a thread's TLS block.
#[derive(Clone, Debug)]
pub struct ThreadLocals {
    /// The contents, as 32-bit words.
    pub words: Vec<u32>,
}

impl ThreadLocals {
    /// Copies this thread's block, or returns `None` on an unsupported platform.
    pub fn snapshot() -> Option<Self> {
        let size = size();
        if size == 0 {
            return None;
        }
        let mut words = vec![0u64; size / 8];
        // SAFETY: the range is this thread's TLS block, which is mapped. The copy is in assembly, so it may read
        // uninitialised bytes.
        unsafe { crate::memory::copy_words((Self::end() - size) as *const u64, words.as_mut_ptr(), words.len()) };
        Some(Self { words: words.into_iter().flat_map(|word| [word as u32, (word >> 32) as u32]).collect() })
    }

    /// The distance in bytes from a word to the end of the block. It is the same on every thread.
    pub fn offset(&self, word: usize) -> usize {
        4 * (self.words.len() - word)
    }

    /// Overwrites words in this thread's block, and returns their previous values.
    ///
    /// # Safety
    /// The `N` words at `offset` must belong to a variable for which the new value is valid, and which is not borrowed.
    pub unsafe fn set<const N: usize>(offset: usize, words: [u32; N]) -> [u32; N] {
        let at = (Self::end() - offset) as *mut [u32; N];
        // SAFETY: the caller guarantees that the words exist and are not borrowed.
        unsafe {
            let before = at.read_unaligned();
            at.write_unaligned(words);
            before
        }
    }

    /// The end address of this thread's block.
    #[cfg(glibc_x86_64)]
    pub(super) fn end() -> usize {
        let end: usize;
        // SAFETY: in the x86-64 TLS ABI, `fs:0` holds the thread pointer. The block lies directly below it.
        unsafe { std::arch::asm!("mov {}, fs:0", out(reg) end, options(nostack, preserves_flags, readonly)) };
        end
    }

    #[cfg(not(glibc_x86_64))]
    pub(super) fn end() -> usize {
        0
    }
}

/// The size of the executable's TLS block.
#[cfg(glibc_x86_64)]
fn size() -> usize {
    let variables = crate::elf::headers().iter().find(|header| header.p_type == libc::PT_TLS);
    variables.map_or(0, |header| (header.p_memsz as usize).next_multiple_of((header.p_align as usize).max(8)))
}

#[cfg(not(glibc_x86_64))]
fn size() -> usize {
    0
}
