//! The client's network. Every socket is a Unix socket with an abstract name that is private to the run.
//!
//! No socket of the client is ever connected to anything outside its own processes. A connection to a
//! port that the client has bound but does not listen on fails with `ECONNREFUSED`, and the port of a simulated server
//! is in use. The path of a Unix socket exists for calls such as `stat` and `unlink`, but not in a directory listing.

mod address;
pub mod bindings;
pub mod hosts;
pub mod names;
pub mod options;
pub mod origin;
pub mod relay;
mod tcp;
pub mod unix;

use std::net::SocketAddr;

use self::address::Address;
use self::bindings::Binding;
use self::names::Name;
use self::options::Socket;
use crate::abi::error::{EADDRINUSE, EAFNOSUPPORT, EAGAIN, EINVAL, EPERM};
use crate::abi::{self, nr};
use crate::raw::context::Call;
use crate::raw::{UserPtr, sys};
use crate::wire::Obstacle;
use crate::{control, files, polling, signals};

pub fn socket(call: &Call<'_>) -> isize {
    const SOCK_DGRAM: usize = 2;
    let [family, kind, ..] = call.arguments().map(|argument| argument as u32 as usize);
    match (family, kind & 0xF) {
        (abi::AF_INET | abi::AF_INET6, abi::SOCK_STREAM | SOCK_DGRAM) => {}
        (abi::AF_INET | abi::AF_INET6, _) => return EPERM,
        (abi::AF_UNIX | abi::AF_NETLINK, _) => return call.forward(),
        _ => return EAFNOSUPPORT,
    }
    relay::drain();
    let socket = sys::socket(kind);
    if socket >= 0 {
        options::insert(socket as usize, Socket::new(family));
    }
    socket
}

/// The type of a socket that this module controls, or the result of the call for any other descriptor.
fn controlled(call: &Call<'_>) -> Result<usize, isize> {
    let socket = call.arguments()[0];
    match sys::socket_option(socket, abi::SO_DOMAIN)? {
        abi::AF_UNIX => sys::socket_option(socket, abi::SO_TYPE),
        _ => Err(call.forward()),
    }
}

fn new_binding(socket: usize, kind: usize, address: Address) -> Binding {
    let is_set = |key| options::with(socket, |socket| socket.is_set(key)) == Some(true);
    let [is_v6_only, reuses_address, reuses_port] =
        [options::V6_ONLY, options::REUSE_ADDRESS, options::REUSE_PORT].map(is_set);
    Binding { address, kind, file: Vec::new(), listens: false, is_v6_only, reuses_address, reuses_port }
}

/// `bind` and `connect`.
pub fn attach(call: &Call<'_>) -> isize {
    let [socket, _, len, ..] = call.arguments();
    let kind = match controlled(call) {
        Ok(kind) => kind,
        Err(result) => return result,
    };
    let Some(address) = Address::read(call.pointer(1), len) else { return EAFNOSUPPORT };
    match (address.clone(), call.number()) {
        (_, nr::BIND) if Name::of(socket).is_some() => EINVAL,
        (Address::Ip(ip), nr::BIND) => tcp::bind(socket, ip, new_binding(socket, kind, address)),
        (Address::Unix(name), nr::BIND) => unix::bind(socket, name, new_binding(socket, kind, address)),
        (Address::Ip(to), _) => tcp::connect(socket, kind, to),
        (Address::Unix(name), _) => unix::connect(socket, &name),
    }
}

/// The backlog is as long as possible, because `connect` must not block.
pub fn listen(socket: usize) -> isize {
    if let (None, Some(family)) = (Name::of(socket), options::with(socket, |socket| socket.family)) {
        let any = address::unspecified(family);
        tcp::bind(
            socket,
            any,
            new_binding(socket, sys::socket_option(socket, abi::SO_TYPE).unwrap_or(0), Address::Ip(any)),
        );
    }
    let Some(Name::Bound(index)) = Name::of(socket) else { return sys::listen(socket, names::BACKLOG).min(EINVAL) };
    if bindings::get(index).is_in_use(Some(index)) {
        return EADDRINUSE;
    }
    let result = sys::listen(socket, names::BACKLOG);
    bindings::change(index, |binding| binding.listens |= result == 0);
    result
}

/// `accept` and `accept4`.
pub fn accept(call: &Call<'_>) -> isize {
    let [listener, _, _, flags, ..] = call.arguments();
    let result =
        files::receiving(call, || match sys::accept(listener, if call.number() == nr::ACCEPT { 0 } else { flags }) {
            // It has been shut down.
            EAGAIN if polling::ready(listener, abi::POLLRDHUP) & abi::POLLRDHUP != 0 => EINVAL,
            result => result,
        });
    let Ok(socket) = usize::try_from(result) else { return result };
    if let Some(inherited) = options::with(listener, |listener| listener.clone()) {
        options::insert(socket, inherited);
    }
    if let Some(peer) = peer_address(socket).filter(|_| !call.pointer(1).is_null()) {
        peer.write(call.pointer(1), call.pointer(2).read(), call.pointer(2));
    }
    result
}

