//! The client's network. An IP socket is one end of a socket pair, and the library relays the other end to the checker.
//!
//! No socket of the client is ever connected to anything outside its own processes.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use crate::abi::error::{EAFNOSUPPORT, EAGAIN, EISCONN, ENETUNREACH, ENOENT, ENOTCONN};
use crate::abi::{self, nr};
use crate::control::{self, LIFELINE};
use crate::raw::context::Call;
use crate::raw::sys::{self, Fcntl};
use crate::raw::{Global, UserPtr};
use crate::wire::{Frame, Tag};
use crate::{files, snapshot, syscalls};

/// A system call of the library's own: whether a host name means this machine.
pub const RESOLVE: usize = 0x4F56;

/// Services that the C library tries on its own, and works without.
const OPTIONAL_SERVICES: [&str; 5] = ["/nscd/", "/uuidd/", "/run/systemd/", "/dev/log", "/var/lib/sss/"];
const FIRST_LOCAL_PORT: u16 = 40_000;
const DNS_PORT: u16 = 53;

struct Socket {
    /// The inode of the client's end.
    inode: u64,
    far_end: usize,
    family: usize,
    is_stream: bool,
    /// The number of the connection, and the server's address as the client gave it.
    connection: Option<(u64, Vec<u8>)>,
    /// Bytes from the server that did not fit yet.
    backlog: Vec<u8>,
    /// The server has closed the connection, which the client sees after the backlog.
    is_closing: bool,
}

static SOCKETS: Global<Vec<Socket>> = Global::new(Vec::new());
static CONNECTIONS: Global<u64> = Global::new(0);

/// Accesses an IP socket. Returns `None` for any other descriptor.
fn with_socket<R>(descriptor: usize, access: impl FnOnce(&mut Socket) -> R) -> Option<R> {
    let (kind, inode) = files::identify(descriptor);
    SOCKETS.with(|all| all.iter_mut().find(|socket| kind == files::Kind::Socket && socket.inode == inode).map(access))
}

pub fn socket(call: &Call<'_>) -> isize {
    const FLAGS: usize = abi::O_NONBLOCK | abi::O_CLOEXEC;
    let [family, kind, ..] = call.arguments();
    match family {
        abi::AF_INET | abi::AF_INET6 => {}
        abi::AF_UNIX | abi::AF_NETLINK => return call.forward(),
        _ => return EAFNOSUPPORT,
    }
    drain();
    let [near, far] = match snapshot::socket_pair(abi::SOCK_STREAM | kind & FLAGS) {
        Ok(ends) => ends,
        Err(error) => return error,
    };
    let far_end = sys::fcntl(far, Fcntl::Duplicate, LIFELINE + 1) as usize;
    sys::close(far);
    if !control::RESERVED.contains(&far_end) {
        control::refuse(Tag::Unsupported, "more than 256 sockets at once");
    }
    let (inode, is_stream) = (files::identify(near).1, kind & 0xF == abi::SOCK_STREAM);
    let socket = Socket { inode, far_end, family, is_stream, connection: None, backlog: Vec::new(), is_closing: false };
    SOCKETS.with(|all| all.push(socket));
    near as isize
}

fn ip_address(bytes: &[u8]) -> Option<SocketAddr> {
    let ip: IpAddr = match usize::from(u16::from_ne_bytes(*bytes.first_chunk()?)) {
        abi::AF_INET => (*bytes.get(4..)?.first_chunk::<4>()?).into(),
        abi::AF_INET6 => (*bytes.get(8..)?.first_chunk::<16>()?).into(),
        _ => return None,
    };
    Some(SocketAddr::new(ip.to_canonical(), u16::from_be_bytes([bytes[2], bytes[3]])))
}

/// Fails or refuses an attempt to reach an address that is not an IP address.
fn reach_other(address: &[u8]) -> isize {
    let path = String::from_utf8_lossy(address.get(2..).unwrap_or_default());
    let path = path.trim_start_matches('\0').split('\0').next().unwrap_or_default();
    if address.starts_with(&[0, 0]) || OPTIONAL_SERVICES.iter().any(|service| path.contains(service)) {
        return ENOENT;
    }
    control::refuse(Tag::Unreachable, format!("the Unix socket {path}"))
}

