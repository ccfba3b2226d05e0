//! Finds the held requests that a step of ZooKeeper applies, and forwards them.

use super::{ADDRESS, is_read};
use crate::real::Result;
use crate::real::client::{Client, Connection};

fn to_zookeeper(client: &mut Client) -> impl DoubleEndedIterator<Item = &mut Connection> {
    client.connections.iter_mut().filter(|it| it.link.address == ADDRESS && it.link.next_call().is_some())
}

/// Forwards the oldest request of the client's current connection.
pub fn forward(client: &mut Client) -> Result<()> {
    to_zookeeper(client).next_back().map_or(Ok(()), |connection| connection.link.forward_call())
}

/// Forwards the oldest write on the last connection that has lost one.
pub fn forward_adrift(client: &mut Client) -> Result<()> {
    for Connection { link, .. } in to_zookeeper(client).rev() {
        let mut held = link.held.iter();
        if let Some(at) = held.position(|it| !it.is_first && !it.is_aside && !is_read(it)) {
            return link.forward(at + 1);
        }
    }
    Ok(())
}
