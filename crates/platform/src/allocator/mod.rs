//! The global allocator: a model's blocks come from the [`arena`], those of a forked client from the [`fixed_heap`],
//! and all others from the allocator beneath.
#![allow(unsafe_code, reason = "an allocator")]

pub mod arena;
pub mod fixed_heap;
#[cfg(feature = "own-allocator")]
mod foreign;

use std::alloc::{GlobalAlloc, Layout};

/// The arena on top of another allocator.
#[derive(Debug)]
pub struct Layered<'a, A>(pub &'a A);

impl<A> Layered<'_, A> {
    #[cfg(not(feature = "own-allocator"))]
    fn beneath(&self) -> &A {
        self.0
    }

    #[cfg(feature = "own-allocator")]
    fn beneath(&self) -> foreign::Foreign<'_, A> {
        foreign::Foreign(self.0)
    }
}

// SAFETY: the blocks of the arena and of the fixed heap are disjoint, aligned and large enough, and the arena's are
// zeroed. All other blocks belong to the allocator beneath, and a block's address tells where it came from.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Layered<'_, A> {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let own = arena::allocate(layout).or_else(|| fixed_heap::allocate(layout));
        // SAFETY: the caller's contract is passed on.
        own.unwrap_or_else(|| unsafe { self.beneath().alloc(layout) })
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the block is new, and has at least this size.
        let clear = |block: &*mut u8| unsafe { block.write_bytes(0, layout.size()) };
        let own = arena::allocate(layout).or_else(|| fixed_heap::allocate(layout).inspect(clear));
        // SAFETY: the caller's contract is passed on.
        own.unwrap_or_else(|| unsafe { self.beneath().alloc_zeroed(layout) })
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if fixed_heap::contains(block) {
            // SAFETY: the caller passes the layout with which the block was allocated.
            unsafe { fixed_heap::free(block, layout) }
        } else if !arena::free(block as usize) {
            // SAFETY: the block belongs to neither of the others, so the allocator beneath returned it.
            unsafe { self.beneath().dealloc(block, layout) }
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if arena::is_bypassed_for(block as usize) && !fixed_heap::contains(block) {
            // SAFETY: the block belongs to neither of the others, so the allocator beneath returned it.
            return unsafe { self.beneath().realloc(block, layout, size) };
        }
        // SAFETY: the caller guarantees that `size` is valid for the alignment. Both blocks hold the copied bytes.
        unsafe {
            let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
            if !moved.is_null() {
                moved.copy_from_nonoverlapping(block, layout.size().min(size));
                self.dealloc(block, layout);
            }
            moved
        }
    }
}
