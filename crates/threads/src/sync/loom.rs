//! The primitives under loom, which explores every schedule and every value that the memory model allows.
//!
//! This module avoids two problems in loom 0.7.3. Its `join` contains a `dbg!`, which prints on every call. Its unpark
//! also wakes a thread that is blocked on a mutex, which then fails with "expected to be able to acquire lock". Threads
//! are therefore joined through a flag rather than a mutex, and a thread that parks never waits for one that may unpark
//! it late.
//!
//! Each operation is logged after it takes effect, with the value that it read, because a schedule alone does not
//! explain loom's findings.

use std::sync::{Arc, Mutex as Slot};

use ::loom::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use ::loom::sync::{Condvar, Mutex, MutexGuard};
use ::loom::thread::{self, Thread};

use super::execution::{MAIN, with};
use super::{Role, Threads};

/// loom's implementation of [`Threads`]. Use it only in a [`loom_program`](crate::checker::loom_program).
#[derive(Clone, Copy, Debug, Default)]
pub struct Loom;

/// A loom object with its name.
#[derive(Debug)]
pub struct Named<T> {
    inner: T,
    name: &'static str,
}

impl Named<AtomicUsize> {
    /// Logs a read-modify-write, and returns the old value.
    fn changed(&self, before: usize, after: impl Fn(usize) -> usize, order: Ordering) -> usize {
        did(format!("changes the {} from {before} to {} ({order:?})", self.name, after(before)));
        before
    }
}

/// Logs an operation of the calling thread.
fn did(what: String) {
    with(|execution| execution.state.borrow_mut().steps.push(format!("{}: {what}", Loom::name())));
}

impl Threads for Loom {
    type Mutex<T: Send + 'static> = Named<Mutex<T>>;
    type Guard<'a, T: Send + 'static> = MutexGuard<'a, T>;
    type Condvar = Named<Condvar>;
    type Word = Named<AtomicUsize>;
    type Thread = Thread;
    /// Whether the thread has ended, and the slot for its result.
    type Join<T: Send + 'static> = Arc<(AtomicBool, Slot<Option<T>>)>;

    fn mutex<T: Send + 'static>(name: &'static str, value: T) -> Self::Mutex<T> {
        Named { inner: Mutex::new(value), name }
    }

    fn lock<T: Send + 'static>(mutex: &Self::Mutex<T>) -> MutexGuard<'_, T> {
        let guard = mutex.inner.lock().expect("nothing poisons here");
        did(format!("locks the {}", mutex.name));
        guard
    }

    fn condvar(name: &'static str) -> Self::Condvar {
        Named { inner: Condvar::new(), name }
    }

    fn wait<'a, T: Send + 'static>(condvar: &Self::Condvar, guard: Self::Guard<'a, T>) -> Self::Guard<'a, T> {
        did(format!("is about to wait on the {}", condvar.name));
        let guard = condvar.inner.wait(guard).expect("nothing poisons here");
        did(format!("wakes on the {}", condvar.name));
        guard
    }

    fn notify_all(condvar: &Self::Condvar) {
        condvar.inner.notify_all();
        did(format!("notifies the {}", condvar.name));
    }

    fn word(name: &'static str, value: usize) -> Self::Word {
        Named { inner: AtomicUsize::new(value), name }
    }

    fn load(word: &Self::Word, order: Ordering) -> usize {
        let value = word.inner.load(order);
        did(format!("reads the {} ({order:?}): {value}", word.name));
        value
    }

    fn store(word: &Self::Word, value: usize, order: Ordering) {
        word.inner.store(value, order);
        did(format!("sets the {} to {value} ({order:?})", word.name));
    }

    fn swap(word: &Self::Word, value: usize, order: Ordering) -> usize {
        word.changed(word.inner.swap(value, order), |_| value, order)
    }

    fn fetch_or(word: &Self::Word, bits: usize, order: Ordering) -> usize {
        word.changed(word.inner.fetch_or(bits, order), |before| before | bits, order)
    }

    fn fetch_add(word: &Self::Word, more: usize, order: Ordering) -> usize {
        word.changed(word.inner.fetch_add(more, order), |before| before.wrapping_add(more), order)
    }

    fn spawn<T: Send + 'static>(role: Role, name: String, body: impl FnOnce() -> T + Send + 'static) -> Self::Join<T> {
        let join = Arc::new((AtomicBool::new(false), Slot::new(None)));
        let ending = join.clone();
        did(format!("starts {name}"));
        let task = with(|execution| execution.state.borrow_mut().add(name.clone(), role));
        let thread = thread::Builder::new().name(name).spawn(move || {
            *ending.1.lock().expect("a result") = Some(body());
            ending.0.store(true, Ordering::Release);
            with(|execution| execution.state.borrow_mut().tasks[task].over = true);
        });
        drop(thread.expect("loom gives another thread"));
        join
    }

    fn join<T: Send + 'static>(handle: Self::Join<T>) -> T {
        while !handle.0.load(Ordering::Acquire) {
            thread::yield_now();
        }
        let value = handle.1.lock().expect("a result").take();
        value.expect("a thread that is over has left its result")
    }

    fn name() -> String {
        thread::current().name().unwrap_or(MAIN).into()
    }

    fn current() -> Thread {
        thread::current()
    }

    fn park() {
        did("is about to park".into());
        thread::park();
        did("goes on after the park".into());
    }

    /// loom has no time: the wait ends at once.
    fn park_timeout() {
        thread::yield_now();
    }

    fn unpark(thread: &Thread) {
        thread.unpark();
        did(format!("unparks {}", thread.name().unwrap_or(MAIN)));
    }
}
