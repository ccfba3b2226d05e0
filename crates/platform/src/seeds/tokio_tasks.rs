//! Controls which ready task a current-thread tokio runtime polls next, by reordering its run queue.
//!
//! The queue is a `VecDeque` of task pointers in the scheduler's heap-allocated core. Its place is found by watching a
//! throw-away runtime, and is used only if reordering that runtime's tasks has the expected effect.
#![allow(unsafe_code, reason = "tokio has no stable API for choosing the next task")]

use std::cell::Cell;
use std::collections::VecDeque;
use std::ptr::NonNull;
use std::sync::{Arc, Mutex, OnceLock};

use tokio::runtime::{Builder, Runtime};

use crate::memory::{CAN_READ_PADDING, copy_words};

type Queue = VecDeque<NonNull<()>>;

/// The capacity with which tokio creates the queue.
const CAPACITY: usize = 64;
/// How much of the core is searched for the queue.
const MAX_CORE_WORDS: usize = 128;

/// Which of several ready tasks runs first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pick {
    /// The one that became ready last.
    Newest,
    /// The one that would run second.
    Second,
}

#[derive(Clone, Copy)]
struct Layout {
    /// The word of a `Runtime` that points to the core.
    core: usize,
    /// The word of the core at which the queue starts.
    queue: usize,
}

#[derive(Clone, Copy)]
struct Active {
    queue: *mut Queue,
    pick: Pick,
    /// Whether the queue is reordered at this moment.
    applies: fn() -> bool,
    /// The length and the first task that the last reordering left. The queue is reordered once for each change.
    last: (usize, Option<NonNull<()>>),
}

internal_static! {
    static LAYOUT: OnceLock<Option<Layout>> = OnceLock::new();
}

thread_local! {
    static ACTIVE: Cell<Option<Active>> = const { Cell::new(None) };
}

/// Whether tasks can be reordered with this version of tokio. The first call must not come from a run.
pub fn can_reorder() -> bool {
    let find = || std::thread::Builder::new().spawn(find).ok()?.join().ok()?;
    LAYOUT.get_or_init(find).is_some()
}

/// When and how the ready tasks are reordered.
#[derive(Clone, Copy, Debug)]
pub struct Reordering {
    /// The task that goes first.
    pub pick: Pick,
    /// Whether the queue is reordered at this moment.
    pub applies: fn() -> bool,
}

/// Runs a future to its end. Meanwhile, [`reorder`] acts on the runtime's queue, if that is a current-thread one.
///
/// The runtime is borrowed exclusively, so it can be neither dropped nor driven by another thread.
pub fn block_on<F: Future>(runtime: &mut Runtime, reordering: Option<Reordering>, future: F) -> F::Output {
    struct Restore(Option<Active>);
    impl Drop for Restore {
        fn drop(&mut self) {
            ACTIVE.set(self.0);
        }
    }
    let active = reordering.and_then(|Reordering { pick, applies }| {
        let layout = (*LAYOUT.get()?)?;
        let is_current_thread = runtime.handle().runtime_flavor() == tokio::runtime::RuntimeFlavor::CurrentThread;
        let core = Some(word_of(runtime, layout.core)).filter(|core| is_current_thread && *core != 0)?;
        let queue = (core as *mut u64).wrapping_add(layout.queue).cast();
        Some(Active { queue, pick, applies, last: (0, None) })
    });
    let _restore = Restore(ACTIVE.replace(active));
    runtime.block_on(future)
}

/// Moves the picked task to the front of the queue, and returns the number of ready tasks.
///
/// The runtime may call this from a task, from a callback, or while it waits for I/O.
pub fn reorder() -> usize {
    let Some(mut active) = ACTIVE.get().filter(|active| (active.applies)()) else { return 0 };
    // SAFETY: the core is boxed and lives as long as the runtime, which `block_on` or `find` holds exclusively for as
    // long as `ACTIVE` is set. tokio holds a reference to the queue only while it pushes or pops. The elements are
    // plain pointers, and are only permuted. No API promises the queue's type; `find` tests it on a runtime of its own.
    let queue = unsafe { &mut *active.queue };
    if queue.len() > 1 && active.last != (queue.len(), queue.front().copied()) {
        match active.pick {
            Pick::Newest => queue.rotate_right(1),
            Pick::Second => queue.swap(0, 1),
        }
    }
    active.last = (queue.len(), queue.front().copied());
    ACTIVE.set(Some(active));
    queue.len()
}

fn words_of<T>(value: &T) -> Vec<u64> {
    let mut words = vec![0; size_of::<T>() / 8];
    // SAFETY: every `T` used here is aligned to a word, and `copy_words` may read padding.
    unsafe { copy_words(std::ptr::from_ref(value).cast(), words.as_mut_ptr(), words.len()) };
    words
}

