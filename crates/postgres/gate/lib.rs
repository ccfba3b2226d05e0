//! The library that is preloaded into a stock PostgreSQL.
//!
//! An adopted backend runs only between an [`Order`] and its next wait. It sees the checker's clock, has no timers of
//! its own, and draws repeatable random numbers. The other processes of the server are only [confined](confinement).
//!
//! A backend has one thread, but its signal handlers read the clock, so the state is in atomics.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

mod confinement;
mod exports;
mod footprint;
mod gaps;
#[path = "../src/orders.rs"]
mod orders;
mod random;
mod server;

use std::io::{Read, Write};
use std::os::unix::net::UnixStream;
use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicI64};

use orders::{Action, Order, Report, Wait};

static CONTROL: OnceLock<UnixStream> = OnceLock::new();
/// The Unix time in microseconds, or 0 for the real clock.
static NOW: AtomicI64 = AtomicI64::new(0);
static IS_PARTIAL: AtomicBool = AtomicBool::new(false);
/// Whether this step ends a session.
static IS_RESET: AtomicBool = AtomicBool::new(false);
/// Whether this step has passed over a row that another transaction has locked.
static HAS_SKIPPED: AtomicBool = AtomicBool::new(false);
/// Whether this step has ended a transaction that has an id, or has aborted a part of one.
static HAS_ENDED_WRITER: AtomicBool = AtomicBool::new(false);

fn is_adopted() -> bool {
    CONTROL.get().is_some()
}

fn now() -> Option<i64> {
    Some(NOW.load(Relaxed)).filter(|now| *now != 0)
}

/// Why this process waits, if the checker decides when it goes on.
fn controlled_wait() -> Option<Wait> {
    let wait = server::current_wait()?;
    if !is_adopted() && wait == Wait::Request && server::has_setting(orders::ADOPT) {
        let Some(control) = confinement::connect(&format!("../{}", orders::SOCKET)) else { server::exit() };
        CONTROL.get_or_init(|| control);
        server::hooks::install();
        server::patches::install();
        server::table_methods::install();
        server::placeholders::keep_current();
    }
    is_adopted().then_some(wait)
}

/// Reports the wait, and returns when the checker says so. `timeout` is in milliseconds.
fn park(wait: Wait, timeout: i32) {
    let ends_step = wait != Wait::Write && !(wait == Wait::Request && IS_PARTIAL.load(Relaxed));
    if ends_step {
        random::end_step();
    }
    if ends_step && wait == Wait::Request && IS_RESET.load(Relaxed) && !server::is_in_transaction() {
        server::placeholders::forget_new();
    }
    let end_of_sleep = now().filter(|_| wait == Wait::Sleep).map(|now| now + 1000 * i64::from(timeout));
    let report = Report {
        wait,
        deadline: server::next_timer().into_iter().chain(end_of_sleep).min(),
        deadlock_timeout: server::deadlock_timeout(),
        has_drawn: random::has_drawn(),
        gap: gaps::first(),
        has_temporary_schema: server::has_temporary_schema(),
        has_skipped: HAS_SKIPPED.load(Relaxed),
        has_ended_writer: HAS_ENDED_WRITER.load(Relaxed),
        footprint: footprint::current(),
        escape: confinement::attempt(),
    };
    if ends_step && wait == Wait::Request {
        footprint::end_request();
    }
    let (mut control, mut frame) = (CONTROL.get().expect("the backend is adopted"), orders::Frame::default());
    match control.write_all(&report.encode()).and_then(|()| control.read_exact(&mut frame)) {
        Ok(()) => obey(Order::decode(&frame)),
        // An exit aborts the transaction, and the server panics if that has just committed.
        Err(_) if wait == Wait::Release => server::exit_soon(),
        Err(_) => server::exit(),
    }
}

fn obey(order: Order) {
    NOW.store(order.now, Relaxed);
    IS_PARTIAL.store(order.is_partial, Relaxed);
    if let Some(seed) = order.seed {
        random::start_step(seed);
        gaps::start_step(&order);
        IS_RESET.store(order.action == Action::Reset, Relaxed);
        HAS_SKIPPED.store(false, Relaxed);
        HAS_ENDED_WRITER.store(false, Relaxed);
    }
    match order.action {
        Action::Send | Action::Reset => gaps::start_request(),
        Action::Resume => {}
        Action::CheckDeadlock => server::check_deadlock(),
        Action::FireTimers => server::fire_timers(),
        Action::Cancel => server::cancel(),
    }
}

fn row_is_skipped() {
    HAS_SKIPPED.store(true, Relaxed);
    footprint::becomes_opaque();
}

fn writer_ends() {
    HAS_ENDED_WRITER.store(true, Relaxed);
}
