//! Panics of programs: findings, and no noise on the terminal.

use std::cell::Cell;
use std::sync::Once;

use super::state::Outcome;
use super::{Program, ProgramError};
use crate::client::stores::ABSENT;
use crate::names::LIMIT;

thread_local! {
    static QUIET: Cell<bool> = const { Cell::new(false) };
    static ON_MACHINE: Cell<Option<String>> = const { Cell::new(None) };
}

/// The first panic on this thread's machine since this was last asked: tokio keeps those of its tasks to itself.
pub fn take_panic() -> Option<String> {
    ON_MACHINE.take()
}

/// Panics of a program are findings, not noise on the terminal.
fn quiet_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let before = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            if !QUIET.get() {
                before(info);
            } else if crate::heap::is_on_machine() {
                ON_MACHINE.set(take_panic().or_else(|| Some(panic_text(info.payload()))));
            }
        }));
    });
}

/// Runs code of a program without noise about its panics.
pub(crate) fn quietly<T>(code: impl FnOnce() -> T) -> T {
    quiet_panics();
    QUIET.set(true);
    let end = code();
    QUIET.set(false);
    end
}

/// A panic of the program is an outcome; one that says that a world cannot hold more is not.
pub(crate) fn panicked(program: &Program, panic: &(dyn std::any::Any + Send)) -> Result<Outcome, ProgramError> {
    let text = panic_text(panic);
    if let Some(what) = text.strip_prefix(ABSENT) {
        return Err(ProgramError::Absent { program: program.name().into(), what: what.into() });
    }
    match text.strip_prefix(LIMIT) {
        Some(what) => Err(ProgramError::Limit { program: program.name().into(), what: what.into() }),
        None => Ok(Outcome::Panicked(text)),
    }
}

fn panic_text(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|s| (*s).to_owned());
    without_task_ids(text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "panic".into()))
}

/// The text with the same number in place of each id of a task, since a process counts these for ever.
pub(crate) fn without_task_ids(text: String) -> String {
    const ID: &str = "Id(";
    let mut parts = text.split(ID);
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| text + ID + part.trim_start_matches(|c: char| c.is_ascii_digit()))
}
