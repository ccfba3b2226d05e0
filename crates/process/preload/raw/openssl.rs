//! Makes OpenSSL take every random byte from the kernel, in a program that is linked with it, such as Node.
//!
//! Its own generators were seeded during the imports. Reseeding them only mixes new bytes into their state, so each
//! copy would still depend on its template.

use std::arch::global_asm;
use std::ffi::c_int;

use super::{UserPtr, gate};
use crate::abi::nr;

type Fill = unsafe extern "C" fn(UserPtr, c_int) -> c_int;

/// OpenSSL's `RAND_METHOD`.
#[repr(C)]
struct Method {
    seed: extern "C" fn(UserPtr, c_int) -> c_int,
    bytes: Fill,
    cleanup: Option<extern "C" fn()>,
    add: extern "C" fn(UserPtr, c_int, f64) -> c_int,
    pseudo_bytes: Fill,
    status: extern "C" fn() -> c_int,
}

static FROM_KERNEL: Method = Method { seed, bytes: fill, cleanup: None, add, pseudo_bytes: fill, status };

global_asm!(
    ".weak RAND_set_rand_method",
    ".pushsection .data.rel.ro, \"aw\"",
    ".balign 8",
    ".globl overtake_set_rand_method",
    ".hidden overtake_set_rand_method",
    "overtake_set_rand_method:",
    ".quad RAND_set_rand_method",
    ".popsection",
);

unsafe extern "C" {
    // SAFETY: the word above is null or the function of that name.
    safe static overtake_set_rand_method: Option<unsafe extern "C" fn(&'static Method) -> c_int>;
}

/// Must be called only for the client's write to [`IMPORTS_DESCRIPTOR`](crate::wire::IMPORTS_DESCRIPTOR).
pub fn bypass_generators() {
    if let Some(set_method) = overtake_set_rand_method {
        // SAFETY: the function stores the pointer under a lock. That write has interrupted no function of OpenSSL, and
        // no other thread holds the lock, because threads are only switched where they block.
        unsafe { set_method(&FROM_KERNEL) };
    }
}

/// Runs as client code, like the functions in `exports`.
///
/// # Safety
/// The buffer has room for `len` bytes.
unsafe extern "C" fn fill(buffer: UserPtr, len: c_int) -> c_int {
    // SAFETY: the caller has passed this buffer to be filled.
    unsafe { gate::trap(nr::GETRANDOM, [buffer.0, len.max(0) as usize]) };
    1
}

extern "C" fn seed(_: UserPtr, _: c_int) -> c_int {
    1
}

extern "C" fn add(_: UserPtr, _: c_int, _: f64) -> c_int {
    1
}

extern "C" fn status() -> c_int {
    1
}
