//! A deterministic segregated-fit allocator, with address-ordered first fit within each size class.
//!
//! Each sandbox has its own chunk. A model that repeats its allocations gets the same addresses, and the block that
//! contains an address is found by arithmetic.
//!
//! # Soundness
//!
//! A chunk belongs to one thread from `begin` to `end` (see `Sandbox`), and only that thread allocates in it. Each
//! block occupies one slot, which is marked in the chunk's table. Another thread may free a block, such as a value that
//! a model left in a static. That only clears the table entry.
//!
//! The hot functions are `#[inline]`, so they are compiled with the optimisation level of `overtake-sim`.

use std::alloc::Layout;
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering::*};
use std::sync::{Mutex, Once};

/// The size of a strip, which holds blocks of one size class.
const STRIP: usize = 64 << 10;
/// The number of small size classes: 16, 32, 48 … bytes. Each has one strip.
const SMALL: usize = 64;
/// The number of large size classes: powers of two from 2 KiB. Each has eight strips.
const LARGE: usize = 7;
const HALF: usize = (SMALL + 8 * LARGE + 8) * STRIP;
/// The memory of one run: half for the model, half for the simulator.
const CHUNK: usize = 2 * HALF;
/// The number of chunks for runs.
pub(crate) const SANDBOXES: usize = 32;
/// The remaining chunks hold permanent blocks.
const CHUNKS: usize = SANDBOXES + 14;
/// The stack size of a run, equal to the usual size of a main thread's stack.
pub(crate) const STACK_SIZE: usize = 8 << 20;
/// Marks the table entry of a block that outlived its run.
const LEAKED: u32 = 1 << 31;
/// Addresses within this distance of `OWNER` are treated as thread-locals.
const TLS_RADIUS: usize = 4 << 10;
/// The first table index of each size class: the prefix sums of their capacities.
const FIRST: [usize; SMALL + LARGE + 1] = {
    let (mut first, mut class) = ([0; SMALL + LARGE + 1], 0);
    while class < SMALL + LARGE {
        first[class + 1] = first[class] + capacity(class);
        class += 1;
    }
    first
};
/// For each size class and the unused strips after them, 2⁴⁰ divided by the block size and rounded up. Multiplying by
/// it divides every offset in the class exactly, because an offset times the block size is below 2⁴⁰.
const RECIPROCALS: [u64; SMALL + LARGE + 1] = {
    let (mut reciprocals, mut class) = ([0; SMALL + LARGE + 1], 0);
    while class <= SMALL + LARGE {
        reciprocals[class] = (1u64 << 40).div_ceil(size_of(class) as u64);
        class += 1;
    }
    reciprocals
};

/// On whose behalf the current thread allocates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Owner {
    /// Code outside a run, which uses the ordinary heap.
    Outside,
    /// A model.
    Model,
    /// A hosted client. Its memory is never inspected, so it uses the ordinary heap.
    Hosted,
    /// The simulator, for the bookkeeping of the run.
    Simulator,
    /// The simulator, for permanent data that clients may point to.
    Forever,
}

/// For each slot, the length of its block plus one, or 0 if it is free.
type Table = [AtomicU32; FIRST[SMALL + LARGE]];

static TABLES: [[Table; 2]; CHUNKS] =
    [const { [const { [const { AtomicU32::new(0) }; FIRST[SMALL + LARGE]] }; 2] }; CHUNKS];

internal_static! {
    static RESERVE: Once = Once::new();
    /// The address of the first chunk, or 0 if none is reserved.
    static BASE: AtomicUsize = AtomicUsize::new(0);
    /// The bump allocator for permanent blocks: chunks in use, the next address, and the end of its chunk.
    static FOREVER: Mutex<(usize, usize, usize)> = Mutex::new((0, 0, 0));
    /// Whether another thread has freed a block of the chunk's run. That thread's own allocations are unknown.
    static THREADS: [AtomicBool; CHUNKS] = [const { AtomicBool::new(false) }; CHUNKS];
}

thread_local! {
    static OWNER: Cell<Owner> = const { Cell::new(Owner::Outside) };
    /// The chunk of this thread's run.
    static RUN: Cell<Option<usize>> = const { Cell::new(None) };
    /// The bounds of the current run's stack.
    static STACK: Cell<(usize, usize)> = const { Cell::new((0, 0)) };
    /// Whether an allocation did not fit in the chunk.
    static SPILLED: Cell<bool> = const { Cell::new(false) };
    /// The number of model blocks that this thread has allocated and not freed.
    static OPEN: Cell<isize> = const { Cell::new(0) };
    /// Whether model blocks take the highest free slot. This perturbation exposes a dependence on address order.
    static DESCENDING: Cell<bool> = const { Cell::new(false) };
}

