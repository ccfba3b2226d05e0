//! Synchronisation primitives behind one trait.
//!
//! All locking, waiting and waking in this crate goes through [`Threads`], so the same code runs under shuttle's
//! scheduler ([`Shuttle`]) and loom's memory model ([`Loom`]). A type parameter selects one, so no `--cfg` is needed.
//!
//! `Arc` is always the standard library's, because wakers need it and shuttle does not replace it.
pub(crate) mod execution;
mod loom;
pub(crate) mod op;
mod shuttle;

use std::fmt;
use std::ops::DerefMut;
use std::sync::atomic::Ordering;

pub use self::loom::Loom;
pub use self::shuttle::Shuttle;

/// A mutex under shuttle.
pub type Mutex<T> = <Shuttle as Threads>::Mutex<T>;
/// A condition variable under shuttle.
pub type Condvar = <Shuttle as Threads>::Condvar;

/// The role of a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A thread of the program. It is a violation if it never ends.
    Program,
    /// A daemon thread. It may wait forever, but runs whenever it can.
    Daemon,
}

/// An access to a numbered part of the data that a mutex guards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// The number of the part.
    pub number: u32,
    /// Whether the access is a write.
    pub writes: bool,
}

impl Part {
    /// A part that is read.
    pub fn read(number: u32) -> Self {
        Self { number, writes: false }
    }

    /// A part that is written.
    pub fn written(number: u32) -> Self {
        Self { number, writes: true }
    }
}

/// Threads and their synchronisation primitives.
///
/// Names appear in traces, where objects with the same name are numbered.
pub trait Threads: Copy + Default + fmt::Debug + Send + Sync + 'static {
    /// A mutex. It is never poisoned, because a panic ends the execution.
    type Mutex<T: Send + 'static>: Send + Sync;
    /// A locked mutex.
    type Guard<'a, T: Send + 'static>: DerefMut<Target = T>;
    /// A condition variable.
    type Condvar: Send + Sync;
    /// An atomic integer.
    type Word: Send + Sync;
    /// A thread that can be unparked.
    type Thread: Clone + Send + Sync;
    /// A thread that can be joined.
    type Join<T: Send + 'static>: Send;

    /// A new mutex.
    fn mutex<T: Send + 'static>(name: &'static str, value: T) -> Self::Mutex<T>;
    /// Waits until the mutex is free and locks it.
    fn lock<T: Send + 'static>(mutex: &Self::Mutex<T>) -> Self::Guard<'_, T>;

    /// A new condition variable.
    fn condvar(name: &'static str) -> Self::Condvar;
    /// Unlocks, waits for a notification and locks the same parts again. The search does not explore spurious wake-ups,
    /// which the standard library allows.
    fn wait<'a, T: Send + 'static>(condvar: &Self::Condvar, guard: Self::Guard<'a, T>) -> Self::Guard<'a, T>;
    /// Wakes all waiters.
    fn notify_all(condvar: &Self::Condvar);

    /// Creates an atomic integer.
    fn word(name: &'static str, value: usize) -> Self::Word;
    /// Loads the value.
    fn load(word: &Self::Word, order: Ordering) -> usize;
    /// Stores a value.
    fn store(word: &Self::Word, value: usize, order: Ordering);
    /// Stores a value and returns the previous one.
    fn swap(word: &Self::Word, value: usize, order: Ordering) -> usize;
    /// Sets bits and returns the previous value.
    fn fetch_or(word: &Self::Word, bits: usize, order: Ordering) -> usize;
    /// Adds with wrapping, and returns the previous value.
    fn fetch_add(word: &Self::Word, more: usize, order: Ordering) -> usize;
    /// Subtracts with wrapping, and returns the previous value.
    fn fetch_sub(word: &Self::Word, less: usize, order: Ordering) -> usize {
        Self::fetch_add(word, less.wrapping_neg(), order)
    }

    /// Starts a thread.
    fn spawn<T: Send + 'static>(role: Role, name: String, body: impl FnOnce() -> T + Send + 'static) -> Self::Join<T>;
    /// Waits for a thread to end.
    fn join<T: Send + 'static>(handle: Self::Join<T>) -> T;
    /// The name of this thread.
    fn name() -> String;
    /// Returns a handle for unparking this thread.
    fn current() -> Self::Thread;
    /// Blocks until this thread is unparked, unless it already was. The search does not explore spurious wake-ups, so
    /// it accepts a program that parks once and does not recheck its condition.
    fn park();
    /// Like [`park`](Self::park), with a timeout that can elapse at any moment. The caller must check why it returned.
    fn park_timeout();
    /// Ends a thread's current or next [`park`](Self::park). As in the standard library, two calls before it returns
    /// may count as one.
    fn unpark(thread: &Self::Thread);

    /// Chooses nondeterministically among named alternatives. Under loom, it always picks the first.
    fn choose(among: usize, names: impl Fn(usize) -> String) -> usize {
        let _ = (among, names);
        0
    }
}
