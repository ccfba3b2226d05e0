//! Access to the run on the current thread, for protocol code and hooks that have no `Context` at hand.

use std::cell::RefCell;
use std::rc::Rc;

use overtake_recipes::Environment;

use super::context::Context;
use super::operations::Inner;
use super::output::Output;
use super::uuids;

/// Replaces the current client's random UUIDs with its unique ids, in outgoing data or a mark.
pub fn inside(frame: &mut [u8]) {
    if let Some(inner) = RUNNING.with_borrow(Clone::clone) {
        uuids::inside(&inner, frame);
    }
}

/// Restores the current client's UUIDs in incoming data.
pub fn outside(frame: &mut [u8]) {
    RUNNING.with_borrow(|running| running.iter().for_each(|inner| uuids::outside(&mut inner.borrow_mut(), frame)));
}

/// Records a line that the client has logged, for counterexamples.
pub fn log(line: String) {
    RUNNING.with_borrow(|running| running.iter().for_each(|inner| inner.borrow_mut().logged.push(line.clone())));
}

/// Records that the client has printed a line on standard output so many times.
pub fn print(line: String, times: u32) {
    with_output(|output| *output.printed.entry(line).or_default() += times);
}

/// Records the report of a thread that has died of an exception.
pub fn report_uncaught(report: String) {
    with_output(|output| _ = output.uncaught.get_or_insert(report));
}

/// Records that the mark `holds` has arrived together with its removal.
pub fn report_hidden_mark() {
    with_output(|output| output.has_hidden_mark = true);
}

fn with_output(change: impl FnOnce(&mut Output)) {
    if let Some(inner) = RUNNING.with_borrow(Clone::clone) {
        change(&mut inner.borrow_mut().output);
    }
}

thread_local! {
    /// The current run of this thread.
    static RUNNING: RefCell<Option<Rc<RefCell<Inner>>>> = const { RefCell::new(None) };
}

/// Makes a run the current one until dropped.
pub(crate) struct Running;

impl Running {
    pub fn new(inner: Rc<RefCell<Inner>>) -> Self {
        RUNNING.set(Some(inner));
        Self
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        RUNNING.take();
    }
}

/// A unique id as little-endian bytes. The UUID that the `uuid` crate builds from them has the text of
/// [`Environment::unique_id`].
pub(crate) fn unique_bytes() -> [u8; 16] {
    let inner = RUNNING.with_borrow(Clone::clone).expect("a program runs");
    let id = Context::new(inner).unique_id().replace('-', "");
    std::array::from_fn(|at| u8::from_str_radix(&id[30 - 2 * at..][..2], 16).expect("hexadecimal digits"))
}
