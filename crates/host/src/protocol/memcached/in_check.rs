//! A client's connections to memcached in a search.

use overtake_recipes::client::stores::HashTableClient;
use overtake_recipes::client::stores::dht::Node;
use overtake_recipes::{DataEnvironment, StoreError};
use overtake_sim::program::{Context, SimHashTable};

use super::backend::{Ask, Backend, Failure};
use super::connection::{exchange, execute};
use super::request::{Command, Parser};
use crate::transport::peer::{Acceptor, Incoming};
use crate::transport::sequential;

pub fn acceptor(ctx: &Context) -> Acceptor {
    let table = ctx.hash_table();
    Box::new(move |Incoming { socket, server, .. }| {
        let (table, mut parser) = (table.clone(), Parser::default());
        sequential::peer(socket, move |input| {
            let (command, ask) = (parser.next(input)?, ask_world(table.clone()));
            Some(exchange(command, async move |command| answer(&ask, Node(server), command).await.ok()))
        })
    })
}

fn ask_world(table: SimHashTable) -> Ask {
    Box::new(move |request| {
        let table = table.clone();
        Box::pin(async move { table.request(request).await })
    })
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
