//! Memory access that safe Rust cannot express.
#![allow(unsafe_code, reason = "inline assembly, a prefetch, and a mapping viewed as atomics")]

use std::sync::atomic::AtomicU64;

use memmap2::{MmapMut, MmapRaw};

/// Whether uninitialised memory can be read on this architecture.
pub const CAN_READ_PADDING: bool = cfg!(any(miri, target_arch = "x86_64", target_arch = "aarch64"));

/// Copies words that may be uninitialised or concurrently written.
///
/// Reading such memory in Rust is undefined. Assembly copies whatever bytes are there, and its output is initialised.
///
/// # Safety
/// `from` is aligned and readable for `words` words, and `to` is writable for as many.
#[inline]
pub(crate) unsafe fn copy_words(from: *const u64, to: *mut u64, words: usize) {
    #[cfg(all(target_arch = "x86_64", not(miri)))]
    // SAFETY: the caller guarantees that both ranges are valid.
    unsafe {
        std::arch::asm!(
            "rep movsq",
            inout("rcx") words => _, inout("rsi") from => _, inout("rdi") to => _,
            options(nostack, preserves_flags)
        );
    }
    #[cfg(all(target_arch = "aarch64", not(miri)))]
    for at in 0..words {
        let word: u64;
        // SAFETY: the caller guarantees that both ranges are valid.
        unsafe {
            std::arch::asm!(
                "ldr {}, [{}]",
                out(reg) word, in(reg) from.add(at),
                options(nostack, preserves_flags, readonly)
            );
            to.add(at).write(word);
        }
    }
    // The fallback is sound only for initialised words that no other thread writes.
    #[cfg(any(miri, not(any(target_arch = "x86_64", target_arch = "aarch64"))))]
    // SAFETY: the caller guarantees that both ranges are valid.
    unsafe {
        to.copy_from_nonoverlapping(from, words);
    }
}

/// The first `len` bytes of a value, with its padding. Returns `None` where padding cannot be read.
pub(crate) fn bytes_of<T: ?Sized>(value: &T, len: usize) -> Option<Vec<u8>> {
    assert!(len <= size_of_val(value));
    #[cfg(all(target_arch = "x86_64", not(miri)))]
    {
        let mut bytes = vec![0; len];
        // SAFETY: both ranges hold `len` bytes. Assembly may read bytes that are uninitialised or concurrently written.
        unsafe {
            std::arch::asm!(
                "rep movsb",
                inout("rcx") len => _,
                inout("rsi") std::ptr::from_ref(value).cast::<u8>() => _,
                inout("rdi") bytes.as_mut_ptr() => _,
                options(nostack, preserves_flags)
            );
        }
        Some(bytes)
    }
    #[cfg(not(all(target_arch = "x86_64", not(miri))))]
    None
}

/// Asks the processor to load a value into its cache.
///
/// A plain read would stall the pipeline until the value arrives.
#[inline]
pub fn prefetch<T>(value: &T) {
    #[cfg(target_arch = "x86_64")]
    {
        use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
        // SAFETY: a prefetch has no observable effect and cannot fault.
        unsafe { _mm_prefetch(std::ptr::from_ref(value).cast(), _MM_HINT_T0) };
    }
    #[cfg(not(target_arch = "x86_64"))]
    let _ = value;
}

/// Zeroed atomic words in a mapping of their own.
///
/// The kernel supplies pages on first use, and huge pages where it can, which saves TLB misses on random access.
#[derive(Debug)]
pub struct AtomicWords(MmapRaw);

impl AtomicWords {
    /// Maps `len` words.
    pub fn zeroed(len: usize) -> std::io::Result<Self> {
        let mapping = MmapMut::map_anon(len * 8)?;
        #[cfg(target_os = "linux")]
        let _ = mapping.advise(memmap2::Advice::HugePage);
        Ok(Self(mapping.into()))
    }

    /// The words.
    #[inline]
    pub fn get(&self) -> &[AtomicU64] {
        // SAFETY: the mapping is page-aligned, zero-initialised and writable while `self` lives. The pointer is not
        // derived from a reference, and all access goes through these atomics.
        unsafe { std::slice::from_raw_parts(self.0.as_mut_ptr().cast(), self.0.len() / 8) }
    }
}
