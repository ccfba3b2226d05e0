//! Drives a protocol that answers one request at a time, in a search or on a port.

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;

use super::peer::Peer;
use super::port::Line;
use super::socket::Socket;

/// Executes a request when polled, and yields the reply. `None` closes the connection without one.
pub type Reply = LocalBoxFuture<'static, Option<Vec<u8>>>;

/// A parsed request and its eventual reply.
pub struct Exchange {
    /// Executes the request.
    pub reply: Reply,
    /// The request only maintains the connection, as a handshake does. Injected faults skip it.
    pub is_housekeeping: bool,
    /// The connection closes after the reply.
    pub is_last: bool,
}

/// A connection, which may lose requests and replies.
pub(crate) trait Link {
    /// The unparsed input; `None` once the connection is closed.
    fn input(&mut self) -> Option<&mut Vec<u8>>;
    /// Whether the request reaches the server.
    fn admits(&mut self, exchange: &Exchange) -> bool;
    fn send_reply(&mut self, exchange: &Exchange, bytes: &[u8]);
    fn close(&mut self);
}

/// Serves requests until one has to wait, and returns whether any completed. `parse` takes the next complete request
/// off the input.
pub(crate) fn drive(
    link: &mut impl Link,
    pending: &mut Option<Exchange>,
    mut parse: impl FnMut(&mut Vec<u8>) -> Option<Exchange>,
) -> bool {
    let mut progressed = false;
    while let Some(input) = link.input() {
        if pending.is_none() {
            *pending = parse(input).filter(|exchange| link.admits(exchange));
        }
        let Some(exchange) = pending else { break };
        let Some(reply) = exchange.reply.as_mut().now_or_never() else { break };
        if let Some(bytes) = &reply {
            link.send_reply(exchange, bytes);
        }
        if reply.is_none() || exchange.is_last {
            link.close();
        }
        *pending = None;
        progressed = true;
    }
    progressed
}

/// In a search the world injects the faults, so the socket is reliable.
impl Link for Socket {
    fn input(&mut self) -> Option<&mut Vec<u8>> {
        (!self.is_closed).then_some(&mut self.input)
    }

    fn admits(&mut self, _: &Exchange) -> bool {
        true
    }

    fn send_reply(&mut self, _: &Exchange, bytes: &[u8]) {
        self.send(bytes);
    }

    fn close(&mut self) {
        self.is_closed = true;
    }
}

impl Link for Line {
    fn input(&mut self) -> Option<&mut Vec<u8>> {
        (!self.socket.is_closed).then_some(&mut self.socket.input)
    }

    fn admits(&mut self, exchange: &Exchange) -> bool {
        exchange.is_housekeeping || self.brings_request()
    }

    fn send_reply(&mut self, exchange: &Exchange, bytes: &[u8]) {
        if exchange.is_housekeeping { self.socket.send(bytes) } else { self.reply(bytes) }
    }

    fn close(&mut self) {
        self.socket.is_closed = true;
    }
}

/// A peer that [drives](drive) a socket.
pub fn peer(socket: Socket, parse: impl FnMut(&mut Vec<u8>) -> Option<Exchange> + 'static) -> Box<dyn Peer> {
    Box::new(Sequential { socket, parse, pending: None })
}

struct Sequential<F> {
    socket: Socket,
    parse: F,
    pending: Option<Exchange>,
}

impl<F: FnMut(&mut Vec<u8>) -> Option<Exchange>> Peer for Sequential<F> {
    fn work(&mut self) -> bool {
        self.socket.receive() | drive(&mut self.socket, &mut self.pending, &mut self.parse)
    }

    fn owes_reply(&self) -> bool {
        self.pending.is_some()
    }

    fn backlog(&self) -> usize {
        self.socket.input.len()
    }

    fn is_over(&self) -> bool {
        self.socket.is_closed
    }
}
