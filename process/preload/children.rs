//! Child processes and `exec`. A new process gets a channel of its own, and the checker lets one process run at a time.

use crate::abi::error::EINTR;
use crate::abi::{self, nr};
use crate::control::{self, CHANNEL, LIFELINE};
use crate::raw::context::Call;
use crate::raw::sys::{self, Fcntl};
use crate::raw::{Global, UserPtr};
use crate::threads::{self, Ended};
use crate::wire::{Frame, Tag};
use crate::{futex, network, signals, snapshot};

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
        control::refuse(Tag::StartsProcess, []);
    }
}

/// `fork`, `vfork`, and `clone` of a process.
pub fn fork(call: &mut Call<'_>) -> isize {
    refuse_if_confined();
    let [own_end, checkers_end] = match snapshot::socket_pair(abi::SOCK_STREAM) {
        Ok(ends) => ends,
        Err(error) => return error,
    };
    let child = call.forward_fork();
    if child > 0 {
        control::send_with(&Frame::new(Tag::Forked, [child as u64]), Some(checkers_end));
    }
    sys::close(checkers_end);
    if child != 0 {
        sys::close(own_end);
        return child;
    }
    control::reserve(own_end, CHANNEL);
    network::disown();
    futex::clear();
    signals::set_alarm(0, 0);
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
        control::refuse(Tag::Unsupported, "a program that runs as another user");
    }
    network::drain();
    control::send(&Frame::new(Tag::Exec, []).with_bytes(path.read_text()));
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

/// `wait4` and `waitid`.
pub fn wait(call: &Call<'_>) -> isize {
    let ([first, second, third, fourth, ..], is_waitid) = (call.arguments(), call.number() == nr::WAITID);
    let options = if is_waitid { fourth } else { third };
    if options & WNOHANG != 0 {
        return call.forward();
    }
    let attempt = || match is_waitid {
        true => {
            let info = call.pointer(2);
            let result = sys::waitid(first, second, info, options | WNOHANG, call.pointer(4));
            (result != 0 || !info.is_null() && info.at(16).read::<u32>() != 0).then_some(result)
        }
        false => Some(sys::wait4(first, call.pointer(1), options | WNOHANG, call.pointer(3))).filter(|it| *it != 0),
    };
    loop {
        match threads::wait(None, call.signal_mask(), attempt) {
            Ok(result) => return result,
            Err(Ended::Interrupted { restarts: true }) => {}
            Err(_) => return EINTR,
        }
    }
}

/// Whether the process has a child, even one that has exited.
///
/// The kernel tells the checker of a child's exit just before it sends `SIGCHLD`. This call waits until it has.
pub fn has_children() -> bool {
    const EXITED_WITHOUT_REAPING: usize = 0x0100_0004;
    sys::wait_for_any(EXITED_WITHOUT_REAPING | WNOHANG) == 0
}
