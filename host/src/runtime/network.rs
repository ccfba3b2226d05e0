//! Routes one client's connections to the simulated servers. It does not depend on how the client runs.

use std::collections::BTreeMap;
use std::net::TcpStream;

use overtake_platform::panics;
use overtake_sim::program::Context;

use crate::registry;
use crate::transport::peer::{Acceptor, Incoming, Peer};
use crate::transport::socket::Socket;

#[derive(Clone, Copy)]
struct Route {
    acceptor: usize,
    server: u8,
}

/// The servers' ends of one client's connections.
#[derive(Default)]
pub struct Network {
    /// The open connections, oldest first.
    peers: Vec<Box<dyn Peer>>,
    acceptors: Vec<Acceptor>,
    routes: BTreeMap<u16, Route>,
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
                let route = Route { acceptor: network.acceptors.len(), server };
                network.routes.extend(entry.endpoint().ports(server).map(|port| (port, route)));
            }
            network.acceptors.push(panics::in_checker(|| (entry.acceptor)(ctx)));
        }
        network
    }

    /// The loopback ports that lead to a server.
    pub fn ports(&self) -> Vec<u16> {
        self.routes.keys().copied().collect()
    }

    /// Takes over the server's non-blocking end of a connection to one of those ports.
    pub fn accept(&mut self, port: u16, stream: TcpStream) {
        let Route { acceptor, server } = self.routes[&port];
        let incoming = Incoming { socket: Socket::new(stream), server, port };
        self.peers.push(panics::in_checker(|| self.acceptors[acceptor](incoming)));
    }

    /// Runs each connection once. Returns whether any made progress.
    pub fn work(&mut self) -> bool {
        let mut progressed = false;
        for peer in &mut self.peers {
            progressed |= panics::in_checker(|| peer.work());
        }
        self.peers.retain(|peer| !peer.is_over());
        progressed
    }

    /// Whether the client is waiting for a reply that a real server would send promptly.
    pub fn owes_reply(&self) -> bool {
        self.peers.iter().any(|peer| peer.owes_reply())
    }
}
