//! Turns the commands of a connection into their replies.

use std::future::ready;

use overtake_sim::names::decode_bytes;

use super::backend::{Backend, Failure, Outcome, unsupported};
use super::request::{Block, Command, ERROR};
use super::{classic, meta};
use crate::transport::sequential::Exchange;

/// `respond` returns the text of the reply, or `None` if the reply is lost.
pub(super) fn exchange(command: Command, respond: impl AsyncFnOnce(Command) -> Option<String> + 'static) -> Exchange {
    if command.is_quit() {
        return Exchange { reply: Box::pin(ready(None)), is_housekeeping: true, is_last: true };
    }
    let is_last = matches!(command.block, Block::Unreadable(_));
    let reply = async move { respond(command).await.map(|text| decode_bytes(&text)) };
    Exchange { reply: Box::pin(reply), is_housekeeping: false, is_last }
}

pub(super) async fn execute(backend: &Backend<'_>, command: &Command) -> Outcome {
    let words: Vec<&str> = command.words.iter().map(String::as_str).collect();
    let reply = match (&command.block, &words[..]) {
        (Block::Invalid(line), _) => Err(Failure::Rejected(line)),
        (Block::Unreadable(what), _) => Err(unsupported(*what)),
        (_, []) => Err(Failure::Rejected(ERROR)),
        (block, ["mg" | "ms" | "md" | "ma" | "mn", ..]) => meta::execute(backend, &words, block).await,
        (block, _) => classic::execute(backend, &words, block).await,
    }?;
    Ok(if command.noreply { String::new() } else { reply })
}
