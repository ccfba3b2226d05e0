//! Forwards a pipeline in the parts in which the simulated server applies it.

use std::collections::VecDeque;

use overtake_host::framing::redis::words;
use overtake_sim::stores::redis::{Ask, Command};
use overtake_sim::stores::server::AnyRequest;

use super::Simulated;
use crate::real::Result;
use crate::real::calls::Served;
use crate::real::client::{Client, Connection};
use crate::real::data::masked;

/// Forwards those of the `commands` that the step applies.
pub fn forward(served: &Served, commands: &[Command], client: &mut Client) -> Result<()> {
    let connection = if served.is_begun {
        let has_call = |it: &&mut Connection| it.call.as_ref().is_some_and(|(call, _)| is_alike(call, &served.call));
        client.connections.iter_mut().find(has_call)
    } else {
        let (first, steps) = (first_command(&served.call), steps_of(commands));
        let is_rival = |(call, is_begun): &&(AnyRequest, bool)| !is_begun && is_alike(call, &served.call);
        let fits = |request: &[u8]| words(request).iter().map(|word| masked(word)).eq(first.iter().cloned());
        let mut connection = served.choose(client, served.older.iter().filter(is_rival).count(), fits);
        connection.iter_mut().for_each(|it| it.call = Some((served.call.clone(), steps.clone())));
        connection
    };
    let Some(Connection { link, call, .. }) = connection else { return Ok(()) };
    let count = match call.take_if(|_| served.is_finished) {
        Some((_, steps)) => steps.iter().sum(),
        None => call.as_mut().and_then(|(_, steps)| steps.pop_front()).unwrap_or(0),
    };
    link.forward(count)
}

fn is(command: &Command, name: &str) -> bool {
    command.first().is_some_and(|first| first.eq_ignore_ascii_case(name.as_bytes()))
}

/// The client has the replies to these already. A call repeats them for the simulated server.
fn is_repetition(command: &Command) -> bool {
    is(command, "SELECT") || is(command, "HELLO")
}

/// The words of the first command that a call takes from its connection.
fn first_command(call: &AnyRequest) -> Vec<String> {
    let Some(request) = call.of::<Simulated>() else { return Vec::new() };
    let Ask::Commands(commands) = &request.ask else { return Vec::new() };
    let first = commands.iter().find(|command| !is_repetition(command));
    first.into_iter().flatten().map(|word| masked(&word.to_program())).collect()
}

fn is_alike(one: &AnyRequest, other: &AnyRequest) -> bool {
    one.kind() == other.kind() && one.instance() == other.instance() && first_command(one) == first_command(other)
}

/// How many of a pipeline's requests each of its steps takes: one, or a whole transaction.
fn steps_of(commands: &[Command]) -> VecDeque<usize> {
    let (repeated, sent) = commands.split_at(commands.iter().take_while(|command| is_repetition(command)).count());
    let mut steps: VecDeque<_> = repeated.iter().filter(|command| is(command, "SELECT")).map(|_| 0).collect();
    let mut is_in_transaction = false;
    for command in sent {
        match steps.back_mut() {
            Some(count) if is_in_transaction => *count += 1,
            _ => steps.push_back(1),
        }
        is_in_transaction =
            is(command, "MULTI") || is_in_transaction && !is(command, "EXEC") && !is(command, "DISCARD");
    }
    steps
}
