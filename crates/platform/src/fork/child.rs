//! Computes something in a forked child, which cannot affect its parent.
#![allow(unsafe_code, reason = "the child is forked, and replaces descriptors that it does not own")]

use std::cell::Cell;
use std::io::{PipeWriter, Write};
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{ChildFailed, IS_CHILD, read_unless_deadlocked};
use crate::allocator::arena;
use crate::bounds::{MAX_CPU_TIME, MAX_FORK_ATTEMPTS};
use crate::panics;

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

/// Occasionally returns free memory to the kernel. A fork costs time for each resident page, and glibc keeps those of
/// earlier checks.
pub fn trim_heap() {
    const FORKS_PER_TRIM: u32 = 256;
    thread_local!(static FORKS: Cell<u32> = const { Cell::new(0) });
    if FORKS.replace((FORKS.get() + 1) % FORKS_PER_TRIM) == 0 {
        #[cfg(glibc)]
        // SAFETY: the call takes no pointer, and releases only free memory.
        unsafe {
            libc::malloc_trim(0)
        };
    }
}

/// Runs `work` in a child process, and returns its result.
///
/// The value of `lock` is held from before the fork until the child has let go of the parent's connections.
pub fn in_child<G>(lock: impl Fn() -> G, work: impl Fn() -> Vec<u8>) -> Result<Vec<u8>, ChildFailed> {
    trim_heap();
    for _ in 0..MAX_FORK_ATTEMPTS.get() {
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
        let mut read = |len| read_unless_deadlocked(child.0, &mut reader, len).ok();
        let is_detached = read(1).is_some();
        drop(locks);
        let len = is_detached.then(|| read(size_of::<usize>())).flatten();
        let len = len.and_then(|bytes| bytes.try_into().ok()).map(usize::from_ne_bytes);
        if let Some(result) = len.and_then(read) {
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
    let time = |seconds: u64| libc::timeval { tv_sec: seconds as _, tv_usec: 0 };
    let timer = libc::itimerval { it_interval: time(0), it_value: time(MAX_CPU_TIME.get().as_secs()) };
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

impl Drop for Child {
    fn drop(&mut self) {
        // SAFETY: the id is that of a child which has not been reaped, and no status is asked for.
        unsafe {
            libc::kill(self.0, libc::SIGKILL);
            libc::waitpid(self.0, std::ptr::null_mut(), 0);
        }
    }
}
