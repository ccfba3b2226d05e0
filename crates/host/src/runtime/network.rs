//! Routes one client's connections to the simulated servers. It does not depend on how the client runs.

use std::collections::BTreeMap;
use std::net::TcpStream;

use overtake_platform::{Refusal, panics};
use overtake_sim::program::Context;

use crate::registry;
use crate::transport::peer::{Acceptor, Incoming, Peer};
use crate::transport::socket::Socket;

#[derive(Clone, Copy)]
struct Route {
    acceptor: usize,
    server: u8,
    title: &'static str,
}

/// The servers' ends of one client's connections.
#[derive(Default)]
pub struct Network {
    /// The open connections, oldest first, each with the number of those that were accepted before it.
    peers: Vec<(usize, Box<dyn Peer>)>,
    accepted: usize,
    acceptors: Vec<Acceptor>,
    routes: BTreeMap<u16, Route>,
    replica_set: Option<String>,
}

impl Network {
    /// Routes to the servers of the client's world.
    pub fn new(ctx: &Context) -> Self {
        let mut network = Self::default();
        for entry in registry::entries() {
            let servers = ctx.instances(entry.kind);
            if servers == 0 {
                continue;
            }
            for server in (0..=u8::MAX).take(servers) {
                let route = Route { acceptor: network.acceptors.len(), server, title: entry.kind.title };
                network.routes.extend(entry.endpoint().ports(server).map(|port| (port, route)));
            }
            network.acceptors.push(panics::in_checker(|| (entry.acceptor)(ctx)));
        }
        network
    }

    /// Gives MongoDB's replica set the name that the client expects.
    #[doc(hidden)]
    pub fn with_replica_set(self, replica_set: Option<String>) -> Self {
        Self { replica_set, ..self }
    }

    /// The refusal for a port that leads to no server, if it is known to need more than another flag.
    #[doc(hidden)]
    pub fn refusal_of_port(port: u16) -> Option<Refusal> {
        registry::entries().find_map(|entry| (entry.endpoint().wording.refusal_of_port)(port))
    }

    /// Ends the check if the client, which has just failed, could never have used one of its servers.
    #[doc(hidden)]
    pub fn refuse_misconfiguration(&self) {
        if let Some(refusal) = self.peers.iter().find_map(|(_, peer)| peer.misconfiguration()) {
            refusal.raise();
        }
    }

    /// The loopback ports that lead to a server.
    pub fn ports(&self) -> Vec<u16> {
        self.routes.keys().copied().collect()
    }

    /// Takes over the server's non-blocking end of a connection to one of those ports.
    pub fn accept(&mut self, port: u16, stream: TcpStream) {
        let Route { acceptor, server, title } = self.routes[&port];
        let replica_set = self.replica_set.clone();
        let incoming = Incoming { socket: Socket::in_check(stream, title), server, port, replica_set };
        self.peers.push((self.accepted, panics::in_checker(|| self.acceptors[acceptor](incoming))));
        self.accepted += 1;
    }

    /// Runs each connection once. Returns whether any made progress.
    pub fn work(&mut self) -> bool {
        self.work_and(|_, _| {})
    }

    /// Like [`work`](Self::work). After each connection has run, `then` gets its index in the order of acceptance, and
    /// the number of its bytes that are in no request yet.
    #[doc(hidden)]
    pub fn work_and(&mut self, mut then: impl FnMut(usize, usize)) -> bool {
        let mut progressed = false;
        for (index, peer) in &mut self.peers {
            progressed |= panics::in_checker(|| peer.work());
            then(*index, peer.backlog());
        }
        self.peers.retain(|(_, peer)| !peer.is_over());
        progressed
    }

    /// Whether a server has not finished the requests of a closed connection.
    #[doc(hidden)]
    pub fn is_draining(&self) -> bool {
        self.peers.iter().any(|(_, peer)| peer.is_draining())
    }

    /// Whether the client is waiting for a reply that a real server would send promptly.
    pub fn owes_reply(&self) -> bool {
        self.peers.iter().any(|(_, peer)| peer.owes_reply())
    }
}
