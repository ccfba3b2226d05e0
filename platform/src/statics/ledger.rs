//! Records which statics hosted clients have written, and what those held before.
//!
//! Other tests write statics at the same time, so a change during a client's run is only a suspicion. The run is
//! repeated in a forked child, where nothing else runs, and the statics that it writes there are *claimed*. A process
//! with the claimed statics [reset] is one in which no client has run, but which keeps what the test itself has set.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::snapshot::{append_words, bytes_in, read, write_in_child};
use super::symbols::CLIENT_STATICS;
use crate::fork::{self, ChildFailed, Unsettled};

/// A static that was suspected this often in vain is one that other threads keep changing.
const MAX_ACQUITTALS: u8 = 8;

/// An index into the statics of applications.
type Index = usize;

/// The contents of a static before a run, and the number of that run.
#[derive(Clone, Debug)]
struct Original {
    bytes: Vec<u8>,
    run: u64,
}

struct Ledger {
    claimed: BTreeMap<Index, Original>,
    acquittals: BTreeMap<Index, u8>,
}

internal_static! {
    static LEDGER: Mutex<Ledger> = Mutex::new(Ledger { claimed: BTreeMap::new(), acquittals: BTreeMap::new() });
    static RUNS: AtomicU64 = AtomicU64::new(0);
}

fn ledger() -> MutexGuard<'static, Ledger> {
    LEDGER.lock().unwrap_or_else(PoisonError::into_inner)
}

fn words() -> Vec<u64> {
    let mut words = Vec::new();
    CLIENT_STATICS.of_applications.iter().for_each(|range| append_words(range, &mut words));
    words
}

/// Whether the executable's symbols tell where the statics are.
pub fn can_find() -> bool {
    CLIENT_STATICS.has_symbols
}

/// Whether any hosted client in this process has written a static.
pub fn any_claimed() -> bool {
    let _section = fork::settled();
    !ledger().claimed.is_empty()
}

/// Statics that have changed while a client ran.
#[derive(Debug)]
pub struct Suspects {
    originals: BTreeMap<Index, Original>,
    _unsettled: Unsettled,
}

/// Lets a hosted client run, and also returns the unclaimed statics that have changed meanwhile.
pub fn watching<T>(run: impl FnOnce() -> T) -> (T, Option<Suspects>) {
    if fork::is_child() {
        return (run(), None);
    }
    let _section = fork::client_section();
    let (number, before) = (RUNS.fetch_add(1, Ordering::SeqCst), words());
    let (result, after) = (run(), words());
    if before == after {
        return (result, None);
    }
    let (ledger, mut originals, mut at) = (ledger(), BTreeMap::new(), 0);
    for (index, range) in CLIENT_STATICS.of_applications.iter().enumerate() {
        let overlap = at..at + (range.end - (range.start & !7)).div_ceil(8);
        at = overlap.end;
        let (before, after) = (&before[overlap.clone()], &after[overlap]);
        let is_open = || {
            ledger.claimed.get(&index).is_none_or(|original| original.run > number)
                && ledger.acquittals.get(&index).is_none_or(|count| *count < MAX_ACQUITTALS)
        };
        if before != after && is_open() && bytes_in(range, before) != bytes_in(range, after) {
            originals.insert(index, Original { bytes: bytes_in(range, before), run: number });
        }
    }
    (result, (!originals.is_empty()).then(|| Suspects { originals, _unsettled: Unsettled::new() }))
}

impl Suspects {
    /// Repeats the client's run in a child, and claims the statics that it writes there.
    ///
    /// # Errors
    /// If the child crashes or hangs. Nothing is claimed then.
    pub fn settle(self, repeat: impl Fn()) -> Result<(), ChildFailed> {
        let written = fork::in_child(lock_after(fork::exclusive), || {
            reset();
            restore(&self.originals);
            repeat();
            self.originals.iter().map(|(index, original)| has_changed(*index, original).into()).collect()
        })?;
        let mut ledger = ledger();
        for ((index, original), is_written) in self.originals.iter().zip(written) {
            if is_written == 0 {
                *ledger.acquittals.entry(*index).or_default() += 1;
            } else if ledger.claimed.get(index).is_none_or(|known| known.run > original.run) {
                ledger.claimed.insert(*index, original.clone());
            }
        }
        Ok(())
    }
}

/// The child must be able to read the ledger.
fn lock_after<G>(section: fn() -> G) -> impl Fn() -> (G, MutexGuard<'static, Ledger>) {
    move || (section(), ledger())
}

/// Holds what a fork needs whose child calls [`reset`]. Both processes drop it.
pub fn lock_for_fork() -> impl Sized {
    lock_after(fork::settled)()
}

fn has_changed(index: Index, original: &Original) -> bool {
    read(&CLIENT_STATICS.of_applications[index]) != original.bytes
}

fn restore(originals: &BTreeMap<Index, Original>) {
    for (index, original) in originals {
        write_in_child(&CLIENT_STATICS.of_applications[*index], &original.bytes);
    }
}

/// Undoes what clients have written. Only a forked child may call this, while it has no other thread.
pub fn reset() {
    if fork::is_child() {
        fork::extend_deadline();
    }
    restore(&ledger().claimed);
}

/// Whether a claimed static has changed since [`reset`].
pub fn any_written() -> bool {
    ledger().claimed.iter().any(|(index, original)| has_changed(*index, original))
}
