//! Futexes, on which all of the C library's locks, condition variables and semaphores rest.

use crate::abi::error::{EAGAIN, ENOSYS, ETIMEDOUT};
use crate::raw::context::Call;
use crate::raw::{Global, UserPtr};
use crate::{clock, threads};

const WAIT: usize = 0;
const WAKE: usize = 1;
const REQUEUE: usize = 3;
const CMP_REQUEUE: usize = 4;
const WAIT_BITSET: usize = 9;
const WAKE_BITSET: usize = 10;
const PRIVATE: usize = 128;
const REALTIME: usize = 256;

struct Waiter {
    thread: u32,
    address: UserPtr,
    bits: u32,
}

/// The longest waiting comes first.
static WAITERS: Global<Vec<Waiter>> = Global::new(Vec::new());

pub fn handle(call: &Call<'_>) -> isize {
    let ([_, operation, value, _, _, bits], address, timeout) = (call.arguments(), call.pointer(0), call.pointer(3));
    let clock = if operation & REALTIME != 0 { clock::REALTIME } else { clock::MONOTONIC };
    let time = || timeout.read_optional();
    match operation & (PRIVATE - 1) {
        WAIT => wait(call, u32::MAX, time().map(clock::after)),
        WAIT_BITSET => wait(call, bits as u32, time().map(|time| clock::at(clock, time))),
        // The kernel wakes one waiter even if asked for none.
        WAKE => wake(address, (value as u32).max(1) as usize, u32::MAX),
        WAKE_BITSET => wake(address, (value as u32).max(1) as usize, bits as u32),
        // Waiters must cope with spurious wake-ups.
        REQUEUE | CMP_REQUEUE => wake(address, usize::MAX, u32::MAX),
        _ => ENOSYS,
    }
}

fn wait(call: &Call<'_>, bits: u32, deadline: Option<u64>) -> isize {
    let ([_, operation, value, ..], address) = (call.arguments(), call.pointer(0));
    let has_changed = || address.read::<u32>() != value as u32;
    if has_changed() {
        return EAGAIN;
    }
    let thread = threads::current();
    WAITERS.with(|all| all.push(Waiter { thread, address, bits }));
    let is_woken = || WAITERS.with(|all| all.iter().all(|waiter| waiter.thread != thread));
    // Another process cannot reach this list.
    let attempt = || (is_woken() || operation & PRIVATE == 0 && has_changed()).then_some(0);
    let result = threads::wait(deadline, call.signal_mask(), attempt);
    WAITERS.with(|all| all.retain(|waiter| waiter.thread != thread));
    result.unwrap_or_else(|ended| ended.or_timed_out(ETIMEDOUT))
}

pub fn wake(address: UserPtr, most: usize, bits: u32) -> isize {
    let mut woken = 0;
    WAITERS.with(|all| {
        all.retain(|waiter| {
            let wakes = woken < most && waiter.address == address && waiter.bits & bits != 0;
            woken += usize::from(wakes);
            !wakes
        });
    });
    woken as isize
}

/// Forgets the waiters, which do not exist in a forked child.
pub fn clear() {
    WAITERS.with(Vec::clear);
}
