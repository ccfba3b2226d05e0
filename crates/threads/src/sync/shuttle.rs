//! The primitives under shuttle. Each operation is announced to the search before it runs, so that traces can describe
//! it.
//!
//! All orderings are sequentially consistent; use loom for weaker ones. shuttle does not model time, so a timed wait
//! can end at any moment.

use std::ops::{Deref, DerefMut};
use std::sync::PoisonError;
use std::sync::atomic::Ordering::{self, SeqCst};

use ::shuttle::sync::atomic::{AtomicBool, AtomicUsize};
use ::shuttle::sync::{Condvar, Mutex, MutexGuard};
use ::shuttle::thread::{self, JoinHandle, Thread};

use super::execution::{Kind, with};
use super::op::{Op, STARTS, Use, Uses, What, life, part, token};
use super::{Part, Role, Threads};

/// shuttle's implementation of [`Threads`]. Use it only inside a shuttle execution.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shuttle;

/// A shuttle object with its id in traces.
#[derive(Debug)]
pub struct Numbered<T> {
    inner: T,
    number: u32,
}

impl<T> Numbered<T> {
    fn new(name: &'static str, kind: Kind, inner: T) -> Self {
        Self { inner, number: with(|execution| execution.object(name, kind)) }
    }

    #[inline]
    fn about_to(&self, what: What) -> &T {
        with(|execution| execution.announce(Op::of(what, self.number)));
        &self.inner
    }
}

/// A locked mutex.
pub struct Guard<'a, T> {
    mutex: &'a Numbered<Mutex<T>>,
    inner: Option<MutexGuard<'a, T>>,
    /// What it was locked for.
    uses: Uses,
}

impl<T> Deref for Guard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.inner.as_ref().expect("locked")
    }
}

impl<T> DerefMut for Guard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        self.inner.as_mut().expect("locked")
    }
}

impl<T> Drop for Guard<'_, T> {
    fn drop(&mut self) {
        if self.inner.is_some() {
            with(|execution| execution.announce(Op { what: What::Unlock, uses: self.uses.map(Use::released) }));
            self.inner = None;
        }
    }
}

fn locked<'a, T>(mutex: &'a Numbered<Mutex<T>>, inner: MutexGuard<'a, T>, uses: Uses) -> Guard<'a, T> {
    // A thread that locks the whole writes the mutex; one that locks parts reads it.
    with(|execution| execution.hold(mutex.number, !uses[0].writes));
    Guard { mutex, inner: Some(inner), uses }
}

impl Shuttle {
    /// Like [`lock`](Self::lock), for a thread that accesses only these parts of the guarded data, or all of it if none
    /// is given. `what` describes the access in traces.
    ///
    /// The search does not reorder critical sections on disjoint parts, so the caller must not access anything else.
    /// Using another mutex, waiting or waking other than through this mutex panics while it is held.
    pub fn lock_parts<'a, T: Send + 'static>(
        mutex: &'a super::Mutex<T>,
        parts: &[Part],
        what: impl FnOnce() -> String,
    ) -> Guard<'a, T> {
        let mut op = Op::of(What::Lock, mutex.number);
        if !parts.is_empty() {
            op = Op::new(What::Lock).and(Use::reads(mutex.number));
            for it in parts {
                op = op.and(Use { writes: it.writes, ..Use::reads(part(mutex.number, it.number)) });
            }
        }
        with(|execution| execution.announce_for(op, what()));
        locked(mutex, mutex.inner.lock().unwrap_or_else(PoisonError::into_inner), op.uses)
    }

    /// Records that the calling thread, which holds the mutex, has also written this part.
    pub fn wrote<T: Send + 'static>(mutex: &super::Mutex<T>, number: u32) {
        with(|execution| execution.uses(Use::writes(part(mutex.number, number))));
    }

    /// Returns the id of the current thread.
    pub fn id() -> usize {
        with(|execution| execution.current.get())
    }
}

impl Threads for Shuttle {
    type Mutex<T: Send + 'static> = Numbered<Mutex<T>>;
    type Guard<'a, T: Send + 'static> = Guard<'a, T>;
    type Condvar = Numbered<Condvar>;
    type Word = Numbered<AtomicUsize>;
    type Thread = Thread;
    type Join<T: Send + 'static> = JoinHandle<T>;

