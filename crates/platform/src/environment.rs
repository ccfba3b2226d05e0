//! The inputs of a run that bypass the checker: time, random numbers and the process id.
//!
//! The first run of a history sees a frozen clock and fixed random numbers. Later runs see a [`Perturbation`] of them,
//! which exposes a client that depends on these inputs and leaves alone one that only logs them. The hooks in
//! `interpose` take their values from here.
#![cfg_attr(not(glibc_x86_64), allow(dead_code, reason = "the hooks that read this state are not compiled in"))]

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::bounds::MAX_SPINS;
use crate::seeds::extremes::Extreme;

/// The Unix time of the frozen clock: the last second of 2027. The clock reads one millisecond before midnight, so any
/// pause ends in another minute, day and year.
pub const EPOCH: i64 = 1_830_297_599;

/// How a run's environment differs from that of the first run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Perturbation {
    /// It does not differ.
    #[default]
    None,
    /// The clock, random numbers, process id, addresses, hash keys and `select!` order all differ.
    All {
        /// Selects one of many such environments.
        variant: u16,
        /// Whether unique ids may also sort differently.
        reorders_ids: bool,
    },
    /// Only the order of `select!` branches differs, as it does in that variant of [`All`](Self::All).
    SelectOrder(u16),
    /// Only the iteration order of hash maps differs.
    HashKeys(u16),
}

/// The inputs that a run has used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// How often it read the clock or the process id.
    pub clock_reads: u32,
    /// It read the wall clock, as opposed to a monotonic one.
    pub wall_clock: bool,
    /// It created a hash map.
    pub hash_maps: bool,
    /// It evaluated a `select!` of the `futures` crate.
    pub selects: bool,
    /// It drew a unique id.
    pub ids: bool,
    /// It drew from its [`Entropy`].
    pub entropy: bool,
    /// Some of those draws were neither ids nor the keys of a hasher.
    pub random_numbers: bool,
    /// Some had the size of a hasher's keys.
    pub random_keys: bool,
}

/// The source of a hosted client's random bytes.
#[derive(Clone, Copy, Debug)]
pub struct Entropy {
    /// Serves requests for exactly 16 bytes, which are usually UUIDs.
    pub id: Option<fn() -> [u8; 16]>,
    /// Serves other requests from `seed`, and returns the next seed.
    pub fill: fn(seed: u64, bytes: &mut [u8]) -> u64,
    /// The seed of the next request.
    pub seed: u64,
    /// The seed of the keys of hash maps.
    pub hash_seed: u64,
    /// Biases the first request for a number or a generator's key.
    pub extreme: Option<Extreme>,
}

thread_local! {
    static PERTURBATION: Cell<Perturbation> = const { Cell::new(Perturbation::None) };
    static USAGE: Cell<Option<Usage>> = const { Cell::new(None) };
    /// Clock reads since the client was last polled.
    pub(crate) static SPINS: Cell<u32> = const { Cell::new(0) };
    /// Set on the thread of a hosted client, for the whole life of the thread.
    pub(crate) static ENTROPY: Cell<Option<Entropy>> = const { Cell::new(None) };
    /// Virtual time since the hosted client started.
    pub(crate) static ELAPSED: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    /// Under the shared clock: the milliseconds by which the client's wall clock is ahead of its monotonic one.
    pub(crate) static WALL_OFFSET: Cell<Option<i64>> = const { Cell::new(None) };
}

internal_static! {
    static CAPTURES_LOGS: AtomicBool = AtomicBool::new(false);
}

/// Lets hosted clients take the logger of this process, which must be a forked child.
pub fn capture_logs() {
    CAPTURES_LOGS.store(true, Ordering::Relaxed);
}

/// Whether hosted clients may take the logger of this process.
pub fn captures_logs() -> bool {
    CAPTURES_LOGS.load(Ordering::Relaxed)
}

pub(crate) fn begin(perturbation: Perturbation) {
    PERTURBATION.set(perturbation);
    USAGE.set(None);
}

pub(crate) fn end() {
    PERTURBATION.set(Perturbation::None);
}

/// The inputs that the run on this thread has used so far.
pub fn usage() -> Usage {
    USAGE.get().unwrap_or_default()
}

/// Records that the run on this thread has used an input.
#[inline]
pub fn record(change: impl FnOnce(&mut Usage)) {
    let mut usage = usage();
    change(&mut usage);
    USAGE.set(Some(usage));
}

/// The perturbation of the run on this thread.
#[inline]
pub fn perturbation() -> Perturbation {
    PERTURBATION.get()
}

/// Whether this thread was created for a hosted client.
#[inline]
pub fn is_hosted_thread() -> bool {
    ENTROPY.get().is_some()
}

/// How many days this thread's hosted clock is ahead of the first run's.
pub fn days_ahead() -> i64 {
    if matches!(perturbation(), Perturbation::All { .. }) && WALL_OFFSET.get().is_none() { 100 } else { 0 }
}

/// Advances the clock of the hosted client on this thread.
pub fn advance_clock(time: Duration) {
    ELAPSED.set(ELAPSED.get() + time);
}

/// The monotonic clock of the hosted client on this thread, counted from its start.
pub fn elapsed() -> Duration {
    ELAPSED.get() + spin_time()
}

/// A client that reads the clock very often without yielding is busy-waiting. The clock then accelerates.
fn spin_time() -> Duration {
    let spins = u64::from(SPINS.get().saturating_sub(MAX_SPINS.get()));
    Duration::from_millis(spins * spins)
}

/// Notes that the client has yielded. The time that it spent busy-waiting stays spent.
pub fn end_spinning() {
    ELAPSED.set(elapsed());
    SPINS.set(0);
}

/// Puts the hosted client on this thread under the shared clock, with its wall clock so many milliseconds ahead.
pub fn set_wall_offset(millis: i64) {
    WALL_OFFSET.set(Some(millis));
}

/// The source of random bytes of the hosted client on this thread.
pub fn entropy() -> Option<Entropy> {
    ENTROPY.get()
}

/// The word from which hash keys, and all random bytes of a model, are derived.
pub(crate) fn random_word() -> u64 {
    match perturbation() {
        Perturbation::None | Perturbation::SelectOrder(_) => {
            let hash_seed = ENTROPY.get().map_or(0, |entropy| entropy.hash_seed);
            0x5EED_0000_0000_0000 ^ hash_seed.wrapping_mul(0x9E37_79B9_7F4A_7C15)
        }
        Perturbation::All { variant, .. } | Perturbation::HashKeys(variant) => {
            0x0DD5_EED0_0000_0000 | u64::from(variant).wrapping_mul(0x9E37_79B9) & 0xFFFF_FFFF
        }
    }
}
