//! The memory of a program: what its futures can reach is the state that it is in.
//!
//! What a program allocates while it runs lies in blocks that are known ([`Heap`]). `image` walks from the program's tasks
//! along all that looks like a pointer and writes down what it finds. Names (sequence numbers, zxids, owners) are kept apart, so that two
//! histories have the same image when they left the program in the same state, whatever its names are. Blocks lie at the lowest place that
//! is free, so a program that comes back to a state finds them where they were.
//!
//! All of a word counts, whether or not it looks like a pointer: some of its bytes may be a small value that was written over an old one. What is not reached from the tasks (statics, other threads, memory of C libraries) is not in an image:
//! programs that depend on it are caught when their runs are repeated.

mod arena;
mod captured;
mod image;
mod machine;
mod select;
mod statics;
mod surroundings;
#[cfg(test)]
mod tests;
mod variables;

pub use arena::Heap;
pub(crate) use captured::{Captured, Change};
pub(crate) use image::{FIRST_SEQ, FIRST_ZXID, Image, Known, Value, image};
pub(crate) use select::{ORDERS, can_pin, made_selects};
pub(crate) use statics::Statics;
pub(crate) use surroundings::{
    Draws, Surroundings, drew_ids, drew_numbers, look_of_ids, looked_at_the_clock, made_maps, note_id, pin_order,
};
pub use surroundings::{STILL, days_ahead, is_on_machine, other_start, pass};
pub use variables::Variables;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use arena::Owner;
use machine::Stack;

#[cfg(not(feature = "own-allocator"))]
#[global_allocator]
static ALLOCATOR: Heap<std::alloc::System> = Heap(std::alloc::System);

/// A place for runs of programs, one at a time. They find the same addresses there whichever thread they are on, so that what is left over
/// on the stack, and gets into the padding of a program's values, is the same as well.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Room(usize);

static ROOMS: [Mutex<Option<Stack>>; arena::ROOMS] = [const { Mutex::new(None) }; arena::ROOMS];

impl Room {
    /// The next one. There are so many that two who share one seldom wait for each other.
    pub fn new() -> Self {
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        let room = NEXT.fetch_add(1, Ordering::Relaxed) % arena::ROOMS;
        if let Ok(mut stack) = ROOMS[room].try_lock() {
            stack.iter_mut().for_each(Stack::begin_anew);
        }
        Self(room)
    }

    /// Runs a program's code. What it allocates, and what the simulator hands to it, are known afterwards.
    /// `again`: hears what a run has ended in that has to be repeated.
    pub fn run<T>(&self, found: Surroundings, code: impl Fn() -> T, mut again: impl FnMut(T)) -> T {
        struct End;
        impl Drop for End {
            fn drop(&mut self) {
                arena::end();
            }
        }
        let mut stack = ROOMS[self.0].lock().unwrap_or_else(PoisonError::into_inner);
        let stack = stack.get_or_insert_with(|| Stack::new(self.0));
        loop {
            surroundings::begin(found);
            arena::begin(self.0, stack.range(), surroundings::is_other());
            let _end = End;
            match stack.run(|| arena::owned_by(Owner::Program, &code)) {
                Ok(end) => return end,
                Err(end) => again(end),
            }
        }
    }
}

impl Room {
    /// Runs a program's code with a runtime and libraries, on a thread of its own: what these keep in variables of the thread is new each
    /// time, as in a process that starts. Nobody reads its memory.
    pub fn run_on_machine<T: Send>(&self, found: Surroundings, draws: Draws, code: impl FnOnce() -> T + Send) -> T {
        let _one = ROOMS[self.0].lock().unwrap_or_else(PoisonError::into_inner);
        let run = || {
            surroundings::begin(found);
            surroundings::begin_machine(draws);
            arena::begin(self.0, (0, 0), false);
            let end = arena::owned_by(Owner::Machine, code);
            arena::end();
            (end, surroundings::asked_for())
        };
        let thread = std::thread::Builder::new().stack_size(MACHINE_STACK);
        let ended = std::thread::scope(|scope| thread.spawn_scoped(scope, run).expect("a thread").join());
        let (end, asked) = ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        surroundings::note(asked);
        end
    }
}

/// Libraries that are built without optimisation go deep.
const MACHINE_STACK: usize = 16 << 20;

/// What the simulator keeps of a run while a program's code runs: no part of the program's state.
#[inline(always)]
pub(crate) fn simulator<T>(code: impl FnOnce() -> T) -> T {
    if arena::runs() { kept_apart(Owner::Simulator, code) } else { code() }
}

/// What the simulator keeps for ever and shows to programs.
#[inline(always)]
pub(crate) fn forever<T>(code: impl FnOnce() -> T) -> T {
    kept_apart(Owner::Forever, code)
}

/// What outlives the run.
#[inline(always)]
pub(crate) fn outside<T>(code: impl FnOnce() -> T) -> T {
    kept_apart(Owner::Outside, code)
}

/// What the simulator does while a program runs depends on what the process did before (which names it knows, where the allocator has room). That
/// must not get into the padding of the program's values.
#[inline(always)]
fn kept_apart<T>(owner: Owner, code: impl FnOnce() -> T) -> T {
    wiped(|| arena::owned_by(owner, code))
}

/// Runs code of the simulator, of which nothing stays on the program's stack.
#[inline(always)]
pub(crate) fn wiped<T>(code: impl FnOnce() -> T) -> T {
    /// With a frame of its own.
    #[inline(never)]
    fn run<T>(code: impl FnOnce() -> T) -> T {
        code()
    }
    let end = run(code);
    if arena::runs() && !arena::is_machine() {
        machine::wipe();
    }
    end
}

/// Calls a program's code, and catches its panics.
pub(crate) fn call<T>(code: impl FnOnce() -> T) -> std::thread::Result<T> {
    match arena::runs() {
        // Nobody reads the memory of a machine, so what is left over there does not matter.
        true if arena::is_machine() => {
            surroundings::with_same_keys(|| std::panic::catch_unwind(std::panic::AssertUnwindSafe(code)))
        }
        true => {
            surroundings::pin_order(None);
            surroundings::with_same_keys(|| machine::call_clean(code))
        }
        false => std::panic::catch_unwind(std::panic::AssertUnwindSafe(code)),
    }
}
