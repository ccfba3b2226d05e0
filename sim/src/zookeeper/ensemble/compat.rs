//! The released forms of an ensemble's steps. They report the messages to clients, but no other side effect.

use super::{Ensemble, Quirks, Sent, Taken};
use crate::names::OwnerId;
use crate::zookeeper::{Effects, Reply, Request};

impl Ensemble {
    /// Makes a server serve a request of a session that is connected to it.
    pub fn serve(
        &mut self,
        server: u8,
        session: OwnerId,
        request: &Request,
        out: &mut Vec<Sent>,
        quirks: Quirks,
    ) -> Taken {
        Effects::send_to(out, |out| self.serve_request(server, session, request, out, quirks))
    }

    /// Makes the leader accept the follower's oldest forwarded request, and returns its decision, if any. The client's
    /// own server replies later.
    pub fn accept(&mut self, server: u8, out: &mut Vec<Sent>, quirks: Quirks) -> Option<(OwnerId, Request, Reply)> {
        Effects::send_to(out, |out| self.accept_forwarded(server, out, quirks))
    }

    /// Makes the standalone server accept a write whose connection has closed. No reply is sent.
    pub fn accept_adrift(&mut self, at: usize, out: &mut Vec<Sent>) -> (OwnerId, Request, Reply) {
        Effects::send_to(out, |out| self.accept_adrift_write(at, out))
    }

    /// Deletes an empty container.
    pub fn sweep(&mut self, at: usize, out: &mut Vec<Sent>) {
        Effects::send_to(out, |out| self.sweep_container(at, out));
    }
}
