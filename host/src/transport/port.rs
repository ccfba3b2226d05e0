//! The interface between a protocol and the loop that serves it on a port.

use std::cell::Cell;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::rc::Rc;

use tokio::net::tcp::OwnedWriteHalf;
use tokio::task::JoinHandle;

use overtake_platform::panics::{self, Unwind};

use crate::transport::socket::Socket;
#[cfg(feature = "mongodb")]
use crate::{runtime::look, transport::socket::Reply};

/// What speaks a protocol.
pub(crate) trait Server {
    /// What it keeps of a connection.
    type Connection: Default;

    /// Somebody has connected.
    fn open(&mut self, _: &Line) -> Self::Connection {
        Self::Connection::default()
    }
    /// Takes what has come, and sends what there is for the client; answers whether there was anything.
    fn work(&mut self, line: &mut Line, connection: &mut Self::Connection) -> bool;
    /// The connection is gone.
    fn close(&mut self, _: &Line, _: &Self::Connection) {}
    /// Sets its clock, in milliseconds since 1970.
    fn pass(&mut self, _now: i64) {}
    /// Faults of its own, as a person asks for them.
    const FAULTS: &[&str] = &[];
    /// Lets one of them strike whose words are these; answers what it has done, or nothing where it is none of them.
    fn strike(&mut self, _fault: &[&str]) -> Option<String> {
        None
    }
}

/// The reply to a request that is being served, and whether that is only a greeting or a heartbeat.
#[cfg(feature = "mongodb")]
pub(crate) type Pending = Option<(Reply, bool)>;

/// Answers one request of a connection after the other. `next` takes one off the bytes, once all of it is there.
#[cfg(feature = "mongodb")]
pub(crate) fn in_turn(line: &mut Line, open: &mut Pending, mut next: impl FnMut(&mut Vec<u8>) -> Pending) -> bool {
    let mut moved = false;
    while !line.socket.is_closed {
        let Some((reply, is_aside)) = open else {
            let next = next(&mut line.socket.input);
            let Some(next) = next.filter(|(_, is_aside)| *is_aside || line.brings_request()) else { break };
            *open = Some(next);
            continue;
        };
        let (Some(reply), is_aside) = (look(reply.as_mut()), *is_aside) else { break };
        (*open, moved) = (None, true);
        match reply {
            Some(reply) if is_aside => line.socket.send(&reply),
            Some(reply) => line.reply(&reply),
            None => line.socket.is_closed = true,
        }
    }
    moved
}

/// What is to be lost next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lost {
    Request,
    Reply,
}

/// Writes what can be written at once.
pub(crate) struct Writer(pub OwnedWriteHalf);

impl Write for Writer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.try_write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A connection of a client.
pub(crate) struct Line {
    /// Counts the connections, from 1.
    pub number: u32,
    pub from: SocketAddr,
    pub to: SocketAddr,
    pub socket: Socket<Writer>,
    pub reader: JoinHandle<()>,
    pub lost: Rc<Cell<Option<Lost>>>,
}

impl Drop for Line {
    fn drop(&mut self) {
        self.reader.abort();
    }
}

impl Line {
    /// Whether a request arrives. One that does not breaks the connection. (A greeting or a heartbeat is no request.)
    pub fn brings_request(&mut self) -> bool {
        let is_lost = self.lost.get() == Some(Lost::Request);
        self.breaks_if(is_lost);
        !is_lost
    }

    /// Sends the reply to a request, unless it is to be lost.
    pub fn reply(&mut self, bytes: &[u8]) {
        match self.lost.get() {
            Some(Lost::Reply) => self.breaks_if(true),
            _ => self.socket.send(bytes),
        }
    }

    fn breaks_if(&mut self, is_lost: bool) {
        if is_lost {
            self.lost.set(None);
            self.socket.is_closed = true;
        }
    }
}

/// Serves one request. A store panics at its limits, which ends a check; on a port the client gets the message.
pub(crate) fn catch_limit<T>(serve: impl FnOnce() -> T) -> Result<T, String> {
    panics::catch(serve).map_err(|unwind| {
        let message = match unwind {
            Unwind::Refused(refusal) => refusal.diagnostic.evidence,
            Unwind::Panicked(panic) => format!("internal error: Overtake {panic}"),
        };
        message.replace(['\r', '\n'], " ")
    })
}
