//! The abstract names that the kernel knows the client's sockets by.
//!
//! A name says which addresses its socket stands for, so they follow it through `dup`, `fork`, `exec` and `SCM_RIGHTS`.
//! It starts with the namespace of the run, so that no other run reaches the socket.

use std::net::SocketAddr;

use crate::abi;
use crate::abi::error::EADDRINUSE;
use crate::raw::{Global, sys};

const PREFIX: &[u8] = b"\x01\0\0overtake ";
/// The kernel lowers it to its own limit.
pub const BACKLOG: usize = 1 << 16;

static NAMESPACE: Global<u64> = Global::new(0);

pub fn set_namespace(namespace: u64) {
    NAMESPACE.with(|it| *it = namespace);
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Name {
    /// The binding with this index. A listener shares its name with the sockets that it accepts.
    Bound(usize),
    /// One end of a connection, with a unique number. That of a Unix socket has no addresses.
    End { serial: u32, local: Option<SocketAddr>, remote: Option<SocketAddr> },
}

impl Name {
    fn encode(self) -> Vec<u8> {
        let text = |address: Option<SocketAddr>| address.map_or("-".into(), |it| it.to_string());
        let rest = match self {
            Self::Bound(index) => index.to_string(),
            Self::End { serial, local, remote } => format!("{serial} {} {}", text(local), text(remote)),
        };
        [PREFIX, format!("{} {rest}", NAMESPACE.with(|it| *it)).as_bytes()].concat()
    }

    fn read(socket: usize, get: fn(usize, &mut [u8; 128], &mut u32) -> isize) -> Option<Self> {
        let (mut bytes, mut len) = ([0; 128], 128);
        get(socket, &mut bytes, &mut len);
        let text = str::from_utf8(bytes.get(..len as usize)?.strip_prefix(PREFIX)?).ok()?;
        match text.split(' ').collect::<Vec<_>>()[..] {
            [_, index] => index.parse().ok().map(Self::Bound),
            [_, serial, local, remote] => {
                Some(Self::End { serial: serial.parse().ok()?, local: local.parse().ok(), remote: remote.parse().ok() })
            }
            _ => None,
        }
    }

    pub fn of(socket: usize) -> Option<Self> {
        Self::read(socket, sys::socket_name)
    }

    /// The name of the other end, even if that is closed.
    pub fn of_peer(socket: usize) -> Option<Self> {
        Self::read(socket, sys::peer_name)
    }

    pub fn bind(self, socket: usize) -> isize {
        sys::bind(socket, &self.encode())
    }

    pub fn connect(self, socket: usize) -> isize {
        sys::connect(socket, &self.encode())
    }

    /// Whether any of the client's processes has a socket of this type that was bound to the name.
    pub fn is_taken(self, kind: usize) -> bool {
        let Ok(probe) = usize::try_from(sys::socket(kind)) else { return true };
        let result = self.bind(probe);
        sys::close(probe);
        result == EADDRINUSE
    }

    /// Connects a stream socket to a new one with this name, and returns that one or an error.
    pub fn link(self, socket: usize) -> isize {
        let listener = match sys::socket(abi::SOCK_STREAM | abi::O_NONBLOCK) {
            error @ ..0 => return error,
            listener => listener as usize,
        };
        let result = self.bind(listener).min(sys::listen(listener, BACKLOG)).min(self.connect(socket));
        let far_end = if result < 0 { result } else { sys::accept(listener, abi::O_CLOEXEC) };
        sys::close(listener);
        far_end
    }
}
