//! IP sockets by their addresses. A port belongs to a simulated server, to the client itself, or to nobody.

use std::net::SocketAddr;

use super::address::{self, Address};
use super::bindings::{self, Binding};
use super::names::Name;
use super::{hosts, relay};
use crate::abi::error::{EADDRINUSE, ECONNREFUSED, EISCONN, ENETUNREACH};
use crate::wire::{Frame, Obstacle, Tag};
use crate::{abi, clock, control, identity, threads};

pub const DNS_PORT: u16 = 53;

pub fn bind(socket: usize, mut address: SocketAddr, binding: Binding) -> isize {
    let is_ephemeral = address.port() == 0;
    loop {
        if is_ephemeral {
            // Clients that need different process ids also get different ports.
            address.set_port(bindings::ephemeral_port(identity::process_id() + bindings::next_serial()));
        }
        let binding = Binding { address: Address::Ip(address), ..binding.clone() };
        let is_served = binding.kind == abi::SOCK_STREAM && relay::is_served(address.port());
        if !is_served && !binding.is_in_use(None) {
            return bindings::add(socket, binding);
        } else if !is_ephemeral {
            return EADDRINUSE;
        }
    }
}

/// Names a socket that is about to connect, unless it is bound.
fn name(socket: usize, serial: u32, family: usize, to: SocketAddr) {
    let from = SocketAddr::new(address::loopback_for(to.ip()), bindings::ephemeral_port(serial));
    let [local, remote] = [from, to].map(|it| Some(address::in_family(family, it)));
    if Name::of(socket).is_none() {
        Name::End { serial, local, remote }.bind(socket);
    }
}

pub fn connect(socket: usize, kind: usize, given: SocketAddr) -> isize {
    let (family, ip, port) = (Address::Ip(given).family(), given.ip().to_canonical(), given.port());
    let to = SocketAddr::new(if ip.is_unspecified() { address::loopback_for(ip) } else { ip }, port);
    let is_own = |binding: &Binding| {
        binding.kind == kind && binding.covers(to) && (to.ip().is_loopback() || binding.address == Address::Ip(given))
    };
    let listener = || bindings::find_open(|_, binding| binding.listens && is_own(binding));
    if Name::of_peer(socket).is_some() {
        return EISCONN;
    } else if port == DNS_PORT && listener().is_none() {
        control::refuse(Obstacle::NameServer, to.to_string());
    } else if kind != abi::SOCK_STREAM {
        // `getaddrinfo` connects datagram sockets to sort its results, and sends nothing.
        return ENETUNREACH;
    } else if to.ip().is_loopback() && relay::is_served(port) {
        return connect_to_server(socket, family, to);
    }
    let was_bound = || bindings::find(|it| it.kind == kind && it.address.ip().is_some_and(|it| it.port() == port));
    if was_bound().is_none() && to.ip().is_loopback() {
        // The thread or process that is to listen may not have had its turn.
        let _ = threads::wait(Some(clock::now() + 1), u64::MAX, was_bound);
    }
    match listener() {
        Some(index) => {
            name(socket, bindings::next_serial(), family, to);
            Name::Bound(index).connect(socket)
        }
        None if !to.ip().is_loopback() => control::refuse(Obstacle::RemoteAddress, to.to_string()),
        None if was_bound().is_some() && !hosts::is_alias(to.ip()) => ECONNREFUSED,
        None => {
            let host = hosts::name(to.ip()).unwrap_or_else(|| "localhost".into());
            control::end_with(&Frame::new(Tag::Refused, [Obstacle::Port as u64, port.into()]).with_bytes(host))
        }
    }
}

fn connect_to_server(socket: usize, family: usize, to: SocketAddr) -> isize {
    control::pause_at_first_connection();
    let serial = bindings::next_serial();
    name(socket, serial, family, to);
    match (Name::End { serial, local: Some(to), remote: None }).link(socket) {
        error @ ..0 => error,
        far_end => {
            relay::open(serial.into(), far_end as usize, to.port(), &hosts::name(to.ip()).unwrap_or_default());
            0
        }
    }
}
