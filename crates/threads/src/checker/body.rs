//! The functions that a program's body and threads call to spawn threads, inject faults, wait and assert.

use super::NO_HANG;
use crate::sync::execution::{Main, Violation, with};
use crate::sync::op::{Op, What};
use crate::sync::{Role, Shuttle, Threads};

/// Starts a thread of the program.
pub fn thread<T: Send + 'static>(
    name: &str,
    body: impl FnOnce() -> T + Send + 'static,
) -> <Shuttle as Threads>::Join<T> {
    Shuttle::spawn(Role::Program, name.into(), body)
}

/// Starts a daemon thread, which may wait forever.
pub fn daemon(name: &str, body: impl FnOnce() + Send + 'static) {
    drop(Shuttle::spawn(Role::Daemon, name.into(), body));
}

/// Declares a fault that may occur at any later moment, or never. The search decides that immediately, so it finds a
/// wait that only the fault would end.
pub fn fault(name: &str, happens: impl FnOnce() + Send + 'static) {
    let names = |number| match number {
        0 => format!("it never happens: {name}"),
        _ => format!("it happens at some time: {name}"),
    };
    if Shuttle::choose(2, names) == 1 {
        daemon(name, happens);
    }
}

/// Waits for quiescence. Call it only on the main thread. A program thread that has not ended by then violates
/// [`NO_HANG`].
pub fn rest() {
    let waiting = wait(Main::Rest);
    if !waiting.is_empty() {
        let explained = with(|execution| execution.explain.take()).and_then(|explain| explain());
        let waits = || format!("nothing more can happen, and {} has not ended", waiting.join(", "));
        violated(NO_HANG, explained.unwrap_or_else(waits));
    }
}

/// Like [`rest`], but explores only one schedule and allows blocked threads. Use it to set up a program's initial
/// state.
pub fn settle() {
    wait(Main::Settles);
}

/// Returns the threads of the program that have not ended.
pub(crate) fn wait(how: Main) -> Vec<String> {
    with(|execution| {
        execution.announce(Op::new(What::Yield));
        execution.main.set(how);
    });
    shuttle::thread::yield_now();
    with(|execution| execution.waiting())
}

/// Asserts a property. If the condition is false, the execution and the search end with a violation.
pub fn holds(condition: bool, property: &'static str, because: impl FnOnce() -> String) {
    if !condition {
        violated(property, because());
    }
}

fn violated(property: &'static str, because: String) {
    let by_shuttle = with(|execution| {
        let first = !execution.clearing.get();
        execution.state.borrow_mut().violation = first.then_some(Violation { property, because });
        execution.searches.get() && !execution.under_loom.get()
    });
    assert!(by_shuttle, "{property}");
    // The scheduler ends the execution here.
    shuttle::thread::yield_now();
}

/// Records that a goal of [`Program::sometimes`](super::Program::sometimes) was reached.
pub fn reached(what: &'static str) {
    with(|execution| {
        let mut reached = execution.reached.borrow_mut();
        if !reached.contains(&what) {
            reached.push(what);
        }
    });
}

/// Registers a hook that stops a daemon after all checks.
pub fn in_the_end(close: impl FnOnce() + 'static) {
    with(|execution| execution.closers.borrow_mut().push(Box::new(close)));
}

/// Registers a hook that explains a deadlock.
pub fn explain(explain: impl Fn() -> Option<String> + 'static) {
    with(|execution| *execution.explain.borrow_mut() = Some(Box::new(explain)));
}

/// Ends the body: waits for quiescence, and stops the daemons.
pub(super) fn finish() {
    rest();
    with(|execution| execution.clearing.set(true));
    let closers = with(|execution| execution.closers.take());
    closers.into_iter().for_each(|close| close());
    shuttle::thread::yield_now();
    if with(|execution| execution.state.borrow().tasks.iter().skip(1).all(|task| task.over)) {
        return;
    }
    with(|execution| {
        execution.clearing.set(false);
        execution.main.set(Main::Over);
    });
    shuttle::thread::yield_now();
}
