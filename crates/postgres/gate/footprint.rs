//! Collects the [`Footprint`] of the current request.

use std::sync::{Mutex, PoisonError};

use crate::orders::{Footprint, Relations};
use crate::server;

struct Tracker {
    request: Footprint,
    has_left_subtransaction: bool,
    /// The tables that the transaction has written. Its commit changes them again.
    written: Relations,
    /// The transaction may have cached an opaque expression, and the server does not announce it a second time.
    stays_opaque: bool,
    /// The executor is initialising a statement's expressions, which do not outlive that statement.
    is_in_executor_start: bool,
}

/// No signal handler uses it, and the server is never called while it is locked.
static TRACKER: Mutex<Tracker> = Mutex::new(Tracker {
    request: Footprint::EMPTY,
    has_left_subtransaction: false,
    written: Relations::NONE,
    stays_opaque: false,
    is_in_executor_start: false,
});

fn with<T>(work: impl FnOnce(&mut Tracker) -> T) -> T {
    work(&mut TRACKER.lock().unwrap_or_else(PoisonError::into_inner))
}

pub fn current() -> Footprint {
    let is_serializable = server::has_serializable_snapshot();
    with(|it| {
        // The subtransaction may have had an id, which the lock views no longer show.
        let hides_id = it.has_left_subtransaction && it.request.may_write;
        Footprint { is_opaque: it.request.is_opaque || it.stays_opaque || is_serializable || hides_id, ..it.request }
    })
}

pub fn end_request() {
    with(|it| (it.request, it.has_left_subtransaction) = (Footprint::EMPTY, false));
}

pub fn executor_starts(is_read_only: bool) {
    with(|it| {
        it.request.may_write |= !is_read_only;
        it.is_in_executor_start = true;
    });
}

pub fn executor_has_started() {
    with(|it| it.is_in_executor_start = false);
}

pub fn table_opens(id: u32) {
    with(|it| it.request.opened.insert(id));
}

pub fn row_is_written(table: u32) {
    with(|it| {
        it.request.written.insert(table);
        it.written.insert(table);
    });
}

pub fn row_is_locked(table: u32) {
    with(|it| it.request.locked.insert(table));
}

pub fn sequence_may_advance() {
    with(|it| it.request.may_write = true);
}

pub fn becomes_opaque() {
    with(|it| it.request.is_opaque = true);
}

/// PL/pgSQL keeps a simple expression initialised until its transaction ends.
pub fn opaque_function_is_prepared() {
    with(|it| {
        it.request.is_opaque = true;
        it.stays_opaque |= !it.is_in_executor_start;
    });
}

/// A command such as `TRUNCATE` or `CLUSTER` replaces a table's rows without writing them one by one.
pub fn object_changes() {
    with(|it| (it.request.is_opaque, it.request.written, it.written) = (true, Relations::ALL, Relations::ALL));
}

pub fn subtransaction_ends(is_abort: bool) {
    with(|it| {
        // A handler may have caught an error that another session's lock has caused.
        it.request.is_opaque |= is_abort;
        (it.has_left_subtransaction, it.is_in_executor_start) = (true, false);
    });
}

pub fn transaction_ends() {
    let is_serializable = server::has_serializable_snapshot();
    with(|it| {
        it.request.is_opaque |= it.stays_opaque || is_serializable;
        it.request.written.add(&it.written);
        (it.written, it.stays_opaque, it.is_in_executor_start) = (Relations::NONE, false, false);
    });
}
