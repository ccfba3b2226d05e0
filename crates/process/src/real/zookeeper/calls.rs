//! Finds the held requests that a step of ZooKeeper applies, and forwards them.

use overtake_sim::names::{OwnerId, PER_CLIENT};

use super::is_read;
use crate::real::Result;
use crate::real::client::{Client, Connection};

/// The session's connections that hold a request.
fn of_session(client: &mut Client, session: OwnerId) -> impl DoubleEndedIterator<Item = &mut Connection> {
    let index = Some(session % PER_CLIENT);
    client.connections.iter_mut().filter(move |it| it.session == index && it.link.next_call().is_some())
}

/// Forwards the oldest request of the session's current connection. Without a session, the request is a handshake,
/// which is forwarded when the client gets its reply.
pub fn forward(client: &mut Client, session: Option<OwnerId>) -> Result<()> {
    let current = session.and_then(|session| of_session(client, session).next_back());
    current.map_or(Ok(()), |connection| connection.link.forward_call())
}

/// Forwards the oldest write on the session's last connection that has lost one.
pub fn forward_adrift(client: &mut Client, session: OwnerId) -> Result<()> {
    for Connection { link, .. } in of_session(client, session).rev() {
        let mut held = link.held.iter();
        if let Some(at) = held.position(|it| !it.is_first && !it.is_aside && !is_read(it)) {
            return link.forward(at + 1);
        }
    }
    Ok(())
}
