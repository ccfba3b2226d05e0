//! The lock-free primitives and their mutants, checked under loom's memory model.

use std::future::{pending, poll_fn};
use std::sync::Arc;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed, Release};
use std::task::{Poll, Waker};

use crate::checker::{NO_HANG, Program, holds, loom_program, reached};
use crate::executor::{Interrupt, Tasks, block_on};
use crate::gate::Gate;
use crate::sync::{Loom, Role, Threads};
use crate::wake::WakeCell;

const NOTHING_LATE: &str = "closed with nobody inside, nothing is done any more";
const TWO_POSTS: &str = "wake-up cell: an event and an interrupt";
const LATE: &str = "gate: a late callback";

pub(super) fn all() -> Vec<Program> {
    vec![
        loom_program(TWO_POSTS, || two_posts(WakeCell::post, WakeCell::wait))
            .about("Two threads post to the cell of a third, which has both notes in the end.")
            .sometimes(&["both notes in one wake-up", "the notes in two wake-ups"]),
        loom_program("wake-up cell, relaxed", || two_posts(posts_relaxed, waits_relaxed))
            .about("Finding the flag set says nothing about the notes: an interrupt is lost.")
            .expect_violation(NO_HANG)
            .fixed_by(TWO_POSTS),
        loom_program("wake-up cell, cleared late", || two_posts(WakeCell::post, clears_late))
            .about("The flag is cleared after the notes were read: a note that comes in between wakes nobody.")
            .expect_violation(NO_HANG)
            .fixed_by(TWO_POSTS),
        loom_program("a future that another thread completes", future)
            .about("A thread runs a future, which is ready before, while or after it goes to sleep.")
            .sometimes(&["ready at the first look", "ready at a later look"]),
        loom_program("an interrupt at any moment", interrupted)
            .about("A thread blocks indefinitely, and is interrupted before, while or after it goes to sleep.")
            .sometimes(&["interrupted"]),
        loom_program(LATE, || late_callback(Gate::<Loom>::new(), Gate::enter, Gate::leave, Gate::close))
            .about("A callback begins while the gate is being closed.")
            .sometimes(&["the callback is let in", "the callback is turned away", "closed with somebody inside"]),
        loom_program("gate, checked first", checked_first)
            .about("The callback checks the closed flag first, and registers itself afterwards.")
            .expect_violation(NOTHING_LATE)
            .fixed_by(LATE),
    ]
}

fn thread(name: &str, body: impl FnOnce() + Send + 'static) -> <Loom as Threads>::Join<()> {
    Loom::spawn(Role::Program, name.into(), body)
}

/// One post would not expose the relaxed cell's bug, because loom's unpark synchronises and immediately follows the
/// flag. The second post finds the flag set and does not unpark.
fn two_posts(post: fn(&WakeCell<Loom>, usize), wait: fn(&WakeCell<Loom>) -> usize) {
    thread("waiter", move || {
        let cell = Arc::new(WakeCell::new());
        for (name, note) in [("event thread", 1), ("interrupter", 2)] {
            let cell = cell.clone();
            thread(name, move || post(&cell, note));
        }
        let mut times = 1;
        while wait(&cell) != 3 {
            times += 1;
        }
        reached(if times == 1 { "both notes in one wake-up" } else { "the notes in two wake-ups" });
    });
}

fn posts_relaxed(cell: &WakeCell<Loom>, notes: usize) {
    Loom::fetch_or(&cell.notes, notes, Relaxed);
    if Loom::swap(&cell.woken, 1, Relaxed) == 0 {
        Loom::unpark(&cell.thread);
    }
}

fn waits_relaxed(cell: &WakeCell<Loom>) -> usize {
    while Loom::swap(&cell.woken, 0, Relaxed) == 0 {
        Loom::park();
    }
    Loom::load(&cell.notes, Relaxed)
}

fn clears_late(cell: &WakeCell<Loom>) -> usize {
    while Loom::load(&cell.woken, Acquire) == 0 {
        Loom::park();
    }
    let notes = Loom::load(&cell.notes, Relaxed);
    Loom::store(&cell.woken, 0, Release);
    notes
}

fn future() {
    thread("waiter", || {
        let slot = Arc::new(Loom::mutex("slot", (None::<u8>, None::<Waker>)));
        let other = slot.clone();
        thread("event thread", move || {
            let mut slot = Loom::lock(&other);
            slot.0 = Some(7);
            let waker = slot.1.take();
            drop(slot);
            waker.into_iter().for_each(Waker::wake);
        });
        let mut looks = 0;
        let future = poll_fn(|context| {
            looks += 1;
            let mut slot = Loom::lock(&slot);
            slot.1 = Some(context.waker().clone());
            slot.0.take().map_or(Poll::Pending, Poll::Ready)
        });
        assert_eq!(block_on::<Loom, _>(&Tasks::default(), None, future), Ok(7));
        reached(if looks == 1 { "ready at the first look" } else { "ready at a later look" });
    });
}

fn interrupted() {
    thread("waiter", || {
        let interrupt = Arc::new(Interrupt::<Loom>::new());
        let other = interrupt.clone();
        thread("interrupter", move || other.interrupt());
        assert!(block_on(&Tasks::default(), Some(&interrupt), pending::<()>()).is_err());
        reached("interrupted");
    });
}

/// A thread that closes an empty gate sees the effects of all callbacks, and no callback runs later.
fn late_callback<G: Send + Sync + 'static>(gate: G, enter: fn(&G) -> bool, leave: fn(&G), close: fn(&G) -> bool) {
    let (gate, done) = (Arc::new(gate), Arc::new(Loom::word("work", 0)));
    let (other, work) = (gate.clone(), done.clone());
    let callback = thread("callback", move || {
        if enter(&other) {
            reached("the callback is let in");
            Loom::store(&work, 1, Relaxed);
            leave(&other);
        } else {
            reached("the callback is turned away");
        }
    });
    let inside = close(&gate);
    if inside {
        reached("closed with somebody inside");
    }
    let seen = Loom::load(&done, Relaxed);
    Loom::join(callback);
    let at_last = Loom::load(&done, Relaxed);
    holds(inside || seen == at_last, NOTHING_LATE, || {
        format!("closed with nobody inside, and yet: work was {seen} and is {at_last}")
    });
}

/// A gate with a flag and a number instead of one word for both.
fn checked_first() {
    let gate = [Loom::word("closed flag", 0), Loom::word("number inside", 0)];
    let enter = |[closed, inside]: &[_; 2]| {
        let is_open = Loom::load(closed, Acquire) == 0;
        if is_open {
            Loom::fetch_add(inside, 1, AcqRel);
        }
        is_open
    };
    let leave = |[_, inside]: &[_; 2]| {
        Loom::fetch_sub(inside, 1, Release);
    };
    let close = |[closed, inside]: &[_; 2]| {
        Loom::store(closed, 1, Release);
        Loom::load(inside, Acquire) > 0
    };
    late_callback(gate, enter, leave, close);
}
