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

/// The lowest free file descriptor. It rises while a client keeps a file open.
#[cfg(unix)]
pub fn next_descriptor() -> i32 {
    use std::os::fd::{AsRawFd, BorrowedFd};
    use std::sync::{Mutex, PoisonError};

    internal_static! {
        /// A concurrent caller would occupy a descriptor for a moment.
        static PROBING: Mutex<()> = Mutex::new(());
    }
    let _probing = (!crate::allocator::is_forked()).then(|| PROBING.lock().unwrap_or_else(PoisonError::into_inner));
    let stderr = std::io::stderr();
    let any: BorrowedFd<'_> = std::os::fd::AsFd::as_fd(&stderr);
    any.try_clone_to_owned().map_or(0, |copy| copy.as_raw_fd())
}

/// Open files are not detected on this platform.
#[cfg(not(unix))]
pub fn next_descriptor() -> i32 {
    0
}
