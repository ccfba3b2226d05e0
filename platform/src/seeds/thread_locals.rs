//! The variables of this thread that belong to the program file, as words.
//!
//! Libraries keep state there that decides what they do next and cannot be set: std the keys of the next hash map, tokio with which branch a
//! `select!` begins. Where such a variable lies is found out by what it holds; from the end of a thread's variables it is as far away in each thread.
#![allow(unsafe_code, reason = "nobody tells where libraries keep such state")]

/// The variables of a thread at a moment.
#[derive(Clone, Debug)]
pub struct ThreadLocals {
    /// All of them, in words of four bytes.
    pub words: Vec<u32>,
}

impl ThreadLocals {
    /// Those of this thread; `None` where it is not known how to find them.
    pub fn snapshot() -> Option<Self> {
        let size = size();
        if size == 0 {
            return None;
        }
        let mut words = vec![0u64; size / 8];
        // SAFETY: these are variables of this thread, all of whose bytes exist. The assembler's copy does not mind what was never written.
        unsafe { crate::memory::copy_words((Self::end() - size) as *const u64, words.as_mut_ptr(), words.len()) };
        Some(Self { words: words.into_iter().flat_map(|word| [word as u32, (word >> 32) as u32]).collect() })
    }

    /// How far a word is from the end, in bytes: the same in each thread.
    pub fn offset(&self, word: usize) -> usize {
        4 * (self.words.len() - word)
    }

    /// Sets words of this thread's, and answers what they were.
    ///
    /// # Safety
    /// At that offset lie so many words of a variable that may hold these, and nobody holds a reference to it.
    pub unsafe fn set<const N: usize>(offset: usize, words: [u32; N]) -> [u32; N] {
        let at = (Self::end() - offset) as *mut [u32; N];
        // SAFETY: the caller knows that they are there.
        unsafe {
            let before = at.read_unaligned();
            at.write_unaligned(words);
            before
        }
    }

    /// Where the variables of this thread end.
    #[cfg(glibc_x86_64)]
    pub(super) fn end() -> usize {
        let end: usize;
        // SAFETY: on this platform the first word that `fs` points to is its own address, and variables lie below.
        unsafe { std::arch::asm!("mov {}, fs:0", out(reg) end, options(nostack, preserves_flags, readonly)) };
        end
    }

    #[cfg(not(glibc_x86_64))]
    pub(super) fn end() -> usize {
        0
    }
}

/// How long the variables of the program file are.
#[cfg(glibc_x86_64)]
fn size() -> usize {
    let variables = crate::elf::headers().iter().find(|header| header.p_type == libc::PT_TLS);
    variables.map_or(0, |header| (header.p_memsz as usize).next_multiple_of((header.p_align as usize).max(8)))
}

#[cfg(not(glibc_x86_64))]
fn size() -> usize {
    0
}