/// The location of a block.
#[derive(Clone, Copy, Debug)]
struct Slot {
    chunk: usize,
    half: usize,
    class: usize,
    number: usize,
}

/// The number of slots in a size class.
#[inline]
const fn capacity(class: usize) -> usize {
    (if class < SMALL { STRIP } else { 8 * STRIP }) / size_of(class)
}

#[inline]
const fn size_of(class: usize) -> usize {
    if class < SMALL { 16 * (class + 1) } else { 2048 << (class - SMALL) }
}

#[inline]
fn start_of(class: usize) -> usize {
    if class < SMALL { class * STRIP } else { (SMALL + 8 * (class - SMALL)) * STRIP }
}

impl Slot {
    /// The slot that contains the address.
    #[inline]
    fn at(address: usize) -> Option<Self> {
        let base = BASE.load(Relaxed);
        let offset = address.wrapping_sub(base);
        if offset >= CHUNK * CHUNKS || base == 0 {
            return None;
        }
        let (half, strip) = (offset % CHUNK / HALF, offset % HALF / STRIP);
        let class = if strip < SMALL { strip } else { SMALL + (strip - SMALL) / 8 };
        let number = (((offset % HALF - start_of(class)) as u64 * RECIPROCALS[class]) >> 40) as usize;
        Some(Self { chunk: offset / CHUNK, half, class, number })
    }

    #[inline]
    fn address(self) -> usize {
        let half = BASE.load(Relaxed) + self.chunk * CHUNK + self.half * HALF;
        half + start_of(self.class) + self.number * size_of(self.class)
    }

    #[inline]
    fn entry(self) -> Option<&'static AtomicU32> {
        (self.class < SMALL + LARGE && FIRST[self.class] + self.number < FIRST[self.class + 1])
            .then(|| &TABLES[self.chunk][self.half][FIRST[self.class] + self.number])
    }

    /// The length of the block in this slot, unless the slot is free or the block outlived its run.
    #[inline]
    fn len(self) -> Option<usize> {
        let entry = self.entry()?.load(Relaxed);
        (entry != 0 && entry & LEAKED == 0).then(|| entry as usize - 1)
    }
}

/// Allocates a block for the run. It is zeroed, so that unwritten bytes do not depend on earlier runs.
#[inline]
fn take(layout: Layout, half: usize) -> Option<*mut u8> {
    let chunk = RUN.get()?;
    let size = match layout.align() {
        ..=16 => layout.size(),
        // A block whose size is a power of two is aligned to its size.
        align => layout.size().max(align).next_power_of_two().max(2048),
    };
    let first = match size {
        ..=1024 => size.div_ceil(16).max(1) - 1,
        _ => SMALL + (size.next_power_of_two().trailing_zeros() as usize).saturating_sub(11),
    };
    // If a size class is full, try the next ones.
    for class in first..(SMALL + LARGE).min(first + 4) {
        let table = &TABLES[chunk][half][FIRST[class]..FIRST[class + 1]];
        let is_free = |entry: &AtomicU32| entry.load(Acquire) == 0;
        let number = match half == 0 && DESCENDING.get() {
            true => table.iter().rposition(is_free),
            false => table.iter().position(is_free),
        };
        let Some(number) = number else { continue };
        table[number].store(layout.size() as u32 + 1, Relaxed);
        OPEN.set(OPEN.get() + 1 - half as isize);
        let at = Slot { chunk, half, class, number }.address() as *mut u8;
        // SAFETY: the slot was free, only this thread allocates in the chunk, and the write has the slot's size.
        unsafe { at.write_bytes(0, size_of(class)) };
        return Some(at);
    }
    SPILLED.set(true);
    None
}

/// Allocates a permanent block. It is inside the arena, so that snapshots recognise pointers to it.
fn take_forever(layout: Layout) -> Option<*mut u8> {
    let mut forever = FOREVER.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
    let (chunks, next, end) = &mut *forever;
    let mut at = next.next_multiple_of(layout.align());
    if at + layout.size() > *end {
        let chunk = Some(SANDBOXES + *chunks)
            .filter(|chunk| *chunk < CHUNKS && layout.size() <= CHUNK && layout.align() <= 4096)?;
        *chunks += 1;
        at = reserve()? + chunk * CHUNK;
        *end = at + CHUNK;
    }
    *next = at + layout.size();
    Some(at as *mut u8)
}

/// A zeroed block, or `None` if the request is for the allocator beneath.
#[inline]
pub(super) fn allocate(layout: Layout) -> Option<*mut u8> {
    match OWNER.get() {
        Owner::Outside | Owner::Hosted => None,
        Owner::Model => take(layout, 0),
        Owner::Simulator => take(layout, 1),
        Owner::Forever => take_forever(layout),
    }
}

