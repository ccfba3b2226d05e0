//! Random numbers and UUIDs that depend only on a step's seed and the clock.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use crate::server;

/// The state of the generator behind `RAND_bytes`.
static STATE: AtomicU64 = AtomicU64::new(0);
/// The first result of `random()` in this step, as bits; 0 once the step is over.
static FIRST_RANDOM: AtomicU64 = AtomicU64::new(0);
static HAS_DRAWN: AtomicBool = AtomicBool::new(false);
/// Orders the UUIDs of one instant. It starts with the seed, which grows with each step that draws.
static SERIAL: AtomicU64 = AtomicU64::new(0);

pub fn start_step(seed: u32) {
    STATE.store(u64::from(seed) << 32, Relaxed);
    SERIAL.store(u64::from(seed) << 16, Relaxed);
    server::set_seed(seed);
    FIRST_RANDOM.store(server::random(), Relaxed);
    server::set_seed(seed);
    HAS_DRAWN.store(false, Relaxed);
}

pub fn end_step() {
    if let first @ 1.. = FIRST_RANDOM.swap(0, Relaxed) {
        HAS_DRAWN.fetch_or(server::random() != first, Relaxed);
    }
}

pub fn has_drawn() -> bool {
    HAS_DRAWN.load(Relaxed)
}

/// SplitMix64 (Steele, Lea and Flood, 2014).
pub fn fill(bytes: &mut [u8]) {
    const GAMMA: u64 = 0x9E37_79B9_7F4A_7C15;
    HAS_DRAWN.store(true, Relaxed);
    for byte in bytes {
        let x = STATE.fetch_add(GAMMA, Relaxed).wrapping_add(GAMMA);
        let x = (x ^ x >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        *byte = ((x ^ x >> 27).wrapping_mul(0x94D0_49BB_1331_11EB) >> 56) as u8;
    }
}

fn random_bits() -> u128 {
    let mut bytes = [0; 16];
    fill(&mut bytes);
    u128::from_be_bytes(bytes)
}

/// The lowest so many bits.
fn low(value: u128, bits: u32) -> u128 {
    value & ((1 << bits) - 1)
}

/// Sets the version and the variant of RFC 9562.
fn uuid(version: u8, bits: u128) -> [u8; 16] {
    let mut uuid = bits.to_be_bytes();
    (uuid[6], uuid[8]) = (uuid[6] & 0x0F | version << 4, uuid[8] & 0x3F | 0x80);
    uuid
}

/// `now` is the Unix time in microseconds. The clock sequence and the node are random.
pub fn uuid_v1(now: i64) -> [u8; 16] {
    /// In the intervals of 100 ns that such a UUID counts.
    const FROM_1582_TO_1970: u128 = 122_192_928_000_000_000;
    let time = FROM_1582_TO_1970 + 10 * u128::from(now.unsigned_abs());
    uuid(1, low(time, 32) << 96 | low(time >> 32, 16) << 80 | low(time >> 48, 12) << 64 | low(random_bits(), 62))
}

pub fn uuid_v4() -> [u8; 16] {
    uuid(4, random_bits())
}

/// As on a real server, a later one of the same millisecond is greater.
pub fn uuid_v7(now: i64) -> [u8; 16] {
    let (millis, serial) = (u128::from(now.unsigned_abs() / 1000), u128::from(SERIAL.fetch_add(1, Relaxed)));
    uuid(7, low(millis, 48) << 80 | low(serial >> 28, 12) << 64 | low(serial, 28) << 34 | low(random_bits(), 34))
}
