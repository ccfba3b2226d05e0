//! Resource limits of the script that runs on this thread.
//!
//! A script that exceeds a limit, or uses something that is not simulated, is aborted. An abort is sticky: the prelude
//! raises it again wherever Lua can catch an error.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use mlua::{Error, HookTriggers, Lua, Result, Value, VmState};

/// A step is one Lua instruction, or one byte that leaves Lua.
const MAX_STEPS: usize = 200_000_000;
/// The steps for each value that leaves Lua, in addition to its bytes.
const STEPS_PER_VALUE: usize = 100;
const STEPS_PER_HOOK: u32 = 1000;
pub(super) const MAX_MEMORY: usize = 256 << 20;
/// Ends loops over expensive calls, which take few steps. Only on a port: a verdict must not depend on the clock.
const MAX_TIME: Duration = Duration::from_secs(10);
/// The value that Lua raises when an allocation fails. `pcall` does not expose the status code.
const LUA_MEMORY_ERROR: &str = "not enough memory";

thread_local! {
    static STEPS: Cell<usize> = const { Cell::new(0) };
    static ABORTED: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Resets the limits for the next script.
pub(super) fn start(lua: &Lua, is_on_port: bool) -> Result<()> {
    STEPS.set(0);
    let started = is_on_port.then(Instant::now);
    // A global hook also runs in coroutines.
    lua.set_global_hook(HookTriggers::new().every_nth_instruction(STEPS_PER_HOOK), move |_, _| {
        if started.is_some_and(|started| started.elapsed() > MAX_TIME) {
            return Err(abort(format!("scripts that run for more than {MAX_TIME:?}")));
        }
        charge(STEPS_PER_HOOK as usize).map(|()| VmState::Continue)
    })
}

/// Why the script was aborted, if it was.
pub(super) fn finish() -> Option<String> {
    ABORTED.take()
}

/// Aborts the script because the server does not support `what`.
pub(super) fn abort(what: impl Into<String>) -> Error {
    ABORTED.with_borrow_mut(|aborted| Error::runtime(aborted.get_or_insert_with(|| what.into())))
}

pub(super) fn is_aborted() -> bool {
    ABORTED.with_borrow(Option::is_some)
}

pub(super) fn charge(steps: usize) -> Result<()> {
    STEPS.set(STEPS.get().saturating_add(steps));
    if STEPS.get() > MAX_STEPS {
        return Err(abort(format!("scripts of more than {MAX_STEPS} steps")));
    }
    Ok(())
}

/// Charges for copying a value out of Lua. Tables can share their contents, so a small heap can expand exponentially.
pub(super) fn charge_value(value: &Value) -> Result<()> {
    charge(STEPS_PER_VALUE + value.as_string().map_or(0, |text| text.as_bytes().len()))
}

/// Aborts the script if an error that was caught is a failed allocation.
pub(super) fn inspect_error(caught: &Value) {
    fn is_memory(error: &Error) -> bool {
        match error {
            Error::CallbackError { cause, .. } => is_memory(cause),
            other => matches!(other, Error::MemoryError(_)),
        }
    }
    let is_out_of_memory = match caught {
        // `coroutine.wrap` puts a position in front.
        Value::String(text) => text.as_bytes().ends_with(LUA_MEMORY_ERROR.as_bytes()),
        Value::Error(error) => is_memory(error),
        _ => false,
    };
    if is_out_of_memory {
        abort(format!("scripts that need more than {} MiB of memory", MAX_MEMORY >> 20));
    }
}