fn word_of<T>(value: &T, index: usize) -> u64 {
    assert!(index < size_of::<T>() / 8);
    let mut word = 0;
    // SAFETY: as in `words_of`, and the index is within the value.
    unsafe { copy_words(std::ptr::from_ref(value).cast::<u64>().add(index), &raw mut word, 1) };
    word
}

/// Reads as many words as are mapped at an address. The kernel copies them, so a wrong address is an error.
#[cfg(unix)]
fn peek(address: u64) -> Option<Vec<u64>> {
    use std::os::fd::AsRawFd;

    let (from, to) = std::os::unix::net::UnixStream::pair().ok()?;
    // SAFETY: the kernel checks the address.
    let is_sent = |word: &usize| unsafe { libc::write(from.as_raw_fd(), (address as usize + 8 * word) as _, 8) } == 8;
    let read = |_| {
        let mut word = [0; 8];
        std::io::Read::read_exact(&mut &to, &mut word).ok().map(|()| u64::from_ne_bytes(word))
    };
    (0..MAX_CORE_WORDS).take_while(is_sent).map(read).collect()
}

#[cfg(not(unix))]
fn peek(_: u64) -> Option<Vec<u64>> {
    None
}

fn find() -> Option<Layout> {
    const TASKS: usize = 3;
    if !CAN_READ_PADDING {
        return None;
    }
    let mut sample = Queue::with_capacity(CAPACITY);
    sample.extend([NonNull::dangling(); TASKS]);
    let place_of = |value: usize| words_of(&sample).iter().position(|word| *word == value as u64);
    let (capacity, len) = (place_of(CAPACITY)?, place_of(TASKS)?);

    let runtime = Builder::new_current_thread().build().ok()?;
    let resting = words_of(&runtime);
    let order = Arc::new(Mutex::new(Vec::new()));
    runtime.block_on(async {
        // `block_on` takes the core out of the runtime.
        let core = words_of(&runtime).iter().zip(&resting).position(|(now, before)| *now == 0 && *before != 0)?;
        let empty = peek(resting[core])?;
        let tasks = [0, 1, 2].map(|task| {
            let order = order.clone();
            tokio::spawn(async move { order.lock().map(|mut order| order.push(task)).is_ok() })
        });
        let full = peek(resting[core])?;
        let is_queue =
            |at: &usize| (full[at + capacity], empty[at + len], full[at + len]) == (CAPACITY as u64, 0, TASKS as u64);
        let queue = (0..full.len().min(empty.len()).checked_sub(size_of::<Queue>() / 8)?).find(is_queue)?;
        let queue_at = (resting[core] as *mut u64).wrapping_add(queue).cast();
        ACTIVE.set(Some(Active { queue: queue_at, pick: Pick::Newest, applies: || true, last: (0, None) }));
        reorder();
        ACTIVE.set(None);
        for task in tasks {
            task.await.ok()?;
        }
        (*order.lock().ok()? == [2, 0, 1]).then_some(Layout { core, queue })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_picked_task_runs_first() {
        assert!(can_reorder());
        for (pick, expected) in [(None, [0, 1, 2]), (Some(Pick::Newest), [2, 0, 1]), (Some(Pick::Second), [1, 0, 2])] {
            let mut runtime = Builder::new_current_thread().build().unwrap();
            let reordering = pick.map(|pick| Reordering { pick, applies: || true });
            let order = Arc::new(Mutex::new(Vec::new()));
            block_on(&mut runtime, reordering, async {
                let tasks = [0, 1, 2].map(|task| {
                    let order = order.clone();
                    tokio::spawn(async move { order.lock().unwrap().push(task) })
                });
                reorder();
                reorder();
                for task in tasks {
                    task.await.unwrap();
                }
            });
            assert_eq!(*order.lock().unwrap(), expected);
        }
    }

    #[test]
    fn the_queue_is_out_of_reach_after_a_panic() {
        assert!(can_reorder());
        let mut runtime = Builder::new_current_thread().build().unwrap();
        let panics = async {
            drop(tokio::spawn(async {}));
            assert_eq!(reorder(), 1);
            std::panic::resume_unwind(Box::new(7u8))
        };
        let reordering = Some(Reordering { pick: Pick::Newest, applies: || true });
        let run = std::panic::AssertUnwindSafe(|| block_on(&mut runtime, reordering, panics));
        assert!(std::panic::catch_unwind(run).is_err_and(|payload| payload.is::<u8>()));
        assert_eq!(reorder(), 0);
    }
}
