//! Turns the bytes of a connection into commands and their replies.

use std::cell::RefCell;
use std::rc::Rc;

use super::client::Client;
use super::{commands, wire};
use crate::transport::socket::Reply;

#[derive(Default)]
pub struct Connection {
    /// The framing is lost. The connection closes after the error reply.
    is_broken: bool,
}

impl Connection {
    /// The reply to the next complete message, and whether that message is only a handshake or a heartbeat.
    pub(crate) fn next_reply(&mut self, client: &Rc<RefCell<Client>>, input: &mut Vec<u8>) -> Option<(Reply, bool)> {
        if self.is_broken {
            return Some((Box::pin(async { None }), true));
        }
        let frame = wire::take_frame(input)?;
        self.is_broken = frame.is_fatal;
        let is_aside = frame.command.as_ref().is_ok_and(commands::is_aside);
        let client = client.clone();
        let reply = async move {
            let reply = commands::answer(&client, frame.command).await?;
            Some(if frame.expects_reply { wire::message(frame.asked, &reply) } else { Vec::new() })
        };
        Some((Box::pin(reply), is_aside))
    }
}
