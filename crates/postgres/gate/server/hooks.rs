//! Follows statements and transactions, through the hooks that the server has for extensions.

use std::ffi::{c_char, c_int, c_void};
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use crate::{footprint, gaps};

/// Values of `XactEvent`.
const COMMIT: c_int = 0;
const ABORT: c_int = 2;
const PRE_COMMIT: c_int = 5;
/// Values of `SubXactEvent`.
const COMMIT_SUB: c_int = 1;
const ABORT_SUB: c_int = 2;
/// Values of `ObjectAccessType`. The others create, alter, truncate or drop an object.
const NAMESPACE_SEARCH: c_int = 3;
const FUNCTION_EXECUTE: c_int = 4;
/// The id of `nextval(regclass)`.
const NEXTVAL: u32 = 1574;
/// `RESOURCE_RELEASE_BEFORE_LOCKS` is the first of three phases, whose numbers start at 1 from version 17 on.
const PHASES_TO_AFTER_LOCKS: c_int = 2;

type StartHook = unsafe extern "C" fn(*mut c_void, c_int);
type EndHook = unsafe extern "C" fn(*mut c_void);
type AccessHook = unsafe extern "C" fn(c_int, u32, u32, c_int, *mut c_void);
type UtilityHook =
    unsafe extern "C" fn(*mut c_void, *const c_char, bool, c_int, *mut c_void, *mut c_void, *mut c_void, *mut c_void);

/// The hooks that an extension had installed before, or else the server's own functions.
struct Next {
    start: StartHook,
    end: EndHook,
    utility: UtilityHook,
    access: Option<AccessHook>,
}

/// The beginning of a `QueryDesc`.
#[repr(C)]
struct Query {
    operation: c_int,
    plan: *mut c_void,
}

#[allow(non_upper_case_globals, reason = "the server names them")]
unsafe extern "C" {
    static mut ExecutorStart_hook: Option<StartHook>;
    static mut ExecutorEnd_hook: Option<EndHook>;
    static mut ProcessUtility_hook: Option<UtilityHook>;
    static mut object_access_hook: Option<AccessHook>;

    fn standard_ExecutorStart(query: *mut c_void, flags: c_int);
    fn standard_ExecutorEnd(query: *mut c_void);
    fn standard_ProcessUtility(
        plan: *mut c_void,
        text: *const c_char,
        is_read_only: bool,
        context: c_int,
        parameters: *mut c_void,
        environment: *mut c_void,
        receiver: *mut c_void,
        completion: *mut c_void,
    );
    fn RegisterXactCallback(callback: extern "C" fn(c_int, *mut c_void), argument: *mut c_void);
    fn RegisterSubXactCallback(callback: extern "C" fn(c_int, u32, u32, *mut c_void), argument: *mut c_void);
    fn RegisterResourceReleaseCallback(callback: extern "C" fn(c_int, bool, bool, *mut c_void), argument: *mut c_void);
    fn AtCommit_Notify();
    fn CommandIsReadOnly(plan: *mut c_void) -> bool;
    fn func_volatile(function: u32) -> c_char;
    fn func_parallel(function: u32) -> c_char;
    safe fn GetTopTransactionIdIfAny() -> u32;
    /// Whether a trigger of a foreign key is running.
    safe fn InNoForceRLSOperation() -> bool;
}

static NEXT_HOOKS: OnceLock<Next> = OnceLock::new();
/// A transaction has ended or a subtransaction has aborted, and it still has its locks.
static IS_ENDING: AtomicBool = AtomicBool::new(false);
static FIRST_PHASE: OnceLock<c_int> = OnceLock::new();

