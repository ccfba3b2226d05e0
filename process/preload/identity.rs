//! What distinguishes one process from another: its random bytes and its id. Both follow from the checker's seed.

use crate::raw::{Global, UserPtr};

/// Above every real process id.
const FIRST_PROCESS_ID: u32 = 5_000_000;
pub const PARENT_ID: isize = FIRST_PROCESS_ID as isize - 1;

static STATE: Global<u64> = Global::new(0);
static PROCESS_ID: Global<u32> = Global::new(0);

pub fn seed(seed: u64) {
    STATE.with(|state| *state = seed);
    let id = FIRST_PROCESS_ID + (next() % 1_000_000) as u32;
    PROCESS_ID.with(|it| *it = id);
}

/// SplitMix64 (Steele, Lea and Flood, 2014).
fn next() -> u64 {
    let mut word = STATE.with(|state| {
        *state = state.wrapping_add(0x9E37_79B9_7F4A_7C15);
        *state
    });
    word = (word ^ word >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    word = (word ^ word >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
    word ^ word >> 31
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
