//! The global allocator: a model's blocks come from the [`arena`], all others from the allocator beneath.
#![allow(unsafe_code, reason = "an allocator")]

pub mod arena;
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

// SAFETY: the arena's blocks are disjoint, aligned, zeroed and large enough. All other blocks belong to the allocator
// beneath, and a block's address tells which of the two it came from.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Layered<'_, A> {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's contract is passed on.
        arena::allocate(layout).unwrap_or_else(|| unsafe { self.beneath().alloc(layout) })
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's contract is passed on.
        arena::allocate(layout).unwrap_or_else(|| unsafe { self.beneath().alloc_zeroed(layout) })
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if !arena::free(block as usize) {
            // SAFETY: the block is not the arena's, so the allocator beneath returned it.
            unsafe { self.beneath().dealloc(block, layout) }
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        if arena::is_bypassed_for(block as usize) {
            // SAFETY: the block is not the arena's, so the allocator beneath returned it.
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
