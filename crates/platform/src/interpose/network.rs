//! Keeps clients off the real network. A connection to a simulated server becomes one end of a socket pair.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;

use libc::{c_int, sockaddr, socklen_t};

use super::{hang_up, refuse};
use crate::allocator::arena;
use crate::environment::is_hosted_thread;
use crate::io::{BACKLOG, PORTS};
use crate::origins;
use crate::refusal::{Cause, Refusal};

pub const HOOKS: &[*const ()] = &[
    connect as _,
    #[cfg(host_hooks)]
    (sendto as _),
    #[cfg(host_hooks)]
    (setsockopt as _),
    #[cfg(host_hooks)]
    (send as _),
    #[cfg(host_hooks)]
    (sendmsg as _),
    #[cfg(host_hooks)]
    (write as _),
    #[cfg(host_hooks)]
    (writev as _),
];

const FOR_SERVER: &str = "connect to a server of the scenario at its address, such as `host.redis_url()` or \
    `host.zookeeper_address()`; turn off any other service, such as metrics, or replace it with a stub";
const FOR_UNIX_SOCKET: &str =
    "reach a server of the scenario over TCP, as with `host.redis_url()`, and replace any other service with a stub";
const FOR_OTHER_SERVICE: &str = "turn off what uses the socket, or replace it with a stub";

enum Peer {
    Ip(SocketAddr),
    Unix(String),
    Other,
}

impl Peer {
    /// # Safety
    /// `address` points to `len` initialised bytes.
    unsafe fn read(address: *const sockaddr, len: socklen_t) -> Self {
        let len = len as usize;
        if address.is_null() || len < size_of::<libc::sa_family_t>() {
            return Self::Other;
        }
        // SAFETY: every address starts with its family, and each arm checks that the rest is within `len`.
        unsafe {
            match c_int::from(address.cast::<libc::sa_family_t>().read_unaligned()) {
                libc::AF_INET if len >= size_of::<libc::sockaddr_in>() => {
                    let to = address.cast::<libc::sockaddr_in>().read_unaligned();
                    Self::Ip((Ipv4Addr::from(u32::from_be(to.sin_addr.s_addr)), u16::from_be(to.sin_port)).into())
                }
                libc::AF_INET6 if len >= size_of::<libc::sockaddr_in6>() => {
                    let to = address.cast::<libc::sockaddr_in6>().read_unaligned();
                    Self::Ip((Ipv6Addr::from(to.sin6_addr.s6_addr), u16::from_be(to.sin6_port)).into())
                }
                libc::AF_UNIX => {
                    let path = &std::slice::from_raw_parts(address.cast::<u8>(), len)[size_of::<libc::sa_family_t>()..];
                    Self::Unix(String::from_utf8_lossy(path).trim_matches('\0').into())
                }
                _ => Self::Other,
            }
        }
    }

    fn refuse(&self) -> c_int {
        let (peer, help) = match self {
            Self::Ip(address) => (address.to_string(), FOR_SERVER),
            Self::Unix(path) => (format!("the Unix socket {path}"), FOR_UNIX_SOCKET),
            Self::Other => ("a socket that is neither IP nor Unix".into(), FOR_OTHER_SERVICE),
        };
        let refusal = Refusal::new(
            Cause::Unsupported,
            "connection outside the simulation",
            format!("the client tried to reach {peer}, which is not a simulated server; nothing was sent"),
            help,
        );
        refuse(&refusal, libc::ECONNREFUSED)
    }
}

/// The destructors of a hosted client's thread-locals run after the run has ended, and are confined too.
fn is_confined() -> bool {
    arena::is_client() || is_hosted_thread()
}

