//! What distinguishes one process from another: its random bytes and its id. Both follow from the checker's seed.

use crate::raw::{Global, UserPtr};
use crate::wire;

static STATE: Global<u64> = Global::new(0);
static PROCESS_ID: Global<u32> = Global::new(0);

pub fn start(seed: u64, process_id: u32) {
    STATE.with(|state| *state = seed);
    // The checker has made the id of the first process from this number.
    next();
    PROCESS_ID.with(|it| *it = process_id);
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
