//! Forks the checker, so that a Rust closure runs in a process of its own under the library.
#![allow(unsafe_code, reason = "the child is forked and loads a library")]

use std::ffi::CString;
use std::io::{self, Read};
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::os::unix::net::UnixStream;

use overtake_host::forked::{self, System};
use overtake_platform::allocator::fixed_heap;
use overtake_platform::fork::become_child;
use overtake_platform::statics::ledger;
use overtake_sim::program::machine::{Code, RealServers};
use rustix::io::fcntl_dupfd_cloexec;
use rustix::process::Pid;

use super::child::Child;
use super::start::Launch;
use crate::Closure;
use crate::wire::IS_NEWEST_FIRST;

/// Unoptimised libraries need a deep stack.
const STACK_SIZE: usize = 16 << 20;
/// The library reserves descriptors just above this.
const MAX_STAND_IN: RawFd = 760;

fn print(mut bytes: &[u8]) {
    // SAFETY: the child's standard output stays open.
    let stdout = unsafe { BorrowedFd::borrow_raw(libc::STDOUT_FILENO) };
    while let Ok(written @ 1..) = rustix::io::write(stdout, bytes) {
        bytes = &bytes[written..];
    }
}

fn log(line: String) {
    print(format!("\n{line}\n").as_bytes());
}

fn is_reordered() -> bool {
    // SAFETY: the call has no arguments. The library handles it, and the kernel would reject its number.
    unsafe { libc::syscall(IS_NEWEST_FIRST as libc::c_long) == 1 }
}

fn exit_with(code: libc::c_int) -> ! {
    // SAFETY: `_exit` has no preconditions.
    unsafe { libc::_exit(code) }
}

fn servers(launch: &Launch) -> RealServers {
    let one = |wanted| launch.addresses.iter().find(|(name, _)| *name == wanted).map(|(_, value)| value.clone());
    let all = |wanted| one(wanted).iter().flat_map(|list| list.split(',')).map(String::from).collect();
    RealServers {
        redis: all("REDIS_URLS"),
        zookeeper: one("ZOOKEEPER"),
        mongodb: one("MONGODB_URI"),
        memcached: all("MEMCACHED"),
    }
}

/// `streams` become the child's standard input, output and error.
pub fn spawn(closure: &Closure, launch: &Launch, library: &str, streams: [OwnedFd; 3]) -> io::Result<Child> {
    let (library, servers) = (CString::new(library)?, servers(launch));
    let fork = || {
        let ((mut detached, writer), locks) = (io::pipe()?, ledger::lock_for_fork());
        // SAFETY: the parent is unaffected. The child has only this thread, so it blocks on a lock that another one
        // holds now. The C library resets its own locks, and such a hang differs from the replay that verifies it.
        match unsafe { libc::fork() } {
            0 => {
                // SAFETY: this is the child, and it exits when the closure ends.
                unsafe { become_child() };
                drop(locks);
                ledger::reset_all();
                attach(&library, &streams);
                // What `attach` allocates depends on the parent's descriptors.
                fixed_heap::start(launch.seed);
                let code: Code = Box::new({
                    let closure = closure.0.clone();
                    move |ctx| closure(ctx)
                });
                forked::run(code, servers, System { print, log, is_reordered, exit: || exit_with(0) })
            }
            id => {
                let child = Pid::from_raw(id.max(0)).map(Child::adopt).ok_or_else(io::Error::last_os_error)?;
                // The child keeps the connections of hosted clients open until it closes this pipe with them.
                drop(writer);
                detached.read_to_end(&mut Vec::new()).map(|_| child)
            }
        }
    };
    // A new thread has fresh thread-locals, and the hooks for clients in this process ignore it.
    std::thread::scope(|scope| {
        std::thread::Builder::new().stack_size(STACK_SIZE).spawn_scoped(scope, fork)?.join().expect("it does not panic")
    })
}

/// Leaves the child with only these descriptors, and loads the library, whose constructor takes control.
fn attach(library: &CString, streams: &[OwnedFd; 3]) {
    let sockets: Vec<_> = (3..MAX_STAND_IN).filter(|number| is_nonblocking_socket(*number)).collect();
    // SAFETY: the strings are terminated, and no other thread reads the environment. The child exits without returning
    // to the parent's code, so the owners of the closed descriptors are never dropped.
    let is_attached = unsafe {
        streams.iter().zip(0..).all(|(stream, number)| libc::dup2(stream.as_raw_fd(), number) == number)
            && libc::syscall(libc::SYS_close_range, 3, u32::MAX, 0) == 0
            && libc::setpgid(0, 0) == 0
            && libc::setenv(c"LD_PRELOAD".as_ptr(), library.as_ptr(), 1) == 0
            && !libc::dlopen(library.as_ptr(), libc::RTLD_NOW).is_null()
    };
    if !is_attached || stand_in_for(&sockets).is_err() {
        exit_with(127);
    }
}

fn is_nonblocking_socket(number: RawFd) -> bool {
    let (mut kind, mut len) = (0, size_of::<libc::c_int>() as libc::socklen_t);
    // SAFETY: the buffer has the given length, and the calls fail for a number that is not open.
    unsafe {
        libc::getsockopt(number, libc::SOL_SOCKET, libc::SO_DOMAIN, (&raw mut kind).cast(), &raw mut len) == 0
            && kind == libc::AF_UNIX
            && libc::fcntl(number, libc::F_GETFL) & libc::O_NONBLOCK != 0
    }
}

/// Lets these numbers refer to a socket that is never readable.
///
/// tokio keeps a socket pair for signals in a static, and cannot start a runtime if that is closed.
fn stand_in_for(numbers: &[RawFd]) -> io::Result<()> {
    let (near, far) = UnixStream::pair()?;
    near.set_nonblocking(true)?;
    let ends = (fcntl_dupfd_cloexec(&near, MAX_STAND_IN)?, fcntl_dupfd_cloexec(&far, MAX_STAND_IN)?);
    drop((near, far));
    for number in numbers {
        // SAFETY: the number is closed, and its owner in the parent's memory gets a socket back.
        unsafe { libc::dup2(ends.0.as_raw_fd(), *number) };
    }
    std::mem::forget(ends);
    Ok(())
}
