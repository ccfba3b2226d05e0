//! The clock and the process id that a client sees.

use std::time::Duration;

use crate::allocator::arena;
use crate::environment::{self, EPOCH, Perturbation, SPINS, WALL_OFFSET};

pub const HOOKS: &[*const ()] = &[clock_gettime as _, gettimeofday as _, time as _, getpid as _];

const DAY: i64 = 24 * 60 * 60;
/// From this variant on, seconds or minutes pass between two reads instead of days.
const SHORT_STEPS: u16 = 60;
/// In this variant the wall clock steps back between two reads.
const STEPS_BACK: u16 = SHORT_STEPS + 8;

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, time: *mut libc::timespec) -> libc::c_int {
    if !arena::is_client() {
        // SAFETY: the system call gets the caller's arguments.
        return unsafe { libc::syscall(libc::SYS_clock_gettime, clock, time) } as libc::c_int;
    }
    // SAFETY: the caller passes a pointer that is valid for writes.
    unsafe { time.write(now(clock)) };
    0
}

fn wall_clock() -> libc::timespec {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is valid for writes.
    unsafe { clock_gettime(libc::CLOCK_REALTIME, &raw mut time) };
    time
}

#[unsafe(no_mangle)]
unsafe extern "C" fn gettimeofday(time: *mut libc::timeval, zone: *mut [libc::c_int; 2]) -> libc::c_int {
    let libc::timespec { tv_sec, tv_nsec } = wall_clock();
    // SAFETY: each pointer is null or valid for writes. The C library reports no time zone either.
    unsafe {
        if !time.is_null() {
            time.write(libc::timeval { tv_sec, tv_usec: tv_nsec / 1000 });
        }
        if !zone.is_null() {
            zone.write([0; 2]);
        }
    }
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn time(time: *mut libc::time_t) -> libc::time_t {
    let seconds = wall_clock().tv_sec;
    if !time.is_null() {
        // SAFETY: the caller passes a pointer that is valid for writes.
        unsafe { time.write(seconds) };
    }
    seconds
}

pub(super) fn now(clock: libc::clockid_t) -> libc::timespec {
    let is_wall = matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE);
    environment::record(|usage| {
        usage.clock_reads = usage.clock_reads.saturating_add(1);
        usage.wall_clock |= is_wall;
    });
    SPINS.set(SPINS.get().saturating_add(1));
    let (days, seconds) = match environment::perturbation() {
        Perturbation::All { .. } if arena::is_hosted() => (environment::days_ahead(), 0),
        Perturbation::All { variant, .. } => jump(variant, clock, environment::usage().clock_reads.into()),
        _ => (0, 0),
    };
    let nanos = (999_000_000 + seconds.unsigned_abs() * 7_654_321) % 1_000_000_000;
    let offset = WALL_OFFSET.get().filter(|_| is_wall).unwrap_or(0);
    let elapsed =
        environment::elapsed() + Duration::from_nanos(nanos) + Duration::from_millis(offset.rem_euclid(1000) as u64);
    let tv_sec = EPOCH + days * DAY + seconds + offset.div_euclid(1000) + elapsed.as_secs() as i64;
    libc::timespec { tv_sec, tv_nsec: elapsed.subsec_nanos().into() }
}

/// The days and seconds by which a model's perturbed clock is ahead. Together the variants cover every minute, hour and
/// day of the week.
fn jump(variant: u16, clock: libc::clockid_t, reads: i64) -> (i64, i64) {
    match variant {
        0 => (reads, reads * 3_607),
        STEPS_BACK if clock == libc::CLOCK_REALTIME => (0, -2 * reads),
        SHORT_STEPS.. => (0, reads * [1, 3, 8, 20, 70, 250, 900, 3_000][usize::from(variant - SHORT_STEPS) % 8]),
        // The year stays within four digits.
        _ => (30 * 365 * reads.min(200), reads * 3_607 + i64::from(variant) * (DAY + 3_661)),
    }
}

/// A model may mistake the process id for a name that no other client has.
#[unsafe(no_mangle)]
extern "C" fn getpid() -> libc::pid_t {
    if !arena::is_client() || arena::is_hosted() {
        // SAFETY: the system call has no arguments.
        return unsafe { libc::syscall(libc::SYS_getpid) } as libc::pid_t;
    }
    environment::record(|usage| usage.clock_reads += 1);
    match environment::perturbation() {
        Perturbation::All { variant, .. } => 4001 + 17 * libc::pid_t::from(variant),
        _ => 4000,
    }
}
