//! Signals. They are blocked while the handler runs, so they arrive only when a thread resumes or waits.
//!
//! The kernel knows one thread. A signal for one of the client's threads is therefore pending there only while that
//! thread runs. The client can neither block nor handle `SIGSYS`.

use crate::abi::error::{EAGAIN, EINVAL, ESRCH};
use crate::raw::context::{self, Call};
use crate::raw::sys::{self, Action, SignalInfo};
use crate::raw::{Global, UserPtr};
use crate::wire::Obstacle;
use crate::{abi, clock, control, identity, processes, threads};

/// A system call of the library's own: prepares the information for a handler, and returns the handler's address.
pub const PREPARE_HANDLER: usize = 0x4F58;

const FIRST_REAL_TIME: u32 = 32;
const SI_USER: i32 = 0;
const SI_TKILL: i32 = -6;
const SI_TIMER: i32 = -2;
/// The indices in a [`SignalInfo`] of its code and of the process that it is from or about.
const CODE: usize = 2;
pub const SENDER: usize = 4;

/// A signal that is raised when its thread runs.
struct Posted {
    thread: u32,
    info: SignalInfo,
    /// If not, it is for the process, and any other thread may take it.
    is_directed: bool,
}

static POSTED: Global<Vec<Posted>> = Global::new(Vec::new());
/// The directed signals that were raised for the running thread.
static RAISED: Global<u64> = Global::new(0);
/// The client's handler for `SIGCHLD`, if it takes the child's id.
static CHILD_HANDLER: Global<u64> = Global::new(0);

pub const fn bit(signal: usize) -> u64 {
    1 << (signal - 1)
}

fn each(set: u64) -> impl Iterator<Item = usize> {
    (1..=64).filter(move |signal| set & bit(*signal) != 0)
}

pub fn info(signal: usize, code: i32, fields: [u32; 4]) -> SignalInfo {
    let mut info = [0; 32];
    (info[0], info[CODE]) = (signal as u32, code as u32);
    info[SENDER..SENDER + 4].copy_from_slice(&fields);
    info
}

fn from_self(signal: usize, code: i32) -> SignalInfo {
    info(signal, code, [identity::process_id(), sys::getuid() as u32, 0, 0])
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
    const SA_SIGINFO: u64 = 4;
    let (signal, previous) = (call.arguments()[0] as u32 as usize, call.pointer(2));
    if signal == abi::SIGSYS {
        previous.write(Action::default());
        return 0;
    }
    let (mut action, earlier) = (call.pointer(1).read_optional::<Action>(), CHILD_HANDLER.with(|it| *it));
    if let Some([handler, flags, _, mask]) = &mut action {
        *mask &= !bit(abi::SIGSYS);
        if signal == abi::SIGCHLD && *flags & SA_SIGINFO != 0 && *handler > abi::SIG_IGN {
            CHILD_HANDLER.with(|it| *it = std::mem::replace(handler, context::relaying_handler()));
        }
    }
    let result = call.forward_action(action);
    if result == 0 && previous.read_optional() == Some(context::relaying_handler()) {
        previous.write(earlier);
    }
    result
}

pub fn prepare_handler(info: UserPtr) -> isize {
    publish_sender(info);
    CHILD_HANDLER.with(|it| *it as isize)
}

fn has_sender(signal: u32, code: u32) -> bool {
    signal as usize == abi::SIGCHLD || code as i32 <= SI_USER && code as i32 != SI_TIMER
}

/// Replaces the real process id in a `siginfo_t`.
fn publish_sender(address: UserPtr) {
    if let Some(info) = address.read_optional::<SignalInfo>().filter(|info| has_sender(info[0], info[CODE])) {
        address.at(4 * SENDER).write(processes::public_id(info[SENDER]));
    }
}

/// Does the same for the bytes that were read from a descriptor, if it is a `signalfd`.
pub fn publish_senders(descriptor: usize, buffer: UserPtr, len: isize) {
    const RECORD: usize = 128;
    const TARGET: &[u8] = b"anon_inode:[signalfd]";
    let mut target = [0; TARGET.len()];
    if len >= RECORD as isize {
        sys::readlink(&sys::text(format!("/proc/self/fd/{descriptor}")), &mut target);
    }
    for record in (0..len as usize).step_by(RECORD).take_while(|_| target == TARGET).map(|at| buffer.at(at)) {
        let [signal, error, code, sender] = record.read();
        if has_sender(signal, code) {
            record.write([signal, error, code, processes::public_id(sender)]);
        }
    }
}

pub fn pending() -> u64 {
    let mut pending = 0u64;
    sys::pending_signals(&mut pending);
    pending
}

/// Whether any thread has a signal to take.
pub fn are_pending() -> bool {
    POSTED.with(|all| !all.is_empty()) || pending() != 0
}