/// Frees a block, or returns `false` if it is not the arena's.
#[inline]
pub(super) fn free(address: usize) -> bool {
    let Some(slot) = Slot::at(address) else { return false };
    OPEN.set(OPEN.get() - 1 + slot.half as isize);
    let Some(entry) = slot.entry() else { return true };
    // The release pairs with the acquire in `take`: this thread's accesses happen before the slot is reused.
    if RUN.get() == Some(slot.chunk) {
        // No other thread can end the chunk's run meanwhile, so the expensive swap is not needed.
        entry.store(0, Release);
    } else if entry.swap(0, Release) & LEAKED == 0 && slot.half == 0 {
        THREADS[slot.chunk].store(true, Relaxed);
    }
    true
}

/// Whether neither this block nor a new one belongs to the arena.
#[inline]
pub(super) fn is_bypassed_for(address: usize) -> bool {
    matches!(OWNER.get(), Owner::Outside | Owner::Hosted) && Slot::at(address).is_none()
}

/// Reserves the address space on first use, and returns the address of the first chunk.
pub(crate) fn reserve() -> Option<usize> {
    RESERVE.call_once(|| {
        // A small value may overwrite the low half of a stale pointer. The rest must not depend on where the arena is,
        // so all of its addresses share their high half, and none has a low half of zero.
        let size = (CHUNK * (CHUNKS + 1) + SANDBOXES * STACK_SIZE).next_power_of_two();
        // A fresh mapping is zeroed, which `take_forever` relies on. It is never unmapped.
        if let Some(start) = map(2 * size) {
            BASE.store(start.next_multiple_of(size) + CHUNK, Relaxed);
        }
    });
    Some(BASE.load(Relaxed)).filter(|base| *base != 0)
}

/// Where the arena is mapped if the kernel allows it. Wherever else it is, the high half of a stale pointer and a
/// number in the low half may or may not form an address in it, and a count of states then differs between processes.
/// The low halves here are above the nanoseconds of a `Duration` and the Unix time, and below the transaction ids.
#[cfg(all(target_os = "linux", target_pointer_width = "64", not(miri)))]
const PREFERRED_ADDRESS: usize = 0x3D9B_8000_0000;

#[cfg(all(target_os = "linux", target_pointer_width = "64", not(miri)))]
fn map(len: usize) -> Option<usize> {
    let (access, flags) =
        (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE);
    // SAFETY: without `MAP_FIXED`, the address is only a hint, so no existing mapping is replaced.
    let start = unsafe { libc::mmap(PREFERRED_ADDRESS as *mut libc::c_void, len, access, flags, -1, 0) };
    (start != libc::MAP_FAILED).then_some(start as usize)
}

#[cfg(not(all(target_os = "linux", target_pointer_width = "64", not(miri))))]
fn map(len: usize) -> Option<usize> {
    let mapping = memmap2::MmapOptions::new().len(len).no_reserve_swap().map_anon().ok()?;
    Some(std::mem::ManuallyDrop::new(memmap2::MmapRaw::from(mapping)).as_mut_ptr() as usize)
}

/// The addresses of the block tables. They are too large for `internal_static!`, whose section is stored in the file.
#[cfg(elf)]
pub(crate) fn tables() -> std::ops::Range<usize> {
    let range = TABLES.as_ptr_range();
    range.start as usize..range.end as usize
}

/// The lowest address of the chunk's stack, or `None` if the arena could not be reserved.
#[inline]
#[cfg(all(unix, not(miri)))]
pub(crate) fn stack(chunk: usize) -> Option<usize> {
    Some(reserve()? + CHUNK * CHUNKS + chunk * STACK_SIZE)
}

/// Starts a run on this thread, which must have exclusive use of the chunk. With `descending`, the model's blocks are
/// allocated from high addresses to low ones.
#[inline]
pub(crate) fn begin(chunk: usize, stack: (usize, usize), descending: bool) {
    DESCENDING.set(descending);
    THREADS[chunk].store(false, Relaxed);
    RUN.set(reserve().map(|_| chunk));
    STACK.set(stack);
    SPILLED.set(false);
    OPEN.set(0);
}

/// Ends this thread's run. Blocks that outlive it stay allocated, and later snapshots exclude them.
#[inline]
pub(crate) fn end() {
    let Some(chunk) = RUN.take() else { return };
    if OPEN.get() != 0 {
        let taken = TABLES[chunk][0].iter().filter(|entry| entry.load(Relaxed) != 0);
        taken.for_each(|entry| _ = entry.fetch_or(LEAKED, Relaxed));
    }
}

