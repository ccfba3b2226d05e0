//! `posix_spawn`. Its child is meant to share the parent's memory, and leaves its error on the parent's stack.
//!
//! Two processes cannot share the library's state, so the child is forked. If it exits without having executed a
//! program, it reports what it has changed in the caller's frame.

use crate::abi::{self, nr};
use crate::raw::context::Call;
use crate::raw::{Global, UserPtr, sys};
use crate::{reserved, snapshot, threads};

const PAGE: usize = 4096;
/// More than the frame of glibc's function takes.
const MAX_FRAME: usize = 2048;

pub struct Spawn {
    /// The ends of a socket pair.
    parents_end: usize,
    childs_end: usize,
    frame: UserPtr,
    /// The bytes of the frame at the fork.
    before: Vec<u8>,
}

/// Is set in the child.
static OWN: Global<Option<Spawn>> = Global::new(None);

/// Prepares for a fork, if the call is that of `posix_spawn`.
pub fn prepare(call: &Call<'_>) -> Result<Option<Spawn>, isize> {
    const VM_AND_VFORK: usize = 0x4100;
    let [flags, stack, ..] = call.arguments();
    if call.number() != nr::CLONE || flags & VM_AND_VFORK != VM_AND_VFORK || stack == 0 {
        return Ok(None);
    }
    let [parents_end, childs_end] = snapshot::socket_pair(abi::SOCK_STREAM)?.map(reserved::keep);
    let frame = call.stack();
    let len = if sys::is_readable(frame.at(MAX_FRAME - 8)) { MAX_FRAME } else { frame.distance_to_multiple(PAGE) };
    Ok(Some(Spawn { parents_end, childs_end, frame, before: frame.read_bytes(len.min(MAX_FRAME)) }))
}

/// Is called in every forked child.
pub fn enter_child(spawn: Option<Spawn>) {
    reserved::release_all_but(spawn.as_ref().map(|spawn| spawn.childs_end));
    OWN.with(|own| *own = spawn);
}

/// Blocks the parent's thread until the child has executed a program or has exited, if there is one.
pub fn wait(Spawn { parents_end, childs_end, frame, before }: Spawn) {
    reserved::release(childs_end);
    let mut after = before.clone();
    let attempt = || Some(()).filter(|()| sys::recv(parents_end, &mut after, abi::MSG_DONTWAIT) != abi::error::EAGAIN);
    let _ = threads::wait(None, u64::MAX, attempt);
    reserved::release(parents_end);
    for (offset, (_, new)) in before.into_iter().zip(after).enumerate().filter(|(_, (old, new))| old != new) {
        frame.at(offset).write(new);
    }
}

/// Is called before the process exits.
pub fn report() {
    if let Some(Spawn { childs_end, frame, before, .. }) = OWN.with(Option::take) {
        sys::send(childs_end, &frame.read_bytes(before.len()), abi::MSG_NOSIGNAL);
    }
}
