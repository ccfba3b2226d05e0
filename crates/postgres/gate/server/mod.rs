//! What the library uses of the server. PostgreSQL exports these symbols for its extensions, with the same signatures
//! from version 15 on. The checker's self-test exercises them before a client runs.
#![allow(unsafe_code, reason = "it calls the server's functions")]

pub mod hooks;
pub mod patches;
pub mod placeholders;
pub mod table_methods;

use std::ffi::{CStr, c_char, c_int, c_void};

use crate::orders::Wait;

const SIGINT: c_int = 2;
const SIGALRM: c_int = 14;
const SIGTERM: c_int = 15;
/// The server counts microseconds from 2000.
const YEAR_2000: i64 = 946_684_800_000_000;
/// The class of the wait events for heavyweight locks.
const LOCK_CLASS: u32 = 3;

type Datum = u64;
type SqlFunction = unsafe extern "C" fn(*mut c_void) -> Datum;

#[allow(non_upper_case_globals, reason = "the server names them")]
unsafe extern "C" {
    static mut my_wait_event_info: *const u32;
    static mut XactIsoLevel: c_int;
    static mut FirstSnapshotSet: bool;

    fn pgstat_get_wait_event(info: u32) -> *const c_char;
    fn GetConfigOption(name: *const c_char, missing_ok: bool, restrict_privileged: bool) -> *const c_char;
    fn GetTempNamespaceState(namespace: &mut u32, toast_namespace: &mut u32);
    fn DirectFunctionCall1Coll(function: SqlFunction, collation: u32, argument: Datum) -> Datum;
    fn setseed(call: *mut c_void) -> Datum;
    fn drandom(call: *mut c_void) -> Datum;
    fn get_timeout_active(id: c_int) -> bool;
    fn get_timeout_finish_time(id: c_int) -> i64;
    safe fn IsTransactionOrTransactionBlock() -> bool;
    safe fn CheckDeadLockAlert();
    safe fn raise(signal: c_int) -> c_int;
    safe fn proc_exit(code: c_int) -> !;
}

/// `None` for a wait that another process of the server ends by itself, such as one for a checkpoint.
pub fn current_wait() -> Option<Wait> {
    // SAFETY: the pointer always leads to this process's own wait event.
    let info = unsafe { *my_wait_event_info };
    if info == 0 || info >> 24 == LOCK_CLASS {
        return (info != 0).then_some(Wait::Lock);
    }
    // SAFETY: every event but 0 has a name, which lives as long as the process.
    match unsafe { CStr::from_ptr(pgstat_get_wait_event(info)) }.to_bytes() {
        b"ClientRead" => Some(Wait::Request),
        b"ClientWrite" => Some(Wait::Write),
        b"PgSleep" => Some(Wait::Sleep),
        b"SafeSnapshot" => Some(Wait::Lock),
        _ => None,
    }
}

fn with_setting<T>(name: &CStr, read: impl FnOnce(&[u8]) -> T) -> Option<T> {
    // SAFETY: with these flags it raises no error. It returns null, or a string that lasts until its next call.
    unsafe {
        let value = GetConfigOption(name.as_ptr(), true, false);
        (!value.is_null()).then(|| read(CStr::from_ptr(value).to_bytes()))
    }
}

pub fn has_setting(name: &CStr) -> bool {
    with_setting(name, |value| value == b"on") == Some(true)
}

/// The Unix time in microseconds of the next timeout that a client can set, other than `deadlock_timeout`.
pub fn next_timer() -> Option<i64> {
    // For locks, statements, idle transactions and idle sessions. Version 17 has added one for transactions.
    let has_fifth = with_setting(c"transaction_timeout", |_| ()).is_some();
    let ids = [2, 3, 7, 8].into_iter().chain(has_fifth.then_some(9));
    // SAFETY: the ids are those of predefined timeouts.
    ids.filter_map(|id| unsafe { get_timeout_active(id).then(|| get_timeout_finish_time(id) + YEAR_2000) }).min()
}

/// The server is started with the highest value, so that no backend looks for a deadlock by itself. That stands for the
/// default.
pub fn deadlock_timeout() -> i64 {
    let millis = with_setting(c"deadlock_timeout", |value| str::from_utf8(value).ok()?.parse().ok()).flatten();
    millis.filter(|millis| *millis != i64::from(i32::MAX)).unwrap_or(1000)
}

pub fn has_temporary_schema() -> bool {
    let (mut namespace, mut toast_namespace) = (0, 0);
    // SAFETY: it only writes to its arguments.
    unsafe { GetTempNamespaceState(&mut namespace, &mut toast_namespace) };
    namespace != 0
}

pub fn is_in_transaction() -> bool {
    IsTransactionOrTransactionBlock()
}

/// Whether the transaction has one snapshot for all its statements, and has taken that.
pub fn has_transaction_snapshot() -> bool {
    const REPEATABLE_READ: c_int = 2;
    // SAFETY: the backend has one thread, and its signal handlers write neither.
    unsafe { XactIsoLevel >= REPEATABLE_READ && FirstSnapshotSet }
}

pub fn has_serializable_snapshot() -> bool {
    const SERIALIZABLE: c_int = 3;
    // SAFETY: as above.
    unsafe { XactIsoLevel == SERIALIZABLE && FirstSnapshotSet }
}

pub fn set_seed(seed: u32) {
    let fraction = (f64::from(seed) + 1.0) / (f64::from(u32::MAX) + 2.0);
    // SAFETY: `setseed` takes one `float8`, which is passed by value, and accepts any between 0 and 1.
    unsafe { DirectFunctionCall1Coll(setseed, 0, fraction.to_bits()) };
}

/// The bits of the next `random()`.
pub fn random() -> u64 {
    // SAFETY: `drandom` ignores its arguments, and returns a `float8` by value.
    unsafe { DirectFunctionCall1Coll(drandom, 0, 0) }
}

pub fn check_deadlock() {
    CheckDeadLockAlert();
}

pub fn fire_timers() {
    raise(SIGALRM);
}

pub fn cancel() {
    raise(SIGINT);
}

pub fn exit() -> ! {
    proc_exit(0)
}

/// Makes the process exit where the server next looks for interrupts.
pub fn exit_soon() {
    raise(SIGTERM);
}
