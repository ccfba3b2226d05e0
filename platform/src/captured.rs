//! What the closure of a program has captured.
//!
//! All runs of all its clients share that, and nobody can set it back: a flag that the first run clears is never found set again, so no
//! repeated run shows what it does. The one chance to notice is the run that changes it.
//!
//! A closure does not tell which of its words are pointers. So the kernel is asked for the memory, which answers a bad address with an error,
//! and only what has the shape of an `Arc` in a block of glibc's allocator is followed. Elsewhere nothing is seen.

/// Where a closure's own bytes lie, and the contents of the `Arc`s that it can reach: address and length.
#[derive(Debug, Default)]
pub struct Captured {
    places: Vec<(u64, usize)>,
    /// So many of them are the closure and the `Arc`s that it holds itself.
    direct: usize,
}

/// Whether something captured has changed.
pub enum Change {
    /// The closure has, or an `Arc` that it holds.
    Certain,
    /// An `Arc` behind these has. The pointer to it may be left over in the unused end of a block.
    Possible,
}

/// So many `Arc`s are followed, and of each so many bytes.
const MAX_ARCS: usize = 16;
const MAX_BYTES: usize = 4096;

impl Captured {
    /// The closure must stay where it is.
    pub fn of<F>(closure: &F) -> Self {
        if size_of::<F>() == 0 {
            return Self::default();
        }
        let mut places = vec![(std::ptr::from_ref(closure) as u64, size_of::<F>().min(MAX_BYTES))];
        let (mut next, mut direct) = (0, 1);
        while std::mem::needs_drop::<F>() && next < places.len() {
            for contents in words(places[next]).into_iter().filter_map(contents_of_arc) {
                if places.len() <= MAX_ARCS && !places.contains(&contents) {
                    places.push(contents);
                }
            }
            if next == 0 {
                direct = places.len();
            }
            next += 1;
        }
        Self { places, direct }
    }

    /// What is there now. The counts of references are left out: clones come and go.
    pub fn now(&self) -> Vec<Option<Vec<u8>>> {
        self.places.iter().copied().map(read).collect()
    }

    /// Compares the current contents with an earlier result of [`now`](Self::now).
    pub fn change_since(&self, before: &[Option<Vec<u8>>]) -> Option<Change> {
        // What the closure holds stays an `Arc`: a block that has been freed was never its own.
        let is_held = |at: usize| at == 0 || contents_of_arc(self.places[at].0 - 16) == Some(self.places[at]);
        let at = (0..before.len()).find(|&at| read(self.places[at]) != before[at] && is_held(at))?;
        Some(if at < self.direct { Change::Certain } else { Change::Possible })
    }
}

/// The allocator keeps the size of a block before it, with three flags. An `Arc` begins with two small counts; a free block does not.
fn contents_of_arc(at: u64) -> Option<(u64, usize)> {
    let [size, strong, weak] = words((at.checked_sub(8)?, 24))[..] else { return None };
    let is_count = |count| (1..1024).contains(&count);
    let is_arc =
        at.is_multiple_of(16) && size & 8 == 0 && (32..1 << 17).contains(&size) && is_count(strong) && is_count(weak);
    is_arc.then(|| (at + 16, ((size & !7) as usize - 24).min(MAX_BYTES)))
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

    internal_static! {
        static MEMORY: LazyLock<Option<File>> = LazyLock::new(|| File::open("/proc/self/mem").ok());
    }
    let mut bytes = vec![0; len];
    MEMORY.as_ref()?.read_exact_at(&mut bytes, at).ok().map(|()| bytes)
}

#[cfg(not(glibc))]
fn read(_: (u64, usize)) -> Option<Vec<u8>> {
    None
}
