//! A client's connections to MongoDB in a search.
//!
//! A driver does not tell the server which replica set it expects. It only reads the name in the handshake, and never
//! uses a server with another. That is recognised by how it waits.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use overtake_platform::Refusal;
use overtake_sim::program::Context;

use super::client::Client;
use super::connection::next_exchange;
use crate::bounds::{MAX_REJECTION_DELAY, MAX_URGENT_HEARTBEAT, MIN_SERVER_WAIT};
use crate::transport::peer::{Acceptor, Incoming, Peer};
use crate::transport::sequential;

/// What the handshakes of a driver show. Times are the client's, in milliseconds.
#[derive(Default)]
struct Handshakes {
    last: Cell<Option<u64>>,
    /// How many in a row have followed the one before as they do while the driver finds no server.
    urgent: Cell<u32>,
    /// When a connection was closed, if no handshake has followed.
    hung_up: Cell<Option<u64>>,
}

impl Handshakes {
    fn note(&self, now: u64) {
        match self.last.replace(Some(now)).map(|last| now.saturating_sub(last)) {
            Some(0) | None => {}
            Some(gap) if gap <= MAX_URGENT_HEARTBEAT.get() => self.urgent.set(self.urgent.get() + 1),
            Some(_) => self.urgent.set(0),
        }
        self.hung_up.set(None);
    }

    fn show_a_rejection(&self, now: u64) -> bool {
        let has_hung_up_at_once = |last: u64| {
            let is_rejection = |at: u64| at <= last + MAX_REJECTION_DELAY.get() && at + MIN_SERVER_WAIT.get() < now;
            self.hung_up.get().is_some_and(is_rejection)
        };
        self.urgent.get() > 1 || self.last.get().is_some_and(has_hung_up_at_once)
    }
}

struct Connection {
    ctx: Context,
    client: Rc<RefCell<Client>>,
    handshakes: Rc<Handshakes>,
    /// `None` once it is closed. It then only stays as evidence.
    open: Option<Box<dyn Peer>>,
}

pub fn acceptor(ctx: &Context) -> Acceptor {
    let (ctx, client) = (ctx.clone(), Rc::new(RefCell::new(Client::new(ctx.clone()))));
    let handshakes = Rc::new(Handshakes::default());
    Box::new(move |Incoming { socket, port, replica_set, .. }| {
        if let Some(name) = replica_set {
            client.borrow_mut().replica_set = name;
        }
        let mut connection =
            Connection { ctx: ctx.clone(), client: client.clone(), handshakes: handshakes.clone(), open: None };
        let (ctx, client, handshakes) = (ctx.clone(), client.clone(), handshakes.clone());
        connection.open = Some(sequential::peer(socket, move |input| {
            next_exchange(&client, port, input).inspect(|_| handshakes.note(ctx.local_millis()))
        }));
        Box::new(connection)
    })
}

impl Peer for Connection {
    fn work(&mut self) -> bool {
        let progressed = self.open.as_mut().is_some_and(|peer| peer.work());
        if self.open.take_if(|peer| peer.is_over()).is_some() {
            self.handshakes.hung_up.set(self.handshakes.hung_up.get().or(Some(self.ctx.local_millis())));
        }
        progressed
    }

    fn owes_reply(&self) -> bool {
        self.open.as_ref().is_some_and(|peer| peer.owes_reply())
    }

    fn backlog(&self) -> usize {
        self.open.as_ref().map_or(0, |peer| peer.backlog())
    }

    fn is_over(&self) -> bool {
        self.open.is_none() && self.client.borrow().has_commanded
    }

    fn misconfiguration(&self) -> Option<Refusal> {
        let Client { has_commanded, replica_set, .. } = &*self.client.borrow();
        (!has_commanded && self.handshakes.show_a_rejection(self.ctx.local_millis())).then(|| {
            let evidence = format!(
                "the client's driver has rejected the simulated MongoDB, which is the primary of the replica set \
                 {replica_set:?}, and the client has failed without sending a command"
            );
            let help = format!("remove `replicaSet` from the URI, or make it `replicaSet={replica_set}`");
            Refusal::unsupported(evidence, help)
        })
    }
}
