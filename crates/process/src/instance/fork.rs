//! Forks the checker, so that a Rust closure runs in a process of its own under the library.
#![allow(unsafe_code, reason = "the child is forked and loads a library")]

use std::ffi::CString;
use std::io::{self, PipeWriter, Read};
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::os::unix::net::UnixStream;

use overtake_host::forked::{self, System};
use overtake_host::registry;
use overtake_platform::Refusal;
use overtake_platform::allocator::fixed_heap;
use overtake_platform::fork::{become_child, trim_heap};
use overtake_platform::statics::ledger;
use overtake_sim::program::machine::{Addresses, Code};
use overtake_sim::runner::Allowance;
use rustix::io::fcntl_dupfd_cloexec;
use rustix::process::Pid;

use super::child::Child;
use super::start::Launch;
use super::{inherited_locks, refusals};
use crate::Closure;
use crate::bounds::{MAX_FORKS, MAX_SECONDS_FOR_LOCKS};
use crate::wire::IS_NEWEST_FIRST;

/// Unoptimised libraries need a deep stack.
const STACK_SIZE: usize = 16 << 20;
/// The library reserves descriptors just above this.
const MAX_STAND_IN: RawFd = 760;

fn write(stream: RawFd, mut bytes: &[u8]) {
    // SAFETY: the child's standard streams stay open.
    let stream = unsafe { BorrowedFd::borrow_raw(stream) };
    while let Ok(written @ 1..) = rustix::io::write(stream, bytes) {
        bytes = &bytes[written..];
    }
}

fn print(bytes: &[u8]) {
    write(libc::STDOUT_FILENO, bytes);
}

/// A log is not what the client tells its caller, so it stays out of standard output.
fn log(line: String) {
    write(libc::STDERR_FILENO, format!("\n{line}\n").as_bytes());
}

fn is_reordered() -> bool {
    // SAFETY: the call has no arguments. The library handles it, and the kernel would reject its number.
    unsafe { libc::syscall(IS_NEWEST_FIRST as libc::c_long) == 1 }
}

fn exit_with(code: libc::c_int) -> ! {
    // SAFETY: `_exit` has no preconditions.
    unsafe { libc::_exit(code) }
}

fn servers(launch: &Launch) -> Addresses {
    let addresses = registry::entries().filter_map(|entry| {
        let (_, list) = launch.addresses.iter().find(|(name, _)| *name == entry.endpoint().variable)?;
        Some((entry.kind, list.split(',').map(String::from).collect()))
    });
    Addresses(addresses.collect())
}

/// All that the child reads. It borrows nothing, because in the child glibc reuses or unmaps the other threads' stacks.
struct Job {
    closure: Closure,
    launch: Launch,
    library: CString,
    streams: [OwnedFd; 3],
}

/// `streams` become the child's standard input, output and error.
pub fn spawn(closure: &Closure, launch: &Launch, library: &str, streams: [OwnedFd; 3]) -> Result<Child, Refusal> {
    let failed = |error: io::Error| refusals::system("start a client", &error);
    let library = CString::new(library).map_err(|error| failed(error.into()))?;
    let job = Job { closure: closure.clone(), launch: launch.clone(), library, streams };
    let allowance = Allowance::current();
    trim_heap();
    let attempts = move || {
        for _ in 0..MAX_FORKS.get() {
            if let Some(child) = fork(&job).map_err(failed)? {
                return Ok(child);
            }
            if allowance.is_over() {
                return Err(Allowance::refusal());
            }
        }
        Err(refusals::fork_hangs())
    };
    // A new thread has fresh thread-locals, and the hooks for clients in this process ignore it.
    let thread = std::thread::Builder::new().stack_size(STACK_SIZE).spawn(attempts).map_err(failed)?;
    thread.join().expect("it does not panic")
}

/// Returns `None` if the child has inherited a held lock.
fn fork(job: &Job) -> io::Result<Option<Child>> {
    if job.launch.reports_origins {
        overtake_platform::origins::prepare_fork();
    }
    let servers = servers(&job.launch);
    let ((mut detached, writer), locks) = (io::pipe()?, ledger::lock_for_fork());
    // SAFETY: the parent is unaffected. POSIX allows the child only async-signal-safe calls, and this one relies on
    // glibc instead, which resets the locks of `malloc` and the loader. No hosted client runs during the fork. Data
    // that another thread was changing stays behind that thread's lock, so the child blocks instead of reading it.
    // The parent waits without a limit only for `isolate`, which takes no lock. An alarm ends a hang before that, and
    // `Patience` reports one between that and the greeting.
    let id = unsafe { libc::fork() };
    if id == 0 {
        // SAFETY: this is the child, and it exits when the closure ends.
        unsafe { become_child() };
        drop(locks);
        run_child(job, servers, &writer);
    }
    let child = Pid::from_raw(id.max(0)).map(Child::adopt).ok_or_else(io::Error::last_os_error)?;
    drop(writer);
    // Dropping a child kills it.
    let child = Some(child).filter(|child| !inherited_locks::is_blocked(child.id(), &mut detached));
    // The child keeps the connections of hosted clients open until it closes this pipe with them.
    detached.read_to_end(&mut Vec::new()).map(|_| child)
}

fn run_child(Job { closure, launch, library, streams }: &Job, servers: Addresses, parent: &PipeWriter) -> ! {
    // SAFETY: the call takes no pointer.
    let set_alarm = |seconds| unsafe { libc::alarm(seconds) };
    set_alarm(MAX_SECONDS_FOR_LOCKS.get());
    if inherited_locks::take_each(parent, launch.reports_origins).is_err() {
        exit_with(127);
    }
    set_alarm(0);
    let sockets = isolate(streams);
    ledger::reset_all();
    attach(library, &sockets);
    if launch.reports_origins {
        overtake_platform::origins::report_to(crate::wire::ORIGIN_DESCRIPTOR as i32);
    }
    // What `isolate` allocates depends on the parent's descriptors.
    fixed_heap::start(launch.seed);
    let closure = closure.code.clone();
    let code: Code = Box::new(move |ctx| closure(ctx));
    forked::run(code, servers, System { print, log, is_reordered, exit: || exit_with(0) })
}

/// Leaves the child with only these descriptors. Returns the numbers of the sockets that need a stand-in.
fn isolate(streams: &[OwnedFd; 3]) -> Vec<RawFd> {
    let sockets = (3..MAX_STAND_IN).filter(|number| is_nonblocking_socket(*number)).collect();
    // SAFETY: the child exits without returning to the parent's code, so the owners of the closed descriptors are never
    // dropped.
    let is_isolated = unsafe {
        streams.iter().zip(0..).all(|(stream, number)| libc::dup2(stream.as_raw_fd(), number) == number)
            && libc::syscall(libc::SYS_close_range, 3, u32::MAX, 0) == 0
            && libc::setpgid(0, 0) == 0
    };
    if is_isolated { sockets } else { exit_with(127) }
}

/// Loads the library, whose constructor takes control.
fn attach(library: &CString, sockets: &[RawFd]) {
    // SAFETY: the strings are terminated, and the child has no other thread that could read the environment.
    let is_attached = unsafe {
        libc::setenv(c"LD_PRELOAD".as_ptr(), library.as_ptr(), 1) == 0
            && !libc::dlopen(library.as_ptr(), libc::RTLD_NOW).is_null()
    };
    if !is_attached || stand_in_for(sockets).is_err() {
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
