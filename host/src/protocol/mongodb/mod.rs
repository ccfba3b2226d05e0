//! MongoDB's protocol in front of the simulated document store. The same code serves searches and ports.
//!
//! The handshake and heartbeats are answered here, so the search never sees them. Any other command becomes calls to
//! the store, one for each document of an insert and each statement of a batch.

mod catalog;
mod client;
mod commands;
mod concerns;
mod connection;
mod error;
mod fields;
mod operation;
mod port;
mod query;
mod reads;
mod sessions;
mod store;
mod updates;
mod values;
mod wire;
mod writes;

use std::cell::RefCell;
use std::rc::Rc;

pub(crate) use client::Client;
pub use port::Server;
pub use wire::{Asked, message, next};

use self::connection::Connection;
use crate::transport::socket::{InTurn, Peer, Socket};

/// Where the server listens.
pub(crate) const PORT: u16 = 27017;

pub(crate) fn connect(client: &Rc<RefCell<Client>>, socket: Socket) -> Box<dyn Peer> {
    let (client, mut connection) = (client.clone(), Connection::default());
    Box::new(InTurn::new(socket, move |input| connection.next_reply(&client, input).map(|(reply, _)| reply)))
}
