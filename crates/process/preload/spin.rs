//! Recognises a busy wait. Computation takes no time, so a loop that waits without blocking must be put to sleep.
//!
//! Reading the clock, yielding and making calls that change nothing each have a cost. Any other call clears it.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};

use crate::abi::error::{EAGAIN, EBADF, ETIMEDOUT};
use crate::abi::nr;
use crate::raw::context::Call;
use crate::{clock, files, futex, syscalls, threads};

/// A thread that has run up this cost is busy-waiting. A read of the clock costs 1.
const MAX_COST: u32 = 100_000;
/// The cost of a yield, a call that would have blocked, or a query after a read of the clock.
const POLL: u32 = 50;
/// The cost of any other query. A runtime makes thousands in a row while it looks for modules.
const QUERY: u32 = 5;
/// After this many calls that each follow a read of the clock, all calls count as queries until a thread has slept.
const MAX_TIMED_CALLS: u32 = 50_000;
/// A wait with queries sleeps for this fraction of its length so far.
const QUERY_GROWTH: u64 = 64;

static COST: AtomicU32 = AtomicU32::new(0);
/// How often the present busy wait has slept.
static SLEEPS: AtomicU64 = AtomicU64::new(0);
/// For how many milliseconds it has slept.
static SLEPT: AtomicU64 = AtomicU64::new(0);
static HAS_QUERIED: AtomicBool = AtomicBool::new(false);
static HAS_READ_CLOCK: AtomicBool = AtomicBool::new(false);
static TIMED_CALLS: AtomicU32 = AtomicU32::new(0);

/// Adds to the cost, and returns whether the thread is busy-waiting.
fn charge(cost: u32) -> bool {
    COST.fetch_add(cost, Relaxed) >= MAX_COST
}

fn clear() {
    COST.store(0, Relaxed);
    SLEEPS.store(0, Relaxed);
    SLEPT.store(0, Relaxed);
    HAS_QUERIED.store(false, Relaxed);
}

/// Returns whether the thread must [yield](yield_now) first. It is also called outside the handler.
pub fn note_clock_read() -> bool {
    HAS_READ_CLOCK.store(true, Relaxed);
    charge(1)
}

/// Notes that a thread has waited for a later turn, as a busy wait does not.
pub fn note_rest() {
    clear();
    TIMED_CALLS.store(0, Relaxed);
}

/// Lets the other threads run. A thread that does so over and over is waiting for time to pass, and sleeps instead.
pub fn yield_now(mask: u64) {
    if charge(POLL) { sleep(mask) } else { threads::yield_now() }
}

/// Stands for the busy wait so far. The sleeps grow, so that a long wait needs few.
///
/// They grow slowly in a loop with queries, which may be work, such as making ids from the time and the process id.
fn sleep(mask: u64) {
    let (sleeps, slept, timed_calls) = (SLEEPS.load(Relaxed) + 1, SLEPT.load(Relaxed), TIMED_CALLS.load(Relaxed));
    let (start, has_queried) = (clock::now(), HAS_QUERIED.load(Relaxed));
    let millis = if has_queried { (slept / QUERY_GROWTH).max(1) } else { sleeps.pow(2) };
    COST.store(0, Relaxed);
    let _ = threads::wait(Some(start + millis), mask, || None::<()>);
    clock::use_cpu(clock::now() - start);
    // The wait has cleared these, but it was no rest.
    SLEEPS.store(sleeps, Relaxed);
    SLEPT.store(slept + millis, Relaxed);
    TIMED_CALLS.store(timed_calls, Relaxed);
}

/// Accounts for a call that has returned. The thread may sleep before it sees the result.
pub fn note_call(call: &Call<'_>, number: usize, result: isize) {
    let [first, second, ..] = call.arguments();
    let would_block = match number {
        // These have been charged for, or say nothing about the loop.
        nr::POLL | nr::PPOLL | nr::SELECT | nr::PSELECT6 | nr::EPOLL_WAIT | nr::EPOLL_PWAIT | nr::EPOLL_PWAIT2 => {
            return;
        }
        nr::SCHED_YIELD | nr::NANOSLEEP | nr::CLOCK_NANOSLEEP => return,
        nr::CLOCK_GETTIME | nr::GETTIMEOFDAY | nr::TIME => return,
        // An event loop wakes itself through an `eventfd`.
        nr::READ | nr::WRITE if result >= 0 && files::identify(first).0 == files::Kind::Anonymous => return,
        nr::WAIT4 => result == 0,
        _ => matches!(result, EAGAIN | ETIMEDOUT),
    };
    let is_timed = HAS_READ_CLOCK.swap(false, Relaxed);
    let is_query = TIMED_CALLS.fetch_add(is_timed.into(), Relaxed) >= MAX_TIMED_CALLS
        // Some programs close every possible descriptor.
        || result < 0 && result != EBADF
        || syscalls::is_query(number)
        || number == nr::KILL && second == 0
        || number == nr::FUTEX && result == 0 && futex::is_wake(second);
    // Time does not pass for the JVM's own threads, so they might never wake.
    if !(would_block || is_query) || clock::is_housekeeping() {
        return clear();
    }
    HAS_QUERIED.store(true, Relaxed);
    if charge(if would_block || is_timed { POLL } else { QUERY }) {
        sleep(call.signal_mask());
    }
}
