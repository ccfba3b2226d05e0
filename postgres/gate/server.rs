//! What the library uses of the server. PostgreSQL exports these symbols for its extensions, with the same signatures
//! from version 15 on. The checker's self-test exercises them before a client runs.
#![allow(unsafe_code, reason = "it calls the server's functions")]

use std::ffi::{CStr, c_char, c_int, c_void};
use std::sync::OnceLock;

use crate::orders::Wait;

const SIGINT: c_int = 2;
const SIGALRM: c_int = 14;
/// The server counts microseconds from 2000.
const YEAR_2000: i64 = 946_684_800_000_000;
/// The class of the wait events for heavyweight locks.
const LOCK_CLASS: u32 = 3;

/// `XACT_EVENT_PRE_COMMIT`.
const PRE_COMMIT: c_int = 5;

type Datum = u64;
type SqlFunction = unsafe extern "C" fn(*mut c_void) -> Datum;
type StartHook = unsafe extern "C" fn(*mut c_void, c_int);
type EndHook = unsafe extern "C" fn(*mut c_void);

#[allow(non_upper_case_globals, reason = "the server names them")]
unsafe extern "C" {
    static mut my_wait_event_info: *const u32;
    static mut ExecutorStart_hook: Option<StartHook>;
    static mut ExecutorEnd_hook: Option<EndHook>;

    fn pgstat_get_wait_event(info: u32) -> *const c_char;
    fn GetConfigOption(name: *const c_char, missing_ok: bool, restrict_privileged: bool) -> *const c_char;
    fn GetTempNamespaceState(namespace: &mut u32, toast_namespace: &mut u32);
    fn DirectFunctionCall1Coll(function: SqlFunction, collation: u32, argument: Datum) -> Datum;
    fn setseed(call: *mut c_void) -> Datum;
    fn drandom(call: *mut c_void) -> Datum;
    fn standard_ExecutorStart(query: *mut c_void, flags: c_int);
    fn standard_ExecutorEnd(query: *mut c_void);
    fn get_timeout_active(id: c_int) -> bool;
    fn get_timeout_finish_time(id: c_int) -> i64;
    fn RegisterXactCallback(callback: extern "C" fn(c_int, *mut c_void), argument: *mut c_void);
    safe fn GetTopTransactionIdIfAny() -> u32;
    /// Whether a trigger of a foreign key is running.
    safe fn InNoForceRLSOperation() -> bool;
    safe fn CheckDeadLockAlert();
    safe fn raise(signal: c_int) -> c_int;
    safe fn proc_exit(code: c_int) -> !;
}

/// The hooks that an extension had installed before.
static NEXT_HOOKS: OnceLock<(StartHook, EndHook)> = OnceLock::new();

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

pub fn hook_executor() {
    // SAFETY: the backend has one thread, and no statement is running.
    unsafe {
        let (start, end) = (ExecutorStart_hook, ExecutorEnd_hook);
        NEXT_HOOKS.get_or_init(|| (start.unwrap_or(standard_ExecutorStart), end.unwrap_or(standard_ExecutorEnd)));
        ExecutorStart_hook = Some(executor_start);
        ExecutorEnd_hook = Some(executor_end);
        RegisterXactCallback(transaction_event, std::ptr::null_mut());
    }
}

extern "C" fn transaction_event(event: c_int, _: *mut c_void) {
    if event == PRE_COMMIT && GetTopTransactionIdIfAny() != 0 {
        crate::write_commits();
    }
}

unsafe extern "C" fn executor_start(query: *mut c_void, flags: c_int) {
    if !InNoForceRLSOperation() {
        crate::statement_starts();
    }
    // SAFETY: these are the server's own arguments. An error jumps over this frame, which has nothing to drop.
    unsafe { NEXT_HOOKS.wait().0(query, flags) }
}

unsafe extern "C" fn executor_end(query: *mut c_void) {
    // SAFETY: as above.
    unsafe { NEXT_HOOKS.wait().1(query) };
    if !InNoForceRLSOperation() {
        crate::statement_ends();
    }
}
