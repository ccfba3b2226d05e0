//! Child processes and `exec`. A new process gets a channel of its own, and the checker lets one process run at a time.

use crate::abi;
use crate::abi::error::{ECHILD, EINTR, EINVAL};
use crate::network::relay;
use crate::raw::context::Call;
use crate::raw::sys::{self, Fcntl};
use crate::raw::{Global, UserPtr};
use crate::reserved::{self, CHANNEL, LIFELINE};
use crate::threads::{self, Ended};
use crate::wire::{Frame, Obstacle, Tag};
use crate::{control, futex, processes, signals, snapshot, spawn, timers};

const PRELOAD: &[u8] = b"LD_PRELOAD=";
const WNOHANG: usize = 1;

/// The path of this library.
static LIBRARY: Global<Vec<u8>> = Global::new(Vec::new());

/// The checker and [`exec`] put the library first.
pub fn remember_preload(environment: UserPtr) {
    let variables = environment.read_texts();
    let paths = variables.iter().find_map(|variable| variable.strip_prefix(PRELOAD)).unwrap_or_default();
    LIBRARY.with(|library| library.extend(paths.iter().take_while(|byte| **byte != b':')));
}

fn refuse_if_confined() {
    if control::is_confined() {
        control::refuse(Obstacle::StartsProcess, []);
    }
}

/// `fork`, `vfork`, and `clone` of a process.
pub fn fork(call: &mut Call<'_>) -> isize {
    refuse_if_confined();
    let ([own_end, checkers_end], spawn) = match (snapshot::socket_pair(abi::SOCK_STREAM), spawn::prepare(call)) {
        (Ok(ends), Ok(spawn)) => (ends, spawn),
        _ => control::refuse(Obstacle::NoDescriptor, []),
    };
    let mut child = call.forward_fork();
    if child > 0 {
        control::send_with(&Frame::new(Tag::Forked, [child as u64, spawn.is_some().into()]), Some(checkers_end));
        child = control::receive().0.words[0] as isize;
    }
    sys::close(checkers_end);
    if child != 0 {
        sys::close(own_end);
        spawn.into_iter().for_each(spawn::wait);
        return child;
    }
    reserved::place(own_end, CHANNEL);
    spawn::enter_child(spawn);
    futex::clear();
    signals::clear();
    control::greet();
    0
}

/// Executes a program under this library, whatever environment the client passes.
pub fn exec(call: &Call<'_>) -> isize {
    const X_OK: usize = 1;
    refuse_if_confined();
    let [path, arguments, environment] = [0, 1, 2].map(|index| call.pointer(index));
    let access = sys::access(&sys::text(path.read_text()), X_OK);
    if access < 0 {
        return access;
    }
    const R_OK: usize = 4;
    let library = LIBRARY.with(|library| library.clone());
    // The loader would run the program uncontrolled: it only warns of a library that it cannot open, and ignores
    // `LD_PRELOAD` if the real and effective ids differ.
    let has_two_ids = (sys::getuid(), sys::getgid()) != (sys::geteuid(), sys::getegid());
    if has_two_ids || sys::access(&sys::text(&library[..]), R_OK) < 0 {
        control::refuse(Obstacle::OtherUser, []);
    }
    relay::drain();
    control::send(&Frame::new(Tag::Exec, timers::inherited()).with_bytes(path.read_text()));
    control::receive();

    let mut variables = environment.read_texts();
    let mut preload = [PRELOAD, &library].concat();
    variables.retain(|variable| {
        let Some(paths) = variable.strip_prefix(PRELOAD) else { return true };
        let others = paths.split(|byte| *byte == b':').filter(|path| !path.is_empty() && *path != library);
        others.for_each(|path| preload.extend(b":".iter().chain(path)));
        false
    });
    let variables: Vec<_> = variables.into_iter().chain([preload]).map(sys::text).collect();
    for descriptor in [CHANNEL, LIFELINE] {
        sys::fcntl(descriptor, Fcntl::SetCloseOnExec, 0);
    }
    signals::swap_mask(call.signal_mask());
    let error = sys::execve(path, arguments, &variables);
    signals::swap_mask(u64::MAX);
    error
}

/// The real ids of the processes that `wait4` means by this number, or -1 for any child.
fn candidates(target: i32) -> Vec<usize> {
    if target == -1 { vec![usize::MAX] } else { processes::select(target).iter().map(|it| it.real as usize).collect() }
}

/// Asks for each candidate until one has changed. Returns the first such answer, 0 if there is none yet, or an error.
fn first_change(candidates: Vec<usize>, ask: impl FnMut(usize) -> isize) -> isize {
    let mut answers = candidates.into_iter().map(ask).filter(|answer| *answer != ECHILD).peekable();
    if answers.peek().is_none() { ECHILD } else { answers.find(|answer| *answer != 0).unwrap_or(0) }
}

/// Repeats an attempt while it returns 0, unless the options forbid waiting.
fn wait(call: &Call<'_>, options: usize, mut attempt: impl FnMut() -> isize) -> isize {
    loop {
        match threads::wait(None, call.signal_mask(), || {
            Some(attempt()).filter(|it| *it != 0 || options & WNOHANG != 0)
        }) {
            Ok(result) => return result,
            Err(Ended::Interrupted { restarts: true }) => {}
            Err(_) => return EINTR,
        }
    }
}

pub fn wait4(call: &Call<'_>) -> isize {
    let [target, _, options, ..] = call.arguments();
    let ask = |real| sys::wait4(real, call.pointer(1), options | WNOHANG, call.pointer(3));
    match wait(call, options, || first_change(candidates(target as i32), ask)) {
        real @ 1.. => processes::reaped(real as u32) as isize,
        other => other,
    }
}

pub fn waitid(call: &Call<'_>) -> isize {
    const P_ALL: usize = 0;
    const P_PID: usize = 1;
    const P_PGID: usize = 2;
    const P_PIDFD: usize = 3;
    const WNOWAIT: usize = 0x0100_0000;
    let ([kind, id, _, options, ..], mut info) = (call.arguments().map(|it| it as u32 as usize), [0; 32]);
    let mut ask = |kind, id| match sys::waitid(kind, id, &mut info, options | WNOHANG, call.pointer(4)) {
        0 => info[signals::SENDER] as isize,
        error => error,
    };
    let real = wait(call, options, || match (kind, id as i32) {
        (P_ALL | P_PIDFD, _) => ask(kind, id),
        (P_PID, id @ 1..) => first_change(candidates(id), |real| ask(P_PID, real)),
        (P_PGID, id @ (0 | 2..)) => first_change(candidates(-id), |real| ask(P_PID, real)),
        _ => EINVAL,
    });
    if real > 0 {
        let publish = if options & WNOWAIT == 0 { processes::reaped } else { processes::public_id };
        info[signals::SENDER] = publish(real as u32);
    }
    if real >= 0 {
        call.pointer(2).write(info);
    }
    real.min(0)
}

/// Whether the process has a child, even one that has exited.
///
/// The kernel tells the checker of a child's exit just before it sends `SIGCHLD`. This call waits until it has.
pub fn has_children() -> bool {
    const EXITED_WITHOUT_REAPING: usize = 0x0100_0004;
    sys::waitid(0, 0, &mut [0; 32], EXITED_WITHOUT_REAPING | WNOHANG, UserPtr::NULL) == 0
}
