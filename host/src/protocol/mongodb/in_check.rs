//! A client's connections to MongoDB in a search.

use std::cell::RefCell;
use std::rc::Rc;

use overtake_sim::program::Context;

use super::client::Client;
use super::connection::next_exchange;
use crate::transport::peer::{Acceptor, Incoming};
use crate::transport::sequential;

pub fn acceptor(ctx: &Context) -> Acceptor {
    let client = Rc::new(RefCell::new(Client::new(ctx.clone())));
    Box::new(move |Incoming { socket, port, .. }| {
        let client = client.clone();
        sequential::peer(socket, move |input| next_exchange(&client, port, input))
    })
}