/// Runs the handlers of the pending signals outside the mask. If there are any, returns whether the call restarts.
pub fn deliver(mask: u64) -> Option<bool> {
    const SA_RESTART: u64 = 0x1000_0000;
    let pending = pending();
    if pending & !mask == 0 {
        return None;
    }
    let actions = each(pending & !mask).map(|signal| {
        let mut action = Action::default();
        sys::signal_action(signal, &mut action);
        action
    });
    let handled = actions.filter(|[handler, ..]| *handler > abi::SIG_IGN);
    let restarts = handled.map(|[_, flags, ..]| flags & SA_RESTART != 0).reduce(|one, other| one && other);
    swap_mask(mask & !bit(abi::SIGSYS));
    swap_mask(u64::MAX);
    restarts
}

/// Fails for a signal that does not exist, and refuses one that would stop a process in the middle of a turn.
pub fn check(signal: usize) -> Result<(), isize> {
    const STOPS: std::ops::RangeInclusive<usize> = 19..=22;
    if STOPS.contains(&signal) {
        control::refuse(Obstacle::Stop, []);
    }
    if signal > 64 { Err(EINVAL) } else { Ok(()) }
}

/// Sends a signal to a thread, or else to this process. Like the kernel, that prefers the main thread.
pub fn post(thread: Option<u32>, info: SignalInfo) {
    let main = || threads::find(identity::process_id() as usize).unwrap_or_else(threads::first);
    let new = Posted { thread: thread.unwrap_or_else(main), info, is_directed: thread.is_some() };
    let is_queued = info[0] >= FIRST_REAL_TIME && info[CODE] as i32 != SI_TIMER;
    match info[0] as usize {
        0 => return,
        abi::SIGKILL => _ = sys::raise(&info),
        _ => POSTED.with(|all| {
            if is_queued || !all.iter().any(|it| (it.thread, it.info) == (new.thread, info)) {
                all.push(new);
            }
        }),
    }
    if threads::is_running() {
        raise_posted();
    }
}

/// Sends a signal to this process.
pub fn raise(signal: usize) {
    post(None, from_self(signal, SI_USER));
}

/// Makes the running thread's signals pending.
pub fn raise_posted() {
    let own: Vec<_> = POSTED.with(|all| all.extract_if(.., |it| it.thread == threads::current()).collect());
    for Posted { info, is_directed, .. } in own {
        sys::raise(&info);
        match is_directed {
            true => RAISED.with(|raised| *raised |= bit(info[0] as usize)),
            false => threads::note_progress(),
        }
    }
}

/// Takes back the directed signals that the running thread blocks, before another thread runs.
pub fn withdraw() {
    for signal in each(RAISED.with(std::mem::take)) {
        let taken: Vec<_> = std::iter::from_fn(|| take(signal)).collect();
        for info in taken {
            match info[CODE] as i32 {
                ..SI_USER => {
                    POSTED.with(|all| all.push(Posted { thread: threads::current(), info, is_directed: true }))
                }
                _ => _ = sys::raise(&info),
            }
        }
    }
}

/// Takes a pending signal without handling it.
pub fn take(signal: usize) -> Option<SignalInfo> {
    let mut info = [0; 32];
    (sys::take_signal(bit(signal), &mut info) > 0).then_some(info)
}

/// Forgets the signals, which a forked child does not inherit.
pub fn clear() {
    POSTED.with(Vec::clear);
    RAISED.with(|raised| *raised = 0);
}

/// `tkill` and `tgkill`, and `rt_tgsigqueueinfo` if there is information.
pub fn kill_thread(id: usize, signal: usize, info: UserPtr) -> isize {
    let (Some(thread), signal) = (threads::find(id), signal as u32 as usize) else { return ESRCH };
    check(signal).map(|()| post(Some(thread), given(signal, info))).err().unwrap_or(0)
}

fn given(signal: usize, address: UserPtr) -> SignalInfo {
    let mut info = address.read_optional().unwrap_or_else(|| from_self(signal, SI_TKILL));
    info[0] = signal as u32;
    info
}

/// `rt_sigqueueinfo`.
pub fn queue(call: &Call<'_>) -> isize {
    let [target, signal, ..] = call.arguments().map(|argument| argument as u32);
    match check(signal as usize) {
        Err(error) => error,
        Ok(()) if signal as usize == abi::SIGKILL && target as i32 > 0 => processes::kill(target as i32, abi::SIGKILL),
        Ok(()) if target != identity::process_id() => processes::forward(call),
        Ok(()) => {
            post(None, given(signal as usize, call.pointer(2)));
            0
        }
    }
}

pub fn suspend(mask: u64) -> isize {
    threads::wait(None, mask, || None).unwrap_or_else(|ended| ended.or_timed_out(0))
}

pub fn timed_wait(call: &Call<'_>) -> isize {
    let ([set, address, timeout], mut info) = ([0, 1, 2].map(|index| call.pointer(index)), [0; 32]);
    let attempt = || Some(sys::take_signal(set.read(), &mut info)).filter(|it| *it != EAGAIN);
    let deadline = timeout.read_optional().map(clock::after);
    let result = threads::wait(deadline, call.signal_mask(), attempt).unwrap_or_else(|it| it.or_timed_out(EAGAIN));
    if result > 0 {
        address.write(info);
        publish_sender(address);
    }
    result
}