/// Replaces `socket` with one end of a socket pair, and returns the other end.
fn replace_with_pair(socket: c_int) -> std::io::Result<TcpStream> {
    let (client, server) = UnixStream::pair()?;
    server.set_nonblocking(true)?;
    // SAFETY: the calls take no pointers. `socket` stays open and owned by the caller.
    let replaced = unsafe {
        libc::fcntl(client.as_raw_fd(), libc::F_SETFL, libc::fcntl(socket, libc::F_GETFL));
        libc::dup3(client.as_raw_fd(), socket, libc::O_CLOEXEC)
    };
    if replaced == socket { Ok(OwnedFd::from(server).into()) } else { Err(std::io::Error::last_os_error()) }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn connect(socket: c_int, address: *const sockaddr, len: socklen_t) -> c_int {
    if !is_confined() {
        // SAFETY: the system call gets the caller's arguments.
        return unsafe { libc::syscall(libc::SYS_connect, socket, address, len) } as c_int;
    }
    let is_simulated = |port| arena::is_hosted() && PORTS.with_borrow(|ports| ports.contains(&port));
    // SAFETY: the caller passes an address of that length.
    let port = match unsafe { Peer::read(address, len) } {
        Peer::Ip(to) if to.ip().is_loopback() && is_simulated(to.port()) => to.port(),
        peer => return peer.refuse(),
    };
    match replace_with_pair(socket) {
        Ok(server) => {
            hang_up::note_connection(socket, server.as_raw_fd());
            origins::note_connection(socket);
            BACKLOG.with_borrow_mut(|backlog| backlog.push((port, server)));
            0
        }
        Err(error) => {
            let evidence = format!("a simulated connection could not be opened: {error}");
            refuse(&Refusal::limit(evidence, "raise the limit on open files (`ulimit -n`)"), libc::ECONNREFUSED)
        }
    }
}

#[cfg(host_hooks)]
#[unsafe(no_mangle)]
unsafe extern "C" fn sendto(
    socket: c_int,
    bytes: *const libc::c_void,
    count: libc::size_t,
    flags: c_int,
    address: *const sockaddr,
    len: socklen_t,
) -> libc::ssize_t {
    if is_confined() && !address.is_null() {
        // SAFETY: the caller passes an address of that length.
        return unsafe { Peer::read(address, len) }.refuse() as libc::ssize_t;
    }
    if let Some(peer) = forbidden_peer(socket) {
        return peer.refuse() as libc::ssize_t;
    }
    // SAFETY: the system call gets the caller's arguments.
    with_origin(socket, || unsafe { libc::syscall(libc::SYS_sendto, socket, bytes, count, flags, address, len) })
}

/// Makes a system call that writes to the descriptor, and reports its [origin](origins) if that is wanted.
#[cfg(host_hooks)]
fn with_origin(descriptor: c_int, write: impl FnOnce() -> libc::c_long) -> libc::ssize_t {
    if let Some(reports) = origins::descriptor().filter(|_| descriptor > libc::STDERR_FILENO) {
        // Even an unknown origin ends the one before.
        let origin = Some(origins::current()).filter(|it| !it.is_empty()).unwrap_or_else(|| "?".into());
        // SAFETY: the buffer has that length.
        unsafe { libc::syscall(libc::SYS_write, reports, origin.as_ptr(), origin.len()) };
    }
    let written = write() as libc::ssize_t;
    if written > 0 && arena::is_hosted() {
        origins::note_write(descriptor, written as usize);
    }
    written
}

/// The server behind a connection that was opened outside the run, such as one in a global pool. A socket pair has
/// no address, and the standard streams may be sockets to a log service.
#[cfg(host_hooks)]
fn forbidden_peer(socket: c_int) -> Option<Peer> {
    if !is_confined() || socket <= libc::STDERR_FILENO {
        return None;
    }
    let mut address = [0u8; size_of::<libc::sockaddr_storage>()];
    let mut len = address.len() as socklen_t;
    // SAFETY: the buffer is initialised and large enough for any address, so `len` stays within it.
    let peer = unsafe {
        let is_connected = libc::getpeername(socket, address.as_mut_ptr().cast(), &raw mut len) == 0;
        is_connected.then(|| Peer::read(address.as_ptr().cast(), len))
    };
    peer.filter(|peer| !matches!(peer, Peer::Unix(path) if path.is_empty()))
}

#[cfg(host_hooks)]
#[unsafe(no_mangle)]
unsafe extern "C" fn send(socket: c_int, bytes: *const libc::c_void, count: usize, flags: c_int) -> libc::ssize_t {
    // SAFETY: the caller's contract is passed on.
    unsafe { sendto(socket, bytes, count, flags, std::ptr::null(), 0) }
}

#[cfg(host_hooks)]
#[unsafe(no_mangle)]
unsafe extern "C" fn sendmsg(socket: c_int, message: *const libc::msghdr, flags: c_int) -> libc::ssize_t {
    // SAFETY: the caller passes a valid header, whose address is null or has the stated length.
    let addressee = unsafe {
        let header = message.as_ref().filter(|header| is_confined() && !header.msg_name.is_null());
        header.map(|header| Peer::read(header.msg_name.cast(), header.msg_namelen))
    };
    match addressee.or_else(|| forbidden_peer(socket)) {
        Some(peer) => peer.refuse() as libc::ssize_t,
        // SAFETY: the system call gets the caller's arguments.
        None => with_origin(socket, || unsafe { libc::syscall(libc::SYS_sendmsg, socket, message, flags) }),
    }
}

#[cfg(host_hooks)]
#[unsafe(no_mangle)]
unsafe extern "C" fn write(file: c_int, bytes: *const libc::c_void, count: usize) -> libc::ssize_t {
    match forbidden_peer(file) {
        Some(peer) => peer.refuse() as libc::ssize_t,
        // SAFETY: the system call gets the caller's arguments.
        None => with_origin(file, || unsafe { libc::syscall(libc::SYS_write, file, bytes, count) }),
    }
}

#[cfg(host_hooks)]
#[unsafe(no_mangle)]
unsafe extern "C" fn writev(file: c_int, buffers: *const libc::iovec, count: c_int) -> libc::ssize_t {
    match forbidden_peer(file) {
        Some(peer) => peer.refuse() as libc::ssize_t,
        // SAFETY: the system call gets the caller's arguments.
        None => with_origin(file, || unsafe { libc::syscall(libc::SYS_writev, file, buffers, count) }),
    }
}

/// TCP options succeed without effect on a socket pair.
#[cfg(host_hooks)]
#[unsafe(no_mangle)]
unsafe extern "C" fn setsockopt(
    socket: c_int,
    level: c_int,
    name: c_int,
    value: *const libc::c_void,
    len: socklen_t,
) -> c_int {
    if arena::is_hosted() && level == libc::IPPROTO_TCP {
        return 0;
    }
    // SAFETY: the system call gets the caller's arguments.
    unsafe { libc::syscall(libc::SYS_setsockopt, socket, level, name, value, len) as c_int }
}
