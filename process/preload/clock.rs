//! The virtual clock. It counts milliseconds since the client's start, and only the checker advances it.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};

use crate::raw::UserPtr;
use crate::raw::context::Call;
use crate::{signals, threads};

pub const REALTIME: i32 = 0;
pub const MONOTONIC: i32 = 1;
const REALTIME_COARSE: i32 = 5;
const TAI: i32 = 11;

const MILLISECOND: i128 = 1_000_000;
/// A timeout computed in floating point may be this many nanoseconds too long.
const ROUNDING_ERROR: i128 = 1_000;
/// A thread that reads the clock this often without another system call is busy-waiting.
const MAX_SPINS: u32 = 100_000;

/// Seconds and nanoseconds.
pub type Timespec = [i64; 2];

static NOW: AtomicU64 = AtomicU64::new(0);
static WALL_AT_START: AtomicU64 = AtomicU64::new(0);
static UPTIME_AT_START: AtomicU64 = AtomicU64::new(0);
static SPINS: AtomicU32 = AtomicU32::new(0);
/// How often the present busy wait has slept.
static SPIN_SLEEPS: AtomicU64 = AtomicU64::new(0);

static IS_HOUSEKEEPING: AtomicBool = AtomicBool::new(false);
/// The JVM's own threads spin for some microseconds before they yield. Each of their reads adds one to their clock.
static HOUSEKEEPING_MICROS: AtomicU64 = AtomicU64::new(0);

/// Says whether the running thread is one of the JVM's own.
pub fn set_housekeeping(is_housekeeping: bool) {
    IS_HOUSEKEEPING.store(is_housekeeping, Relaxed);
}

/// The uptime follows from the seed, because Java seeds its generators with it.
pub fn start(wall: u64, seed: u64) {
    WALL_AT_START.store(wall, Relaxed);
    let _ = UPTIME_AT_START.compare_exchange(0, 1000 * (1000 + seed % 100_000), Relaxed, Relaxed);
}

pub fn now() -> u64 {
    NOW.load(Relaxed)
}

pub fn advance_to(now: u64) {
    NOW.store(now, Relaxed);
    signals::ring_alarm();
}

fn origin(clock: i32) -> u64 {
    if matches!(clock, REALTIME | REALTIME_COARSE | TAI) { &WALL_AT_START } else { &UPTIME_AT_START }.load(Relaxed)
}

fn timespec(millis: u64) -> Timespec {
    [(millis / 1000) as i64, (millis % 1000) as i64 * MILLISECOND as i64]
}

pub fn read(clock: i32) -> Timespec {
    let ahead = if IS_HOUSEKEEPING.load(Relaxed) { HOUSEKEEPING_MICROS.fetch_add(1, Relaxed) } else { 0 };
    let micros = 1000 * (origin(clock) + now()) + ahead;
    [(micros / 1_000_000) as i64, (micros % 1_000_000) as i64 * 1000]
}

fn nanos([seconds, nanos]: Timespec) -> i128 {
    i128::from(seconds) * 1000 * MILLISECOND + i128::from(nanos)
}

fn after_nanos(nanos: i128) -> u64 {
    if nanos <= 0 {
        return now();
    }
    let millis = (nanos - ROUNDING_ERROR + MILLISECOND - 1) / MILLISECOND;
    now() + millis.clamp(1, i128::from(u64::MAX / 4)) as u64
}

/// The deadline of a timeout.
pub fn after(timeout: Timespec) -> u64 {
    after_nanos(nanos(timeout))
}

/// The deadline of a timeout in seconds and microseconds.
pub fn after_timeval([seconds, micros]: [i64; 2]) -> u64 {
    after([seconds, micros * 1000])
}

/// The deadline at which a clock shows this time.
pub fn at(clock: i32, time: Timespec) -> u64 {
    after_nanos(nanos(time) - nanos(read(clock)))
}

/// Counts so many clock reads, and returns whether the thread is busy-waiting.
pub fn is_spinning(reads: u32) -> bool {
    SPINS.fetch_add(reads, Relaxed) >= MAX_SPINS
}

/// The end of the sleep that stands for the busy wait so far. The sleeps grow, so that a long wait needs few.
pub fn end_of_spin() -> u64 {
    SPINS.store(0, Relaxed);
    now() + (SPIN_SLEEPS.fetch_add(1, Relaxed) + 1).pow(2)
}

pub fn reset_spins() {
    SPINS.store(0, Relaxed);
    SPIN_SLEEPS.store(0, Relaxed);
}

/// Sleeps, and stores the time that is left if a signal interrupts that.
pub fn sleep(call: &Call<'_>, deadline: u64, remaining: UserPtr) -> isize {
    // The JVM backs off with short sleeps while it waits for other threads to reach a safepoint.
    if deadline <= now() + u64::from(IS_HOUSEKEEPING.load(Relaxed)) {
        threads::yield_now(call.signal_mask());
        return 0;
    }
    threads::wait(Some(deadline), call.signal_mask(), || None).unwrap_or_else(|ended| {
        if ended != threads::Ended::TimedOut {
            remaining.write(timespec(deadline.saturating_sub(now())));
        }
        ended.or_timed_out(0)
    })
}
