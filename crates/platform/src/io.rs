//! The state that the I/O hooks share with the runner of the client on this thread.

use std::cell::{Cell, RefCell};
use std::net::TcpStream;
use std::task::Waker;
use std::time::Duration;

/// What an idle runtime would block on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Idle {
    /// A socket.
    Forever,
    /// A socket, or a timer that is due after this time.
    For(Duration),
}

thread_local! {
    /// The loopback ports of the simulated servers.
    pub(crate) static PORTS: RefCell<Vec<u16>> = const { RefCell::new(Vec::new()) };
    pub(crate) static BACKLOG: RefCell<Vec<(u16, TcpStream)>> = const { RefCell::new(Vec::new()) };
    pub(crate) static IDLE: Cell<Option<Idle>> = const { Cell::new(None) };
    pub(crate) static IDLE_WAKER: RefCell<Option<Waker>> = const { RefCell::new(None) };
    pub(crate) static NONBLOCKING_POLLS: Cell<u32> = const { Cell::new(0) };
    /// The descriptors that clients have closed on this thread, less the files that they have opened.
    pub(crate) static NET_CLOSES: Cell<i32> = const { Cell::new(0) };
}

/// Routes this thread's connections to these loopback ports to [`accept`].
pub fn listen(ports: Vec<u16>) {
    PORTS.set(ports);
    BACKLOG.take();
    IDLE.set(None);
}

/// Takes the new connections: the port and the server's non-blocking end of each.
///
/// An end is half of a socket pair. It supports reading and writing, but has no address.
pub fn accept() -> Vec<(u16, TcpStream)> {
    BACKLOG.take()
}

/// Takes the number of times that the runtime has polled for I/O with a timeout of zero.
pub fn take_nonblocking_polls() -> u32 {
    NONBLOCKING_POLLS.take()
}

/// Returns whether the runtime has become idle since the last call. If not, `waker` is woken when it does.
pub fn poll_idle(waker: &Waker) -> Option<Idle> {
    let idle = IDLE.take();
    IDLE_WAKER.set(idle.is_none().then(|| waker.clone()));
    idle
}

/// Runs `code`, and returns whether the client on this thread closed more descriptors in it than it opened files.
pub fn closes_older_descriptor(code: impl FnOnce()) -> bool {
    let before = NET_CLOSES.get();
    code();
    NET_CLOSES.get().wrapping_sub(before) > 0
}

/// How many descriptors the process may have open.
#[allow(unsafe_code, reason = "std has no wrapper")]
pub fn max_descriptors() -> usize {
    #[cfg(unix)]
    {
        let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
        // SAFETY: the pointer is valid for writes.
        if unsafe { libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) } == 0 {
            return usize::try_from(limit.rlim_cur).unwrap_or(usize::MAX);
        }
    }
    256
}
