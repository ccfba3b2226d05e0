//! The conversation with the checker.

use crate::abi;
use crate::abi::error::EINTR;
use crate::network::{bindings, names, origin, relay};
use crate::raw::sys::{self, Fcntl};
use crate::raw::{Global, UserPtr, context, openssl};
use crate::reserved::{self, CHANNEL};
use crate::wire::{self, Frame, HEADER_LEN, NEVER, Obstacle, Tag};
use crate::{children, clock, files, identity, orphans, signals, snapshot, threads, timers};

/// The number of a system call that only the library has. See [`skips_finalisers`].
pub const SKIPS_FINALISERS: usize = 0x4F59;

static MAY_SKIP_FINALISERS: Global<bool> = Global::new(false);
static IS_SPECULATIVE: Global<bool> = Global::new(false);
static HAS_CONNECTED: Global<bool> = Global::new(false);
static HAS_OWN_IDENTITY: Global<bool> = Global::new(false);
static IS_CONFINED: Global<bool> = Global::new(false);

/// Whether the client must neither change files nor start processes.
pub fn is_confined() -> bool {
    IS_CONFINED.with(|it| *it)
}

/// Whether the client must neither change nor lock a file in this turn.
pub fn is_speculative() -> bool {
    IS_SPECULATIVE.with(|it| *it)
}

/// Precedes each change of a file.
pub fn announce_change() {
    if is_speculative() {
        refuse(Obstacle::ChangesFile, []);
    }
    send(&Frame::new(Tag::Change, []));
}

/// Whether CPython may skip its finalisers in this turn. If so, the checker is told that it does.
pub fn skips_finalisers() -> bool {
    let may = MAY_SKIP_FINALISERS.with(std::mem::take);
    if may {
        send(&Frame::new(Tag::SkippedFinalisers, []));
    }
    may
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
pub fn refuse(obstacle: Obstacle, subject: impl Into<Vec<u8>>) -> ! {
    end_with(&Frame::new(Tag::Refused, [obstacle as u64]).with_bytes(subject))
}

pub fn end_with(frame: &Frame) -> ! {
    send(frame);
    sys::exit(1)
}

/// Takes control of a process that was just executed.
pub fn attach(environment: UserPtr) {
    let mask = signals::swap_mask(u64::MAX);
    // The checker passes the channel as standard input.
    if sys::fcntl(CHANNEL, Fcntl::GetCloseOnExec, 0) < 0 {
        reserved::place(0, CHANNEL);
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
        refuse(Obstacle::OldKernel, []);
    }
    send(&Frame::new(Tag::Hello, []));
    let (Frame { words, bytes: ports, .. }, lifeline) = receive();
    let [seed, wall, flags, device, stdout, stderr, id, first_seed, alarm, interval] = words;
    if let Some(lifeline) = lifeline {
        orphans::arm(lifeline);
    }
    identity::start(seed, first_seed, id as u32);
    clock::start(wall, first_seed);
    timers::start([alarm, interval]);
    relay::start(&ports);
    files::capture(device, [stdout, stderr]);
    threads::keep_only_this_one();
    HAS_CONNECTED.with(|it| *it = flags & wire::HAS_CONNECTED != 0);
    IS_CONFINED.with(|it| *it = flags & wire::IS_CONFINED != 0);
    wait_for_turn();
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

/// Stops after the client's imports. Returns whether it goes on with another identity than that of its template.
pub fn pause_after_imports(has_chosen: bool) -> bool {
    send(&Frame::new(Tag::Imported, [has_chosen.into()]));
    wait_for_turn();
    let has_own_identity = HAS_OWN_IDENTITY.with(|it| *it);
    if has_own_identity {
        openssl::bypass_generators();
    }
    has_own_identity
}

fn wait_for_turn() {
    loop {
        let (Frame { tag, words, bytes }, descriptor) = receive();
        match (tag, descriptor) {
            (Tag::Data, _) => relay::deliver(words[0], Some(bytes)),
            (Tag::Close, _) => relay::deliver(words[0], None),
            (Tag::Copy, Some(channel)) => snapshot::copy(channel, words[0]),
            (Tag::Resume, _) => {
                names::set_namespace(words[2]);
                MAY_SKIP_FINALISERS.with(|it| *it = words[3] != 0);
                IS_SPECULATIVE.with(|it| *it = words[4] != 0);
                HAS_OWN_IDENTITY.with(|it| *it = words[5] != 0);
                if words[5] != 0 {
                    identity::reseed(words[6]);
                    clock::set_wall_at_start(words[7]);
                }
                bindings::load(&bytes);
                origin::begin_turn();
                relay::flush();
                clock::advance_to(words[0]);
                children::has_children();
                return threads::begin_turn(words[1] != 0);
            }
            _ => sys::exit(1),
        }
    }
}
