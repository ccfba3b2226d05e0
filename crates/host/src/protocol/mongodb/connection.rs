//! Turns the bytes of a connection into commands and their replies.

use std::cell::RefCell;
use std::rc::Rc;

use super::client::Client;
use super::{commands, wire};
use crate::transport::sequential::Exchange;

/// Takes the next complete message off the input of a connection to `port`.
pub fn next_exchange(client: &Rc<RefCell<Client>>, port: u16, input: &mut Vec<u8>) -> Option<Exchange> {
    let frame = wire::take_frame(input)?;
    let (is_housekeeping, is_last) = (frame.command.as_ref().is_ok_and(commands::is_aside), frame.is_fatal);
    let client = client.clone();
    let reply = async move {
        // A driver discards a replica set member that announces another address than the one it connected to.
        client.borrow_mut().port = port;
        let reply = commands::answer(&client, frame.command).await?;
        Some(if frame.expects_reply { wire::message(frame.asked, &reply) } else { Vec::new() })
    };
    Some(Exchange { reply: Box::pin(reply), is_housekeeping, is_last })
}
