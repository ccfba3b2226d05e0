//! `poll`, `select` and `epoll_wait`: the kernel is asked without a timeout until something is ready.

use crate::abi::nr;
use crate::raw::context::Call;
use crate::raw::{UserPtr, sys};
use crate::{clock, spin, threads};

/// The events among those wanted that a descriptor has now.
pub fn ready(descriptor: usize, events: u16) -> u16 {
    let mut entry = [descriptor as u16, (descriptor >> 16) as u16, events, 0];
    sys::poll_one(&mut entry);
    entry[3]
}

fn after_millis(timeout: usize) -> Option<u64> {
    u64::try_from(timeout as i32).ok().map(|millis| clock::now() + millis)
}

fn after_timespec(timeout: UserPtr) -> Option<u64> {
    timeout.read_optional().map(clock::after)
}

/// `mask` points to the signals that are blocked during the wait, or is null.
fn wait(call: &Call<'_>, deadline: Option<u64>, mask: UserPtr, mut count: impl FnMut() -> isize) -> isize {
    let mask = mask.read_optional().unwrap_or(call.signal_mask());
    // An event loop that never blocks must not starve the threads that it waits for.
    if threads::has_polled_often() {
        spin::yield_now(mask);
    }
    threads::wait(deadline, mask, || Some(count()).filter(|count| *count != 0)).unwrap_or_else(|it| it.or_timed_out(0))
}

/// Stores the time that is left after a wait, if the call takes its timeout by address.
fn counting_down(call: &Call<'_>, timeout: UserPtr, deadline: Option<u64>, wait: impl FnOnce() -> isize) -> isize {
    let (start, result) = (clock::now(), wait());
    let left = deadline.filter(|_| clock::now() > start).map(|deadline| deadline.saturating_sub(clock::now()));
    match (call.number(), left) {
        (nr::SELECT, Some(left)) => timeout.write(clock::timeval(left)),
        (nr::PSELECT6 | nr::PPOLL, Some(left)) => timeout.write(clock::timespec(left)),
        _ => {}
    }
    result
}

pub fn poll(call: &Call<'_>) -> isize {
    let [_, len, timeout, ..] = call.arguments();
    let (deadline, mask) = match call.number() {
        nr::POLL => (after_millis(timeout), UserPtr::NULL),
        _ => (after_timespec(call.pointer(2)), call.pointer(3)),
    };
    counting_down(call, call.pointer(2), deadline, || {
        wait(call, deadline, mask, || sys::poll_now(call.pointer(0), len))
    })
}

pub fn epoll(call: &Call<'_>) -> isize {
    let [epoll, _, len, timeout, ..] = call.arguments();
    let (deadline, mask) = match call.number() {
        nr::EPOLL_WAIT => (after_millis(timeout), UserPtr::NULL),
        nr::EPOLL_PWAIT => (after_millis(timeout), call.pointer(4)),
        _ => (after_timespec(call.pointer(3)), call.pointer(4)),
    };
    wait(call, deadline, mask, || sys::epoll_now(epoll, call.pointer(1), len))
}

pub fn select(call: &Call<'_>) -> isize {
    let (count, sets, timeout) = (call.arguments()[0], [1, 2, 3].map(|index| call.pointer(index)), call.pointer(4));
    let (deadline, mask) = match call.number() {
        nr::SELECT => (timeout.read_optional().map(clock::after_timeval), UserPtr::NULL),
        _ => (after_timespec(timeout), call.pointer(5).follow()),
    };
    let len = (count as i32).max(0) as usize;
    let given = sets.into_iter().filter(|set| !set.is_null());
    let wanted: Vec<_> = given.map(|set| (set, set.read_bytes(8 * len.div_ceil(64)))).collect();
    let count = || {
        wanted.iter().for_each(|(set, bits)| set.write_bytes(bits));
        sys::select_now(count, sets)
    };
    counting_down(call, timeout, deadline, || wait(call, deadline, mask, count))
}
