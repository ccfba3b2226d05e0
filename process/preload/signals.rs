//! Signals. They are blocked while the handler runs, so they arrive only when a thread resumes or waits.
//!
//! The client can neither block nor handle `SIGSYS`.

use crate::abi;
use crate::abi::error::{EAGAIN, EINVAL, ESRCH};
use crate::raw::context::Call;
use crate::raw::sys::{self, Action};
use crate::raw::{Global, UserPtr};
use crate::{clock, identity, threads};

/// The deadline and the interval of `SIGALRM`.
static ALARM: Global<Option<(u64, u64)>> = Global::new(None);

pub const fn bit(signal: usize) -> u64 {
    1 << (signal - 1)
}

fn each(set: u64) -> impl Iterator<Item = usize> {
    (1..=64).filter(move |signal| set & bit(*signal) != 0)
}

/// Sets the kernel's mask, and returns the previous one.
pub fn swap_mask(mask: u64) -> u64 {
    let mut previous = 0u64;
    sys::set_signal_mask(mask, &mut previous);
    previous
}

pub fn sigprocmask(call: &mut Call<'_>) -> isize {
    let (how, set, previous, before) = (call.arguments()[0], call.pointer(1), call.pointer(2), call.signal_mask());
    let mask = match (set.read_optional::<u64>(), how) {
        (None, _) => before,
        (Some(set), 0) => before | set,
        (Some(set), 1) => before & !set,
        (Some(set), 2) => set,
        _ => return EINVAL,
    };
    previous.write(before);
    call.set_signal_mask(mask & !bit(abi::SIGSYS));
    0
}

pub fn sigaction(call: &Call<'_>) -> isize {
    if call.arguments()[0] == abi::SIGSYS {
        call.pointer(2).write(Action::default());
        return 0;
    }
    call.forward_action(bit(abi::SIGSYS))
}

pub fn pending() -> u64 {
    let mut pending = 0u64;
    sys::pending_signals(&mut pending);
    pending
}

/// Runs the handlers of the pending signals outside the mask. If there are any, returns whether the call restarts.
pub fn deliver(mask: u64) -> Option<bool> {
    const SA_RESTART: u64 = 0x1000_0000;
    const SIG_IGN: u64 = 1;
    let pending = pending();
    if pending & !mask == 0 {
        return None;
    }
    let actions = each(pending & !mask).map(|signal| {
        let mut action = Action::default();
        sys::signal_action(signal, &mut action);
        action
    });
    let handled = actions.filter(|[handler, ..]| *handler > SIG_IGN);
    let restarts = handled.map(|[_, flags, ..]| flags & SA_RESTART != 0).reduce(|one, other| one && other);
    swap_mask(mask & !bit(abi::SIGSYS));
    swap_mask(u64::MAX);
    restarts
}

/// Sends a signal to this process. Like the kernel, it prefers the main thread.
fn raise(signal: usize) -> isize {
    let main = identity::process_id() as usize;
    if threads::find(main).is_some() {
        kill_thread(main, signal)
    } else {
        kill_thread(threads::current() as usize, signal)
    }
}

pub fn raise_all(set: u64) {
    if set != 0 {
        each(set).for_each(|signal| _ = sys::tkill(sys::gettid() as usize, signal));
    }
}

/// The real process group holds all copies of this client, so a signal for a group goes to its leader alone.
pub fn kill(call: &Call<'_>) -> isize {
    let [target, signal, ..] = call.arguments();
    let (target, group) = ((target as i32).unsigned_abs(), sys::getpgid() as u32);
    let is_own = [0, identity::process_id()].contains(&target)
        || (call.arguments()[0] as i32) < 0 && [1, group].contains(&target);
    if is_own { raise(signal) } else { sys::kill(target as usize, signal) }
}

pub fn kill_thread(id: usize, signal: usize) -> isize {
    match threads::find(id) {
        None => return ESRCH,
        Some(_) if signal > 64 => return EINVAL,
        Some(_) if signal == 0 => {}
        Some(id) if id == threads::current() && threads::is_running() => raise_all(bit(signal)),
        Some(id) => threads::post(id, signal),
    }
    0
}

pub fn suspend(mask: u64) -> isize {
    threads::wait(None, mask, || None).unwrap_or_else(|ended| ended.or_timed_out(0))
}

pub fn timed_wait(call: &Call<'_>) -> isize {
    let ([set, info, timeout], size) = ([0, 1, 2].map(|index| call.pointer(index)), call.arguments()[3]);
    let attempt = || Some(sys::take_signal(set, info, size)).filter(|it| *it != EAGAIN);
    let deadline = timeout.read_optional().map(clock::after);
    threads::wait(deadline, call.signal_mask(), attempt).unwrap_or_else(|ended| ended.or_timed_out(EAGAIN))
}

pub fn alarm() -> Option<u64> {
    ALARM.with(|alarm| alarm.map(|(deadline, _)| deadline))
}

/// Sets the alarm, or cancels it for a delay of 0. Returns the previous delay and interval. All are milliseconds.
pub fn set_alarm(delay: u64, interval: u64) -> (u64, u64) {
    let new = (delay > 0).then(|| (clock::now() + delay, interval));
    let previous = ALARM.with(|alarm| std::mem::replace(alarm, new));
    previous.map_or((0, 0), |(deadline, interval)| (deadline - clock::now(), interval))
}

pub fn setitimer(value: UserPtr, previous: UserPtr) -> isize {
    let times: [[i64; 2]; 2] = value.read_optional().unwrap_or_default();
    let [interval, delay] = times.map(|time| clock::after_timeval(time) - clock::now());
    let (delay, interval) = set_alarm(delay, interval);
    previous.write([interval, delay].map(|millis| [millis / 1000, millis % 1000 * 1000]));
    0
}

pub fn ring_alarm() {
    if let Some((_, interval)) = ALARM.with(|alarm| alarm.take_if(|(deadline, _)| *deadline <= clock::now())) {
        set_alarm(interval, interval);
        raise(abi::SIGALRM);
    }
}
