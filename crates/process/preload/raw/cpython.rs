//! Shortens the shutdown of CPython where the checker allows that. It takes most of the time of a short history.
//!
//! CPython resets its signal handlers after it has joined its threads, run its `atexit` functions and flushed its
//! streams, and before it runs any finaliser. The checker repeats each history with the whole shutdown, and compares.

use std::arch::global_asm;
use std::ffi::{c_char, c_int, c_void};
use std::sync::atomic::{AtomicBool, Ordering};

use super::{UserPtr, gate};
use crate::control::SKIPS_FINALISERS;

/// Whether the script has returned without an exception, so that its exit status is 0. No interface tells any other
/// status. In that case the garbage collector is frozen, which saves about half of the time.
const HAS_RETURNED: &std::ffi::CStr = c"(lambda sys, main: '__file__' not in main \
    and type(main.get('__loader__')).__name__ == 'SourceFileLoader' and not hasattr(sys, 'last_value') \
    or __import__('gc').freeze())(__import__('sys'), vars(__import__('__main__')))";
const PY_EVAL_INPUT: c_int = 258;

static HAS_ASKED: AtomicBool = AtomicBool::new(false);

type Object = *mut c_void;

/// Functions of the interpreter. Each is `None` in another program.
#[repr(C)]
struct Interpreter {
    /// Its names up to Python 3.12, and since then.
    is_finalizing: [Option<unsafe extern "C" fn() -> c_int>; 2],
    /// The state of the thread that holds the GIL, by both names, and that of the calling thread.
    running_thread: [Option<unsafe extern "C" fn() -> *mut c_void>; 2],
    own_thread: Option<unsafe extern "C" fn() -> *mut c_void>,
    new_dict: Option<unsafe extern "C" fn() -> Object>,
    run_string: Option<unsafe extern "C" fn(*const c_char, c_int, Object, Object, *mut c_void) -> Object>,
    is_true: Option<unsafe extern "C" fn(Object) -> c_int>,
    clear_error: Option<unsafe extern "C" fn()>,
}

// The dynamic loader resolves weak symbols, so no `dlsym` runs in a function that must be async-signal-safe.
global_asm!(
    ".weak _Py_IsFinalizing, Py_IsFinalizing",
    ".weak _PyThreadState_UncheckedGet, PyThreadState_GetUnchecked, PyGILState_GetThisThreadState",
    ".weak PyDict_New, PyRun_StringFlags, PyObject_IsTrue, PyErr_Clear",
    ".pushsection .data.rel.ro, \"aw\"",
    ".balign 8",
    ".globl overtake_interpreter",
    ".hidden overtake_interpreter",
    "overtake_interpreter:",
    ".quad _Py_IsFinalizing, Py_IsFinalizing",
    ".quad _PyThreadState_UncheckedGet, PyThreadState_GetUnchecked, PyGILState_GetThisThreadState",
    ".quad PyDict_New, PyRun_StringFlags, PyObject_IsTrue, PyErr_Clear",
    ".popsection",
);

unsafe extern "C" {
    // SAFETY: the table above has one word for each field, which is null or the function of that name.
    safe static overtake_interpreter: Interpreter;
    fn __sigaction(signal: c_int, action: UserPtr, previous: UserPtr) -> c_int;
    safe fn _exit(status: c_int) -> !;
}

#[unsafe(no_mangle)]
unsafe extern "C" fn sigaction(signal: c_int, action: UserPtr, previous: UserPtr) -> c_int {
    const SIGINT: c_int = 2;
    const SIG_DFL: usize = 0;
    if signal == SIGINT && action.read_optional() == Some(SIG_DFL) && has_returned() == Some(true) {
        _exit(0);
    }
    // SAFETY: this is the C library's own function, and it gets the caller's arguments.
    unsafe { __sigaction(signal, action, previous) }
}

/// `None` unless the interpreter is shutting down, and may skip its finalisers.
fn has_returned() -> Option<bool> {
    let python = &overtake_interpreter;
    let is_finalizing = python.is_finalizing.iter().find_map(|function| *function)?;
    let (running_thread, own_thread) =
        (python.running_thread.iter().find_map(|function| *function)?, python.own_thread?);
    // SAFETY: these functions only read the runtime's state, at any time. The flag stays set when the interpreter is
    // gone, but no thread has a state then.
    let holds_gil = unsafe { is_finalizing() != 0 && !running_thread().is_null() && running_thread() == own_thread() };
    // SAFETY: the system call has no arguments.
    if !holds_gil || HAS_ASKED.swap(true, Ordering::Relaxed) || unsafe { gate::trap(SKIPS_FINALISERS, [0, 0]) } != 1 {
        return None;
    }
    // SAFETY: this thread holds the GIL of a living interpreter, so it may run code. That fails with an exception if
    // modules are gone. Each object is checked for null, and is left to the end of the process.
    unsafe {
        let names = Some(python.new_dict?()).filter(|dict| !dict.is_null())?;
        let result = python.run_string?(HAS_RETURNED.as_ptr(), PY_EVAL_INPUT, names, names, std::ptr::null_mut());
        python.clear_error?();
        Some(!result.is_null() && python.is_true?(result) == 1)
    }
}
