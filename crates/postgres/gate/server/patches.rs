//! Wraps functions for which the server has no hook, by replacing their addresses in its tables.
//!
//! An error of the server jumps over the frame of a wrapper, which therefore has nothing to drop.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::sync::OnceLock;

use super::{Datum, SqlFunction, YEAR_2000};
use crate::{gaps, random};

/// A `FmgrBuiltin`.
#[repr(C)]
struct Builtin {
    id: u32,
    argument_count: i16,
    is_strict: bool,
    returns_set: bool,
    name: *const c_char,
    function: SqlFunction,
}

/// The beginning of a `FunctionCallInfoBaseData`.
#[repr(C)]
struct Call {
    context: [*mut c_void; 3],
    collation: u32,
    is_null: bool,
    argument_count: i16,
    /// Only there if the call has an argument.
    first_argument: Datum,
}

type Pointer = *mut c_void;

#[allow(non_upper_case_globals, reason = "the server names them")]
unsafe extern "C" {
    static mut fmgr_builtins: [Builtin; 0];
    safe static fmgr_nbuiltins: c_int;

    fn DirectFunctionCall2Coll(function: SqlFunction, collation: u32, first: Datum, second: Datum) -> Datum;
    fn timestamptz_pl_interval(call: Pointer) -> Datum;
    fn mprotect(address: Pointer, len: usize, protection: c_int) -> c_int;
}

#[derive(Clone, Copy)]
enum Role {
    Locks,
    Unlocks,
    /// The server's own remembers its last time, also beyond a session.
    MakesUuidV7,
}

impl Role {
    fn of(name: &CStr) -> Option<Self> {
        let name = name.to_bytes();
        match () {
            () if name.starts_with(b"pg_advisory_unlock") => Some(Self::Unlocks),
            () if name.starts_with(b"pg_advisory_") || name.starts_with(b"pg_try_advisory_") => Some(Self::Locks),
            () => name.starts_with(b"uuidv7").then_some(Self::MakesUuidV7),
        }
    }
}

macro_rules! wrappers {
    ($($index:literal)*) => { &[$(builtin::<$index>),*] };
}

/// A call does not say which built-in function it is for, so each has its own wrapper. Version 18 needs 23.
const WRAPPERS: &[SqlFunction] = wrappers!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27);

static BUILTINS: OnceLock<Vec<(Role, SqlFunction)>> = OnceLock::new();

pub fn install() {
    BUILTINS.get_or_init(wrap_builtins);
}

/// Replaces an entry of a constant table in this process, and returns the old one.
///
/// # Safety
/// The entry must be valid and aligned, and the server must accept the new value.
pub(super) unsafe fn replace<T>(entry: *mut T, new: T) -> T {
    const PAGE: usize = 4096;
    const READ_AND_WRITE: c_int = 3;
    // SAFETY: the page holds data that the loader has relocated, and no code.
    unsafe {
        if mprotect(entry.map_addr(|address| address / PAGE * PAGE).cast(), PAGE, READ_AND_WRITE) != 0 {
            super::exit();
        }
        entry.replace(new)
    }
}

fn wrap_builtins() -> Vec<(Role, SqlFunction)> {
    let mut originals = Vec::new();
    for index in 0..fmgr_nbuiltins as usize {
        // SAFETY: the table has so many entries, each with a name. A wrapper behaves like its original.
        unsafe {
            let entry = (&raw mut fmgr_builtins).cast::<Builtin>().add(index);
            if let Some(role) = Role::of(CStr::from_ptr((*entry).name)) {
                originals.push((role, replace(&raw mut (*entry).function, WRAPPERS[originals.len()])));
            }
        }
    }
    originals
}

unsafe extern "C" fn builtin<const INDEX: usize>(call: Pointer) -> Datum {
    let (role, original) = BUILTINS.wait()[INDEX];
    if let Role::Locks = role {
        gaps::before_advisory_lock();
    }
    // SAFETY: this is the server's own call of that function.
    let result = unsafe { original(call) };
    match role {
        Role::Locks | Role::Unlocks => gaps::after_advisory_function(),
        // SAFETY: it is a call of `uuidv7`, whose result points to 16 bytes that it has allocated.
        Role::MakesUuidV7 => unsafe { (result as *mut [u8; 16]).write(random::uuid_v7(shifted_time(call.cast()))) },
    }
    result
}

/// The Unix time in microseconds, plus the call's argument if it has one.
///
/// # Safety
/// The call must be valid, and its argument an `interval`.
unsafe fn shifted_time(call: *const Call) -> i64 {
    let now = crate::now().unwrap_or(YEAR_2000);
    // SAFETY: a timestamp is passed by value.
    unsafe {
        if (*call).argument_count == 0 {
            return now;
        }
        let (timestamp, interval) = ((now - YEAR_2000) as Datum, (*call).first_argument);
        (DirectFunctionCall2Coll(timestamptz_pl_interval, 0, timestamp, interval) as i64).saturating_add(YEAR_2000)
    }
}
