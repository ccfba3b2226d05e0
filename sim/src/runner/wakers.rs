//! Wakers, and the executor's FIFO run queue.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Wake, Waker};

use overtake_platform::sandbox;

/// The maximum number of concurrent tasks in a client.
pub(crate) const MAX_TASKS: usize = 256;

/// Wakes the task at an index. All runs share it, because each thread has its own queue and runs one client at a time.
struct TaskWaker(usize);

overtake_platform::internal_static! {
    static WAKERS: [OnceLock<Waker>; MAX_TASKS] = [const { OnceLock::new() }; MAX_TASKS];
}

overtake_platform::internal_static! {
    /// Whether a thread that runs no client has woken one.
    static FROM_OUTSIDE: AtomicBool = AtomicBool::new(false);
}

thread_local! {
    static WOKEN: RefCell<VecDeque<usize>> = const { RefCell::new(VecDeque::new()) };
    static RUNS_PROGRAMS: Cell<bool> = const { Cell::new(false) };
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        match RUNS_PROGRAMS.get() {
            true => wake(self.0),
            false => FROM_OUTSIDE.store(true, Ordering::Relaxed),
        }
    }
}

/// The waker of the task at this index.
pub(crate) fn waker(task: usize) -> &'static Waker {
    WAKERS[task].get_or_init(|| sandbox::forever(|| Arc::new(TaskWaker(task)).into()))
}

/// Schedules the task at this index.
pub(crate) fn wake(task: usize) {
    WOKEN.with_borrow_mut(|woken| {
        if !woken.contains(&task) {
            // The queue outlives the run. In the arena it would shift the addresses of later runs.
            sandbox::outside(|| woken.push_back(task));
        }
    });
}

/// The scheduled tasks, in order.
pub(crate) fn woken() -> Vec<usize> {
    WOKEN.with_borrow(|woken| woken.iter().copied().collect())
}

/// Takes the next task to poll.
pub(crate) fn next() -> Option<usize> {
    WOKEN.with_borrow_mut(VecDeque::pop_front)
}

/// Marks this thread as running clients, and empties its queue.
pub(crate) fn begin() {
    RUNS_PROGRAMS.set(true);
    WOKEN.with_borrow_mut(VecDeque::clear);
}

/// Whether a thread that runs no client has woken one since the last call.
pub(crate) fn was_woken_from_outside() -> bool {
    FROM_OUTSIDE.load(Ordering::Relaxed) && FROM_OUTSIDE.swap(false, Ordering::Relaxed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use overtake_platform::environment::Perturbation;
    use overtake_platform::sandbox::Sandbox;

    /// Otherwise states would depend on which thread ran which client first.
    #[test]
    fn run_queue_is_allocated_outside_the_arena() {
        let place = || std::ptr::from_ref(&*Box::new([0u8; 32])) as usize;
        let run = move || {
            let before = place();
            begin();
            (0..4).for_each(wake);
            (before, place())
        };
        // Use a new thread, whose queue has not allocated yet.
        let (before, after) =
            std::thread::spawn(move || Sandbox::acquire().run(Perturbation::None, run, drop).0).join().unwrap();
        assert_eq!(before, after);
    }
}
