//! The library's constructor, and the functions of the C library that would bypass the system call handler.
//!
//! Each function has the safety contract of the one that it replaces. They run as client code, so they must not
//! allocate or borrow a `Global`.

use std::ffi::{CStr, c_char, c_int, c_void};

use super::{memory, sys};
use crate::abi::nr;
use crate::{clock, control, network};

#[used]
#[unsafe(link_section = ".init_array")]
static CONSTRUCTOR: extern "C" fn(c_int, usize, usize) = construct;

extern "C" fn construct(_: c_int, _: usize, environment: usize) {
    control::attach(environment);
}

/// Reads a clock, which the vDSO would do without a system call.
fn read_clock(id: c_int) -> [i64; 2] {
    if clock::is_spinning(1) {
        sys::trap(nr::SCHED_YIELD, [0, 0]);
    }
    clock::read(id)
}

#[unsafe(no_mangle)]
extern "C" fn clock_gettime(id: c_int, time: usize) -> c_int {
    memory::write(time, read_clock(id));
    0
}

#[unsafe(no_mangle)]
extern "C" fn gettimeofday(time: usize, zone: usize) -> c_int {
    let [seconds, nanos] = read_clock(clock::REALTIME);
    memory::write(time, [seconds, nanos / 1000]);
    memory::write(zone, 0u64);
    0
}

#[unsafe(no_mangle)]
extern "C" fn time(time: usize) -> i64 {
    let [seconds, _] = read_clock(clock::REALTIME);
    memory::write(time, seconds);
    seconds
}

#[unsafe(no_mangle)]
extern "C" fn getrandom(buffer: usize, len: usize, _: u32) -> isize {
    sys::trap(nr::GETRANDOM, [buffer, len])
}

#[unsafe(no_mangle)]
extern "C" fn getentropy(buffer: usize, len: usize) -> c_int {
    getrandom(buffer, len, 0);
    0
}

type GetAddrInfo = unsafe extern "C" fn(*const c_char, usize, usize, usize) -> c_int;

unsafe extern "C" {
    fn dlsym(handle: isize, name: *const c_char) -> *mut c_void;
}

/// Refuses a host by its name, before a name server is asked.
#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(host: *const c_char, service: usize, hints: usize, result: usize) -> c_int {
    const RTLD_NEXT: isize = -1;
    const AI_NUMERICHOST: u32 = 4;
    let is_lookup = !host.is_null() && memory::read_optional::<u32>(hints).unwrap_or(0) & AI_NUMERICHOST == 0;
    let is_local = is_lookup && sys::trap(network::RESOLVE, [host.expose_provenance(), 0]) == 1;
    let localhost: &CStr = c"localhost";
    // SAFETY: the C library defines the function with this signature, and gets the caller's arguments or a valid name.
    unsafe {
        let next = std::mem::transmute::<*mut c_void, GetAddrInfo>(dlsym(RTLD_NEXT, c"getaddrinfo".as_ptr()));
        next(if is_local { localhost.as_ptr() } else { host }, service, hints, result)
    }
}
