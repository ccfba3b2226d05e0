//! Detects changes to the values that a client's closure captures, by conservative pointer scanning.
//!
//! All runs share these values, and they cannot be reset. If the first run clears a flag, all later runs agree with
//! each other, so the change must be noticed in the run that makes it.
//!
//! A closure's layout is unknown. Other memory is therefore read through the kernel, which returns an error for a bad
//! address, and a word is followed only if it appears to point to an `Arc` in a block of glibc's allocator. Without
//! glibc nothing is detected.

mod decoy;

use std::any::Any;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::bounds::{MAX_CAPTURED_ARCS, MAX_CAPTURED_BYTES};
use crate::memory::bytes_of;

/// A closure, and the memory that it reaches.
#[derive(Debug)]
pub struct Captured {
    closure: Arc<dyn Any + Send + Sync>,
    /// The address and length of the closure, and of the contents of each `Arc`.
    places: Vec<(u64, usize)>,
    /// The number of leading entries that are the closure or an `Arc` that it holds directly.
    direct: usize,
    /// A bit for each direct entry that has changed without the client writing it through the closure.
    doubtful: AtomicU32,
}

/// A change to a captured value.
pub enum Change {
    /// The closure, or an `Arc` that it holds directly, has changed.
    Certain,
    /// Another `Arc` has changed. The pointer to it may be stale data in padding, or at the end of a block.
    Possible,
}

/// The two reference counts.
const ARC_HEADER: u64 = 16;

impl Captured {
    /// Scans a closure.
    pub fn of<F: Send + Sync + 'static>(closure: Arc<F>) -> Self {
        if size_of::<F>() == 0 {
            return Self { closure, places: Vec::new(), direct: 0, doubtful: AtomicU32::new(0) };
        }
        let mut places = vec![(Arc::as_ptr(&closure) as u64, size_of::<F>().min(MAX_CAPTURED_BYTES.get()))];
        let (mut next, mut direct) = (0, 1);
        while std::mem::needs_drop::<F>() && next < places.len() {
            for contents in words(places[next]).into_iter().filter_map(contents_of_arc) {
                if places.len() <= MAX_CAPTURED_ARCS.get() && !places.contains(&contents) {
                    places.push(contents);
                }
            }
            if next == 0 {
                direct = places.len();
            }
            next += 1;
        }
        Self { closure, places, direct, doubtful: AtomicU32::new(0) }
    }

    /// The closure itself is known to be there, which saves a system call.
    fn contents(&self, at: usize) -> Option<Vec<u8>> {
        let own = if at == 0 && cfg!(glibc) { bytes_of(&*self.closure, self.places[0].1) } else { None };
        own.or_else(|| read(self.places[at]))
    }

    /// The current contents. Reference counts are excluded, because cloning changes them.
    pub fn now(&self) -> Vec<Option<Vec<u8>>> {
        (0..self.places.len()).map(|at| self.contents(at)).collect()
    }

    /// Compares the current contents with an earlier result of [`now`](Self::now).
    ///
    /// `repeat` runs the client again. It is called in a forked child, so the caller must not be in a client section.
    pub fn change_since(&self, before: &[Option<Vec<u8>>], repeat: impl Fn()) -> Option<Change> {
        // The closure keeps its `Arc`s alive, so a block that has been freed was a false positive.
        let is_held = |at: usize| at == 0 || contents_of_arc(self.places[at].0 - ARC_HEADER) == Some(self.places[at]);
        let mut changed = (0..before.len()).filter(|&at| self.contents(at) != before[at] && is_held(at)).peekable();
        changed.peek()?;
        let is_certain = changed.any(|at| at == 0 || self.is_certain(at, before[at].as_deref(), &repeat));
        Some(if is_certain { Change::Certain } else { Change::Possible })
    }

    fn is_certain(&self, at: usize, before: Option<&[u8]>, repeat: &dyn Fn()) -> bool {
        if at >= self.direct || self.doubtful.load(Ordering::Relaxed) & 1 << at != 0 {
            return false;
        }
        let is_certain = before.is_some_and(|before| self.is_written_through_closure(at, before, repeat));
        self.doubtful.fetch_or(u32::from(!is_certain) << at, Ordering::Relaxed);
        is_certain
    }
}

