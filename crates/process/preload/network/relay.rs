//! The connections to the simulated servers. The library holds the far end of each, and relays it to the checker.

use super::origin;
use crate::abi::error::EAGAIN;
use crate::raw::{Global, sys};
use crate::wire::{Frame, Tag};
use crate::{abi, control, reserved};

struct Connection {
    number: u64,
    far_end: usize,
    /// Bytes from the server that did not fit yet.
    backlog: Vec<u8>,
    /// The server has closed the connection, which the client sees after the backlog.
    is_closing: bool,
}

static PORTS: Global<Vec<u16>> = Global::new(Vec::new());
static CONNECTIONS: Global<Vec<Connection>> = Global::new(Vec::new());

/// Starts a process with the ports of the checker's greeting. A forked child leaves existing connections to its parent.
pub fn start(ports: &[u8]) {
    PORTS.with(|all| *all = ports.as_chunks().0.iter().copied().map(u16::from_le_bytes).collect());
    CONNECTIONS.with(Vec::clear);
}

pub fn is_served(port: u16) -> bool {
    PORTS.with(|all| all.contains(&port))
}

pub fn open(number: u64, far_end: usize, port: u16, host: &str) {
    let connection = Connection { number, far_end: reserved::keep(far_end), backlog: Vec::new(), is_closing: false };
    CONNECTIONS.with(|all| all.push(connection));
    control::send(&Frame::new(Tag::Open, [number, port.into()]).with_bytes(host));
}

/// Queues bytes from the server, or the end of the connection.
pub fn deliver(number: u64, bytes: Option<Vec<u8>>) {
    CONNECTIONS.with(|all| {
        if let Some(connection) = all.iter_mut().find(|connection| connection.number == number) {
            connection.is_closing |= bytes.is_none();
            connection.backlog.extend(bytes.iter().flatten());
        }
    });
}

/// Passes queued bytes to the client. Returns whether that changed anything.
pub fn flush() -> bool {
    const FLAGS: usize = abi::MSG_DONTWAIT | abi::MSG_NOSIGNAL;
    let flush = |connection: &mut Connection| {
        let (backlog, mut sent) = (&mut connection.backlog, 0);
        if !backlog.is_empty() {
            sent = sys::send(connection.far_end, backlog, FLAGS).max(0);
            backlog.drain(..sent as usize);
        }
        let closes = backlog.is_empty() && std::mem::take(&mut connection.is_closing);
        closes && sys::shutdown(connection.far_end, abi::SHUT_WR) == 0 || sent > 0
    };
    CONNECTIONS.with(|all| all.iter_mut().map(flush).fold(false, |any, one| any | one))
}

/// Tells the checker which line has written the bytes that are not drained yet, if the process reports that.
pub fn report_origins() {
    let Some(origin) = origin::get() else { return };
    let report = |connection: &Connection| {
        let mut unread = 0;
        if sys::unread_bytes(connection.far_end, &mut unread) == 0 && unread > 0 {
            control::send(&Frame::new(Tag::Origin, [connection.number, unread.into()]).with_bytes(&origin[..]));
        }
    };
    CONNECTIONS.with(|all| all.iter().for_each(report));
}

/// Sends what the client has written to the checker, and forgets closed connections. Returns whether there was any.
pub fn drain() -> bool {
    const CHUNK: usize = 16 << 10;
    report_origins();
    let (mut buffer, mut has_drained) = (vec![0u8; CHUNK], false);
    let is_open = |connection: &Connection| loop {
        let received = sys::recv(connection.far_end, &mut buffer, abi::MSG_DONTWAIT);
        has_drained |= received != EAGAIN;
        match received {
            EAGAIN => return true,
            1.. => control::send(&Frame::new(Tag::Data, [connection.number]).with_bytes(&buffer[..received as usize])),
            _ => {
                control::send(&Frame::new(Tag::Close, [connection.number]));
                reserved::release(connection.far_end);
                return false;
            }
        }
    };
    CONNECTIONS.with(|all| all.retain(is_open));
    has_drained
}
