//! The virtual clock. It counts milliseconds since the client's start, and only the checker advances it.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

use crate::raw::UserPtr;
use crate::raw::context::Call;
use crate::{spin, threads, timers};

pub const REALTIME: i32 = 0;
pub const MONOTONIC: i32 = 1;
pub const CPU: i32 = 2;
const THREAD_CPU: i32 = 3;
const REALTIME_COARSE: i32 = 5;
const REALTIME_ALARM: i32 = 8;
const BOOTTIME_ALARM: i32 = 9;
const TAI: i32 = 11;

const MILLISECOND: i128 = 1_000_000;
/// A timeout computed in floating point may be this many nanoseconds too long.
const ROUNDING_ERROR: i128 = 1_000;
/// The milliseconds of CPU time with which a process starts.
const CPU_AT_START: u64 = 1;

/// Seconds and nanoseconds.
pub type Timespec = [i64; 2];

static NOW: AtomicU64 = AtomicU64::new(0);
static WALL_AT_START: AtomicU64 = AtomicU64::new(0);
static UPTIME_AT_START: AtomicU64 = AtomicU64::new(0);
/// Only a busy wait uses CPU time.
static CPU_TIME: AtomicU64 = AtomicU64::new(0);

static IS_HOUSEKEEPING: AtomicBool = AtomicBool::new(false);
/// The JVM's own threads spin for some microseconds before they yield. Each of their reads adds one to their clock.
static HOUSEKEEPING_MICROS: AtomicU64 = AtomicU64::new(0);

/// Says whether the running thread is one of the JVM's own.
pub fn set_housekeeping(is_housekeeping: bool) {
    IS_HOUSEKEEPING.store(is_housekeeping, Relaxed);
}

pub fn is_housekeeping() -> bool {
    IS_HOUSEKEEPING.load(Relaxed)
}

/// The uptime follows from the client's seed, because Java seeds its generators with it.
pub fn start(wall: u64, seed: u64) {
    set_wall_at_start(wall);
    UPTIME_AT_START.store(1000 * (1000 + seed % 100_000), Relaxed);
    CPU_TIME.store(CPU_AT_START, Relaxed);
}

/// The monotonic clocks do not follow, as when an administrator sets the date.
pub fn set_wall_at_start(wall: u64) {
    WALL_AT_START.store(wall, Relaxed);
}

pub fn now() -> u64 {
    NOW.load(Relaxed)
}

pub fn advance_to(now: u64) {
    NOW.store(now, Relaxed);
    timers::ring();
}

pub fn cpu_time() -> u64 {
    CPU_TIME.load(Relaxed)
}

pub fn use_cpu(millis: u64) {
    CPU_TIME.fetch_add(millis, Relaxed);
    timers::ring();
}

/// A negative id stands for the CPU time of some process or thread.
pub fn is_cpu(clock: i32) -> bool {
    matches!(clock, ..0 | CPU | THREAD_CPU)
}

pub fn exists(clock: i32) -> bool {
    clock <= BOOTTIME_ALARM || clock == TAI
}

fn millis(clock: i32) -> u64 {
    match clock {
        _ if is_cpu(clock) => cpu_time(),
        REALTIME | REALTIME_COARSE | REALTIME_ALARM | TAI => WALL_AT_START.load(Relaxed) + now(),
        _ => UPTIME_AT_START.load(Relaxed) + now(),
    }
}

pub fn timespec(millis: u64) -> Timespec {
    [(millis / 1000) as i64, (millis % 1000) as i64 * MILLISECOND as i64]
}

/// Seconds and microseconds.
pub fn timeval(millis: u64) -> [i64; 2] {
    [(millis / 1000) as i64, (millis % 1000) as i64 * 1000]
}

pub fn read(clock: i32) -> Timespec {
    let ahead = if IS_HOUSEKEEPING.load(Relaxed) { HOUSEKEEPING_MICROS.fetch_add(1, Relaxed) } else { 0 };
    let micros = 1000 * millis(clock) + ahead;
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

/// Sleeps, and stores the time that is left if a signal interrupts that.
pub fn sleep(call: &Call<'_>, deadline: u64, remaining: UserPtr) -> isize {
    // The JVM backs off with short sleeps while it waits for other threads to reach a safepoint.
    if deadline <= now() + u64::from(IS_HOUSEKEEPING.load(Relaxed)) {
        spin::yield_now(call.signal_mask());
        return 0;
    }
    threads::wait(Some(deadline), call.signal_mask(), || None).unwrap_or_else(|ended| {
        if ended != threads::Ended::TimedOut {
            remaining.write(timespec(deadline.saturating_sub(now())));
        }
        ended.or_timed_out(0)
    })
}
