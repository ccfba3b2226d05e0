//! Opening, reading, writing and closing descriptors.

use std::ffi::CString;

use crate::abi::error::{EACCES, EAGAIN, EBADF, EINTR, EPIPE};
use crate::abi::{self, nr};
use crate::raw::context::Call;
use crate::raw::sys::{self, Fcntl, Lock};
use crate::raw::{Global, UserPtr};
use crate::threads::{self, Ended};
use crate::wire::{Frame, Obstacle, Tag};
use crate::{clock, control, identity, network, paths, reserved, signals};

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
        control::refuse(Obstacle::HeldFileLock, []);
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
    let kind = match mode & abi::S_IFMT {
        0 => Kind::Anonymous,
        abi::S_IFIFO => Kind::Pipe,
        abi::S_IFSOCK => Kind::Socket,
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
    if call.number() != nr::MKDIR {
        refuse_named_pipe(if at == 0 { abi::AT_FDCWD } else { arguments[0] }, &path, arguments[at + 1]);
    }
    let name = match call.number() {
        nr::MKDIR => "mkdir",
        nr::OPEN => "open",
        _ => "openat",
    };
    let result = paths::watch(name, call);
    let contains = |part: &[u8]| path.windows(part.len()).any(|it| it == part);
    let is_new = result >= 0 && (call.number() == nr::MKDIR || arguments[at + 1] & abi::O_EXCL != 0);
    // A cache is meant to stay.
    if is_new && (contains(b"/tmp") || contains(b"/temp")) && !contains(b"cache") {
        TEMPORARY.with(|paths| paths.push(sys::text(&path[..])));
    }
    result
}

