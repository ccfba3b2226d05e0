//! An allocator that is independent of `malloc`, which may be in the middle of the system call being handled.

use std::alloc::{GlobalAlloc, Layout};
use std::ptr::with_exposed_provenance_mut;

use super::{Global, gate};
use crate::abi::nr;

const PAGE: usize = 4096;
/// The smallest mapping, which is split into blocks of one size.
const CHUNK: usize = 2 * PAGE;

/// For each power of two, the first free block of that size. Each free block starts with the address of the next.
static FREE: Global<[usize; 64]> = Global::new([0; 64]);

struct Heap;

#[global_allocator]
static HEAP: Heap = Heap;

fn class(layout: Layout) -> usize {
    layout.size().max(layout.align()).max(16).next_power_of_two().ilog2() as usize
}

/// # Safety
/// The block is mapped, unused, and of the size of this list.
unsafe fn release(free: &mut usize, block: usize) {
    // SAFETY: every block has room for a word, and is aligned to one.
    unsafe { with_exposed_provenance_mut::<usize>(block).write(*free) };
    *free = block;
}

// SAFETY: a block is on at most one list, is as large as its layout, and is aligned to its size or to a page. No type
// of the library needs more than that.
unsafe impl GlobalAlloc for Heap {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        const READ_WRITE: usize = 3;
        const PRIVATE_ANONYMOUS: usize = 0x22;
        let size = 1 << class(layout);
        let block = FREE.with(|lists| {
            let free = &mut lists[class(layout)];
            if *free == 0 {
                let len = CHUNK.max(size);
                // SAFETY: the kernel chooses an unused range.
                let start = unsafe { gate::call(nr::MMAP, [0, len, READ_WRITE, PRIVATE_ANONYMOUS, usize::MAX, 0]) };
                let start = usize::try_from(start).ok()?;
                // SAFETY: the mapping is new, and its length is a multiple of the size.
                (start..start + len).step_by(size).for_each(|block| unsafe { release(free, block) });
            }
            // SAFETY: `release` has stored a word in this block.
            let next = unsafe { with_exposed_provenance_mut::<usize>(*free).read() };
            Some(std::mem::replace(free, next))
        });
        with_exposed_provenance_mut(block.unwrap_or(0))
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the caller gives up a block that `alloc` returned for this layout.
        FREE.with(|lists| unsafe { release(&mut lists[class(layout)], block.expose_provenance()) });
    }
}
