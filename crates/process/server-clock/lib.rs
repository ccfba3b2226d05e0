//! The library that is preloaded into a real Redis or memcached, so that its clock shows the time of a trace.
//!
//! Every clock is the number of milliseconds in the file `clock` of the working directory. An allocator may ask for the
//! time, so nothing here allocates.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(unsafe_code, reason = "it replaces functions of the C library")]

use std::ffi::{c_int, c_void};
use std::fs::File;
use std::io::Read;
use std::mem::MaybeUninit;

/// A `timespec` or a `timeval`: seconds, and their fraction.
type Time = [i64; 2];

fn now(fractions_per_milli: i64) -> Time {
    let mut bytes = [0; 8];
    let _ = File::open("clock").and_then(|mut file| file.read_exact(&mut bytes));
    let millis = i64::from_le_bytes(bytes);
    [millis / 1000, millis % 1000 * fractions_per_milli]
}

// SAFETY: each function has the C signature of the one that it replaces. A pointer that may be null is an `Option`.

#[unsafe(no_mangle)]
extern "C" fn clock_gettime(_clock: c_int, result: Option<&mut MaybeUninit<Time>>) -> c_int {
    result.into_iter().for_each(|result| _ = result.write(now(1_000_000)));
    0
}

#[unsafe(no_mangle)]
extern "C" fn gettimeofday(result: Option<&mut MaybeUninit<Time>>, _zone: *mut c_void) -> c_int {
    result.into_iter().for_each(|result| _ = result.write(now(1000)));
    0
}

#[unsafe(no_mangle)]
extern "C" fn time(result: Option<&mut MaybeUninit<i64>>) -> i64 {
    let [seconds, _] = now(0);
    result.into_iter().for_each(|result| _ = result.write(seconds));
    seconds
}
