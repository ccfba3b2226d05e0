//! What threads are made of, behind one trait.
//!
//! Everything in this crate that locks, waits or is woken does it through [`Threads`], so that the same code runs
//! under shuttle's scheduler and under loom's memory model ([`Shuttle`] and
//! [`Loom`]). The choice is a type parameter: no `--cfg` is needed.
//!
//! `Arc` is the standard library's everywhere: wakers are made of it, and shuttle has none of its own either.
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

/// What a thread is there for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Runs the program. If it never ends, that is a finding.
    Program,
    /// Serves the others. It may wait forever, but runs whenever it can.
    Daemon,
}

/// A part of what a mutex guards, by a number of its own, and whether it is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Part {
    /// Which.
    pub number: u32,
    /// Written, or only read.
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

/// Threads, and what they share.
///
/// Names are for traces: things of the same name are numbered.
pub trait Threads: Copy + Default + fmt::Debug + Send + Sync + 'static {
    /// A mutex. Nothing here poisons: a thread that panics while it holds one ends the execution.
    type Mutex<T: Send + 'static>: Send + Sync;
    /// A locked mutex.
    type Guard<'a, T: Send + 'static>: DerefMut<Target = T>;
    /// A condition variable.
    type Condvar: Send + Sync;
    /// A number that threads share.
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
    /// Unlocks, waits for a notification and locks again, by parts if it was locked by parts. The standard library's may end
    /// without a notification, which a search does not try.
    fn wait<'a, T: Send + 'static>(condvar: &Self::Condvar, guard: Self::Guard<'a, T>) -> Self::Guard<'a, T>;
    /// Wakes all that wait.
    fn notify_all(condvar: &Self::Condvar);

    /// A new number.
    fn word(name: &'static str, value: usize) -> Self::Word;
    /// Reads the number.
    fn load(word: &Self::Word, order: Ordering) -> usize;
    /// Writes the number.
    fn store(word: &Self::Word, value: usize, order: Ordering);
    /// Writes the number and returns what it was.
    fn swap(word: &Self::Word, value: usize, order: Ordering) -> usize;
    /// Sets bits of the number and returns what it was.
    fn fetch_or(word: &Self::Word, bits: usize, order: Ordering) -> usize;
    /// Adds to the number, wrapping, and returns what it was.
    fn fetch_add(word: &Self::Word, more: usize, order: Ordering) -> usize;
    /// Subtracts from the number, wrapping, and returns what it was.
    fn fetch_sub(word: &Self::Word, less: usize, order: Ordering) -> usize {
        Self::fetch_add(word, less.wrapping_neg(), order)
    }

    /// Starts a thread.
    fn spawn<T: Send + 'static>(role: Role, name: String, body: impl FnOnce() -> T + Send + 'static) -> Self::Join<T>;
    /// Waits for a thread's end.
    fn join<T: Send + 'static>(handle: Self::Join<T>) -> T;
    /// The name of this thread.
    fn name() -> String;
    /// This thread, to be unparked by another.
    fn current() -> Self::Thread;
    /// Waits until another thread unparks this one, or has done so already. May end without a reason; a search does not try
    /// that, so it does not find a program wrong that parks once and does not look again at what it waits for.
    fn park();
    /// As [`park`](Self::park), with a time-out that may strike at any moment; the caller must look why it ended.
    fn park_timeout();
    /// Lets a thread's next or present [`park`](Self::park) end. Two of them before it has ended may count as one, as in the
    /// standard library.
    fn unpark(thread: &Self::Thread);

    /// One of so many things that may happen, each with its name for a trace. Under loom the first.
    fn choose(among: usize, names: impl Fn(usize) -> String) -> usize {
        let _ = (among, names);
        0
    }
}
