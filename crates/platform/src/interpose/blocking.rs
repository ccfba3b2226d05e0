//! Calls that would block a hosted client: sleeping, waiting for I/O, and reading from a blocking socket.

use std::ptr::null;
use std::time::Duration;

use libc::{c_int, timespec};

use crate::allocator::arena::is_hosted;
use crate::environment::{advance_clock, end_spinning};
use crate::io::{IDLE, IDLE_WAKER, Idle, NONBLOCKING_POLLS};
use crate::refusal::{Cause, Refusal};
use crate::seeds::tokio_tasks;

pub const HOOKS: &[*const ()] = &[epoll_wait as _, clock_nanosleep as _, nanosleep as _, recv as _];

/// Returns at once, and tells the runner how long the runtime would have waited.
#[unsafe(no_mangle)]
unsafe extern "C" fn epoll_wait(
    epoll: c_int,
    events: *mut libc::epoll_event,
    capacity: c_int,
    timeout: c_int,
) -> c_int {
    let wait = if is_hosted() { 0 } else { timeout };
    // SAFETY: the system call gets the caller's arguments and no signal mask.
    let ready =
        unsafe { libc::syscall(libc::SYS_epoll_pwait, epoll, events, capacity, wait, null::<u8>(), 8) } as c_int;
    if is_hosted() {
        end_spinning();
    }
    tokio_tasks::reorder();
    if is_hosted() && timeout == 0 {
        NONBLOCKING_POLLS.set(NONBLOCKING_POLLS.get() + 1);
    } else if is_hosted() && ready == 0 {
        IDLE.set(Some(u64::try_from(timeout).map_or(Idle::Forever, |millis| Idle::For(Duration::from_millis(millis)))));
        if let Some(waker) = IDLE_WAKER.take() {
            waker.wake();
        }
    }
    ready
}

/// Advances the virtual clock instead of sleeping.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_nanosleep(
    clock: libc::clockid_t,
    flags: c_int,
    time: *const timespec,
    remaining: *mut timespec,
) -> c_int {
    if is_hosted() {
        let duration = |time: timespec| Duration::new(time.tv_sec.max(0) as u64, time.tv_nsec as u32);
        let start = (flags & libc::TIMER_ABSTIME != 0).then(|| duration(super::clock::now(clock)));
        // SAFETY: the caller passes a valid time.
        advance_clock(duration(unsafe { *time }).saturating_sub(start.unwrap_or_default()));
        return 0;
    }
    // SAFETY: the system call gets the caller's arguments.
    match unsafe { libc::syscall(libc::SYS_clock_nanosleep, clock, flags, time, remaining) } {
        0 => 0,
        _ => std::io::Error::last_os_error().raw_os_error().unwrap_or(libc::EINVAL),
    }
}

/// Older versions of std sleep with this function.
#[unsafe(no_mangle)]
unsafe extern "C" fn nanosleep(time: *const timespec, remaining: *mut timespec) -> c_int {
    // SAFETY: the caller's contract is passed on.
    match unsafe { clock_nanosleep(libc::CLOCK_MONOTONIC, 0, time, remaining) } {
        0 => 0,
        errno => super::fail(errno),
    }
}

/// The simulated server runs on the client's thread, so a blocking read would never return.
#[unsafe(no_mangle)]
unsafe extern "C" fn recv(socket: c_int, buffer: *mut libc::c_void, len: libc::size_t, flags: c_int) -> libc::ssize_t {
    let flags = if is_hosted() { flags | libc::MSG_DONTWAIT } else { flags };
    // SAFETY: the system call gets the caller's arguments and no address.
    let read = unsafe { libc::syscall(libc::SYS_recvfrom, socket, buffer, len, flags, null::<u8>(), null::<u8>()) };
    // SAFETY: `F_GETFL` takes no pointer.
    if is_hosted() && read < 0 && unsafe { libc::fcntl(socket, libc::F_GETFL) } & libc::O_NONBLOCK == 0 {
        let evidence = "the client made a call that blocks its thread until a server replies, and cannot get a \
                        process of its own here";
        let help = "use the library's asynchronous client";
        Refusal::new(Cause::NeedsProcess, "blocking call", evidence, help).record();
    }
    read as libc::ssize_t
}

/// Whether a hosted client's `epoll_wait` reaches the hook.
pub fn probe() -> bool {
    let mut event = libc::epoll_event { events: 0, u64: 0 };
    // SAFETY: there is room for one event. The invalid descriptor only makes the call fail.
    unsafe { libc::epoll_wait(-1, &raw mut event, 1, 0) };
    NONBLOCKING_POLLS.take() == 1
}