/// The address in a name, which is unspecified for a listener on all interfaces.
fn address_in(name: Name) -> Address {
    match name {
        Name::Bound(index) => bindings::get(index).address,
        Name::End { local, .. } => local.map_or(Address::Unix(Vec::new()), Address::Ip),
    }
}

/// The address of one end of a connection, as a socket of this family shows it.
fn connected_address(end: Name, other: Name, family: usize) -> Address {
    let address = match (address_in(end), other, address_in(other)) {
        (Address::Ip(_), Name::End { remote: Some(address), .. }, _) => address,
        (Address::Ip(own), _, Address::Ip(other)) if own.ip().to_canonical().is_unspecified() => {
            // An IPv6 socket that is connected to an IPv4 socket has a mapped address.
            let sample = if own.is_ipv4() { own } else { other };
            SocketAddr::new(address::loopback_for(sample.ip()), own.port())
        }
        (Address::Ip(own), ..) => own,
        (unix, ..) => return unix,
    };
    Address::Ip(address::in_family(family, address))
}

fn local_address(socket: usize) -> Option<Address> {
    let own = Name::of(socket)?;
    let address = address_in(own);
    Some(Name::of_peer(socket).map(|peer| connected_address(own, peer, address.family())).unwrap_or(address))
}

fn peer_address(socket: usize) -> Option<Address> {
    let own = Name::of(socket)?;
    Some(connected_address(Name::of_peer(socket)?, own, address_in(own).family()))
}

/// `getsockname` and `getpeername`.
pub fn name(call: &Call<'_>) -> isize {
    let socket = call.arguments()[0];
    let unbound = || options::with(socket, |socket| Address::Ip(address::unspecified(socket.family)));
    let address =
        if call.number() == nr::GETPEERNAME { peer_address(socket) } else { local_address(socket).or_else(unbound) };
    address.map_or_else(
        || call.forward(),
        |address| {
            address.write(call.pointer(1), call.pointer(2).read(), call.pointer(2));
            0
        },
    )
}

/// `sendto` and `sendmsg`.
pub fn send(call: &Call<'_>) -> isize {
    let (address, len) = match call.number() {
        nr::SENDMSG => (call.pointer(1).follow(), call.pointer(1).at(8).read::<u32>() as usize),
        _ => (call.pointer(4), call.arguments()[5]),
    };
    match Address::read(address, len) {
        None => files::write(call),
        Some(Address::Unix(name)) => unix::reach(&name).err().unwrap_or_else(|| {
            control::refuse(Obstacle::Datagram, format!("the datagram socket {}", Address::Unix(name).describe()))
        }),
        Some(to @ Address::Ip(ip)) if ip.port() == tcp::DNS_PORT => {
            control::refuse(Obstacle::NameServer, to.describe())
        }
        Some(to) => control::refuse(Obstacle::Datagram, format!("{} (UDP)", to.describe())),
    }
}

/// `recvfrom` and `recvmsg`, which must not reveal the sender's abstract name.
pub fn receive(call: &Call<'_>) -> isize {
    let (address, len): (UserPtr, _) = match call.number() {
        nr::RECVMSG => (call.pointer(1).follow(), call.pointer(1).at(8)),
        _ => (call.pointer(4), call.pointer(5)),
    };
    let (capacity, result) = (if address.is_null() { None } else { len.read_optional() }, files::read(call));
    if let Some(capacity) = capacity.filter(|_| result >= 0) {
        match peer_address(call.arguments()[0]) {
            Some(Address::Unix(name)) if !name.is_empty() => Address::Unix(name).write(address, capacity, len),
            Some(_) => len.write(0u32),
            None => {}
        }
    }
    result
}

pub fn shutdown(call: &Call<'_>) -> isize {
    let [socket, half, ..] = call.arguments();
    options::with(socket, |socket| socket.is_broken |= half as u32 != 0);
    call.forward()
}

/// Is called when a write has failed with `EPIPE`. Over TCP, the first write to a closed peer succeeds.
pub fn forgives_write(socket: usize) -> bool {
    let is_first = options::with(socket, |socket| !std::mem::replace(&mut socket.is_broken, true)) == Some(true);
    if is_first {
        signals::take(abi::SIGPIPE);
    }
    is_first
}