    fn mutex<T: Send + 'static>(name: &'static str, value: T) -> Self::Mutex<T> {
        Numbered::new(name, Kind::Mutex, Mutex::new(value))
    }

    fn lock<T: Send + 'static>(mutex: &Self::Mutex<T>) -> Guard<'_, T> {
        let op = Op::of(What::Lock, mutex.number);
        with(|execution| execution.announce(op));
        locked(mutex, mutex.inner.lock().unwrap_or_else(PoisonError::into_inner), op.uses)
    }

    fn condvar(name: &'static str) -> Self::Condvar {
        Numbered::new(name, Kind::Condvar, Condvar::new())
    }

    fn wait<'a, T: Send + 'static>(condvar: &Self::Condvar, mut guard: Self::Guard<'a, T>) -> Self::Guard<'a, T> {
        let (mutex, uses) = (guard.mutex, guard.uses);
        with(|execution| {
            let released = uses.map(Use::released);
            execution.announce(released.into_iter().fold(Op::of(What::Wait, condvar.number), Op::and));
            execution.then([Op::of(What::Wake, condvar.number), Op { what: What::Lock, uses }]);
        });
        let inner = guard.inner.take().expect("locked");
        locked(mutex, condvar.inner.wait(inner).unwrap_or_else(PoisonError::into_inner), uses)
    }

    fn notify_all(condvar: &Self::Condvar) {
        condvar.about_to(What::Notify).notify_all();
    }

    fn word(name: &'static str, value: usize) -> Self::Word {
        Numbered::new(name, Kind::Word, AtomicUsize::new(value))
    }

    fn load(word: &Self::Word, _: Ordering) -> usize {
        word.about_to(What::Read).load(SeqCst)
    }

    fn store(word: &Self::Word, value: usize, _: Ordering) {
        word.about_to(What::Write).store(value, SeqCst);
    }

    fn swap(word: &Self::Word, value: usize, _: Ordering) -> usize {
        word.about_to(What::Write).swap(value, SeqCst)
    }

    fn fetch_or(word: &Self::Word, bits: usize, _: Ordering) -> usize {
        word.about_to(What::Write).fetch_or(bits, SeqCst)
    }

    fn fetch_add(word: &Self::Word, more: usize, _: Ordering) -> usize {
        word.about_to(What::Write).fetch_add(more, SeqCst)
    }

    fn spawn<T: Send + 'static>(role: Role, name: String, body: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
        with(|execution| execution.announce(Op::of(What::Spawn, STARTS)));
        let handle = thread::spawn(move || {
            let value = body();
            with(|execution| execution.end());
            value
        });
        // The new thread has not run yet: starting one is the last thing that this step does.
        let task = usize::from(handle.thread().id());
        with(|execution| execution.start(task, name, role));
        handle
    }

    fn join<T: Send + 'static>(handle: JoinHandle<T>) -> T {
        let life = life(handle.thread().id().into());
        with(|execution| execution.announce(Op::of(What::Join, life)));
        let value = handle.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        // shuttle switches only where the thread has to wait.
        with(|execution| execution.uses(Use::follows(life)));
        value
    }

    fn name() -> String {
        with(|execution| execution.name())
    }

    fn current() -> Thread {
        thread::current()
    }

    fn park() {
        let own = token(Self::id());
        // The standard library may make one of two unparks that come while the thread is parked. Here the thread goes on at the
        // first of them, and the second one is kept; but nobody can see whether a thread has begun to park, so the same
        // comes of both unparks before the park, where they are one here too.
        with(|execution| execution.announce(Op::of(What::Park, own)));
        // shuttle switches only where the thread has to wait, and then too late to let others unpark it twice before.
        AtomicBool::new(true).load(SeqCst);
        with(|execution| execution.announce(Op::of(What::Parked, own)));
        thread::park();
    }

    /// Returns immediately, because a later return is equivalent to not being scheduled.
    fn park_timeout() {
        with(|execution| execution.announce(Op::new(What::Pass)));
        thread::yield_now();
    }

    fn unpark(thread: &Thread) {
        with(|execution| execution.announce(Op::of(What::Unpark, token(thread.id().into()))));
        thread.unpark();
    }

    fn choose(among: usize, names: impl Fn(usize) -> String) -> usize {
        with(|execution| execution.choose(among, &names))
    }
}
