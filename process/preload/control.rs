//! The conversation with the checker.

use crate::abi;
use crate::abi::error::EINTR;
use crate::raw::sys::{self, Fcntl};
use crate::raw::{Global, UserPtr, context};
use crate::wire::{self, Frame, HEADER_LEN, NEVER, Tag};
use crate::{children, clock, files, identity, network, signals, snapshot, threads};

/// The descriptor of the channel to the checker. It and all higher ones in [`RESERVED`] belong to the library.
pub const CHANNEL: usize = 766;
/// A pipe that kills the client's processes when the checker's end closes.
pub const LIFELINE: usize = 767;
pub const RESERVED: std::ops::Range<usize> = CHANNEL..1024;

static HAS_CONNECTED: Global<bool> = Global::new(false);
static IS_CONFINED: Global<bool> = Global::new(false);

/// Whether the client must neither change files nor start processes.
pub fn is_confined() -> bool {
    IS_CONFINED.with(|it| *it)
}

pub fn send(frame: &Frame) {
    send_with(frame, None);
}

pub fn send_with(frame: &Frame, mut descriptor: Option<usize>) {
    let encoded = frame.encode();
    let mut rest = &encoded[..];
    while !rest.is_empty() {
        match usize::try_from(sys::send_message(CHANNEL, rest, descriptor.take())) {
            Ok(sent) => rest = &rest[sent..],
            Err(_) => sys::exit(1),
        }
    }
}

/// Fills the buffer, and returns a descriptor if one came with it. Ends the process if the checker has gone.
fn fill(mut rest: &mut [u8]) -> Option<usize> {
    let mut descriptor = None;
    while !rest.is_empty() {
        let (result, attached) = sys::receive_message(CHANNEL, rest);
        match result {
            EINTR => continue,
            received @ 1.. => rest = &mut rest[received as usize..],
            _ => sys::exit(1),
        }
        descriptor = descriptor.or(attached);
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
    if sys::dup3(descriptor, number, 0) < 0 {
        sys::exit(1);
    }
    sys::close(descriptor);
}

/// Takes control of a process that was just executed.
pub fn attach(environment: UserPtr) {
    let mask = signals::swap_mask(u64::MAX);
    // The checker passes the channel as standard input.
    if sys::fcntl(CHANNEL, Fcntl::GetCloseOnExec, 0) < 0 {
        reserve(0, CHANNEL);
        sys::open(abi::AT_FDCWD, c"/dev/null", 0, 0);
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
    let (Frame { words: [seed, wall, flags, device, stdout, stderr], .. }, lifeline) = receive();
    if let Some(lifeline) = lifeline {
        arm(lifeline);
    }
    identity::seed(seed);
    clock::start(wall, seed);
    files::capture(device, [stdout, stderr]);
    threads::keep_only_this_one();
    HAS_CONNECTED.with(|it| *it = flags & wire::HAS_CONNECTED != 0);
    IS_CONFINED.with(|it| *it = flags & wire::IS_CONFINED != 0);
    wait_for_turn();
}

/// Asks the kernel to send `SIGKILL` to the process group when the pipe has no writer.
fn arm(lifeline: usize) {
    const O_ASYNC: usize = 0o2_0000;
    reserve(lifeline, LIFELINE);
    sys::fcntl(LIFELINE, Fcntl::SetOwner, -sys::getpgid() as usize);
    sys::fcntl(LIFELINE, Fcntl::SetSignal, abi::SIGKILL);
    sys::fcntl(LIFELINE, Fcntl::SetFlags, O_ASYNC);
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
