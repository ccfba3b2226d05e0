//! The heap of a forked client. Its addresses depend only on a seed and on its own allocations.
//!
//! The system's heap is inherited in whatever state the checker has left it, and some libraries use an address as a
//! random number, as `async-select` does. Blocks have sizes that are powers of two, with one free list for each size.
//!
//! # Soundness
//!
//! The region is mapped once, and never unmapped. Fresh blocks are cut from it in ascending order under a lock, and a
//! block is on a free list only between its deallocation and its next allocation.

use std::alloc::Layout;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

const SIZE: usize = 1 << 30;
/// The smallest size, and the alignment of every block.
const GRANULE: usize = 16;
/// Larger blocks come from the allocator beneath, which returns their pages to the system.
const MAX_BLOCK: usize = 1 << 20;
const CLASSES: usize = MAX_BLOCK.ilog2() as usize + 1;

struct Heap {
    /// The offset of the first byte that was never allocated.
    top: usize,
    /// For each power of two, the address of a free block or 0. A free block begins with the address of the next.
    free: [usize; CLASSES],
}

internal_static! {
    /// The address of the region, or 0 in a process that has none.
    static BASE: AtomicUsize = AtomicUsize::new(0);
    static HEAP: Mutex<Heap> = Mutex::new(Heap { top: 0, free: [0; CLASSES] });
}

/// Serves this process's allocations from now on, if the region is available. Another seed gives other addresses.
#[cfg(all(elf, target_arch = "x86_64"))]
pub fn start(seed: u64) {
    /// Far from where the kernel puts executables, heaps and mappings.
    const ADDRESS: usize = 0x2000_0000_0000;
    const OFFSETS: u64 = 4093;
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE | libc::MAP_FIXED_NOREPLACE;
    // SAFETY: the call fails instead of replacing a mapping.
    let region = unsafe { libc::mmap(ADDRESS as *mut _, SIZE, libc::PROT_READ | libc::PROT_WRITE, flags, -1, 0) };
    if region as usize == ADDRESS {
        HEAP.lock().unwrap_or_else(PoisonError::into_inner).top = GRANULE * (seed % OFFSETS) as usize;
        BASE.store(ADDRESS, Ordering::Release);
    }
}

/// Other platforms do not fork clients.
#[cfg(not(all(elf, target_arch = "x86_64")))]
pub fn start(_seed: u64) {}

fn class(layout: Layout) -> usize {
    layout.size().max(GRANULE).next_power_of_two().ilog2() as usize
}

/// An uninitialised block, or `None` if the request is for the allocator beneath.
#[inline]
pub(super) fn allocate(layout: Layout) -> Option<*mut u8> {
    let base = BASE.load(Ordering::Acquire);
    if base == 0 || layout.size() > MAX_BLOCK { None } else { take(base, layout) }
}

fn take(base: usize, layout: Layout) -> Option<*mut u8> {
    let (class, mut heap) = (class(layout), HEAP.lock().unwrap_or_else(PoisonError::into_inner));
    let first = heap.free[class];
    if first != 0 && first.is_multiple_of(layout.align()) {
        // SAFETY: `free` has stored a word at the start of this block, and nobody else uses the block.
        heap.free[class] = unsafe { (first as *const usize).read() };
        return Some(first as *mut u8);
    }
    let block = (base + heap.top).checked_next_multiple_of(layout.align())?;
    heap.top = Some(block - base + (1 << class)).filter(|end| *end <= SIZE)?;
    Some(block as *mut u8)
}

/// Whether the block is this heap's.
#[inline]
pub(super) fn contains(block: *mut u8) -> bool {
    let base = BASE.load(Ordering::Relaxed);
    base != 0 && (block as usize).wrapping_sub(base) < SIZE
}

/// # Safety
/// The block came from [`allocate`] with this layout, and is not used again.
pub(super) unsafe fn free(block: *mut u8, layout: Layout) {
    let mut heap = HEAP.lock().unwrap_or_else(PoisonError::into_inner);
    let next = std::mem::replace(&mut heap.free[class(layout)], block as usize);
    // SAFETY: every block has at least the size and the alignment of a granule, and the caller has given this one up.
    unsafe { block.cast::<usize>().write(next) };
}
