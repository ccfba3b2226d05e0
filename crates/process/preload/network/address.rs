//! The addresses that the client passes to sockets, and gets from them.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use crate::abi;
use crate::raw::UserPtr;

#[derive(Clone, PartialEq, Eq)]
pub enum Address {
    Ip(SocketAddr),
    /// A path, an abstract name with its leading zero, or nothing for a socket without a name.
    Unix(Vec<u8>),
}

impl Address {
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (family, rest) = bytes.split_first_chunk()?;
        let ip: IpAddr = match usize::from(u16::from_ne_bytes(*family)) {
            abi::AF_INET => (*bytes.get(4..)?.first_chunk::<4>()?).into(),
            abi::AF_INET6 => (*bytes.get(8..)?.first_chunk::<16>()?).into(),
            abi::AF_UNIX if rest.starts_with(&[0]) => return Some(Self::Unix(rest.into())),
            abi::AF_UNIX => return Some(Self::Unix(rest.split(|byte| *byte == 0).next()?.into())),
            _ => return None,
        };
        Some(Self::Ip(SocketAddr::new(ip, u16::from_be_bytes([bytes[2], bytes[3]]))))
    }

    pub fn read(address: UserPtr, len: usize) -> Option<Self> {
        const MAX_LEN: usize = 128;
        Self::decode(&address.read_bytes(if address.is_null() { 0 } else { MAX_LEN.min(len as u32 as usize) }))
    }

    pub fn family(&self) -> usize {
        match self {
            Self::Ip(SocketAddr::V4(_)) => abi::AF_INET,
            Self::Ip(SocketAddr::V6(_)) => abi::AF_INET6,
            Self::Unix(_) => abi::AF_UNIX,
        }
    }

    pub fn encode(&self) -> Vec<u8> {
        let family = &(self.family() as u16).to_ne_bytes()[..];
        match self {
            Self::Ip(SocketAddr::V4(it)) => [family, &it.port().to_be_bytes(), &it.ip().octets(), &[0; 8]].concat(),
            Self::Ip(SocketAddr::V6(it)) => {
                [family, &it.port().to_be_bytes(), &[0; 4], &it.ip().octets(), &[0; 4]].concat()
            }
            Self::Unix(path) if is_path(path) => [family, path, &[0]].concat(),
            Self::Unix(name) => [family, name].concat(),
        }
    }

    /// Stores as much as fits in so many bytes, and the whole length.
    pub fn write(&self, address: UserPtr, capacity: u32, len: UserPtr) {
        let bytes = self.encode();
        address.write_bytes(&bytes[..bytes.len().min(capacity as usize)]);
        len.write(bytes.len() as u32);
    }

    pub fn ip(&self) -> Option<SocketAddr> {
        if let Self::Ip(address) = self { Some(*address) } else { None }
    }

    /// For a message.
    pub fn describe(&self) -> String {
        match self {
            Self::Ip(address) => SocketAddr::new(address.ip().to_canonical(), address.port()).to_string(),
            Self::Unix(name) => String::from_utf8_lossy(name).replace('\0', "@"),
        }
    }
}

pub fn is_path(name: &[u8]) -> bool {
    name.first().is_some_and(|byte| *byte != 0)
}

/// The address from which the kernel would connect to this one.
pub fn loopback_for(ip: IpAddr) -> IpAddr {
    if ip.to_canonical().is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() }
}

pub fn unspecified(family: usize) -> SocketAddr {
    SocketAddr::new(if family == abi::AF_INET { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() }, 0)
}

/// The address as a socket of this family shows it.
pub fn in_family(family: usize, address: SocketAddr) -> SocketAddr {
    match address.ip().to_canonical() {
        IpAddr::V4(ip) if family == abi::AF_INET6 => (ip.to_ipv6_mapped(), address.port()).into(),
        ip => (ip, address.port()).into(),
    }
}
