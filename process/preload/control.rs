//! The conversation with the checker.

use crate::abi::error::EINTR;
use crate::abi::{self, nr};
use crate::raw::sys::{self, input, output};
use crate::raw::{Global, context};
use crate::wire::{Frame, HEADER_LEN, NEVER, Tag};
use crate::{children, clock, files, identity, network, signals, snapshot, threads};

/// The descriptor of the channel to the checker. It and all higher ones in [`RESERVED`] belong to the library.
pub const CHANNEL: usize = 766;
/// A pipe that kills the client's processes when the checker's end closes.
pub const LIFELINE: usize = 767;
pub const RESERVED: std::ops::Range<usize> = CHANNEL..1024;

static HAS_CONNECTED: Global<bool> = Global::new(false);

/// A control message that carries one descriptor.
fn rights(descriptor: usize) -> [usize; 3] {
    const SCM_RIGHTS: usize = 1;
    [20, SCM_RIGHTS << 32 | abi::SOL_SOCKET, descriptor]
}

pub fn send(frame: &Frame) {
    send_with(frame, None);
}

pub fn send_with(frame: &Frame, mut descriptor: Option<usize>) {
    let encoded = frame.encode();
    let mut rest = &encoded[..];
    while !rest.is_empty() {
        let (buffer, control) = ([input(rest), rest.len()], descriptor.take().map(rights));
        let (address, len) = control.as_ref().map_or((0, 0), |control| (input(control), size_of_val(control)));
        let message = [0, 0, input(&buffer), 1, address, len, 0];
        match usize::try_from(sys::call(nr::SENDMSG, [CHANNEL, input(&message), abi::MSG_NOSIGNAL])) {
            Ok(sent) => rest = &rest[sent..],
            Err(_) => sys::exit(1),
        }
    }
}

/// Fills the buffer, and returns a descriptor if one came with it. Ends the process if the checker has gone.
fn fill(mut rest: &mut [u8]) -> Option<usize> {
    let mut descriptor = None;
    while !rest.is_empty() {
        let (buffer, mut control) = ([output(rest), rest.len()], [0usize; 3]);
        let mut message = [0, 0, input(&buffer), 1, output(&mut control), size_of_val(&control), 0];
        match sys::call(nr::RECVMSG, [CHANNEL, output(&mut message), 0]) {
            EINTR => continue,
            received @ 1.. => rest = &mut rest[received as usize..],
            _ => sys::exit(1),
        }
        descriptor = descriptor.or((control[0] != 0).then_some(control[2] as u32 as usize));
    }
    descriptor
}

pub fn receive() -> (Frame, Option<usize>) {
    let mut header = [0; HEADER_LEN];
    let descriptor = fill(&mut header);
    let Some(mut frame) = Frame::decode(&header) else { sys::exit(1) };
    fill(&mut frame.bytes);
    (frame, descriptor)
}

/// Ends the check.
pub fn refuse(tag: Tag, what: impl Into<Vec<u8>>) -> ! {
    send(&Frame::new(tag, []).with_bytes(what));
    sys::exit(1)
}

/// Moves a descriptor to its reserved number.
pub fn reserve(descriptor: usize, number: usize) {
    if sys::call(nr::DUP3, [descriptor, number, 0]) < 0 {
        sys::exit(1);
    }
    sys::call(nr::CLOSE, [descriptor]);
}

/// Takes control of a process that was just executed.
pub fn attach(environment: usize) {
    let mask = signals::swap_mask(u64::MAX);
    // The checker passes the channel as standard input.
    if sys::call(nr::FCNTL, [CHANNEL, abi::F_GETFD]) < 0 {
        reserve(0, CHANNEL);
        sys::call(nr::OPEN, [input(c"/dev/null"), 0]);
    }
    children::remember_preload(environment);
    context::install_handler();
    greet();
    signals::swap_mask(mask & !signals::bit(abi::SIGSYS));
}

/// Introduces a new process to the checker, and waits for its first turn.
pub fn greet() {
    if !sys::intercept() {
        refuse(Tag::Unsupported, "a kernel without syscall user dispatch (Linux 5.11 or later has it)");
    }
    send(&Frame::new(Tag::Hello, []));
    let (Frame { words: [seed, wall, has_connected, device, stdout, stderr], .. }, lifeline) = receive();
    if let Some(lifeline) = lifeline {
        arm(lifeline);
    }
    identity::seed(seed);
    clock::start(wall, seed);
    files::capture(device, [stdout, stderr]);
    threads::keep_only_this_one();
    HAS_CONNECTED.with(|it| *it = has_connected != 0);
    wait_for_turn();
}

/// Asks the kernel to send `SIGKILL` to the process group when the pipe has no writer.
fn arm(lifeline: usize) {
    const F_SETOWN: usize = 8;
    const F_SETSIG: usize = 10;
    const O_ASYNC: usize = 0o2_0000;
    reserve(lifeline, LIFELINE);
    sys::call(nr::FCNTL, [LIFELINE, F_SETOWN, -sys::call(nr::GETPGID, [0]) as usize]);
    sys::call(nr::FCNTL, [LIFELINE, F_SETSIG, abi::SIGKILL]);
    sys::call(nr::FCNTL, [LIFELINE, abi::F_SETFL, O_ASYNC]);
}

/// Reports that every thread is blocked, and waits for the next turn.
pub fn idle(deadline: Option<u64>, has_run: bool) {
    files::refuse_held_lock();
    send(&Frame::new(Tag::Idle, [deadline.unwrap_or(NEVER), has_run.into(), 0]));
    wait_for_turn();
}

/// Stops at the client's first connection. Copies made there skip the start of the runtime.
pub fn pause_at_first_connection() {
    if !HAS_CONNECTED.with(|it| std::mem::replace(it, true)) {
        send(&Frame::new(Tag::Idle, [NEVER, 1, 1]));
        wait_for_turn();
    }
}

fn wait_for_turn() {
    loop {
        let (Frame { tag, words, bytes }, descriptor) = receive();
        match (tag, descriptor) {
            (Tag::Data, _) => network::deliver(words[0], Some(bytes)),
            (Tag::Close, _) => network::deliver(words[0], None),
            (Tag::Copy, Some(channel)) => snapshot::copy(channel),
            (Tag::Resume, _) => {
                network::flush();
                clock::advance_to(words[0]);
                children::has_children();
                return threads::begin_turn(words[1] != 0);
            }
            _ => sys::exit(1),
        }
    }
}
