//! What the body of a program may do, and its threads: start others, let faults strike, wait, and judge.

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

/// Starts a thread that serves the others, and may wait forever.
pub fn daemon(name: &str, body: impl FnOnce() + Send + 'static) {
    drop(Shuttle::spawn(Role::Daemon, name.into(), body));
}

/// A fault that may happen, at any moment from now on, or not at all. Which of the two is chosen at once, so a wait that only the fault
/// would end is found.
pub fn fault(name: &str, happens: impl FnOnce() + Send + 'static) {
    let names = |number| match number {
        0 => format!("it never happens: {name}"),
        _ => format!("it happens at some time: {name}"),
    };
    if Shuttle::choose(2, names) == 1 {
        daemon(name, happens);
    }
}

/// Waits until nothing is left to happen; on the main thread only. A thread of the program that has not ended violates
/// [`NO_HANG`].
pub fn rest() {
    let waiting = wait(Main::Rest);
    if !waiting.is_empty() {
        let explained = with(|execution| execution.explain.take()).and_then(|explain| explain());
        let waits = || format!("nothing more can happen, and {} has not ended", waiting.join(", "));
        violated(NO_HANG, explained.unwrap_or_else(waits));
    }
}

/// As [`rest`], in one order of events only and whether or not threads wait: for the situation in which a program begins.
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

/// The property is violated unless the condition holds: the execution ends, and the search with it.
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

/// Something happens that must happen in some schedule.
pub fn reached(what: &'static str) {
    with(|execution| {
        let mut reached = execution.reached.borrow_mut();
        if !reached.contains(&what) {
            reached.push(what);
        }
    });
}

/// What lets a daemon end when everything has been judged.
pub fn in_the_end(close: impl FnOnce() + 'static) {
    with(|execution| execution.closers.borrow_mut().push(Box::new(close)));
}

/// What explains why threads wait forever, where it knows.
pub fn explain(explain: impl Fn() -> Option<String> + 'static) {
    with(|execution| *execution.explain.borrow_mut() = Some(Box::new(explain)));
}

/// The end of the body: waits until nothing is left to happen, and lets the daemons end.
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
