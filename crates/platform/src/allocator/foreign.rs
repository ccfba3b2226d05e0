//! Gives a user's allocator the three properties of glibc's that the checks rely on.
//!
//! - Its own use of the clock and of random numbers is not attributed to the client.
//! - The word before a block holds the block's size, by which `captured` recognises an `Arc`.
//! - Allocation works in a forked child that resets the executable's statics. The system's allocator is used there.

use std::alloc::{GlobalAlloc, Layout, System};

use super::arena::{Owner, owned_by};
use crate::fork::is_child;

pub(super) struct Foreign<'a, A>(pub &'a A);

/// Lies directly before each block.
#[repr(C)]
struct Header {
    is_from_system: bool,
    /// The size of the chunk that glibc would use for the block.
    chunk_size: u64,
}

fn chunk_size(layout: Layout) -> usize {
    (layout.size() + 8).next_multiple_of(16).max(32)
}

/// The layout with the header. The block starts at an offset equal to the alignment.
fn with_header(layout: Layout) -> Option<Layout> {
    let align = layout.align().max(16);
    Layout::from_size_align(chunk_size(layout).checked_add(align)? - 8, align).ok()
}

// SAFETY: each block is an aligned part of a larger one, which is returned to the allocator that it came from.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Foreign<'_, A> {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let Some(whole) = with_header(layout) else { return std::ptr::null_mut() };
        let is_from_system = is_child();
        // SAFETY: the size is not zero. The offset is at least 16, so the header fits before the block.
        unsafe {
            let start =
                if is_from_system { System.alloc(whole) } else { owned_by(Owner::Outside, || self.0.alloc(whole)) };
            if start.is_null() {
                return start;
            }
            let block = start.add(whole.align());
            block.cast::<Header>().sub(1).write(Header { is_from_system, chunk_size: chunk_size(layout) as u64 });
            block
        }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let Some(whole) = with_header(layout) else { return };
        // SAFETY: `alloc` returned the block for the same layout, and wrote its header.
        unsafe {
            let header = block.cast::<Header>().sub(1);
            // A freed block must not look like an `Arc`.
            (&raw mut (*header).chunk_size).write_volatile(0);
            let start = block.sub(whole.align());
            if (*header).is_from_system {
                System.dealloc(start, whole);
            } else if !is_child() {
                owned_by(Owner::Outside, || self.0.dealloc(start, whole));
            }
        }
    }
}
