//! The library's constructor, and the functions of the C library that would bypass the system call handler.
//!
//! Each function has the safety contract of the one that it replaces. They run as client code, so they must not
//! allocate or borrow a `Global`.

use std::ffi::c_int;

use super::{UserPtr, gate};
use crate::abi::{error, nr};
use crate::{clock, control, spin};

#[used]
#[unsafe(link_section = ".init_array")]
static CONSTRUCTOR: extern "C" fn(c_int, usize, UserPtr) = construct;

extern "C" fn construct(_: c_int, _: usize, environment: UserPtr) {
    control::attach(environment);
}

unsafe extern "C" {
    safe fn __errno_location() -> UserPtr;
}

/// Reads a clock, which the vDSO would do without a system call.
fn read_clock(id: c_int) -> [i64; 2] {
    if spin::note_clock_read() {
        // SAFETY: the call has no arguments.
        unsafe { gate::trap(nr::SCHED_YIELD, [0, 0]) };
    }
    clock::read(id)
}

#[unsafe(no_mangle)]
extern "C" fn clock_gettime(id: c_int, time: UserPtr) -> c_int {
    if !clock::exists(id) {
        __errno_location().write(-error::EINVAL as u32);
        return -1;
    }
    time.write(read_clock(id));
    0
}

#[unsafe(no_mangle)]
extern "C" fn gettimeofday(time: UserPtr, zone: UserPtr) -> c_int {
    let [seconds, nanos] = read_clock(clock::REALTIME);
    time.write([seconds, nanos / 1000]);
    zone.write(0u64);
    0
}

#[unsafe(no_mangle)]
extern "C" fn time(time: UserPtr) -> i64 {
    let [seconds, _] = read_clock(clock::REALTIME);
    time.write(seconds);
    seconds
}

#[unsafe(no_mangle)]
extern "C" fn getrandom(buffer: UserPtr, len: usize, _: u32) -> isize {
    // SAFETY: the client has passed this buffer to be filled.
    unsafe { gate::trap(nr::GETRANDOM, [buffer.0, len]) }
}

#[unsafe(no_mangle)]
extern "C" fn getentropy(buffer: UserPtr, len: usize) -> c_int {
    getrandom(buffer, len, 0);
    0
}
