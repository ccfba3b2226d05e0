//! The interface between a protocol and the runtime of a client in a search.

use overtake_platform::Refusal;

use super::socket::Socket;

/// The server's side of one connection. It turns bytes into calls to the world, and their results into bytes.
pub trait Peer {
    /// Handles the input and sends what is ready. Returns whether it made progress.
    fn work(&mut self) -> bool;
    /// Whether the client is waiting for a reply that a real server would send promptly.
    fn owes_reply(&self) -> bool;
    /// Whether the client has closed the connection, and the server has not finished its requests.
    fn is_draining(&self) -> bool {
        false
    }
    /// How many of the bytes that have arrived are in no request to the world yet.
    fn backlog(&self) -> usize {
        0
    }
    /// Whether the connection is closed and can be dropped.
    fn is_over(&self) -> bool;
    /// Why the client, which has just failed, could never have used the server.
    fn misconfiguration(&self) -> Option<Refusal> {
        None
    }
}

/// A new connection from a client.
pub struct Incoming {
    /// The server's end.
    pub socket: Socket,
    /// The index of the server among those of its kind.
    pub server: u8,
    /// The port that the client connected to.
    pub port: u16,
    /// The name of the replica set that the client expects, if that is known.
    #[cfg_attr(not(feature = "mongodb"), expect(dead_code))]
    pub(crate) replica_set: Option<String>,
}

/// Accepts one client's connections to one kind of server, and owns the state that they share.
pub type Acceptor = Box<dyn Fn(Incoming) -> Box<dyn Peer>>;
