//! `poll`, `select` and `epoll_wait`: the kernel is asked without a timeout until something is ready.

use crate::abi::nr;
use crate::raw::context::Call;
use crate::raw::memory;
use crate::raw::sys::{self, input, output};
use crate::{clock, threads};

/// The events among those wanted that a descriptor has now.
pub fn ready(descriptor: usize, events: u16) -> u16 {
    let mut entry = [descriptor as u16, (descriptor >> 16) as u16, events, 0];
    sys::call(nr::POLL, [output(&mut entry), 1, 0]);
    entry[3]
}

fn after_millis(timeout: usize) -> Option<u64> {
    u64::try_from(timeout as i32).ok().map(|millis| clock::now() + millis)
}

fn after_timespec(timeout: usize) -> Option<u64> {
    memory::read_optional(timeout).map(clock::after)
}

/// `mask` points to the signals that are blocked during the wait, or is null.
fn wait(call: &Call<'_>, deadline: Option<u64>, mask: usize, mut count: impl FnMut() -> isize) -> isize {
    let mask = memory::read_optional(mask).unwrap_or(call.signal_mask());
    // An event loop that never blocks must not starve the threads that it waits for.
    if threads::has_polled_often() {
        threads::yield_now(mask);
    }
    threads::wait(deadline, mask, || Some(count()).filter(|count| *count != 0)).unwrap_or_else(|it| it.or_timed_out(0))
}

pub fn poll(call: &Call<'_>) -> isize {
    let [entries, len, timeout, mask, ..] = call.arguments();
    let (deadline, mask) = match call.number() {
        nr::POLL => (after_millis(timeout), 0),
        _ => (after_timespec(timeout), mask),
    };
    wait(call, deadline, mask, || sys::call(nr::POLL, [entries, len, 0]))
}

pub fn epoll(call: &Call<'_>) -> isize {
    let [epoll, events, len, timeout, mask, _] = call.arguments();
    let (deadline, mask) = match call.number() {
        nr::EPOLL_WAIT => (after_millis(timeout), 0),
        nr::EPOLL_PWAIT => (after_millis(timeout), mask),
        _ => (after_timespec(timeout), mask),
    };
    wait(call, deadline, mask, || sys::call(nr::EPOLL_WAIT, [epoll, events, len, 0]))
}

pub fn select(call: &Call<'_>) -> isize {
    let [count, read, write, except, timeout, mask] = call.arguments();
    let (deadline, mask) = match call.number() {
        nr::SELECT => (memory::read_optional(timeout).map(clock::after_timeval), 0),
        _ => (after_timespec(timeout), memory::read_optional(mask).unwrap_or(0)),
    };
    let len = (count as i32).max(0) as usize;
    let sets = [read, write, except].into_iter().filter(|set| *set != 0);
    let wanted: Vec<_> = sets.map(|set| (set, memory::read_bytes(set, 8 * len.div_ceil(64)))).collect();
    wait(call, deadline, mask, || {
        wanted.iter().for_each(|(set, bits)| memory::write_bytes(*set, bits));
        sys::call(nr::PSELECT6, [count, read, write, except, input(&[0i64; 2]), 0])
    })
}
