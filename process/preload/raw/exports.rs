//! The library's constructor, and the functions of the C library that would bypass the system call handler.
//!
//! Each function has the safety contract of the one that it replaces. They run as client code, so they must not
//! allocate or borrow a `Global`.

use std::ffi::{CStr, c_char, c_int, c_void};

use super::{UserPtr, gate};
use crate::abi::nr;
use crate::{clock, control, network};

#[used]
#[unsafe(link_section = ".init_array")]
static CONSTRUCTOR: extern "C" fn(c_int, usize, UserPtr) = construct;

extern "C" fn construct(_: c_int, _: usize, environment: UserPtr) {
    control::attach(environment);
}

/// Reads a clock, which the vDSO would do without a system call.
fn read_clock(id: c_int) -> [i64; 2] {
    if clock::is_spinning(1) {
        // SAFETY: the call has no arguments.
        unsafe { gate::trap(nr::SCHED_YIELD, [0, 0]) };
    }
    clock::read(id)
}

#[unsafe(no_mangle)]
extern "C" fn clock_gettime(id: c_int, time: UserPtr) -> c_int {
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

type GetAddrInfo = unsafe extern "C" fn(*const c_char, usize, UserPtr, usize) -> c_int;

unsafe extern "C" {
    fn dlsym(handle: isize, name: *const c_char) -> *mut c_void;
}

/// Refuses a host by its name, before a name server is asked.
#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(host: *const c_char, service: usize, hints: UserPtr, result: usize) -> c_int {
    const RTLD_NEXT: isize = -1;
    const AI_NUMERICHOST: u32 = 4;
    let is_lookup = !host.is_null() && hints.read_optional::<u32>().unwrap_or(0) & AI_NUMERICHOST == 0;
    // SAFETY: the handler only reads the name, which the caller passes as a C string.
    let is_local = is_lookup && unsafe { gate::trap(network::RESOLVE, [host.expose_provenance(), 0]) } == 1;
    let localhost: &CStr = c"localhost";
    // SAFETY: the C library defines the function with this signature, and gets the caller's arguments or a valid name.
    unsafe {
        let next = std::mem::transmute::<*mut c_void, GetAddrInfo>(dlsym(RTLD_NEXT, c"getaddrinfo".as_ptr()));
        next(if is_local { localhost.as_ptr() } else { host }, service, hints, result)
    }
}
