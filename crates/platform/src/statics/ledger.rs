//! Records which statics hosted clients have written, and what those held before.
//!
//! Other tests write statics at the same time, so a change during a client's run is only a suspicion. The run is
//! repeated in a forked child, where nothing else runs, and the statics that it writes there are *claimed*. A process
//! with the claimed statics [reset] is one in which no client has run, but which keeps what the test itself has set.
//!
//! Only the statics themselves are restored, and not the memory that they point to. A reset therefore keeps a static as
//! it is if that pointed into the heap before a client changed it, which leaves a [gap](has_gaps).
#![allow(unsafe_code, reason = "statics are restored")]

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::snapshot::{append_words, bytes_in, may_own_memory, read, write_in_child};
use super::symbols::CLIENT_STATICS;
use crate::bounds::MAX_ACQUITTALS;
use crate::fork::{self, Unsettled};

/// An index into the statics of applications.
type Index = usize;

/// A static that is claimed or suspected.
struct Entry {
    /// Its contents before the earliest run that may have changed it, and the number of that run.
    original: Vec<u8>,
    run: u64,
    /// Its contents after the latest run.
    left: Vec<u8>,
    is_claimed: bool,
    /// The runs that suspect it, and are not settled yet.
    suspicions: usize,
}

struct Ledger {
    entries: BTreeMap<Index, Entry>,
    acquittals: BTreeMap<Index, u8>,
    /// The clients that run at this moment.
    running: usize,
}

internal_static! {
    static LEDGER: Mutex<Ledger> =
        Mutex::new(Ledger { entries: BTreeMap::new(), acquittals: BTreeMap::new(), running: 0 });
    static RUNS: AtomicU64 = AtomicU64::new(0);
    static HAS_GAPS: AtomicBool = AtomicBool::new(false);
}

fn ledger() -> MutexGuard<'static, Ledger> {
    LEDGER.lock().unwrap_or_else(PoisonError::into_inner)
}

fn contents(index: Index) -> Vec<u8> {
    read(&CLIENT_STATICS.of_applications[index])
}

/// Whether a client that behaves differently with this static reset needs a process.
fn is_state(index: Index) -> bool {
    !CLIENT_STATICS.of_id_generators.contains(&CLIENT_STATICS.of_applications[index].start)
}

fn words() -> Vec<u64> {
    let mut words = Vec::new();
    CLIENT_STATICS.of_applications.iter().for_each(|range| append_words(range, &mut words));
    words
}

impl Ledger {
    /// A static that has changed while no client ran was set by a test, and clients start with that value from now on.
    fn adopt_changes_of_tests(&mut self) {
        for (index, entry) in self.entries.iter_mut().filter(|_| self.running == 0) {
            let now = contents(*index);
            if now != entry.left {
                (entry.original, entry.left) = (now.clone(), now);
            }
        }
    }

    /// Enters the statics that have changed during a run, and returns those that are not claimed yet.
    fn suspect(&mut self, run: u64, before: &[u64], after: &[u64]) -> Vec<Index> {
        let (mut suspects, mut at) = (Vec::new(), 0);
        for (index, range) in CLIENT_STATICS.of_applications.iter().enumerate() {
            let overlap = at..at + (range.end - (range.start & !7)).div_ceil(8);
            at = overlap.end;
            let (before, after) = (&before[overlap.clone()], &after[overlap]);
            if before == after || self.acquittals.get(&index).is_some_and(|count| *count >= MAX_ACQUITTALS.get()) {
                continue;
            }
            let original = bytes_in(range, before);
            if original == bytes_in(range, after) {
                continue;
            }
            let new = || Entry { original: original.clone(), run, left: Vec::new(), is_claimed: false, suspicions: 0 };
            let entry = self.entries.entry(index).or_insert_with(new);
            if run < entry.run {
                (entry.original, entry.run) = (original, run);
            }
            if !entry.is_claimed {
                entry.suspicions += 1;
                suspects.push(index);
            }
        }
        suspects
    }

    /// # Safety
    /// As for [`write_in_child`], with each wanted entry.
    unsafe fn restore(&self, is_wanted: impl Fn(Index, &Entry) -> bool) {
        for (index, entry) in self.entries.iter().filter(|(index, entry)| is_wanted(**index, entry)) {
            // SAFETY: the caller's contract is passed on.
            unsafe { write_in_child(&CLIENT_STATICS.of_applications[*index], &entry.original) };
        }
    }
}

impl Entry {
    fn may_dangle(&self, index: Index) -> bool {
        may_own_memory(&CLIENT_STATICS.of_applications[index], &self.original)
    }
}

/// Whether a hosted client in this process may have written a static that is not claimed, or that a forked child has
/// inherited with those writes.
pub fn has_gaps() -> bool {
    HAS_GAPS.load(Ordering::Relaxed)
}

/// Whether any hosted client in this process has written a static.
pub fn any_claimed() -> bool {
    let _section = fork::settled();
    ledger().entries.keys().any(|index| is_state(*index))
}

/// Statics that have changed while a client ran. Dropping them unsettled leaves a [gap](has_gaps).
#[derive(Debug)]
pub struct Suspects {
    indices: Vec<Index>,
    /// Whether the client has written each of them.
    verdicts: Option<Vec<u8>>,
    _unsettled: Unsettled,
}