/// glibc stores a block's size and three flag bits before the block. An `Arc` starts with two small reference counts,
/// and a free block does not.
fn contents_of_arc(at: u64) -> Option<(u64, usize)> {
    let [size, strong, weak] = words((at.checked_sub(8)?, 24))[..] else { return None };
    let is_count = |count| (1..1024).contains(&count);
    let is_arc =
        at.is_multiple_of(16) && size & 8 == 0 && (32..1 << 17).contains(&size) && is_count(strong) && is_count(weak);
    is_arc.then(|| (at + ARC_HEADER, ((size & !7) as usize - 24).min(MAX_CAPTURED_BYTES.get())))
}

/// Whether this process can read its own memory through the kernel.
pub(crate) fn is_supported() -> bool {
    read((std::ptr::from_ref(&1u8) as u64, 1)).is_some()
}

fn words(place: (u64, usize)) -> Vec<u64> {
    read(place).unwrap_or_default().as_chunks().0.iter().copied().map(u64::from_ne_bytes).collect()
}

#[cfg(glibc)]
fn read((at, len): (u64, usize)) -> Option<Vec<u8>> {
    use std::fs::File;
    use std::os::unix::fs::FileExt as _;
    use std::sync::LazyLock;

    fn open() -> Option<File> {
        File::open("/proc/self/mem").ok()
    }
    internal_static! {
        static MEMORY: LazyLock<Option<File>> = LazyLock::new(open);
    }
    // The descriptor that a child inherits shows the memory of its parent.
    let own = crate::fork::is_child().then(open);
    let mut bytes = vec![0; len];
    own.as_ref().unwrap_or_else(|| &MEMORY).as_ref()?.read_exact_at(&mut bytes, at).ok().map(|()| bytes)
}

#[cfg(not(glibc))]
fn read(_: (u64, usize)) -> Option<Vec<u8>> {
    None
}

#[cfg(all(test, glibc, elf))]
mod tests {
    use std::hint::black_box;
    use std::sync::atomic::AtomicU64;

    use super::*;

    fn change(closure: impl Fn() + Send + Sync + 'static, beside: impl Fn()) -> Option<Change> {
        let closure = Arc::new(closure);
        let captured = Captured::of(closure.clone());
        let run = || _ = (closure(), beside());
        let before = captured.now();
        run();
        captured.change_since(&before, run)
    }

    #[test]
    fn a_flag_that_only_the_first_run_clears_is_a_certain_change() {
        let flag = Arc::new(AtomicU64::new(1));
        assert!(matches!(change(move || flag.store(0, Ordering::SeqCst), || ()), Some(Change::Certain)));
    }

    #[test]
    fn a_stale_pointer_to_a_changing_arc_is_no_certain_change() {
        let counter = Arc::new(AtomicU64::new(0));
        let held = (String::from("owned"), Arc::as_ptr(&counter) as u64 - ARC_HEADER);
        let count = || _ = counter.fetch_add(1, Ordering::SeqCst);
        assert!(matches!(change(move || _ = black_box(&held), count), Some(Change::Possible)));
    }

    #[test]
    fn a_forked_child_reads_its_own_memory() {
        let value = AtomicU64::new(1);
        let place = (value.as_ptr() as u64, 8);
        assert_eq!(words(place), [1]);
        let changed = || {
            value.store(2, Ordering::SeqCst);
            read(place).unwrap()
        };
        assert_eq!(crate::fork::in_child(|| (), changed).unwrap(), 2u64.to_ne_bytes());
    }
}
