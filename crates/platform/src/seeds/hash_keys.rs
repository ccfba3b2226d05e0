//! Fixes the keys of std's hash maps, so that a client's memory repeats when its behaviour does.
//!
//! std keeps the keys of a thread's next map in a thread-local, and increments them for each map.
#![allow(unsafe_code, reason = "std does not expose the keys")]

use std::hash::RandomState;
use std::sync::OnceLock;

use super::thread_locals::ThreadLocals;
use crate::environment;

internal_static! {
    static OFFSET: OnceLock<Option<usize>> = OnceLock::new();
}

/// Finds the thread-local. The first call starts a thread, so it must not come from a run.
pub fn locate() -> Option<usize> {
    *OFFSET.get_or_init(|| std::thread::Builder::new().spawn(find).ok()?.join().ok()?)
}

/// Runs code whose first hash map gets the keys of the current environment.
pub fn pinned<T>(code: impl FnOnce() -> T) -> T {
    let _pin = locate().map(|offset| Pin::new(offset, environment::random_word()));
    code()
}

fn keys_of(state: &RandomState) -> Option<[u64; 2]> {
    // SAFETY: both types are sixteen bytes without padding.
    (size_of::<RandomState>() == 16).then(|| unsafe { std::mem::transmute_copy(state) })
}

fn find() -> Option<usize> {
    let keys = keys_of(&RandomState::new())?;
    let locals = ThreadLocals::snapshot()?;
    let word = |at: usize| u64::from(locals.words[at]) | u64::from(locals.words[at + 1]) << 32;
    // One of the two keys has been incremented since.
    let is_near = |at: usize, key: u64| word(at).wrapping_sub(key) <= 1;
    let found = (0..locals.words.len() - 3).step_by(2).find(|at| is_near(*at, keys[0]) && is_near(at + 2, keys[1]))?;
    let offset = locals.offset(found);
    let _pin = Pin::new(offset, 7);
    (keys_of(&RandomState::new()) == Some([7, 7])).then_some(offset)
}

/// Restores this thread's keys when dropped.
struct Pin {
    keys: *mut [u64; 2],
    previous: [u64; 2],
    key: u64,
}

impl Pin {
    fn new(offset: usize, key: u64) -> Self {
        let keys = (ThreadLocals::end() - offset) as *mut [u64; 2];
        // SAFETY: this is the `Cell` with std's keys for this thread.
        Self { keys, previous: unsafe { keys.replace([key; 2]) }, key }
    }
}

impl Drop for Pin {
    fn drop(&mut self) {
        // SAFETY: as in `new`. The raw pointer keeps a `Pin` on its thread.
        if unsafe { self.keys.replace(self.previous) } != [self.key; 2] {
            environment::record(|usage| usage.hash_maps = true);
        }
    }
}
