//! What a process knows about an IP socket beyond its name: its family, and the options that a Unix socket lacks.

use std::collections::BTreeMap;

use super::local_address;
use crate::abi::{self, nr};
use crate::raw::Global;
use crate::raw::context::Call;
use crate::{files, processes};

/// A level and a name.
type Key = [usize; 2];

pub const REUSE_ADDRESS: Key = [abi::SOL_SOCKET, 2];
pub const REUSE_PORT: Key = [abi::SOL_SOCKET, 15];
pub const V6_ONLY: Key = [41, 26];
const KEEP_ALIVE: Key = [abi::SOL_SOCKET, 9];
const PEER_CREDENTIALS: Key = [abi::SOL_SOCKET, 17];
const DOMAIN: Key = [abi::SOL_SOCKET, abi::SO_DOMAIN];

#[derive(Clone, Default)]
pub struct Socket {
    pub family: usize,
    /// A write must fail, because the client has shut the socket down or has written to a closed peer before.
    pub is_broken: bool,
    options: Vec<(Key, Vec<u8>)>,
}

/// By inode.
static SOCKETS: Global<BTreeMap<u64, Socket>> = Global::new(BTreeMap::new());

impl Socket {
    pub fn new(family: usize) -> Self {
        Self { family, ..Self::default() }
    }

    fn get(&self, key: Key) -> &[u8] {
        self.options.iter().rfind(|(known, _)| *known == key).map_or(&[], |(_, value)| value)
    }

    pub fn is_set(&self, key: Key) -> bool {
        self.get(key).iter().any(|byte| *byte != 0)
    }
}

pub fn insert(descriptor: usize, socket: Socket) {
    SOCKETS.with(|all| all.insert(files::identify(descriptor).1, socket));
}

/// Accesses an IP socket. Returns `None` for any other descriptor.
pub fn with<R>(descriptor: usize, access: impl FnOnce(&mut Socket) -> R) -> Option<R> {
    let (files::Kind::Socket, inode) = files::identify(descriptor) else { return None };
    if !SOCKETS.with(|all| all.contains_key(&inode)) {
        // It has come from another program or process.
        insert(descriptor, Socket::new(local_address(descriptor).filter(|it| it.ip().is_some())?.family()));
    }
    SOCKETS.with(|all| all.get_mut(&inode).map(access))
}

/// Notes that a copy of the process has replaced a socket.
pub fn replace(old: u64, new: u64) {
    SOCKETS.with(|all| all.remove(&old).and_then(|socket| all.insert(new, socket)));
}

/// `setsockopt` and `getsockopt`. Options of TCP and IP have no effect. They read as they were set, or as zero.
pub fn handle(call: &Call<'_>) -> isize {
    const MAX_LEN: usize = 256;
    let [descriptor, level, name, _, given_len, _] = call.arguments().map(|argument| argument as u32 as usize);
    let (key, value, is_read) = ([level, name], call.pointer(3), call.number() == nr::GETSOCKOPT);
    let emulate = |socket: &mut Socket| {
        if is_read {
            let mut bytes = if key == DOMAIN { socket.family.to_le_bytes().into() } else { socket.get(key).to_vec() };
            bytes.resize(call.pointer(4).read::<u32>() as usize, 0);
            value.write_bytes(&bytes);
        } else {
            socket.options.retain(|(known, _)| *known != key);
            socket.options.push((key, value.read_bytes(if value.is_null() { 0 } else { given_len.min(MAX_LEN) })));
        }
    };
    let is_emulated = level != abi::SOL_SOCKET || [REUSE_ADDRESS, REUSE_PORT, KEEP_ALIVE, DOMAIN].contains(&key);
    if is_emulated && with(descriptor, emulate).is_some() {
        return 0;
    }
    let result = call.forward();
    if result == 0 && key == PEER_CREDENTIALS && is_read && call.pointer(4).read::<u32>() >= 4 {
        value.write(processes::public_id(value.read()));
    }
    result
}