/// Opening one end of a named pipe would block the whole process until somebody opens the other.
fn refuse_named_pipe(directory: usize, path: &[u8], flags: usize) {
    const O_RDWR: usize = 2;
    const O_DIRECTORY_OR_PATH: usize = 0o1020_0000;
    // `/dev/fd` and `/proc` lead to unnamed pipes.
    let may_block = flags & (O_RDWR | abi::O_NONBLOCK | abi::O_EXCL | O_DIRECTORY_OR_PATH) == 0
        && ![&b"/dev/fd/"[..], b"/dev/std", b"/proc/"].iter().any(|prefix| path.starts_with(prefix));
    let mut stat = [0; 18];
    if may_block && sys::stat(directory, &sys::text(path), &mut stat, 0) == 0 && stat[3] & abi::S_IFMT == abi::S_IFIFO {
        let is_other_end = |descriptor| {
            let mut open = [0; 18];
            sys::fstat(descriptor, &mut open) == 0
                && open[..2] == stat[..2]
                && (sys::fcntl(descriptor, sys::Fcntl::GetFlags, 0) as usize ^ flags) & abi::O_ACCMODE != 0
        };
        if !(0..reserved::CHANNEL).any(is_other_end) {
            control::refuse(Obstacle::NamedPipe, path);
        }
    }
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

fn message_flags(call: &Call<'_>) -> usize {
    match call.number() {
        nr::RECVFROM | nr::SENDTO => call.arguments()[3],
        nr::RECVMSG | nr::SENDMSG => call.arguments()[2],
        _ => 0,
    }
}

/// Repeats an operation without blocking, and waits between attempts if the client's call would have blocked.
fn blocking(call: &Call<'_>, timeout_option: usize, mut operation: impl FnMut() -> isize) -> isize {
    let descriptor = call.arguments()[0];
    let flags = sys::fcntl(descriptor, Fcntl::GetFlags, 0) as usize;
    if flags & abi::O_NONBLOCK != 0 || message_flags(call) & abi::MSG_DONTWAIT != 0 {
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

const MSG_WAITALL: usize = 0x100;
const SO_RCVTIMEO: usize = 20;
const SO_SNDTIMEO: usize = 21;

pub fn read(call: &Call<'_>) -> isize {
    match identify(call.arguments()[0]).0 {
        Kind::Random => buffers(call).into_iter().map(|(address, len)| identity::fill_random(address, len)).sum(),
        Kind::File | Kind::Captured { .. } => call.forward(),
        Kind::Anonymous if call.number() == nr::READ => {
            let result = receiving(call, || call.forward());
            signals::publish_senders(call.arguments()[0], call.pointer(1), result);
            result
        }
        Kind::Socket if message_flags(call) & (MSG_WAITALL | abi::MSG_PEEK) == MSG_WAITALL => read_all(call),
        _ => receiving(call, || call.forward()),
    }
}

/// Waits as a read on the call's descriptor does.
pub fn receiving(call: &Call<'_>, operation: impl FnMut() -> isize) -> isize {
    blocking(call, SO_RCVTIMEO, operation)
}

/// Fills the buffers from a stream, unless it ends or the wait does.
fn read_all(call: &Call<'_>) -> isize {
    let (socket, first) = (call.arguments()[0], receiving(call, || call.forward()));
    if first <= 0 || sys::socket_option(socket, abi::SO_TYPE) != Ok(abi::SOCK_STREAM) {
        return first;
    }
    let (mut filled, mut start) = (first as usize, 0);
    for (address, len) in buffers(call) {
        while filled < start + len {
            let mut rest = vec![0; start + len - filled];
            threads::note_progress();
            let more @ 1.. = receiving(call, || sys::recv(socket, &mut rest, 0)) else { return filled as isize };
            address.at(filled - start).write_bytes(&rest[..more as usize]);
            filled += more as usize;
        }
        start += len;
    }
    filled as isize
}

/// A call that changes the file whose descriptor is its first argument.
pub fn change(call: &Call<'_>) -> isize {
    const S_IFREG: u64 = 0o10_0000;
    let mut stat = [0; 18];
    if sys::fstat(call.arguments()[0], &mut stat) == 0 && stat[3] & abi::S_IFMT == S_IFREG {
        control::announce_change();
    }
    call.forward()
}

pub fn write(call: &Call<'_>) -> isize {
    let descriptor = call.arguments()[0];
    match identify(descriptor).0 {
        Kind::File => change(call),
        Kind::Random => call.forward(),
        Kind::Captured { is_error } => {
            let frame = Frame::new(Tag::Output, [is_error.into()]).with_bytes(gather(call));
            control::send(&frame);
            frame.bytes.len() as isize
        }
        kind => {
            let mut written = blocking(call, SO_SNDTIMEO, || call.forward());
            let len = buffers(call).iter().map(|(_, len)| *len as isize).sum();
            if written == EPIPE && network::forgives_write(descriptor) {
                return len;
            }
            // A blocking write returns only when all bytes are written.
            let bytes = if (1..len).contains(&written) { gather(call) } else { Vec::new() };
            loop {
                if kind == Kind::Socket {
                    network::relay::drain();
                }
                let Some(rest) = bytes.get(written as usize..).filter(|rest| !rest.is_empty()) else { return written };
                threads::note_progress();
                let write_rest = || match message_flags(call) {
                    0 => sys::write(descriptor, rest),
                    flags => sys::send(descriptor, rest, flags),
                };
                match blocking(call, SO_SNDTIMEO, write_rest) {
                    more @ 1.. => written += more,
                    _ => return written,
                }
            }
        }
    }
}

/// A call that closes this descriptor.
pub fn close(call: &Call<'_>, descriptor: usize) -> isize {
    LOCKED.with(|locked| locked.retain(|held| *held != descriptor));
    if reserved::contains(descriptor as u32 as usize) { EBADF } else { call.forward() }
}

/// A call that makes this descriptor refer to something else.
pub fn replace(call: &Call<'_>, descriptor: usize) -> isize {
    if reserved::contains(descriptor as u32 as usize) {
        control::refuse(Obstacle::ReservedDescriptor, (descriptor as u32).to_string());
    }
    close(call, descriptor)
}

pub fn close_range(call: &Call<'_>) -> isize {
    let [first, last, flags, ..] = call.arguments().map(|argument| argument as u32 as usize);
    let (mut start, mut result) = (first, 0);
    for end in reserved::all().into_iter().filter(|it| (first..=last).contains(it)).chain([last + 1]) {
        if start < end {
            result = result.min(sys::close_range(start, end - 1, flags));
        }
        start = end + 1;
    }
    result
}

/// `flock`.
pub fn lock(descriptor: usize, operation: usize) -> isize {
    const LOCK_EX: usize = 2;
    const LOCK_NB: usize = 4;
    refuse_speculative_lock();
    note_lock(descriptor, sys::flock(descriptor, operation | LOCK_NB), || operation & LOCK_EX != 0)
}

/// A lock through `fcntl`.
pub fn lock_range(call: &Call<'_>, lock: Lock) -> isize {
    const F_WRLCK: u16 = 1;
    let (descriptor, range) = (call.arguments()[0], call.pointer(2));
    refuse_speculative_lock();
    note_lock(descriptor, sys::lock_range(descriptor, lock, range), || range.read::<u16>() == F_WRLCK)
}

fn refuse_speculative_lock() {
    if control::is_speculative() {
        control::refuse(Obstacle::ContendedFileLock, []);
    }
}

/// A file lock is taken without waiting. Another run of the client may hold it, so a conflict says nothing.
fn note_lock(descriptor: usize, result: isize, is_exclusive: impl FnOnce() -> bool) -> isize {
    match result {
        EAGAIN | EACCES => control::refuse(Obstacle::ContendedFileLock, []),
        0 => LOCKED.with(|locked| {
            locked.retain(|held| *held != descriptor);
            locked.extend(is_exclusive().then_some(descriptor));
        }),
        _ => {}
    }
    result
}
