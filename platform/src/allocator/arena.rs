//! The allocator: what a program allocates while it runs lies in a chunk of its own, by size, always at the lowest place that is
//! free. So places repeat when a program does, and each address tells its block.
//!
//! Soundness. A chunk belongs to one thread from `begin` to `end` (see `Sandbox`), and only that thread takes blocks
//! there. Each block has a slot of its own, and an entry in the chunk's table that says that it is taken; another thread may free it (a value that a program
//! has left in a static), which only clears the entry.
//!
//! The hot functions are `#[inline]`, so they are compiled with the optimisation level of `overtake-sim`.

use std::alloc::Layout;
use std::cell::Cell;
use std::mem::ManuallyDrop;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicUsize, Ordering::*};
use std::sync::{Mutex, Once};

use memmap2::{MmapOptions, MmapRaw};

/// Blocks of one size lie side by side in a strip.
const STRIP: usize = 64 << 10;
/// Strips for blocks of 16, 32, 48 … bytes.
const SMALL: usize = 64;
/// Places for larger blocks, by powers of two from 2 KiB on; each has eight strips.
const LARGE: usize = 7;
const HALF: usize = (SMALL + 8 * LARGE + 8) * STRIP;
/// Room for one run: the program's blocks, and the simulator's.
const CHUNK: usize = 2 * HALF;
/// Rooms for runs.
pub(crate) const SANDBOXES: usize = 32;
/// The others hold what is kept for ever.
const CHUNKS: usize = SANDBOXES + 14;
/// Room for the stack of a run: as much as a process finds.
pub(crate) const STACK_SIZE: usize = 8 << 20;
/// In an entry: the block was left behind by a run that is over.
const LEFT: u32 = 1 << 31;
/// How far a thread's variables lie apart at most.
const VARIABLES: usize = 4 << 10;
/// How many blocks there may be of each size, added up.
const FIRST: [usize; SMALL + LARGE + 1] = {
    let (mut first, mut class) = ([0; SMALL + LARGE + 1], 0);
    while class < SMALL + LARGE {
        first[class + 1] = first[class] + room_for(class);
        class += 1;
    }
    first
};

/// Who allocates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Owner {
    /// Not a run: the ordinary heap.
    Outside,
    /// The program.
    Model,
    /// A program that runs on a machine of its own, with a runtime and libraries: nobody reads its memory.
    Hosted,
    /// The simulator, for what it keeps of the run.
    Simulator,
    /// The simulator, for what it keeps for ever and shows to programs.
    Forever,
}

/// How long each block is, plus one; 0 for a free place.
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
    /// Where the stack of this thread's run lies.
    static STACK: Cell<(usize, usize)> = const { Cell::new((0, 0)) };
    /// Something did not fit.
    static SPILLED: Cell<bool> = const { Cell::new(false) };
    /// Blocks of the program that this thread has taken and not given back.
    static OPEN: Cell<isize> = const { Cell::new(0) };
    /// The program's blocks lie at the highest places: nothing may depend on which lies before which.
    static FALLS: Cell<bool> = const { Cell::new(false) };
}

/// A place for a block: half of a chunk, size, number.
#[derive(Clone, Copy, Debug)]
struct Slot {
    chunk: usize,
    half: usize,
    class: usize,
    number: usize,
}

/// How many blocks of a size there may be.
#[inline]
const fn room_for(class: usize) -> usize {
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
    /// The slot in which the address lies.
    #[inline]
    fn at(address: usize) -> Option<Self> {
        let room = BASE.load(Relaxed);
        let offset = address.wrapping_sub(room);
        if offset >= CHUNK * CHUNKS || room == 0 {
            return None;
        }
        let (half, strip) = (offset % CHUNK / HALF, offset % HALF / STRIP);
        let class = if strip < SMALL { strip } else { SMALL + (strip - SMALL) / 8 };
        let number = (offset % HALF - start_of(class)) / size_of(class.min(SMALL + LARGE));
        Some(Self { chunk: offset / CHUNK, half, class, number })
    }

    #[inline]
    fn address(self) -> usize {
        let half = BASE.load(Relaxed) + self.chunk * CHUNK + self.half * HALF;
        half + start_of(self.class) + self.number * size_of(self.class)
    }

    #[inline]
    fn entry(self) -> Option<&'static AtomicU32> {
        (self.class < SMALL + LARGE && self.number < room_for(self.class))
            .then(|| &TABLES[self.chunk][self.half][FIRST[self.class] + self.number])
    }

    /// How long the block is that lies here now.
    #[inline]
    fn len(self) -> Option<usize> {
        let entry = self.entry()?.load(Relaxed);
        (entry != 0 && entry & LEFT == 0).then(|| entry as usize - 1)
    }
}

