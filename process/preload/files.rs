//! Opening, reading, writing and closing descriptors.

use std::ffi::CString;

use crate::abi::error::{EACCES, EAGAIN, EBADF, EINTR};
use crate::abi::{self, nr};
use crate::control::{self, RESERVED};
use crate::raw::context::Call;
use crate::raw::sys::{self, Fcntl, Lock};
use crate::raw::{Global, UserPtr};
use crate::threads::{self, Ended};
use crate::wire::{Frame, Tag};
use crate::{clock, identity, network, paths};

/// Files in which a runtime shares state with other processes. It works without them.
const SHARED_STATE: [&[u8]; 2] = [b"hsperfdata_", b"/var/lib/libuuid/"];

/// The device and inodes of the files that stand for standard output and error.
static CAPTURED: Global<(u64, [u64; 2])> = Global::new((0, [0; 2]));

/// The files and directories that the client has created for itself.
static TEMPORARY: Global<Vec<CString>> = Global::new(Vec::new());
/// The descriptors through which the client holds an exclusive lock.
static LOCKED: Global<Vec<usize>> = Global::new(Vec::new());

pub fn has_temporary_files() -> bool {
    TEMPORARY.with(|paths| {
        paths.retain(|path| sys::access(path, 0) == 0);
        !paths.is_empty()
    })
}

/// Clients share their runs, so a file lock would not exclude another client.
pub fn refuse_held_lock() {
    if LOCKED.with(|locked| !locked.is_empty()) {
        control::refuse(Tag::Unsupported, "a file lock that is held while the client waits");
    }
}

pub fn capture(device: u64, inodes: [u64; 2]) {
    CAPTURED.with(|it| *it = (device, inodes));
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Pipe,
    Socket,
    /// `/dev/random` or `/dev/urandom`.
    Random,
    /// Standard output or error.
    Captured {
        is_error: bool,
    },
    /// An `eventfd` or the like, or a descriptor that is not open.
    Anonymous,
    File,
}

/// The kind and the inode of a descriptor.
pub fn identify(descriptor: usize) -> (Kind, u64) {
    let mut stat = [0u64; 18];
    sys::fstat(descriptor, &mut stat);
    let [device, inode, _, mode, _, special, ..] = stat;
    let (captured_device, inodes) = CAPTURED.with(|it| *it);
    let kind = match mode & 0o17_0000 {
        0 => Kind::Anonymous,
        0o1_0000 => Kind::Pipe,
        0o14_0000 => Kind::Socket,
        0o2_0000 if matches!(special, 0x108 | 0x109) => Kind::Random,
        _ if device == captured_device && inodes.contains(&inode) => Kind::Captured { is_error: inode == inodes[1] },
        _ => Kind::File,
    };
    (kind, inode)
}

/// `open`, `openat` and `mkdir`, whose path is the argument at this index.
pub fn open(call: &Call<'_>, at: usize) -> isize {
    let (arguments, path) = (call.arguments(), call.pointer(at).read_text());
    if SHARED_STATE.iter().any(|name| path.windows(name.len()).any(|part| part == *name)) {
        return EACCES;
    }
    let own = || format!("/proc/{}/", identity::process_id());
    let rest = path.starts_with(b"/proc/").then(|| path.strip_prefix(own().as_bytes())).flatten();
    let make = || match rest.filter(|_| call.number() != nr::MKDIR) {
        Some(rest) => sys::open(abi::AT_FDCWD, &sys::text([b"/proc/self/", rest].concat()), arguments[at + 1], 0),
        None => call.forward(),
    };
    let name = match call.number() {
        nr::MKDIR => "mkdir",
        nr::OPEN => "open",
        _ => "openat",
    };
    let result = paths::watch(name, call, make);
    let contains = |part: &[u8]| path.windows(part.len()).any(|it| it == part);
    let is_new = result >= 0 && (call.number() == nr::MKDIR || arguments[at + 1] & abi::O_EXCL != 0);
    // A cache is meant to stay.
    if is_new && (contains(b"/tmp") || contains(b"/temp")) && !contains(b"cache") {
        TEMPORARY.with(|paths| paths.push(sys::text(&path[..])));
    }
    result
}

/// The address and length of each buffer of a read or write.
fn buffers(call: &Call<'_>) -> Vec<(UserPtr, usize)> {
    let (address, len) = (call.pointer(1), call.arguments()[2]);
    let list = |first: UserPtr, len: usize| {
        (0..len).map(|index| first.at(16 * index)).map(|entry| (entry.follow(), entry.at(8).read())).collect()
    };
    match call.number() {
        nr::READV | nr::WRITEV => list(address, len),
        nr::SENDMSG | nr::RECVMSG => list(address.at(16).follow(), address.at(24).read()),
        _ => vec![(address, len)],
    }
}

fn gather(call: &Call<'_>) -> Vec<u8> {
    buffers(call).into_iter().flat_map(|(address, len)| address.read_bytes(len)).collect()
}

