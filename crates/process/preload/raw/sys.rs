//! The system calls that the library makes on its own. A result is negative for an error.

use std::ffi::{CStr, CString};

use super::UserPtr;
pub use super::gate::intercept;
use super::gate::{call, input, output};
use crate::abi::{self, nr};

/// Defines a function for each row.
macro_rules! calls {
    ($($(#[$doc:meta])* fn $name:ident($($parameter:ident: $type:ty),*) = $number:ident($($word:expr),*);)*) => {$(
        $(#[$doc])*
        pub fn $name($($parameter: $type),*) -> isize {
            // SAFETY: where the kernel takes an address, each row passes null, a `UserPtr`, or a reference to integers
            // with the size that the call expects or is told. No call keeps an address or changes a mapping. A wrong
            // descriptor only gives an error, because the library owns none through a Rust type.
            unsafe { call(nr::$number, [$($word),*]) }
        }
    )*};
}

/// The commands of `fcntl` that take an integer.
#[derive(Clone, Copy)]
pub enum Fcntl {
    GetCloseOnExec = 1,
    SetCloseOnExec = 2,
    GetFlags = 3,
    SetFlags = 4,
    SetOwner = 8,
    SetSignal = 10,
    Duplicate = 1030,
}

/// The commands of `fcntl` that take a lock without waiting.
#[derive(Clone, Copy)]
pub enum Lock {
    OfProcess = 6,
    OfOpenFile = 37,
}

/// Handler, flags, restorer and mask.
pub type Action = [u64; 4];

/// The words of a `siginfo_t`.
pub type SignalInfo = [u32; 32];

const NO_TIME: &[i64; 2] = &[0; 2];
const FIONREAD: usize = 0x541B;
const SIG_SETMASK: usize = 2;
const EPOLL_CTL_ADD: usize = 1;

calls! {
    fn open(directory: usize, path: &CStr, flags: usize, mode: usize) = OPENAT(directory, input(path), flags, mode);
    fn access(path: &CStr, mode: usize) = ACCESS(input(path), mode);
    fn stat(directory: usize, path: &CStr, stat: &mut [u64; 18], flags: usize) =
        NEWFSTATAT(directory, input(path), output(stat), flags);
    fn statx(directory: usize, path: &CStr, flags: usize, mask: usize, stat: &mut [u64; 32]) =
        STATX(directory, input(path), flags, mask, output(stat));
    fn fstat(descriptor: usize, stat: &mut [u64; 18]) = FSTAT(descriptor, output(stat));
    fn readlink(path: &CStr, buffer: &mut [u8]) = READLINK(input(path), output(buffer), buffer.len());
    fn getcwd(buffer: &mut [u8]) = GETCWD(output(buffer), buffer.len());
    fn getdents(directory: usize, buffer: &mut [u8]) = GETDENTS64(directory, output(buffer), buffer.len());
    fn read(descriptor: usize, buffer: &mut [u8]) = READ(descriptor, output(buffer), buffer.len());
    fn write(descriptor: usize, bytes: &[u8]) = WRITE(descriptor, input(bytes), bytes.len());
    fn lseek(descriptor: usize, offset: usize, origin: usize) = LSEEK(descriptor, offset, origin);
    fn close(descriptor: usize) = CLOSE(descriptor);
    fn close_range(first: usize, last: usize, flags: usize) = CLOSE_RANGE(first, last, flags);
    fn dup3(descriptor: usize, number: usize, flags: usize) = DUP3(descriptor, number, flags);
    fn fcntl(descriptor: usize, command: Fcntl, value: usize) = FCNTL(descriptor, command as usize, value);
    fn lock_range(descriptor: usize, lock: Lock, range: UserPtr) = FCNTL(descriptor, lock as usize, range.0);
    fn flock(descriptor: usize, operation: usize) = FLOCK(descriptor, operation);
    fn pipe(ends: &mut [u32; 2]) = PIPE2(output(ends), 0);
    fn tee(from: usize, to: usize, len: usize, flags: usize) = TEE(from, to, len, flags);
    fn unread_bytes(socket: usize, count: &mut u32) = IOCTL(socket, FIONREAD, output(count));
    fn eventfd(flags: usize) = EVENTFD2(0, flags);

    fn socketpair(kind: usize, ends: &mut [u32; 2]) = SOCKETPAIR(abi::AF_UNIX, kind, 0, output(ends));
    /// A new Unix socket.
    fn socket(kind: usize) = SOCKET(abi::AF_UNIX, kind, 0);
    fn bind(socket: usize, address: &[u8]) = BIND(socket, input(address), address.len());
    fn connect(socket: usize, address: &[u8]) = CONNECT(socket, input(address), address.len());
    fn listen(socket: usize, backlog: usize) = LISTEN(socket, backlog);
    fn accept(socket: usize, flags: usize) = ACCEPT4(socket, 0, 0, flags);
    /// No address is longer than the buffer.
    fn socket_name(socket: usize, address: &mut [u8; 128], len: &mut u32) =
        GETSOCKNAME(socket, output(address), output(len));
    fn peer_name(socket: usize, address: &mut [u8; 128], len: &mut u32) =
        GETPEERNAME(socket, output(address), output(len));
    fn get_integer(socket: usize, option: usize, value: &mut u32) =
        GETSOCKOPT(socket, abi::SOL_SOCKET, option, output(value), output(&mut 4u32));
    fn send(socket: usize, bytes: &[u8], flags: usize) = SENDTO(socket, input(bytes), bytes.len(), flags);
    fn recv(socket: usize, buffer: &mut [u8], flags: usize) = RECVFROM(socket, output(buffer), buffer.len(), flags);
    fn shutdown(socket: usize, half: usize) = SHUTDOWN(socket, half);
    fn get_timeout(socket: usize, option: usize, timeout: &mut [i64; 2]) =
        GETSOCKOPT(socket, abi::SOL_SOCKET, option, output(timeout), output(&mut 16u32));
    fn set_timeout(socket: usize, option: usize, timeout: &[i64; 2]) =
        SETSOCKOPT(socket, abi::SOL_SOCKET, option, input(timeout), 16);

    fn poll_one(entry: &mut [u16; 4]) = POLL(output(entry), 1, 0);
    fn poll_forever(entry: &mut [u16; 4]) = POLL(output(entry), 1, usize::MAX);
    fn poll_now(entries: UserPtr, len: usize) = POLL(entries.0, len, 0);
    fn select_now(count: usize, sets: [UserPtr; 3]) =
        PSELECT6(count, sets[0].0, sets[1].0, sets[2].0, output(&mut [0i64; 2]), 0);
    fn epoll_create() = EPOLL_CREATE1(0);
    fn epoll_add(epoll: usize, descriptor: usize, event: &[u32; 3]) =
        EPOLL_CTL(epoll, EPOLL_CTL_ADD, descriptor, input(event));
    fn epoll_now(epoll: usize, events: UserPtr, len: usize) = EPOLL_WAIT(epoll, events.0, len, 0);
    fn epoll_take(epoll: usize, events: &mut [[u32; 3]]) = EPOLL_WAIT(epoll, output(events), events.len(), 0);

    fn set_signal_mask(mask: u64, previous: &mut u64) = RT_SIGPROCMASK(SIG_SETMASK, input(&mask), output(previous), 8);
    fn pending_signals(set: &mut u64) = RT_SIGPENDING(output(set), 8);
    fn signal_action(signal: usize, action: &mut Action) = RT_SIGACTION(signal, 0, output(action), 8);
    fn take_signal(set: u64, info: &mut SignalInfo) = RT_SIGTIMEDWAIT(input(&set), output(info), input(NO_TIME), 8);
    fn kill(process: usize, signal: usize) = KILL(process, signal);
    /// Sends a signal to the only kernel thread.
    fn raise(info: &SignalInfo) =
        RT_TGSIGQUEUEINFO(getpid() as usize, gettid() as usize, info[0] as usize, input(info));
    /// Fails with `EFAULT` or else with `EINVAL`, because the kernel reads the set before it looks at the command.
    fn read_as_mask(address: UserPtr) = RT_SIGPROCMASK(usize::MAX, address.0, 0, 8);

    fn wait4(process: usize, status: UserPtr, options: usize, usage: UserPtr) =
        WAIT4(process, status.0, options, usage.0);
    fn waitid(kind: usize, id: usize, info: &mut SignalInfo, options: usize, usage: UserPtr) =
        WAITID(kind, id, output(info), options, usage.0);
    fn pidfd_open(process: usize) = PIDFD_OPEN(process, 0);
    /// Forks. The new process is a child of this one's parent.
    fn fork_sibling() = CLONE(abi::CLONE_PARENT | abi::SIGCHLD);

    fn uname(system: &mut [u8; 6 * 65]) = UNAME(output(system));
    fn get_limit(resource: usize, limits: &mut [u64; 2]) = PRLIMIT64(0, resource, 0, output(limits));
    fn set_limit(resource: usize, limits: &[u64; 2]) = PRLIMIT64(0, resource, input(limits), 0);
    fn semop_now(id: usize, operations: UserPtr, len: usize) = SEMTIMEDOP(id, operations.0, len, input(NO_TIME));
    fn getpid() = GETPID();
    fn gettid() = GETTID();
    fn getpgid() = GETPGID(0);
    fn getuid() = GETUID();
    fn geteuid() = GETEUID();
    fn getgid() = GETGID();
    fn getegid() = GETEGID();
    fn getpriority() = GETPRIORITY(0, 0);
    fn sched_getparam(parameters: UserPtr) = SCHED_GETPARAM(0, parameters.0);
    fn sched_getscheduler() = SCHED_GETSCHEDULER(0);
}

/// An option at the level of the socket.
pub fn socket_option(socket: usize, option: usize) -> Result<usize, isize> {
    let mut value = 0;
    match get_integer(socket, option, &mut value) {
        0 => Ok(value as usize),
        error => Err(error),
    }
}

/// Whether the word at this address can be read.
pub fn is_readable(address: UserPtr) -> bool {
    read_as_mask(address) != abi::error::EFAULT
}

/// The bytes as a C string, up to the first zero.
pub fn text(bytes: impl Into<Vec<u8>>) -> CString {
    let mut bytes = bytes.into();
    bytes.truncate(bytes.iter().take_while(|byte| **byte != 0).count());
    CString::new(bytes).expect("no zero is left")
}

pub fn exit(code: usize) -> ! {
    loop {
        // SAFETY: the call takes no address.
        unsafe { call(nr::EXIT_GROUP, [code]) };
    }
}

pub fn execve(path: UserPtr, arguments: UserPtr, variables: &[CString]) -> isize {
    let variables: Vec<_> = variables.iter().map(|variable| input(&**variable)).chain([0]).collect();
    // SAFETY: the list ends with null, and its strings outlive the call.
    unsafe { call(nr::EXECVE, [path.0, arguments.0, input(&variables[..])]) }
}

/// Sends bytes, and a descriptor with them.
pub fn send_message(socket: usize, bytes: &[u8], descriptor: Option<usize>) -> isize {
    const SCM_RIGHTS: usize = 1;
    let (buffer, control) =
        ([input(bytes), bytes.len()], descriptor.map(|it| [20, SCM_RIGHTS << 32 | abi::SOL_SOCKET, it]));
    let (address, len) = control.as_ref().map_or((0, 0), |control| (input(control), size_of_val(control)));
    // SAFETY: the header names one buffer and at most one control message, which outlive the call.
    unsafe { call(nr::SENDMSG, [socket, input(&[0, 0, input(&buffer), 1, address, len, 0]), abi::MSG_NOSIGNAL]) }
}

/// Receives bytes, and the descriptor that came with them.
pub fn receive_message(socket: usize, bytes: &mut [u8]) -> (isize, Option<usize>) {
    let (buffer, mut control) = ([output(bytes), bytes.len()], [0usize; 3]);
    let mut message = [0, 0, input(&buffer), 1, output(&mut control), size_of_val(&control), 0];
    // SAFETY: the header names one buffer and the space for one control message, with their lengths.
    let result = unsafe { call(nr::RECVMSG, [socket, output(&mut message), 0]) };
    (result, (control[0] != 0).then_some(control[2] as u32 as usize))
}