/// A new block of the run, filled with zeros: what a program leaves out when it writes must not depend on earlier runs.
#[inline]
fn take(layout: Layout, half: usize) -> Option<*mut u8> {
    let chunk = RUN.get()?;
    let size = match layout.align() {
        ..=16 => layout.size(),
        // Blocks of a power of two are aligned to it.
        align => layout.size().max(align).next_power_of_two().max(2048),
    };
    let first = match size {
        ..=1024 => size.div_ceil(16).max(1) - 1,
        _ => SMALL + (size.next_power_of_two().trailing_zeros() as usize).saturating_sub(11),
    };
    // Where one size is used up, the next will do.
    for class in first..(SMALL + LARGE).min(first + 4) {
        let table = &TABLES[chunk][half][FIRST[class]..FIRST[class + 1]];
        let is_free = |entry: &AtomicU32| entry.load(Acquire) == 0;
        let number = match half == 0 && FALLS.get() {
            true => table.iter().rposition(is_free),
            false => table.iter().position(is_free),
        };
        let Some(number) = number else { continue };
        table[number].store(layout.size() as u32 + 1, Relaxed);
        OPEN.set(OPEN.get() + 1 - half as isize);
        let at = Slot { chunk, half, class, number }.address() as *mut u8;
        // SAFETY: the slot was free, is this thread's alone, and is at least that long.
        unsafe { at.write_bytes(0, size_of(class)) };
        return Some(at);
    }
    SPILLED.set(true);
    None
}

/// A block that is kept for ever. It lies beside those of runs, so that pointers to it are known.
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
    // The release pairs with the acquire in `take`: this thread's accesses happen before the slot is reused.
    let entry = slot.entry().map_or(LEFT, |entry| entry.swap(0, Release));
    if entry & LEFT == 0 && slot.half == 0 && RUN.get() != Some(slot.chunk) {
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
        if let Ok(mapping) = MmapOptions::new().len(2 * size).no_reserve_swap().map_anon() {
            let start = ManuallyDrop::new(MmapRaw::from(mapping)).as_mut_ptr() as usize;
            BASE.store(start.next_multiple_of(size) + CHUNK, Relaxed);
        }
    });
    Some(BASE.load(Relaxed)).filter(|base| *base != 0)
}

/// The addresses of the block tables. They are too large for `internal_static!`, whose section is stored in the file.
#[cfg(elf)]
pub(crate) fn tables() -> std::ops::Range<usize> {
    let range = TABLES.as_ptr_range();
    range.start as usize..range.end as usize
}

/// Where the stack of the runs in the chunk begins, if there is room.
#[inline]
pub(crate) fn stack(chunk: usize) -> Option<usize> {
    Some(reserve()? + CHUNK * CHUNKS + chunk * STACK_SIZE)
}

/// From here on this thread has a run in the chunk, which is its alone, and on the stack. `falls`: later blocks lie lower.
#[inline]
pub(crate) fn begin(chunk: usize, stack: (usize, usize), falls: bool) {
    FALLS.set(falls);
    THREADS[chunk].store(false, Relaxed);
    RUN.set(reserve().map(|_| chunk));
    STACK.set(stack);
    SPILLED.set(false);
    OPEN.set(0);
}