/// Repeats an operation without blocking, and waits between attempts if the client's call would have blocked.
fn blocking(call: &Call<'_>, timeout_option: usize, mut operation: impl FnMut() -> isize) -> isize {
    let [descriptor, _, third, fourth, ..] = call.arguments();
    let flags = sys::fcntl(descriptor, Fcntl::GetFlags, 0) as usize;
    let message_flags = match call.number() {
        nr::RECVFROM | nr::SENDTO => fourth,
        nr::RECVMSG | nr::SENDMSG => third,
        _ => 0,
    };
    if flags & abi::O_NONBLOCK != 0 || message_flags & abi::MSG_DONTWAIT != 0 {
        return operation();
    }
    let mut timeout = [0; 2];
    sys::get_timeout(descriptor, timeout_option, &mut timeout);
    let deadline = (timeout != [0; 2]).then(|| clock::after_timeval(timeout));
    let mut attempt = || {
        sys::fcntl(descriptor, Fcntl::SetFlags, flags | abi::O_NONBLOCK);
        let result = operation();
        sys::fcntl(descriptor, Fcntl::SetFlags, flags);
        Some(result).filter(|result| *result != EAGAIN)
    };
    loop {
        match threads::wait(deadline, call.signal_mask(), &mut attempt) {
            Ok(result) => return result,
            Err(Ended::TimedOut) => return EAGAIN,
            Err(Ended::Interrupted { restarts: false }) => return EINTR,
            Err(Ended::Interrupted { restarts: true }) => {}
        }
    }
}

const SO_RCVTIMEO: usize = 20;
const SO_SNDTIMEO: usize = 21;

pub fn read(call: &Call<'_>) -> isize {
    match identify(call.arguments()[0]).0 {
        Kind::Random => buffers(call).into_iter().map(|(address, len)| identity::fill_random(address, len)).sum(),
        Kind::File | Kind::Captured { .. } => call.forward(),
        _ => blocking(call, SO_RCVTIMEO, || call.forward()),
    }
}

/// Nothing ever connects to a client.
pub fn accept(call: &Call<'_>) -> isize {
    blocking(call, SO_RCVTIMEO, || EAGAIN)
}

pub fn write(call: &Call<'_>) -> isize {
    let descriptor = call.arguments()[0];
    match identify(descriptor).0 {
        Kind::File | Kind::Random => call.forward(),
        Kind::Captured { is_error } => {
            let frame = Frame::new(Tag::Output, [is_error.into()]).with_bytes(gather(call));
            control::send(&frame);
            frame.bytes.len() as isize
        }
        kind => {
            let mut written = blocking(call, SO_SNDTIMEO, || call.forward());
            let len = buffers(call).iter().map(|(_, len)| *len as isize).sum();
            // A blocking write returns only when all bytes are written.
            let bytes = if (1..len).contains(&written) { gather(call) } else { Vec::new() };
            loop {
                if kind == Kind::Socket {
                    network::drain();
                }
                let Some(rest) = bytes.get(written as usize..).filter(|rest| !rest.is_empty()) else { return written };
                threads::note_progress();
                match blocking(call, SO_SNDTIMEO, || sys::write(descriptor, rest)) {
                    more @ 1.. => written += more,
                    _ => return written,
                }
            }
        }
    }
}

/// A call that closes or replaces this descriptor.
pub fn close(call: &Call<'_>, descriptor: usize) -> isize {
    LOCKED.with(|locked| locked.retain(|held| *held != descriptor));
    if RESERVED.contains(&(descriptor as u32 as usize)) { EBADF } else { call.forward() }
}

pub fn close_range(call: &Call<'_>) -> isize {
    let [first, last, flags, ..] = call.arguments().map(|argument| argument as u32 as usize);
    let parts = [(first, last.min(RESERVED.start - 1)), (first.max(RESERVED.end), last)];
    let parts = parts.into_iter().filter(|(first, last)| first <= last);
    parts.map(|(first, last)| sys::close_range(first, last, flags)).min().unwrap_or(0)
}

/// `flock`.
pub fn lock(descriptor: usize, operation: usize) -> isize {
    const LOCK_EX: usize = 2;
    const LOCK_NB: usize = 4;
    note_lock(descriptor, sys::flock(descriptor, operation | LOCK_NB), || operation & LOCK_EX != 0)
}

/// A lock through `fcntl`.
pub fn lock_range(call: &Call<'_>, lock: Lock) -> isize {
    const F_WRLCK: u16 = 1;
    let (descriptor, range) = (call.arguments()[0], call.pointer(2));
    note_lock(descriptor, sys::lock_range(descriptor, lock, range), || range.read::<u16>() == F_WRLCK)
}

/// A file lock is taken without waiting. Another run of the client may hold it, so a conflict says nothing.
fn note_lock(descriptor: usize, result: isize, is_exclusive: impl FnOnce() -> bool) -> isize {
    match result {
        EAGAIN | EACCES => control::refuse(Tag::Unsupported, "a file lock that another process holds"),
        0 => LOCKED.with(|locked| {
            locked.retain(|held| *held != descriptor);
            locked.extend(is_exclusive().then_some(descriptor));
        }),
        _ => {}
    }
    result
}