pub fn connect(call: &Call<'_>) -> isize {
    let ([descriptor, _, len, ..], address) = (call.arguments(), call.pointer(1));
    let bytes = address.read_bytes(len as u32 as usize);
    let Some(to) = ip_address(&bytes) else { return reach_other(&bytes) };
    let is_local = to.ip().is_loopback() || to.ip().is_unspecified();
    match with_socket(descriptor, |socket| (socket.is_stream, socket.connection.is_some())) {
        Some((true, true)) => return EISCONN,
        Some((true, false)) if is_local => {}
        // `getaddrinfo` connects datagram sockets to sort its results, and sends nothing.
        Some((false, _)) if to.port() != DNS_PORT => return ENETUNREACH,
        _ => control::refuse(Tag::Unreachable, to.to_string()),
    }
    control::pause_at_first_connection();
    let number = CONNECTIONS.with(|count| std::mem::replace(count, *count + 1));
    with_socket(descriptor, |socket| socket.connection = Some((number, bytes)));
    control::send(&Frame::new(Tag::Open, [number, to.port().into()]));
    0
}

/// `sendto` and `sendmsg`.
pub fn send(call: &Call<'_>) -> isize {
    let (address, len) = match call.number() {
        nr::SENDMSG => (call.pointer(1).follow(), call.pointer(1).at(8).read::<u32>()),
        _ => (call.pointer(4), call.arguments()[5] as u32),
    };
    let bytes = address.read_bytes(if address.is_null() { 0 } else { len as usize });
    match ip_address(&bytes) {
        Some(to) => control::refuse(Tag::Unreachable, format!("{to} (UDP)")),
        None if bytes.is_empty() || usize::from(bytes[0]) == abi::AF_NETLINK => files::write(call),
        None => reach_other(&bytes),
    }
}

pub fn resolve(name: UserPtr) -> isize {
    let mut system = [0u8; 6 * 65];
    sys::uname(&mut system);
    let (name, own) = (name.read_text(), system[65..].split(|byte| *byte == 0).next());
    let text = String::from_utf8_lossy(&name);
    if name.is_empty() || text.parse::<IpAddr>().is_ok() {
        return 0;
    }
    if !text.eq_ignore_ascii_case("localhost") && own != Some(&name) {
        control::refuse(Tag::Unreachable, format!("the host {text}"));
    }
    1
}

/// `bind` and `listen` succeed without effect.
pub fn bind(call: &Call<'_>) -> isize {
    with_socket(call.arguments()[0], |_| 0).unwrap_or_else(|| syscalls::forward(call))
}

/// `getsockname` and `getpeername`.
pub fn name(call: &Call<'_>) -> isize {
    let (descriptor, address, len) = (call.arguments()[0], call.pointer(1), call.pointer(2));
    let Some((family, connection)) = with_socket(descriptor, |socket| (socket.family, socket.connection.clone()))
    else {
        return call.forward();
    };
    let bytes = match connection {
        Some((_, peer)) if call.number() == nr::GETPEERNAME => peer,
        None if call.number() == nr::GETPEERNAME => return ENOTCONN,
        _ => {
            let port = FIRST_LOCAL_PORT + connection.map_or(0, |(number, _)| (number % 20_000) as u16 + 1);
            let (head, ip) = ([(family as u16).to_ne_bytes(), port.to_be_bytes()].concat(), Ipv4Addr::LOCALHOST);
            match family {
                abi::AF_INET => [&head[..], &ip.octets(), &[0; 8]].concat(),
                _ => [&head[..], &[0; 4], &Ipv6Addr::octets(&ip.to_ipv6_mapped()), &[0; 4]].concat(),
            }
        }
    };
    address.write_bytes(&bytes[..bytes.len().min(len.read::<u32>() as usize)]);
    len.write(bytes.len() as u32);
    0
}

