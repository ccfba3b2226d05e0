//! A client's connection to a node of the hash table of its world, in memcached's protocol: the classic commands and the meta commands.
//!
//! The client library decides by its own ring to which node a key goes. The rules come from memcached's
//! [protocol.txt](https://github.com/memcached/memcached/blob/master/doc/protocol.txt).

mod backend;
mod classic;
mod meta;
pub(crate) mod port;
mod request;

use overtake_recipes::client::stores::HashTableClient;
use overtake_recipes::client::stores::dht::Node;
use overtake_recipes::{DataEnvironment, StoreError};
use overtake_sim::names::decode_bytes;
use overtake_sim::program::Context;

pub use self::backend::Ask;
use self::backend::{Backend, Failure, Outcome, unsupported};
use self::request::{Block, ERROR, Parser};
pub use self::request::{Command, next};
use crate::transport::socket::{InTurn, Peer, Socket};

/// Where the first node listens; the others follow.
pub const PORT: u16 = 11211;

/// The ports at which the world has nodes.
pub(crate) fn ports(ctx: &Context) -> Vec<u16> {
    (PORT..).take(ctx.hash_table_nodes()).collect()
}

pub(crate) fn connect(ctx: &Context, port: u16, socket: Socket) -> Box<dyn Peer> {
    let (table, node) = (ctx.hash_table(), Node((port - PORT) as u8));
    let mut parser = Parser::default();
    Box::new(InTurn::new(socket, move |input| {
        let (command, table) = (parser.next(input)?, table.clone());
        if command.is_quit() {
            return Some(Box::pin(std::future::ready(None)));
        }
        let ask: Ask = Box::new(move |request| {
            let table = table.clone();
            Box::pin(async move { table.request(request).await })
        });
        Some(Box::pin(async move { answer(&ask, node, command).await.ok().map(|reply| decode_bytes(&reply)) }))
    }))
}

/// The node's reply, with its line endings; empty if the client wants none. Bytes that are not UTF-8 appear as
/// private-use characters.
///
/// # Errors
/// When the outcome of the command is unknown.
///
/// # Panics
/// When the command is not simulated. This ends a check.
pub async fn answer(ask: &Ask, node: Node, command: Command) -> Result<String, StoreError> {
    execute(&Backend { ask, node, counters: &[] }, &command).await.or_else(|failure| match failure {
        Failure::Rejected(line) => Ok(command.rejection(line)),
        Failure::Unanswered(error) => Err(error),
        Failure::UnknownCommand(what) | Failure::Unsupported(what) => what.end_check(),
    })
}

async fn execute(backend: &Backend<'_>, command: &Command) -> Outcome {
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
