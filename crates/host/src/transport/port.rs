//! The interface between a protocol and the loop that serves it on a port.

use std::cell::Cell;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::rc::Rc;

use overtake_platform::panics::{self, Unwind};
use tokio::net::tcp::OwnedWriteHalf;
use tokio::task::JoinHandle;

use super::socket::Socket;

/// A standalone server: a protocol with its own store and clock.
pub(crate) trait Server {
    /// The state of one connection.
    type Connection: Default;

    /// Accepts a connection.
    fn open(&mut self, _: &Line) -> Self::Connection {
        Self::Connection::default()
    }
    /// Handles the input and sends what is ready. Returns whether it made progress.
    fn work(&mut self, line: &mut Line, connection: &mut Self::Connection) -> bool;
    /// Cleans up after a closed connection.
    fn close(&mut self, _: &Line, _: &Self::Connection) {}
    /// Sets the clock, in milliseconds since 1970.
    fn set_time(&mut self, _now: i64) {}
    /// The commands that this server adds to the control port.
    const FAULTS: &[&str] = &[];
    /// Injects one of those faults and describes its effect. Returns `None` for an unknown command.
    fn inject(&mut self, _fault: &[&str]) -> Option<String> {
        None
    }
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