/// `setsockopt` and `getsockopt`. Options of TCP and IP have no effect, and read as zero.
pub fn option(call: &Call<'_>) -> isize {
    const SO_REUSEPORT: usize = 15;
    const SO_DOMAIN: usize = 39;
    let ([descriptor, level, name, ..], value, len) = (call.arguments(), call.pointer(3), call.pointer(4));
    let is_emulated = level != abi::SOL_SOCKET || matches!(name, SO_REUSEPORT | SO_DOMAIN);
    let Some(family) = with_socket(descriptor, |socket| socket.family).filter(|_| is_emulated) else {
        return call.forward();
    };
    if call.number() == nr::GETSOCKOPT {
        value.write_bytes(&vec![0; len.read::<u32>() as usize]);
        if (level, name) == (abi::SOL_SOCKET, SO_DOMAIN) {
            value.write(family as u32);
        }
    }
    0
}

/// Queues bytes from the server, or the end of the connection.
pub fn deliver(number: u64, bytes: Option<Vec<u8>>) {
    SOCKETS.with(|all| {
        for socket in all.iter_mut().filter(|socket| socket.connection.as_ref().is_some_and(|it| it.0 == number)) {
            socket.is_closing |= bytes.is_none();
            socket.backlog.extend(bytes.iter().flatten());
        }
    });
}

/// Passes queued bytes to the client. Returns whether that changed anything.
pub fn flush() -> bool {
    const SHUT_WR: usize = 1;
    const FLAGS: usize = abi::MSG_DONTWAIT | abi::MSG_NOSIGNAL;
    let flush = |socket: &mut Socket| {
        let (backlog, mut sent) = (&mut socket.backlog, 0);
        if !backlog.is_empty() {
            sent = sys::send(socket.far_end, backlog, FLAGS).max(0);
            backlog.drain(..sent as usize);
        }
        let closes = backlog.is_empty() && std::mem::take(&mut socket.is_closing);
        closes && sys::shutdown(socket.far_end, SHUT_WR) == 0 || sent > 0
    };
    SOCKETS.with(|all| all.iter_mut().map(flush).fold(false, |any, one| any | one))
}

/// Sends what the client has written to the checker, and forgets closed sockets. Returns whether there was anything.
pub fn drain() -> bool {
    const CHUNK: usize = 16 << 10;
    let (mut buffer, mut has_drained) = (vec![0u8; CHUNK], false);
    let mut is_open = |socket: &Socket| loop {
        let received = sys::recv(socket.far_end, &mut buffer, abi::MSG_DONTWAIT);
        let frame = match (received, &socket.connection) {
            (EAGAIN, _) => return true,
            (1.., Some((number, _))) => Some(Frame::new(Tag::Data, [*number]).with_bytes(&buffer[..received as usize])),
            (_, Some((number, _))) => Some(Frame::new(Tag::Close, [*number])),
            (_, None) => None,
        };
        frame.iter().for_each(control::send);
        has_drained = true;
        if received <= 0 {
            sys::close(socket.far_end);
            snapshot::note_lone_socket(socket.inode);
            return false;
        }
    };
    SOCKETS.with(|all| all.retain(|socket| is_open(socket)));
    has_drained
}

/// In a forked child, leaves the existing connections to the parent.
pub fn disown() {
    SOCKETS.with(std::mem::take).iter().for_each(|socket| _ = sys::close(socket.far_end));
}

/// The inodes of both ends of each socket.
pub fn pairs() -> Vec<[u64; 2]> {
    SOCKETS.with(|all| all.iter().map(|socket| [socket.inode, files::identify(socket.far_end).1]).collect())
}

/// Notes that the client's end of a socket was replaced.
pub fn replace(old: u64, new: u64) {
    SOCKETS.with(|all| all.iter_mut().filter(|socket| socket.inode == old).for_each(|socket| socket.inode = new));
}
