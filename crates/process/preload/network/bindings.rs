//! The addresses that the client has bound. One process runs at a time, and the checker passes the list on to the next.

use std::net::{IpAddr, SocketAddr};

use super::address::Address;
use super::hosts;
use super::names::Name;
use crate::control;
use crate::raw::Global;
use crate::wire::{Frame, Tag};

const FIRST_EPHEMERAL_PORT: u16 = 40_000;
const EPHEMERAL_PORTS: u32 = 20_000;

/// A binding is never removed. Whether its socket is still open is for the kernel to say.
#[derive(Clone)]
pub struct Binding {
    pub address: Address,
    /// The type of its socket.
    pub kind: usize,
    /// The canonical path of a Unix socket, until the client removes it. The file system never has it.
    pub file: Vec<u8>,
    pub listens: bool,
    pub is_v6_only: bool,
    pub reuses_address: bool,
    pub reuses_port: bool,
}

struct Shared {
    /// The last number that was given to a connection or to an ephemeral address.
    serial: u32,
    bindings: Vec<Binding>,
}

static SHARED: Global<Shared> = Global::new(Shared { serial: 0, bindings: Vec::new() });

impl Binding {
    fn encode(&self) -> Vec<u8> {
        let flags = [self.listens, self.is_v6_only, self.reuses_address, self.reuses_port].map(u8::from);
        let counted = |bytes: &[u8]| [&(bytes.len() as u16).to_le_bytes(), bytes].concat();
        [&[self.kind as u8][..], &flags, &counted(&self.address.encode()), &counted(&self.file)].concat()
    }

    fn decode(bytes: &mut &[u8]) -> Option<Self> {
        let (&kind, flags) = bytes.split_off(..5)?.split_first()?;
        let [listens, is_v6_only, reuses_address, reuses_port] = flags.first_chunk()?.map(|flag| flag != 0);
        let mut counted = || {
            let len = u16::from_le_bytes(*bytes.split_off(..2)?.first_chunk()?);
            bytes.split_off(..usize::from(len))
        };
        let (address, file) = (Address::decode(counted()?)?, counted()?.into());
        Some(Self { address, kind: kind.into(), file, listens, is_v6_only, reuses_address, reuses_port })
    }

    /// Whether it gets what is sent to this address.
    pub fn covers(&self, to: SocketAddr) -> bool {
        let Some(own) = self.address.ip().filter(|own| own.port() == to.port()) else { return false };
        match (own.ip().to_canonical(), to.ip().to_canonical()) {
            (own, to) if own == to => true,
            // A name other than `localhost` may stand for another machine.
            (own, to) if !own.is_unspecified() || hosts::is_alias(to) => false,
            (IpAddr::V4(_), to) => to.is_ipv4(),
            (IpAddr::V6(_), to) => to.is_ipv6() || !self.is_v6_only,
        }
    }

    /// Whether the kernel would refuse this binding while the other one is open.
    fn conflicts_with(&self, other: &Self) -> bool {
        let may_share =
            self.reuses_port && other.reuses_port || self.reuses_address && other.reuses_address && !other.listens;
        self.kind == other.kind
            && match (self.address.ip(), other.address.ip()) {
                (Some(one), Some(another)) => (self.covers(another) || other.covers(one)) && !may_share,
                _ => self.file.is_empty() && self.address == other.address,
            }
    }

    /// Whether it conflicts with an open binding, apart from the one with this index.
    pub fn is_in_use(&self, own: Option<usize>) -> bool {
        find_open(|index, other| Some(index) != own && self.conflicts_with(other)).is_some()
    }
}

/// Takes over what the last process has published.
pub fn load(mut bytes: &[u8]) {
    let serial = bytes.split_off(..4).and_then(<[u8]>::first_chunk).map_or(0, |bytes| u32::from_le_bytes(*bytes));
    SHARED.with(|it| *it = Shared { serial, bindings: std::iter::from_fn(|| Binding::decode(&mut bytes)).collect() });
}

fn publish<R>(change: impl FnOnce(&mut Shared) -> R) -> R {
    SHARED.with(|shared| {
        let result = change(shared);
        let bindings = shared.bindings.iter().flat_map(Binding::encode);
        let bytes: Vec<_> = shared.serial.to_le_bytes().into_iter().chain(bindings).collect();
        control::send(&Frame::new(Tag::Bindings, []).with_bytes(bytes));
        result
    })
}

/// A number that the client has not had before.
pub fn next_serial() -> u32 {
    publish(|shared| {
        shared.serial += 1;
        shared.serial
    })
}

pub fn ephemeral_port(number: u32) -> u16 {
    FIRST_EPHEMERAL_PORT + (number % EPHEMERAL_PORTS) as u16
}

/// Binds the socket, or returns the kernel's error.
pub fn add(socket: usize, binding: Binding) -> isize {
    let result = Name::Bound(SHARED.with(|shared| shared.bindings.len())).bind(socket);
    if result == 0 {
        publish(|shared| shared.bindings.push(binding));
    }
    result
}

pub fn get(index: usize) -> Binding {
    SHARED.with(|shared| shared.bindings[index].clone())
}

pub fn change(index: usize, change: impl FnOnce(&mut Binding)) {
    publish(|shared| change(&mut shared.bindings[index]));
}

/// The index of the first binding that passes the test, whether or not it is open.
pub fn find(test: impl Fn(&Binding) -> bool) -> Option<usize> {
    SHARED.with(|shared| shared.bindings.iter().position(test))
}

pub fn find_open(test: impl Fn(usize, &Binding) -> bool) -> Option<usize> {
    let passes =
        |(index, binding): (usize, &Binding)| test(index, binding) && Name::Bound(index).is_taken(binding.kind);
    SHARED.with(|shared| shared.bindings.iter().enumerate().position(passes))
}