/// Whether this thread is in a run and the arena knows all of the run's blocks.
#[inline]
pub fn is_complete() -> bool {
    RUN.get().is_some_and(|chunk| !THREADS[chunk].load(Relaxed)) && !SPILLED.get()
}

/// Whether this thread is executing client code rather than the simulator.
#[inline]
pub fn is_client() -> bool {
    RUN.get().is_some() && matches!(OWNER.get(), Owner::Model | Owner::Hosted)
}

/// Whether this thread is executing a hosted client.
#[inline]
pub fn is_hosted() -> bool {
    RUN.get().is_some() && OWNER.get() == Owner::Hosted
}

/// Whether this thread is in a run.
#[inline]
pub(crate) fn is_running() -> bool {
    RUN.get().is_some()
}

/// Attributes this thread's allocations to `owner` while `code` runs.
pub(crate) fn owned_by<T>(owner: Owner, code: impl FnOnce() -> T) -> T {
    struct Restore(Owner);
    impl Drop for Restore {
        fn drop(&mut self) {
            OWNER.set(self.0);
        }
    }
    let _restore = Restore(OWNER.replace(owner));
    code()
}

/// What an address points to, as seen from the current run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pointee {
    /// Memory that is unrelated to any run.
    Unknown,
    /// Freed or simulator memory, with a thread-independent encoding of the address.
    Gone(u64),
    /// A live block of the model, with its start and length.
    Block(usize, usize),
}

/// Returns a test for whether an address is in the arena or on the current run's stack.
#[inline]
pub fn run_addresses() -> impl Fn(usize) -> bool {
    let ((low, high), base) = (STACK.get(), BASE.load(Relaxed));
    move |address| (address.wrapping_sub(base) < CHUNK * CHUNKS) | (address.wrapping_sub(low) < high.wrapping_sub(low))
}

/// The offset of the address in its chunk, tagged so that it is unlikely to equal ordinary data.
#[inline]
pub fn place(address: usize) -> u64 {
    0xF005 << 48 | ((address - BASE.load(Relaxed)) % CHUNK) as u64
}

/// Classifies an address.
#[inline]
pub fn pointee(address: usize) -> Pointee {
    // The tag separates these values from integers, which are rarely so large.
    let gone =
        |kind: u64, from: usize| Pointee::Gone(kind << 48 | address.wrapping_sub(from) as u64 & 0xFFFF_FFFF_FFFF);
    let Some(slot) = Slot::at(address) else {
        // A quiescent model has no live stack frames, and thread-locals count as the simulator's.
        let variables = OWNER.with(|owner| std::ptr::from_ref(owner) as usize);
        return match address.abs_diff(variables) < TLS_RADIUS {
            true => gone(0xF001, variables),
            false if run_addresses()(address) => gone(0xF002, STACK.get().0),
            false => Pointee::Unknown,
        };
    };
    let base = BASE.load(Relaxed);
    match slot.len() {
        _ if Some(slot.chunk) != RUN.get() => gone(0xF003, base),
        Some(len) if slot.half == 0 => Pointee::Block(slot.address(), len),
        _ => gone(0xF004, base + slot.chunk * CHUNK),
    }
}

/// Copies a block of the model, including its uninitialised bytes.
#[inline]
pub fn read(at: usize, into: &mut Vec<u64>) {
    let Pointee::Block(start, len) = pointee(at) else { panic!("no block of this run") };
    let words = len.div_ceil(8);
    into.clear();
    into.resize(words, 0);
    // SAFETY: the block belongs to this thread's run, and its slot is a multiple of 16 bytes long. The model is
    // quiescent, so nothing writes to it. `into` holds `words` words.
    unsafe { crate::memory::copy_words(start as *const u64, into.as_mut_ptr(), words) };
    if len % 8 != 0 {
        into[words - 1] &= (1 << (8 * (len % 8))) - 1;
    }
}

/// Keeps other threads from allocating permanent blocks.
#[cfg(elf)]
pub(crate) fn lock_for_fork() -> impl Sized {
    FOREVER.lock()
}

#[cfg(all(test, target_os = "linux", target_arch = "x86_64", not(miri)))]
mod tests {
    use super::*;

    #[test]
    fn every_address_is_in_its_slot() {
        let base = reserve().unwrap();
        for address in base..base + HALF {
            let slot = Slot::at(address).unwrap();
            assert!(address - slot.address() < size_of(slot.class), "{slot:?}");
        }
    }

    #[test]
    fn number_in_a_stale_pointer_is_no_address() {
        let high = reserve().unwrap() >> 32 << 32;
        assert_eq!(high, PREFERRED_ADDRESS >> 32 << 32);
        for low in [3, 100_000_000, 999_999_999, 1_800_000_000, 3_456_700_000] {
            assert!(!run_addresses()(high | low), "{low}");
        }
    }
}
