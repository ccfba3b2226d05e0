//! Follows statements and transactions, through the hooks that the server has for extensions.

use std::ffi::{c_int, c_void};
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use crate::gaps;

/// Values of `XactEvent`.
const COMMIT: c_int = 0;
const ABORT: c_int = 2;
const PRE_COMMIT: c_int = 5;
/// `SUBXACT_EVENT_ABORT_SUB`.
const ABORT_SUB: c_int = 2;
/// `RESOURCE_RELEASE_BEFORE_LOCKS` is the first of three phases, whose numbers start at 1 from version 17 on.
const PHASES_TO_AFTER_LOCKS: c_int = 2;

type StartHook = unsafe extern "C" fn(*mut c_void, c_int);
type EndHook = unsafe extern "C" fn(*mut c_void);

#[allow(non_upper_case_globals, reason = "the server names them")]
unsafe extern "C" {
    static mut ExecutorStart_hook: Option<StartHook>;
    static mut ExecutorEnd_hook: Option<EndHook>;

    fn standard_ExecutorStart(query: *mut c_void, flags: c_int);
    fn standard_ExecutorEnd(query: *mut c_void);
    fn RegisterXactCallback(callback: extern "C" fn(c_int, *mut c_void), argument: *mut c_void);
    fn RegisterSubXactCallback(callback: extern "C" fn(c_int, u32, u32, *mut c_void), argument: *mut c_void);
    fn RegisterResourceReleaseCallback(callback: extern "C" fn(c_int, bool, bool, *mut c_void), argument: *mut c_void);
    fn AtCommit_Notify();
    safe fn GetTopTransactionIdIfAny() -> u32;
    /// Whether a trigger of a foreign key is running.
    safe fn InNoForceRLSOperation() -> bool;
}

/// The hooks that an extension had installed before.
static NEXT_HOOKS: OnceLock<(StartHook, EndHook)> = OnceLock::new();
/// A transaction has ended or a subtransaction has aborted, and it still has its locks.
static IS_ENDING: AtomicBool = AtomicBool::new(false);
static FIRST_PHASE: OnceLock<c_int> = OnceLock::new();

pub fn install() {
    // SAFETY: the backend has one thread, and no statement is running.
    unsafe {
        let (start, end) = (ExecutorStart_hook, ExecutorEnd_hook);
        NEXT_HOOKS.get_or_init(|| (start.unwrap_or(standard_ExecutorStart), end.unwrap_or(standard_ExecutorEnd)));
        ExecutorStart_hook = Some(executor_start);
        ExecutorEnd_hook = Some(executor_end);
        RegisterXactCallback(transaction_event, std::ptr::null_mut());
        RegisterSubXactCallback(subtransaction_event, std::ptr::null_mut());
        RegisterResourceReleaseCallback(resources_released, std::ptr::null_mut());
    }
}

extern "C" fn transaction_event(event: c_int, _: *mut c_void) {
    match event {
        PRE_COMMIT if GetTopTransactionIdIfAny() != 0 => gaps::write_commits(),
        COMMIT | ABORT => IS_ENDING.store(true, Relaxed),
        _ => {}
    }
}

extern "C" fn subtransaction_event(event: c_int, _: u32, _: u32, _: *mut c_void) {
    IS_ENDING.fetch_or(event == ABORT_SUB, Relaxed);
}

/// The server calls this in each phase, for each owner of resources.
extern "C" fn resources_released(phase: c_int, is_commit: bool, is_top_level: bool, _: *mut c_void) {
    let is_after_locks = phase == FIRST_PHASE.get_or_init(|| phase) + PHASES_TO_AFTER_LOCKS;
    if !is_after_locks || !IS_ENDING.swap(false, Relaxed) {
        return;
    }
    if is_commit {
        // Listeners can react before the next statement.
        // SAFETY: the server calls this right after this phase of a commit. That second call finds nothing to do.
        unsafe { AtCommit_Notify() };
    }
    gaps::locks_are_released(is_top_level);
}

unsafe extern "C" fn executor_start(query: *mut c_void, flags: c_int) {
    if !InNoForceRLSOperation() {
        gaps::statement_starts();
    }
    // SAFETY: these are the server's own arguments. An error jumps over this frame, which has nothing to drop.
    unsafe { NEXT_HOOKS.wait().0(query, flags) }
}

unsafe extern "C" fn executor_end(query: *mut c_void) {
    // SAFETY: as above.
    unsafe { NEXT_HOOKS.wait().1(query) };
    if !InNoForceRLSOperation() {
        gaps::statement_ends();
    }
}