pub fn install() {
    // SAFETY: the backend has one thread, and no statement is running.
    unsafe {
        let (start, end, utility) = (ExecutorStart_hook, ExecutorEnd_hook, ProcessUtility_hook);
        NEXT_HOOKS.get_or_init(|| Next {
            start: start.unwrap_or(standard_ExecutorStart),
            end: end.unwrap_or(standard_ExecutorEnd),
            utility: utility.unwrap_or(standard_ProcessUtility),
            access: object_access_hook,
        });
        ExecutorStart_hook = Some(executor_start);
        ExecutorEnd_hook = Some(executor_end);
        ProcessUtility_hook = Some(process_utility);
        object_access_hook = Some(object_access);
        RegisterXactCallback(transaction_event, std::ptr::null_mut());
        RegisterSubXactCallback(subtransaction_event, std::ptr::null_mut());
        RegisterResourceReleaseCallback(resources_released, std::ptr::null_mut());
    }
}

extern "C" fn transaction_event(event: c_int, _: *mut c_void) {
    match event {
        PRE_COMMIT if GetTopTransactionIdIfAny() != 0 => gaps::write_commits(),
        COMMIT | ABORT => {
            footprint::transaction_ends();
            start_release();
        }
        _ => {}
    }
}

extern "C" fn subtransaction_event(event: c_int, _: u32, _: u32, _: *mut c_void) {
    if matches!(event, COMMIT_SUB | ABORT_SUB) {
        footprint::subtransaction_ends(event == ABORT_SUB);
    }
    if event == ABORT_SUB {
        start_release();
    }
}

fn start_release() {
    IS_ENDING.store(true, Relaxed);
    if GetTopTransactionIdIfAny() != 0 {
        crate::writer_ends();
    }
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
    // SAFETY: these are the server's own arguments, and every query has a plan. An error jumps over this frame, which
    // has nothing to drop.
    unsafe {
        footprint::executor_starts(CommandIsReadOnly((*query.cast::<Query>()).plan));
        (NEXT_HOOKS.wait().start)(query, flags);
    }
    footprint::executor_has_started();
}

unsafe extern "C" fn executor_end(query: *mut c_void) {
    // SAFETY: as above.
    unsafe { (NEXT_HOOKS.wait().end)(query) };
    if !InNoForceRLSOperation() {
        gaps::statement_ends();
    }
}

unsafe extern "C" fn process_utility(
    plan: *mut c_void,
    text: *const c_char,
    is_read_only: bool,
    context: c_int,
    parameters: *mut c_void,
    environment: *mut c_void,
    receiver: *mut c_void,
    completion: *mut c_void,
) {
    /// `PROCESS_UTILITY_TOPLEVEL`.
    const TOP_LEVEL: c_int = 0;
    // A command in a trigger or a `DO` block, such as `SET`, has no tag in the reply.
    if context != TOP_LEVEL {
        footprint::becomes_opaque();
    }
    let next = NEXT_HOOKS.wait().utility;
    // SAFETY: these are the server's own arguments. An error jumps over this frame, which has nothing to drop.
    unsafe { next(plan, text, is_read_only, context, parameters, environment, receiver, completion) }
}

/// The server announces a function when it initialises an expression that calls it.
unsafe extern "C" fn object_access(access: c_int, class: u32, id: u32, part: c_int, argument: *mut c_void) {
    match access {
        NAMESPACE_SEARCH => {}
        // The checker sees which values a step has drawn.
        FUNCTION_EXECUTE if id == NEXTVAL => footprint::sequence_may_advance(),
        FUNCTION_EXECUTE => {
            // A function that is not parallel safe may use the state of its backend, as the statistics views do.
            // SAFETY: a transaction is in progress, and the server has just looked up that function.
            if unsafe { func_volatile(id) == b'v' as c_char || func_parallel(id) != b's' as c_char } {
                footprint::opaque_function_is_prepared();
            }
        }
        _ => footprint::object_changes(),
    }
    if let Some(next) = NEXT_HOOKS.wait().access {
        // SAFETY: these are the server's own arguments.
        unsafe { next(access, class, id, part, argument) };
    }
}
