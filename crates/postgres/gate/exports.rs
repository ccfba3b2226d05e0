//! The functions of the C library, OpenSSL and libuuid that the library replaces.
//!
//! Each has the C signature of the original, and passes its arguments on in a process that it does not concern.
#![allow(unsafe_code, reason = "it replaces functions of the C library")]

use std::ffi::{c_char, c_int, c_void};
use std::mem::MaybeUninit;
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

use crate::confinement::{self, EACCES};
use crate::orders::Escape;
use crate::random;

const RTLD_NEXT: *mut c_void = -1isize as *mut c_void;
const EINTR: c_int = 4;
const EAI_FAIL: c_int = -4;

/// A `timespec` or a `timeval`: seconds, and their fraction.
type Time<'a> = Option<&'a mut MaybeUninit<[i64; 2]>>;

unsafe extern "C" {
    fn dlsym(handle: *mut c_void, name: *const c_char) -> *mut c_void;
    safe fn __errno_location() -> *mut c_int;
}

fn set_errno(error: c_int) {
    // SAFETY: the pointer leads to this thread's `errno`.
    unsafe { *__errno_location() = error };
}

/// Calls the replaced function.
macro_rules! original {
    ($name:literal($($argument:expr => $type:ty),*)) => {
        original!($name($($argument => $type),*) -> c_int)
    };
    ($name:literal($($argument:expr => $type:ty),*) -> $result:ty) => {{
        static ADDRESS: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
        // SAFETY: the server has called the function, so one of its libraries defines it, with these parameters. The
        // arguments are the server's own.
        unsafe {
            if ADDRESS.load(Relaxed).is_null() {
                ADDRESS.store(dlsym(RTLD_NEXT, $name.as_ptr()), Relaxed);
            }
            let address = ADDRESS.load(Relaxed);
            std::mem::transmute::<*mut c_void, extern "C" fn($($type),*) -> $result>(address)($($argument),*)
        }
    }};
}

#[unsafe(no_mangle)]
extern "C" fn gettimeofday(result: Time<'_>, zone: *mut c_void) -> c_int {
    let Some(now) = crate::now() else { return original!(c"gettimeofday"(result => Time<'_>, zone => *mut c_void)) };
    result.into_iter().for_each(|result| _ = result.write([now / 1_000_000, now % 1_000_000]));
    0
}

#[unsafe(no_mangle)]
extern "C" fn clock_gettime(clock: c_int, result: Time<'_>) -> c_int {
    let Some(now) = crate::now() else { return original!(c"clock_gettime"(clock => c_int, result => Time<'_>)) };
    result.into_iter().for_each(|result| _ = result.write([now / 1_000_000, now % 1_000_000 * 1000]));
    0
}

#[unsafe(no_mangle)]
extern "C" fn setitimer(which: c_int, new: *const c_void, old: *mut c_void) -> c_int {
    match crate::is_adopted() {
        true => 0,
        false => original!(c"setitimer"(which => c_int, new => *const c_void, old => *mut c_void)),
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn RAND_bytes(bytes: *mut u8, count: c_int) -> c_int {
    if !crate::is_adopted() {
        return original!(c"RAND_bytes"(bytes => *mut u8, count => c_int));
    }
    let count = usize::try_from(count).unwrap_or(0);
    // SAFETY: the caller provides room for so many bytes, which are initialised here.
    random::fill(unsafe {
        bytes.write_bytes(0, count);
        std::slice::from_raw_parts_mut(bytes, count)
    });
    1
}

/// `uuid_generate_v4()` of the extension `uuid-ossp` calls this. The checker's own connections never do.
#[unsafe(no_mangle)]
extern "C" fn uuid_generate_random(result: &mut MaybeUninit<[u8; 16]>) {
    result.write(random::uuid_v4());
}

/// The same for `uuid_generate_v1()` and `uuid_generate_v1mc()`.
#[unsafe(no_mangle)]
extern "C" fn uuid_generate_time(result: &mut MaybeUninit<[u8; 16]>) {
    result.write(random::uuid_v1(crate::now().unwrap_or(0)));
}

#[unsafe(no_mangle)]
extern "C" fn epoll_wait(set: c_int, events: *mut c_void, max: c_int, timeout: c_int) -> c_int {
    let wait_for =
        |timeout| original!(c"epoll_wait"(set => c_int, events => *mut c_void, max => c_int, timeout => c_int));
    let Some(wait) = crate::controlled_wait() else { return wait_for(timeout) };
    match wait_for(0) {
        0 => {
            crate::park(wait, timeout);
            // The server then looks at its latch and its clock again.
            set_errno(EINTR);
            -1
        }
        ready => ready,
    }
}

#[unsafe(no_mangle)]
extern "C" fn fork() -> c_int {
    let child = original!(c"fork"());
    if child == 0 {
        confinement::start();
    }
    child
}

#[unsafe(no_mangle)]
extern "C" fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int {
    if confinement::denies(Escape::Connection) {
        set_errno(EACCES);
        return -1;
    }
    original!(c"socket"(domain => c_int, kind => c_int, protocol => c_int))
}

#[unsafe(no_mangle)]
extern "C" fn getaddrinfo(host: *const c_char, port: *const c_char, hints: *const c_void, list: *mut c_void) -> c_int {
    if confinement::denies(Escape::Connection) {
        return EAI_FAIL;
    }
    original!(c"getaddrinfo"(host => *const c_char, port => *const c_char, hints => *const c_void, list => *mut c_void))
}

#[unsafe(no_mangle)]
extern "C" fn popen(command: *const c_char, mode: *const c_char) -> *mut c_void {
    if confinement::denies(Escape::Program) {
        set_errno(EACCES);
        return std::ptr::null_mut();
    }
    original!(c"popen"(command => *const c_char, mode => *const c_char) -> *mut c_void)
}

#[unsafe(no_mangle)]
extern "C" fn system(command: *const c_char) -> c_int {
    if confinement::denies(Escape::Program) {
        set_errno(EACCES);
        return -1;
    }
    original!(c"system"(command => *const c_char))
}
