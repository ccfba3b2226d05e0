//! Computes something in a forked child, which cannot affect its parent.
#![allow(unsafe_code, reason = "the child is forked, and replaces descriptors that it does not own")]

use std::io::{PipeReader, PipeWriter, Read, Write};
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{ChildFailed, IS_CHILD};
use crate::allocator::arena;
use crate::panics;

/// The child hangs on any lock that another thread held at the fork, so another attempt may succeed.
const MAX_ATTEMPTS: usize = 8;
/// How often the parent looks at a silent child.
const TICK_MILLIS: libc::c_int = 50;
/// A child whose threads all sleep for so many ticks is deadlocked.
const MAX_IDLE_TICKS: u32 = 4;
/// The CPU time for one run of a client.
const MAX_SECONDS_PER_RUN: u8 = 20;

internal_static! {
    static HAS_DEADLINE: AtomicBool = AtomicBool::new(false);
}

/// Notes that this is a forked child, which may reset statics and must avoid the user's allocator.
///
/// # Safety
/// The process was just forked, and never returns to its parent's code.
pub unsafe fn become_child() {
    IS_CHILD.store(true, Ordering::Relaxed);
}

/// Runs `work` in a child process, and returns its result.
///
/// The value of `lock` is held from before the fork until the child has let go of the parent's connections.
pub fn in_child<G>(lock: impl Fn() -> G, work: impl Fn() -> Vec<u8>) -> Result<Vec<u8>, ChildFailed> {
    for _ in 0..MAX_ATTEMPTS {
        let (mut reader, writer) = std::io::pipe().map_err(|_| ChildFailed)?;
        let (locks, allocator) = (lock(), arena::lock_for_fork());
        // SAFETY: the parent is unaffected. The child is not limited to async-signal-safe calls, so it may hang or
        // crash. Both are detected, and neither gives a result.
        let child = unsafe { libc::fork() };
        drop(allocator);
        if child == 0 {
            // SAFETY: this is the child.
            unsafe { become_child() };
            drop(locks);
            let is_reported = panics::catch(|| serve(writer, &work)).is_ok_and(|result| result.is_ok());
            // SAFETY: `_exit` has no preconditions. It skips the exit handlers, which belong to the parent.
            unsafe { libc::_exit((!is_reported).into()) };
        }
        drop(writer);
        let child = Child(Some(child).filter(|id| *id > 0).ok_or(ChildFailed)?);
        let is_detached = child.read(&mut reader, 1).is_some();
        drop(locks);
        let len = is_detached.then(|| child.read(&mut reader, size_of::<usize>())).flatten();
        let len = len.and_then(|bytes| bytes.try_into().ok()).map(usize::from_ne_bytes);
        if let Some(result) = len.and_then(|len| child.read(&mut reader, len)) {
            return Ok(result);
        }
    }
    Err(ChildFailed)
}

fn serve(mut writer: PipeWriter, work: &dyn Fn() -> Vec<u8>) -> std::io::Result<()> {
    HAS_DEADLINE.store(true, Ordering::Relaxed);
    extend_deadline();
    // SAFETY: the call takes no pointer.
    unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) };
    detach(writer.as_raw_fd())?;
    writer.write_all(&[1])?;
    let result = work();
    writer.write_all(&result.len().to_ne_bytes())?;
    writer.write_all(&result)
}

/// Whether this is the child of [`in_child`], as opposed to the parent or the process of a client.
pub(crate) fn is_disposable() -> bool {
    HAS_DEADLINE.load(Ordering::Relaxed)
}

/// Gives the child of [`in_child`] the CPU time for another run. `SIGPROF` ends it after that.
pub(crate) fn extend_deadline() {
    if !is_disposable() {
        return;
    }
    let time = |seconds: u8| libc::timeval { tv_sec: seconds.into(), tv_usec: 0 };
    let timer = libc::itimerval { it_interval: time(0), it_value: time(MAX_SECONDS_PER_RUN) };
    // SAFETY: the timer is initialised, and the previous one is not asked for.
    unsafe { libc::syscall(libc::SYS_setitimer, libc::ITIMER_PROF, &raw const timer, 0usize) };
}

/// Replaces each inherited socket, pipe and epoll instance with a socket that is never readable.
///
/// They cannot just be closed: tokio keeps a socket pair for signals in a static, and needs it to start a runtime.
fn detach(own: RawFd) -> std::io::Result<()> {
    let is_file = |entry: &std::fs::DirEntry| entry.path().read_link().map_or(true, |target| target.is_absolute());
    let entries = std::fs::read_dir("/proc/self/fd")?.flatten().filter(|entry| !is_file(entry));
    let numbers: Vec<RawFd> = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect();
    let (near, far) = UnixStream::pair()?;
    near.set_nonblocking(true)?;
    for number in numbers.into_iter().filter(|number| *number > libc::STDERR_FILENO && *number != own) {
        // SAFETY: the number stays open, so its owner in the parent's memory may still use or close it.
        unsafe { libc::dup3(near.as_raw_fd(), number, libc::O_CLOEXEC) };
    }
    std::mem::forget((near, far));
    Ok(())
}

/// A child that is killed when dropped.
struct Child(libc::pid_t);

impl Child {
    /// Reads so many bytes, unless the child ends or deadlocks first.
    fn read(&self, reader: &mut PipeReader, len: usize) -> Option<Vec<u8>> {
        let (mut bytes, mut filled) = (vec![0; len], 0);
        let (mut idle_ticks, mut last) = (0, None);
        while filled < len && idle_ticks < MAX_IDLE_TICKS {
            let mut entry = libc::pollfd { fd: reader.as_raw_fd(), events: libc::POLLIN, revents: 0 };
            // SAFETY: there is one entry.
            if unsafe { libc::poll(&raw mut entry, 1, TICK_MILLIS) } > 0 {
                filled += reader.read(&mut bytes[filled..]).ok().filter(|read| *read > 0)?;
                continue;
            }
            let now = self.at_rest();
            idle_ticks = if now.is_some() && now == last { idle_ticks + 1 } else { 0 };
            last = now;
        }
        (filled == len).then_some(bytes)
    }

    /// The state of each thread with its counts of context switches; `None` unless all sleep or have ended.
    fn at_rest(&self) -> Option<Vec<String>> {
        let state = |thread: std::fs::DirEntry| {
            let status = std::fs::read_to_string(thread.path().join("status")).ok()?;
            let rests = ["State:\tS", "State:\tZ"].iter().any(|state| status.contains(state));
            rests.then(|| status.lines().filter(|line| line.contains("ctxt_switches")).collect())
        };
        std::fs::read_dir(format!("/proc/{}/task", self.0)).ok()?.flatten().map(state).collect()
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        // SAFETY: the id is that of a child which has not been reaped, and no status is asked for.
        unsafe {
            libc::kill(self.0, libc::SIGKILL);
            libc::waitpid(self.0, std::ptr::null_mut(), 0);
        }
    }
}
