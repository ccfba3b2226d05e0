//! The library that is preloaded into a stock PostgreSQL.
//!
//! An adopted backend runs only between an [`Order`] and its next wait. It sees the checker's clock, has no timers of
//! its own, and draws repeatable random numbers. Every other process of the server is left alone.
//!
//! A backend has one thread, but its signal handlers read the clock, so the state is in atomics.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

mod exports;
#[path = "../src/orders.rs"]
mod orders;
mod server;

use std::io::{Read, Write};
use std::os::unix::net::UnixStream;
use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64};

use orders::{Action, Order, Report, Wait};

/// The last bytes of every random UUID. The checker knows them as `overtake_base::record::UUID_TAIL`.
const UUID_MARK: [u8; 6] = [0x0f, 0x0e, 0x7a, 0x3e, 0x5e, 0xed];

static CONTROL: OnceLock<UnixStream> = OnceLock::new();
/// The Unix time in microseconds, or 0 for the real clock.
static NOW: AtomicI64 = AtomicI64::new(0);
static IS_PARTIAL: AtomicBool = AtomicBool::new(false);

/// The state of the generator behind `RAND_bytes`.
static RANDOM: AtomicU64 = AtomicU64::new(0);
/// The first result of `random()` in this step, as bits; 0 once the step is over.
static FIRST_RANDOM: AtomicU64 = AtomicU64::new(0);
static HAS_DRAWN: AtomicBool = AtomicBool::new(false);

/// Whether a statement has started in this request.
static HAS_STARTED: AtomicBool = AtomicBool::new(false);
/// Whether one of those has ended in this step.
static HAS_ENDED: AtomicBool = AtomicBool::new(false);
static HAS_GAP: AtomicBool = AtomicBool::new(false);
static YIELDS: AtomicBool = AtomicBool::new(false);
static DEFERS_COMMIT: AtomicBool = AtomicBool::new(false);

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
        let Ok(control) = UnixStream::connect(format!("../{}", orders::SOCKET)) else { server::exit() };
        CONTROL.get_or_init(|| control);
        server::hook_executor();
    }
    is_adopted().then_some(wait)
}

/// Reports the wait, and returns when the checker says so. `timeout` is in milliseconds.
fn park(wait: Wait, timeout: i32) {
    let ends_step = wait != Wait::Write && !(wait == Wait::Request && IS_PARTIAL.load(Relaxed));
    if ends_step && let first @ 1.. = FIRST_RANDOM.swap(0, Relaxed) {
        HAS_DRAWN.fetch_or(server::random() != first, Relaxed);
    }
    let end_of_sleep = now().filter(|_| wait == Wait::Sleep).map(|now| now + 1000 * i64::from(timeout));
    let report = Report {
        wait,
        deadline: server::next_timer().into_iter().chain(end_of_sleep).min(),
        deadlock_timeout: server::deadlock_timeout(),
        has_drawn: HAS_DRAWN.load(Relaxed),
        has_gap: HAS_GAP.load(Relaxed),
        has_temporary_schema: server::has_temporary_schema(),
    };
    let (mut control, mut frame) = (CONTROL.get().expect("the backend is adopted"), orders::Frame::default());
    if control.write_all(&report.encode()).and_then(|()| control.read_exact(&mut frame)).is_err() {
        server::exit();
    }
    obey(Order::decode(&frame));
}

fn obey(order: Order) {
    NOW.store(order.now, Relaxed);
    IS_PARTIAL.store(order.is_partial, Relaxed);
    if let Some(seed) = order.seed {
        RANDOM.store(u64::from(seed) << 32, Relaxed);
        server::set_seed(seed);
        FIRST_RANDOM.store(server::random(), Relaxed);
        server::set_seed(seed);
        YIELDS.store(order.yields, Relaxed);
        DEFERS_COMMIT.store(order.defers_commit, Relaxed);
        [&HAS_DRAWN, &HAS_ENDED, &HAS_GAP].into_iter().for_each(|flag| flag.store(false, Relaxed));
    }
    match order.action {
        Action::Send => HAS_STARTED.store(false, Relaxed),
        Action::Resume => {}
        Action::CheckDeadlock => server::check_deadlock(),
        Action::FireTimers => server::fire_timers(),
        Action::Cancel => server::cancel(),
    }
}

fn statement_starts() {
    HAS_STARTED.store(true, Relaxed);
    HAS_GAP.fetch_or(HAS_ENDED.load(Relaxed), Relaxed);
}

fn statement_ends() {
    if HAS_STARTED.load(Relaxed) {
        HAS_ENDED.store(true, Relaxed);
        if YIELDS.load(Relaxed) {
            park(Wait::NextStatement, 0);
        }
    }
}

/// Another statement can take its snapshot before this commit, as in a race of two `INSERT … WHERE NOT EXISTS`.
fn write_commits() {
    if HAS_ENDED.load(Relaxed) && DEFERS_COMMIT.load(Relaxed) {
        park(Wait::Commit, 0);
    }
}

/// SplitMix64 (Steele, Lea and Flood, 2014).
fn fill_randomly(bytes: &mut [u8]) {
    const GAMMA: u64 = 0x9E37_79B9_7F4A_7C15;
    HAS_DRAWN.store(true, Relaxed);
    for byte in &mut *bytes {
        let x = RANDOM.fetch_add(GAMMA, Relaxed).wrapping_add(GAMMA);
        let x = (x ^ x >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        *byte = ((x ^ x >> 27).wrapping_mul(0x94D0_49BB_1331_11EB) >> 56) as u8;
    }
    if bytes.len() == 16 {
        bytes[10..].copy_from_slice(&UUID_MARK);
    }
}
