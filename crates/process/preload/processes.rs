//! Process ids, groups and sessions. The checker keeps one table of them for the client, which sees no other process.
//!
//! The real process group holds all copies of the client, so that the lifeline can kill them.

use crate::abi::error::{EINVAL, EPERM, ESRCH};
use crate::raw::context::Call;
use crate::raw::sys;
use crate::wire::{Change, Entry, FIRST_PROCESS_ID, Frame, INIT_ID, LAUNCHER_ID, Life, Obstacle, Tag};
use crate::{abi, children, control, identity, signals, threads};

/// Reports a change, and returns the table.
fn exchange(change: Change, [id, group, session]: [u32; 3]) -> Vec<Entry> {
    control::send(&Frame::new(Tag::Processes, [change as u64, id.into(), group.into(), session.into()]));
    control::receive().0.bytes.chunks_exact(Entry::LEN).filter_map(Entry::decode).collect()
}

fn table() -> Vec<Entry> {
    exchange(Change::Nothing, [0; 3])
}

/// Finds a process that has not been reaped, or this one for 0. `/proc` shows real ids, so those count too.
fn find(id: u32) -> Option<Entry> {
    let id = if id == 0 || threads::find(id as usize).is_some() { identity::process_id() } else { id };
    table().into_iter().rfind(|it| (it.id == id || it.real == id) && it.life != Life::Gone)
}

fn own() -> Entry {
    find(0).expect("a running process is in the table")
}

/// The processes that `kill` and `wait4` mean by this number.
pub fn select(target: i32) -> Vec<Entry> {
    let group = match target {
        1.. => return find(target as u32).into_iter().collect(),
        0 => Some(own().group),
        -1 => None,
        _ => Some(target.unsigned_abs()),
    };
    let is_meant = |it: &Entry| group.map_or(it.id != identity::process_id(), |group| it.group == group);
    table().into_iter().filter(|it| it.life != Life::Gone && is_meant(it)).collect()
}

/// The id by which the kernel knows a process or thread of the client.
pub fn real_id(id: u32) -> Option<usize> {
    if id == 0 || threads::find(id as usize).is_some() {
        return Some(sys::getpid() as usize);
    }
    find(id).map(|it| it.real as usize)
}

/// The id that the client sees for one that the kernel has reported.
pub fn public_id(real: u32) -> u32 {
    if !(1..FIRST_PROCESS_ID).contains(&real) {
        return real;
    }
    table().iter().rfind(|it| it.real == real).map_or(LAUNCHER_ID, |it| it.id)
}

/// Notes that the child with this real id has been reaped, and returns its public one.
pub fn reaped(real: u32) -> u32 {
    let id = public_id(real);
    exchange(Change::Reaped, [id, 0, 0]);
    id
}

/// The path for the kernel, if this one is below `/proc/ID`.
pub fn real_path(path: &[u8]) -> Option<Vec<u8>> {
    let rest = path.strip_prefix(b"/proc/")?;
    let (id, rest) = rest.split_at(rest.iter().take_while(|byte| **byte != b'/').count());
    let id = str::from_utf8(id).ok()?.parse().ok().filter(|id| *id >= FIRST_PROCESS_ID)?;
    Some([format!("/proc/{}", real_id(id)?).as_bytes(), rest].concat())
}

/// Passes a call whose first argument is a process id to the kernel.
pub fn forward(call: &Call<'_>) -> isize {
    real_id(call.arguments()[0] as u32).map_or(ESRCH, |real| call.forward_with(0, real))
}

pub fn parent() -> isize {
    own().parent as isize
}

/// `getpgid` and `getsid`.
pub fn membership(id: u32, field: fn(Entry) -> u32) -> isize {
    match id {
        LAUNCHER_ID | INIT_ID => id as isize,
        _ => find(id).map_or(ESRCH, |it| field(it) as isize),
    }
}

pub fn set_group(id: u32, group: i32) -> isize {
    let Ok(group) = u32::try_from(group) else { return EINVAL };
    let own = own();
    let Some(target) = find(id).filter(|it| it.id == own.id || it.parent == own.id) else { return ESRCH };
    let group = if group == 0 { target.id } else { group };
    let is_member = |it: &Entry| (it.group, it.session) == (group, own.session) && it.life != Life::Gone;
    let exists = [target.id, own.session].contains(&group) || table().iter().any(is_member);
    if target.session != own.session || target.session == target.id || !exists {
        return EPERM;
    }
    exchange(Change::Moved, [target.id, group, target.session]);
    0
}

pub fn new_session() -> isize {
    let id = identity::process_id();
    if !select(-(id as i32)).is_empty() {
        return EPERM;
    }
    exchange(Change::Moved, [id; 3]);
    id as isize
}

pub fn kill(target: i32, signal: usize) -> isize {
    if let Err(error) = signals::check(signal) {
        return error;
    }
    if [LAUNCHER_ID, INIT_ID].contains(&(target as u32)) {
        return if signal == 0 { 0 } else { EPERM };
    }
    let (own, others): (Vec<_>, Vec<_>) = select(target).into_iter().partition(|it| it.id == identity::process_id());
    for other in others.iter().filter(|it| it.life == Life::Running) {
        if signal == abi::SIGKILL { end(other) } else { _ = sys::kill(other.real as usize, signal) }
    }
    if !own.is_empty() {
        signals::raise(signal);
    }
    if own.is_empty() && others.is_empty() { ESRCH } else { 0 }
}

/// Kills a process and waits for that. It would get any other signal only when it is resumed.
fn end(process: &Entry) {
    let Ok(exit) = usize::try_from(sys::pidfd_open(process.real as usize)) else {
        control::refuse(Obstacle::NoDescriptor, [])
    };
    sys::kill(process.real as usize, abi::SIGKILL);
    while sys::poll_forever(&mut [exit as u16, (exit >> 16) as u16, abi::POLLIN, 0]) < 1 {}
    sys::close(exit);
    children::has_children();
    exchange(Change::Killed, [process.id, 0, 0]);
}
