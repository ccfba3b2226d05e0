//! Wakers: what is woken is polled, in the order of waking, as in any runtime.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Wake, Waker};

use overtake_platform::sandbox;

/// Most tasks that a program may have at once.
pub(crate) const MAX_TASKS: usize = 256;

/// Stands for the task at a place. The same for all runs: each thread runs one program at a time, and has a queue of its own.
struct Place(usize);

overtake_platform::internal_static! {
    static WAKERS: [OnceLock<Waker>; MAX_TASKS] = [const { OnceLock::new() }; MAX_TASKS];
}

overtake_platform::internal_static! {
    /// A program was woken on a thread on which no program runs.
    static FROM_OUTSIDE: AtomicBool = AtomicBool::new(false);
}

thread_local! {
    static WOKEN: RefCell<VecDeque<usize>> = const { RefCell::new(VecDeque::new()) };
    static RUNS_PROGRAMS: Cell<bool> = const { Cell::new(false) };
}

impl Wake for Place {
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

/// The waker of the task at the place.
pub(crate) fn waker(task: usize) -> &'static Waker {
    WAKERS[task].get_or_init(|| sandbox::forever(|| Arc::new(Place(task)).into()))
}

/// Has the task at the place polled.
pub(crate) fn wake(task: usize) {
    WOKEN.with_borrow_mut(|woken| {
        if !woken.contains(&task) {
            // The queue outlives the run: in its room it would move the blocks of those that run there later.
            sandbox::outside(|| woken.push_back(task));
        }
    });
}

/// The tasks that are to be polled, in that order.
pub(crate) fn woken() -> Vec<usize> {
    WOKEN.with_borrow(|woken| woken.iter().copied().collect())
}

/// The task that is to be polled next.
pub(crate) fn next() -> Option<usize> {
    WOKEN.with_borrow_mut(VecDeque::pop_front)
}

/// Programs run on this thread from now on, and none of them is woken yet.
pub(crate) fn begin() {
    RUNS_PROGRAMS.set(true);
    WOKEN.with_borrow_mut(VecDeque::clear);
}

/// Whether a program was woken by a thread that runs none, since this was last asked.
pub(crate) fn was_woken_from_outside() -> bool {
    FROM_OUTSIDE.load(Ordering::Relaxed) && FROM_OUTSIDE.swap(false, Ordering::Relaxed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use overtake_platform::environment::Perturbation;
    use overtake_platform::sandbox::Sandbox;

    /// States would depend on which thread ran which program first.
    #[test]
    fn the_queue_takes_no_place_in_the_room_of_a_run() {
        let place = || std::ptr::from_ref(&*Box::new([0u8; 32])) as usize;
        let run = move || {
            let before = place();
            begin();
            (0..4).for_each(wake);
            (before, place())
        };
        // On a thread whose queue is new.
        let (before, after) =
            std::thread::spawn(move || Sandbox::acquire().run(Perturbation::None, run, drop).0).join().unwrap();
        assert_eq!(before, after);
    }
}