/// Lets a hosted client run, and also returns the unclaimed statics that have changed meanwhile.
pub fn watching<T>(run: impl FnOnce() -> T) -> (T, Option<Suspects>) {
    struct Running;
    impl Drop for Running {
        fn drop(&mut self) {
            let mut ledger = ledger();
            ledger.entries.iter_mut().for_each(|(index, entry)| entry.left = contents(*index));
            ledger.running -= 1;
        }
    }
    if fork::is_child() {
        return (run(), None);
    }
    HAS_GAPS.fetch_or(!CLIENT_STATICS.has_symbols, Ordering::Relaxed);
    let _section = fork::client_section();
    let _running = {
        let mut ledger = ledger();
        ledger.adopt_changes_of_tests();
        ledger.running += 1;
        Running
    };
    // A run that sees another one's write in its copy must get the higher number.
    let (before, number) = (words(), RUNS.fetch_add(1, Ordering::SeqCst));
    let (result, after) = (run(), words());
    let indices = if before == after { Vec::new() } else { ledger().suspect(number, &before, &after) };
    (result, (!indices.is_empty()).then(|| Suspects { indices, verdicts: None, _unsettled: Unsettled::new() }))
}

impl Suspects {
    /// Repeats the client's run in a child, and claims the statics that it writes there.
    ///
    /// `repeat` returns whether the client has behaved as before. If not, it may have read a claimed static, so it is
    /// repeated with those as they are. If it still differs, it gets all of the suspects.
    pub fn settle(mut self, repeat: impl Fn() -> bool) {
        self.verdicts = self.writes(&repeat, true).map(|(first, has_repeated)| {
            if has_repeated {
                return first;
            }
            let second = self.writes(&repeat, false).filter(|(_, has_repeated)| *has_repeated);
            let either = |(second, _): (Vec<u8>, _)| first.iter().zip(second).map(|(one, other)| one | other).collect();
            second.map_or_else(|| vec![1; self.indices.len()], either)
        });
    }

    /// Whether a repetition writes each suspect, and whether it has behaved as before.
    fn writes(&self, repeat: &impl Fn() -> bool, resets_claimed: bool) -> Option<(Vec<u8>, bool)> {
        let observe = || {
            let is_wanted = |index, entry: &Entry| {
                resets_claimed && entry.is_claimed && is_state(index) || self.indices.contains(&index)
            };
            // SAFETY: this is the child of `in_child`.
            unsafe { ledger().restore(is_wanted) };
            let (has_repeated, ledger) = (repeat(), ledger());
            let written = self.indices.iter().map(|index| contents(*index) != ledger.entries[index].original);
            written.chain([has_repeated]).map(u8::from).collect()
        };
        let mut written = fork::in_child(|| (fork::exclusive(), ledger()), observe).ok()?;
        let has_repeated = written.pop()? != 0;
        Some((written, has_repeated))
    }
}

impl Drop for Suspects {
    fn drop(&mut self) {
        HAS_GAPS.fetch_or(self.verdicts.is_none(), Ordering::Relaxed);
        let Ledger { entries, acquittals, .. } = &mut *ledger();
        for (at, index) in self.indices.iter().enumerate() {
            let entry = entries.get_mut(index).expect("a suspect keeps its entry");
            entry.is_claimed |= self.verdicts.as_ref().is_some_and(|verdicts| verdicts[at] != 0);
            entry.suspicions -= 1;
            if !entry.is_claimed && entry.suspicions == 0 {
                entries.remove(index);
                let count = acquittals.entry(*index).or_default();
                *count = count.saturating_add(1);
            }
        }
    }
}

/// Holds what a fork needs whose child calls [`reset`] or [`reset_all`]. Both processes drop it.
pub fn lock_for_fork() -> impl Sized {
    let (section, mut ledger) = (fork::settled(), ledger());
    ledger.adopt_changes_of_tests();
    let is_kept = |(index, entry): (&Index, &Entry)| entry.left != entry.original && entry.may_dangle(*index);
    HAS_GAPS.fetch_or(ledger.entries.iter().any(is_kept), Ordering::Relaxed);
    (section, ledger)
}

/// Undoes what clients have written, in a forked child in which no client runs. Libraries also get the same seeds in
/// each child.
///
/// # Panics
/// In any other process.
pub fn reset_all() {
    /// Above every thread id that the parent has given out.
    const FIRST_COUNT: u64 = 1 << 30;
    for counter in &CLIENT_STATICS.seed_counters {
        // SAFETY: a counter owns no memory.
        unsafe { write_in_child(counter, &FIRST_COUNT.to_le_bytes()[..counter.len()]) };
    }
    // SAFETY: these copies own no memory.
    unsafe { ledger().restore(|index, entry| entry.is_claimed && !entry.may_dangle(index)) };
}

/// Like [`reset_all`], before a replay of a hosted client. Generators of ids keep their state.
///
/// # Panics
/// Outside the child of [`fork::in_child`].
pub fn reset() {
    assert!(fork::is_disposable());
    fork::extend_deadline();
    // SAFETY: these copies own no memory.
    unsafe { ledger().restore(|index, entry| entry.is_claimed && is_state(index) && !entry.may_dangle(index)) };
}

/// Whether a claimed static has changed since [`reset`], or was not reset.
pub fn any_written() -> bool {
    ledger().entries.iter().any(|(index, entry)| is_state(*index) && contents(*index) != entry.original)
}
