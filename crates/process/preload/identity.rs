//! What distinguishes one process from another: its random bytes and its id. Both follow from the checker's seed.

use crate::raw::{Global, UserPtr};
use crate::wire;

static STATE: Global<u64> = Global::new(0);
/// The seed of this process, and that of the client's first one. They differ in their low bits.
static SEEDS: Global<[u64; 2]> = Global::new([0; 2]);
static PROCESS_ID: Global<u32> = Global::new(0);

pub fn start(seed: u64, first_seed: u64, process_id: u32) {
    SEEDS.with(|seeds| *seeds = [seed, first_seed]);
    STATE.with(|state| *state = seed);
    // The checker has made the id of the first process from this number.
    next();
    PROCESS_ID.with(|it| *it = process_id);
}

/// Goes on at the same position in the stream of a client with this first seed.
///
/// The id stays. A new one would tell libraries that the process has forked, which a full start does not.
pub fn reseed(first_seed: u64) {
    let [old, old_first] = SEEDS.with(|seeds| *seeds);
    let new = old ^ old_first ^ first_seed;
    SEEDS.with(|seeds| *seeds = [new, first_seed]);
    // The state of SplitMix64 is its seed plus a multiple of a constant.
    STATE.with(|state| *state = state.wrapping_sub(old).wrapping_add(new));
}

fn next() -> u64 {
    STATE.with(wire::split_mix)
}

pub fn process_id() -> u32 {
    PROCESS_ID.with(|id| *id)
}

/// Fills the client's buffer with random bytes.
pub fn fill_random(address: UserPtr, len: usize) -> isize {
    for at in (0..len).step_by(8) {
        address.at(at).write_bytes(&next().to_le_bytes()[..(len - at).min(8)]);
    }
    len as isize
}
