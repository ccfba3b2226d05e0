//! The parked processes of all commands share one budget of memory and descriptors.

use std::sync::atomic::{AtomicUsize, Ordering};

use overtake_platform::io;

const MAX_PARKED: usize = 1000;

overtake_platform::internal_static! {
    static PROCESSES: AtomicUsize = AtomicUsize::new(0);
    static BYTES: AtomicUsize = AtomicUsize::new(0);
}

/// The share of one parked process, until it is dropped.
pub struct Share(usize);

impl Share {
    pub fn new(bytes: usize) -> Self {
        PROCESSES.fetch_add(1, Ordering::Relaxed);
        BYTES.fetch_add(bytes, Ordering::Relaxed);
        Self(bytes)
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        PROCESSES.fetch_sub(1, Ordering::Relaxed);
        BYTES.fetch_sub(self.0, Ordering::Relaxed);
    }
}

/// Whether the parked processes need more than so many bytes, or too many of the checker's descriptors.
pub fn is_over(memory: usize) -> bool {
    let max_processes = (io::max_descriptors() / 8).clamp(1, MAX_PARKED);
    BYTES.load(Ordering::Relaxed) > memory || PROCESSES.load(Ordering::Relaxed) > max_processes
}
