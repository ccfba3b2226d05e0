//! An allocator that behaves like jemalloc or mimalloc: it reads the clock, keeps statics and has its own block layout.
#![allow(unsafe_code, reason = "an allocator")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::{AtomicUsize, Ordering};

use overtake_sim::heap::Heap;

#[global_allocator]
static ALLOCATOR: Heap<Custom> = Heap(Custom);
static ALLOCATIONS: AtomicUsize = AtomicUsize::new(0);

struct Custom;

fn padded(layout: Layout) -> (Layout, usize) {
    Layout::new::<[u8; 32]>().extend(layout).unwrap()
}

// SAFETY: each block is an aligned part of a block of the system's allocator.
unsafe impl GlobalAlloc for Custom {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        if ALLOCATIONS.fetch_add(1, Ordering::Relaxed).is_multiple_of(61) {
            std::hint::black_box(std::time::Instant::now());
        }
        let (whole, offset) = padded(layout);
        // SAFETY: the size is not zero.
        let start = unsafe { System.alloc_zeroed(whole) };
        if start.is_null() { start } else { start.wrapping_add(offset) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let (whole, offset) = padded(layout);
        // SAFETY: this undoes `alloc`.
        unsafe { System.dealloc(block.sub(offset), whole) }
    }
}
