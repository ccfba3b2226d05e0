//! Child processes and `exec`. A new process gets a channel of its own, and the checker lets one process run at a time.

use crate::abi::error::EINTR;
use crate::abi::{self, nr};
use crate::control::{self, CHANNEL, LIFELINE};
use crate::raw::context::Call;
use crate::raw::sys::{self, input, output};
use crate::raw::{Global, memory};
use crate::threads::{self, Ended};
use crate::wire::{Frame, Tag};
use crate::{futex, network, signals, snapshot};

const PRELOAD: &[u8] = b"LD_PRELOAD=";
const WNOHANG: usize = 1;

/// The path of this library.
static LIBRARY: Global<Vec<u8>> = Global::new(Vec::new());

/// The checker and [`exec`] put the library first.
pub fn remember_preload(environment: usize) {
    let mut variables = memory::read_pointers(environment).into_iter().map(memory::read_text);
    let paths = variables.find_map(|variable| variable.strip_prefix(PRELOAD).map(<[u8]>::to_vec)).unwrap_or_default();
    LIBRARY.with(|library| library.extend(paths.iter().take_while(|byte| **byte != b':')));
}

/// `fork`, `vfork`, and `clone` of a process. The child never shares memory, so the parent need not be suspended.
pub fn fork(call: &mut Call<'_>) -> isize {
    const VM_AND_VFORK: usize = 0x4100;
    let [flags, stack, parent_id, child_id, thread_pointer, _] = match call.number() {
        nr::CLONE => call.arguments(),
        _ => [abi::SIGCHLD, 0, 0, 0, 0, 0],
    };
    let [own_end, checkers_end] = match snapshot::socket_pair(abi::SOCK_STREAM) {
        Ok(ends) => ends,
        Err(error) => return error,
    };
    let child = sys::call(nr::CLONE, [flags & !VM_AND_VFORK, 0, parent_id, child_id, thread_pointer]);
    if child > 0 {
        control::send_with(&Frame::new(Tag::Forked, [child as u64]), Some(checkers_end));
    }
    sys::call(nr::CLOSE, [checkers_end]);
    if child != 0 {
        sys::call(nr::CLOSE, [own_end]);
        return child;
    }
    control::reserve(own_end, CHANNEL);
    network::disown();
    futex::clear();
    signals::set_alarm(0, 0);
    if stack != 0 {
        call.set_stack(stack);
    }
    control::greet();
    0
}

/// Executes a program under this library, whatever environment the client passes.
pub fn exec(call: &Call<'_>) -> isize {
    const X_OK: usize = 1;
    let [path, arguments, environment, ..] = call.arguments();
    let access = sys::call(nr::ACCESS, [path, X_OK]);
    if access < 0 {
        return access;
    }
    const R_OK: usize = 4;
    let library = LIBRARY.with(|library| library.clone());
    // The loader would only warn, and run the program uncontrolled.
    if sys::call(nr::ACCESS, [input(&[&library[..], b"\0"].concat()[..]), R_OK]) < 0 {
        control::refuse(Tag::Unsupported, "a program that runs as another user");
    }
    network::drain();
    control::send(&Frame::new(Tag::Exec, []).with_bytes(memory::read_text(path)));
    control::receive();

    let mut variables = memory::read_pointers(environment);
    let mut preload = [PRELOAD, &library].concat();
    variables.retain(|variable| {
        let variable = memory::read_text(*variable);
        let Some(paths) = variable.strip_prefix(PRELOAD) else { return true };
        let others = paths.split(|byte| *byte == b':').filter(|path| !path.is_empty() && *path != library);
        others.for_each(|path| preload.extend(b":".iter().chain(path)));
        false
    });
    preload.push(0);
    variables.extend([input(&preload[..]), 0]);
    for descriptor in [CHANNEL, LIFELINE] {
        sys::call(nr::FCNTL, [descriptor, abi::F_SETFD, 0]);
    }
    signals::swap_mask(call.signal_mask());
    let error = sys::call(nr::EXECVE, [path, arguments, input(&variables[..])]);
    signals::swap_mask(u64::MAX);
    error
}

/// `wait4` and `waitid`.
pub fn wait(call: &Call<'_>) -> isize {
    let (mut arguments, is_waitid) = (call.arguments(), call.number() == nr::WAITID);
    let options = &mut arguments[if is_waitid { 3 } else { 2 }];
    if std::mem::replace(options, *options | WNOHANG) & WNOHANG != 0 {
        return call.forward();
    }
    let has_child = || arguments[2] != 0 && memory::read::<u32>(arguments[2] + 16) != 0;
    let attempt = || Some(sys::call(call.number(), arguments)).filter(|it| *it != 0 || is_waitid && has_child());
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
    sys::call(nr::WAITID, [0, 0, output(&mut [0u64; 16]), EXITED_WITHOUT_REAPING | WNOHANG]) == 0
}
