//! Signals. They are blocked while the handler runs, so they arrive only when a thread resumes or waits.
//!
//! The client can neither block nor handle `SIGSYS`.

use crate::abi::error::{EAGAIN, EINVAL, ESRCH};
use crate::abi::{self, nr};
use crate::raw::context::Call;
use crate::raw::sys::{self, input, output};
use crate::raw::{Global, memory};
use crate::{clock, identity, threads};

/// Handler, flags, restorer and mask.
type Action = [u64; 4];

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
    const SIG_SETMASK: usize = 2;
    let mut previous = 0u64;
    sys::call(nr::RT_SIGPROCMASK, [SIG_SETMASK, input(&mask), output(&mut previous), 8]);
    previous
}

pub fn sigprocmask(call: &mut Call<'_>) -> isize {
    let ([how, set, previous, ..], before) = (call.arguments(), call.signal_mask());
    let mask = match (memory::read_optional::<u64>(set), how) {
        (None, _) => before,
        (Some(set), 0) => before | set,
        (Some(set), 1) => before & !set,
        (Some(set), 2) => set,
        _ => return EINVAL,
    };
    memory::write(previous, before);
    call.set_signal_mask(mask & !bit(abi::SIGSYS));
    0
}

pub fn sigaction(call: &Call<'_>) -> isize {
    let [signal, action, previous, size, ..] = call.arguments();
    if signal == abi::SIGSYS {
        memory::write(previous, Action::default());
        return 0;
    }
    let mut action: Option<Action> = memory::read_optional(action);
    action.iter_mut().for_each(|action| action[3] &= !bit(abi::SIGSYS));
    sys::call(nr::RT_SIGACTION, [signal, action.as_ref().map_or(0, input), previous, size])
}

pub fn pending() -> u64 {
    let mut pending = 0u64;
    sys::call(nr::RT_SIGPENDING, [output(&mut pending), 8]);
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
        sys::call(nr::RT_SIGACTION, [signal, 0, output(&mut action), 8]);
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
        each(set).for_each(|signal| _ = sys::call(nr::TKILL, [sys::call(nr::GETTID, []) as usize, signal]));
    }
}

/// The real process group holds all copies of this client, so a signal for a group goes to its leader alone.
pub fn kill(call: &Call<'_>) -> isize {
    let [target, signal, ..] = call.arguments();
    let (target, group) = ((target as i32).unsigned_abs(), sys::call(nr::GETPGID, [0]) as u32);
    let is_own = [0, identity::process_id()].contains(&target)
        || (call.arguments()[0] as i32) < 0 && [1, group].contains(&target);
    if is_own { raise(signal) } else { sys::call(nr::KILL, [target as usize, signal]) }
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
    let [set, info, timeout, size, ..] = call.arguments();
    let attempt =
        || Some(sys::call(nr::RT_SIGTIMEDWAIT, [set, info, input(&[0i64; 2]), size])).filter(|it| *it != EAGAIN);
    let deadline = memory::read_optional(timeout).map(clock::after);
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

pub fn setitimer(value: usize, previous: usize) -> isize {
    let times: [[i64; 2]; 2] = memory::read_optional(value).unwrap_or_default();
    let [interval, delay] = times.map(|time| clock::after_timeval(time) - clock::now());
    let (delay, interval) = set_alarm(delay, interval);
    memory::write(previous, [interval, delay].map(|millis| [millis / 1000, millis % 1000 * 1000]));
    0
}

pub fn ring_alarm() {
    if let Some((_, interval)) = ALARM.with(|alarm| alarm.take_if(|(deadline, _)| *deadline <= clock::now())) {
        set_alarm(interval, interval);
        raise(abi::SIGALRM);
    }
}
