//! Finds the points within a request at which other sessions can come between.
//!
//! Whether a point matters shows only later, such as when another statement follows it. So a step first runs through,
//! numbers its points, and reports the first that matters as its *gap*. The checker then repeats it up to there.
//!
//! | the point | is a gap if |
//! |---|---|
//! | after a statement | another one starts |
//! | after a commit or a rollback, also of a subtransaction | a statement starts, or a write commits |
//! | before an advisory lock | a table is read with a snapshot that is older than the lock |
//! | after a function for advisory locks | a statement starts before the current one ends |

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32};

use crate::orders::{Order, Wait};
use crate::{park, server};

/// The first of some points of this step.
struct First(AtomicU32);

impl First {
    const NONE: u32 = u32::MAX;

    const fn new() -> Self {
        Self(AtomicU32::new(Self::NONE))
    }

    fn get(&self) -> Option<u32> {
        Some(self.0.load(Relaxed)).filter(|point| *point != Self::NONE)
    }

    fn add(&self, point: Option<u32>) {
        self.0.fetch_min(point.unwrap_or(Self::NONE), Relaxed);
    }

    fn clear(&self) {
        self.0.store(Self::NONE, Relaxed);
    }
}

static POINTS: AtomicU32 = AtomicU32::new(0);
static GAP: First = First::new();
static YIELDS_AT: First = First::new();

static AFTER_STATEMENT: First = First::new();
static AFTER_RELEASE: First = First::new();
static BEFORE_LOCK: First = First::new();
static AFTER_LOCK: First = First::new();

static DEFERS_COMMIT: AtomicBool = AtomicBool::new(false);
/// Whether a statement has started in this request.
static HAS_STARTED: AtomicBool = AtomicBool::new(false);
static HAS_OPENED_TABLE: AtomicBool = AtomicBool::new(false);
/// Whether the transaction is older than this step, or has started a statement. The server also has transactions of its
/// own, at moments that depend on timing.
static IS_CLIENTS_TRANSACTION: AtomicBool = AtomicBool::new(false);
/// Whether the transaction's snapshot is older than this step.
static HAS_OLD_SNAPSHOT: AtomicBool = AtomicBool::new(false);

pub fn start_request() {
    HAS_STARTED.store(false, Relaxed);
}

pub fn start_step(order: &Order) {
    for points in [&GAP, &YIELDS_AT, &AFTER_STATEMENT, &AFTER_RELEASE, &BEFORE_LOCK, &AFTER_LOCK] {
        points.clear();
    }
    POINTS.store(0, Relaxed);
    YIELDS_AT.add(order.yields_at);
    DEFERS_COMMIT.store(order.defers_commit, Relaxed);
    HAS_OPENED_TABLE.store(false, Relaxed);
    IS_CLIENTS_TRANSACTION.store(server::is_in_transaction(), Relaxed);
    HAS_OLD_SNAPSHOT.store(server::has_transaction_snapshot(), Relaxed);
}

/// The gap of this step.
pub fn first() -> Option<u32> {
    GAP.get()
}

/// Adds a point to these. Another step may have begun when it returns.
fn pass(points: &First, wait: Wait) {
    let point = Some(POINTS.fetch_add(1, Relaxed));
    points.add(point);
    if YIELDS_AT.get() == point {
        park(wait, 0);
    }
}

pub fn statement_starts() {
    HAS_STARTED.store(true, Relaxed);
    IS_CLIENTS_TRANSACTION.store(true, Relaxed);
    for points in [&AFTER_STATEMENT, &AFTER_RELEASE, &AFTER_LOCK] {
        GAP.add(points.get());
    }
}

pub fn statement_ends() {
    if HAS_STARTED.load(Relaxed) {
        BEFORE_LOCK.clear();
        AFTER_LOCK.clear();
        pass(&AFTER_STATEMENT, Wait::NextStatement);
    }
}

pub fn table_opens() {
    HAS_OPENED_TABLE.store(true, Relaxed);
    GAP.add(BEFORE_LOCK.get());
}

pub fn before_advisory_lock() {
    let has_new_snapshot = server::has_transaction_snapshot() && !HAS_OLD_SNAPSHOT.load(Relaxed);
    let is_gap = has_new_snapshot || HAS_OPENED_TABLE.load(Relaxed);
    pass(if is_gap { &GAP } else { &BEFORE_LOCK }, Wait::AdvisoryLock);
}

pub fn after_advisory_function() {
    pass(&AFTER_LOCK, Wait::AdvisoryLock);
}

/// Another statement can take its snapshot before this commit, as in a race of two `INSERT … WHERE NOT EXISTS`.
pub fn write_commits() {
    if !DEFERS_COMMIT.load(Relaxed) {
        return;
    }
    GAP.add(AFTER_RELEASE.get());
    if AFTER_STATEMENT.get().is_some() {
        park(Wait::Commit, 0);
    }
}

/// A transaction or a subtransaction has ended, and has released its locks.
pub fn locks_are_released(is_top_level: bool) {
    let is_clients = IS_CLIENTS_TRANSACTION.load(Relaxed);
    if is_top_level {
        IS_CLIENTS_TRANSACTION.store(false, Relaxed);
        HAS_OLD_SNAPSHOT.store(false, Relaxed);
    }
    if is_clients {
        pass(&AFTER_RELEASE, Wait::Release);
    }
}