/// The run of this thread is over. What it has left behind stays, and is no part of other runs.
#[inline]
pub(crate) fn end() {
    let Some(chunk) = RUN.take() else { return };
    if OPEN.get() != 0 {
        let taken = TABLES[chunk][0].iter().filter(|entry| entry.load(Relaxed) != 0);
        taken.for_each(|entry| _ = entry.fetch_or(LEFT, Relaxed));
    }
}

/// Whether this thread has a run, all of whose blocks are known.
#[inline]
pub fn is_complete() -> bool {
    RUN.get().is_some_and(|chunk| !THREADS[chunk].load(Relaxed)) && !SPILLED.get()
}

/// Whether a program's code runs on this thread, and not the simulator's.
#[inline]
pub fn is_client() -> bool {
    RUN.get().is_some() && matches!(OWNER.get(), Owner::Model | Owner::Hosted)
}

/// Whether such code runs on a machine of its own.
#[inline]
pub fn is_hosted() -> bool {
    RUN.get().is_some() && OWNER.get() == Owner::Hosted
}

/// Whether this thread has a run.
#[inline]
pub(crate) fn is_running() -> bool {
    RUN.get().is_some()
}

/// Allocations of this thread are the owner's while the code runs.
pub(crate) fn owned_by<T>(owner: Owner, code: impl FnOnce() -> T) -> T {
    struct Back(Owner);
    impl Drop for Back {
        fn drop(&mut self) {
            OWNER.set(self.0);
        }
    }
    let _back = Back(OWNER.replace(owner));
    code()
}

/// What an address is to the run of this thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pointee {
    /// Nothing that belongs to runs.
    Unknown,
    /// What is gone, or what the simulator keeps: a number for the address, the same on all threads.
    Gone(u64),
    /// A block of the program: where it begins, and how long it is.
    Block(usize, usize),
}

/// Whether an address may be one of runs: in their memory, or on the stack of this thread's.
#[inline]
pub fn is_of_runs(address: usize) -> bool {
    let (low, high) = STACK.get();
    address.wrapping_sub(BASE.load(Relaxed)) < CHUNK * CHUNKS || (low..high).contains(&address)
}

/// Where the address lies in the chunk of this thread's run, as a number that is hardly met otherwise.
#[inline]
pub fn place(address: usize) -> u64 {
    0xF005 << 48 | ((address - BASE.load(Relaxed)) % CHUNK) as u64
}

/// What an address points to.
#[inline]
pub fn pointee(address: usize) -> Pointee {
    // Apart from numbers, which are seldom so large.
    let gone =
        |kind: u64, from: usize| Pointee::Gone(kind << 48 | address.wrapping_sub(from) as u64 & 0xFFFF_FFFF_FFFF);
    let Some(slot) = Slot::at(address) else {
        // Nothing on the stack is left when a program rests, and its threads' variables are the simulator's.
        let variables = OWNER.with(|owner| std::ptr::from_ref(owner) as usize);
        return match address.abs_diff(variables) < VARIABLES {
            true => gone(0xF001, variables),
            false if is_of_runs(address) => gone(0xF002, STACK.get().0),
            false => Pointee::Unknown,
        };
    };
    let room = BASE.load(Relaxed);
    match slot.len() {
        _ if Some(slot.chunk) != RUN.get() => gone(0xF003, room),
        Some(len) if slot.half == 0 => Pointee::Block(slot.address(), len),
        _ => gone(0xF004, room + slot.chunk * CHUNK),
    }
}

/// Copies a block of the program. Bytes that it has never written are copied as they happen to be.
#[inline]
pub fn read(at: usize, into: &mut Vec<u64>) {
    let Pointee::Block(start, len) = pointee(at) else { panic!("no block of this run") };
    let words = len.div_ceil(8);
    into.clear();
    into.resize(words, 0);
    // SAFETY: the block lies in this thread's run, in a slot of a multiple of 16 bytes, and nobody writes to it: the program
    // rests. `into` has room for the words.
    unsafe { crate::memory::copy_words(start as *const u64, into.as_mut_ptr(), words) };
    if len % 8 != 0 {
        into[words - 1] &= (1 << (8 * (len % 8))) - 1;
    }
}
