//! Finds the held requests that a step applies, and forwards them.

use std::collections::VecDeque;

use overtake_sim::stores::Call;
use overtake_sim::stores::redis::{Ask, Command};
use overtake_sim::world::{ClientView, Flight, Step};

use super::Result;
use super::client::{Client, Connection, State};
use super::data::masked;
use super::protocol::{Address, Kind, redis, zookeeper};
use super::server::Servers;

/// In a step, the numbers of late calls start here.
const FIRST_LATE: usize = 200;

/// A call that a store takes one step further.
pub struct Served {
    call: Call,
    is_late: bool,
    /// An earlier step has begun it.
    is_begun: bool,
    is_finished: bool,
    /// The client's older calls that have no answer yet, and whether each has begun.
    older: Vec<(Call, bool)>,
}

fn address(call: &Call) -> Address {
    match call {
        Call::Redis(request) => Address { kind: Kind::Redis, index: request.server },
        Call::HashTable(request) => Address { kind: Kind::Memcached, index: request.node().0 },
        Call::Documents(_) => Address { kind: Kind::MongoDb, index: 0 },
        Call::Queues(_) | Call::Search(_) => unreachable!("a process cannot reach this store"),
    }
}

impl Served {
    /// `client` is the caller before the step.
    pub fn new(client: &ClientView<'_>, step: Step, is_late: bool, is_finished: bool) -> Self {
        let number = usize::from(step.arg as u8);
        let mut older: Vec<_> = if is_late {
            let calls = client.late_calls()[..=number - FIRST_LATE].iter();
            calls.map(|late| (late.call.clone(), late.progress.is_some())).collect()
        } else {
            let unanswered = (0..=number).filter(|at| !matches!(client.flights()[*at], Flight::Answered(_)));
            unanswered.filter_map(|at| client.call(at)).map(|(call, progress)| (call, progress.is_some())).collect()
        };
        let (call, is_begun) = older.pop().expect("the step has a call");
        Self { call, is_late, is_begun, is_finished, older }
    }

    /// Redis can be given a pipeline in parts. Another server gets a request whole, in the last step of its first call.
    pub fn forward(&self, client: &mut Client, servers: &mut Servers) -> Result<()> {
        let server = address(&self.call);
        let Call::Redis(request) = &self.call else {
            let rank = self.older.iter().filter(|(call, _)| address(call) == server).count();
            let Some(connection) = self.choose(client, rank, |_| true).filter(|_| self.is_finished) else {
                return Ok(());
            };
            let link = &mut connection.link;
            connection.is_in_batch = link.next_call().is_some_and(|request| link.protocol().is_batch(&request.bytes));
            return link.forward_call();
        };
        match &request.ask {
            Ask::Commands(commands) => self.forward_commands(commands, client)?,
            Ask::Close { .. } => client.disconnect(|kind| kind == Kind::Redis),
            Ask::Message => {}
        }
        servers.at(server).settle()
    }

    /// Calls are in the order in which their requests were sent, so the one with this rank belongs to the step.
    fn choose<'a>(
        &self,
        client: &'a mut Client,
        rank: usize,
        fits: impl Fn(&[u8]) -> bool,
    ) -> Option<&'a mut Connection> {
        let candidates = client.connections.iter_mut().filter(|it| it.link.address == address(&self.call));
        let mut candidates: Vec<_> = candidates
            .filter_map(|connection| {
                let order = connection.link.next_call().filter(|request| fits(&request.bytes))?.order;
                let is_fallback = match (connection.state, self.is_late) {
                    (State::Open(_), false) | (State::Broken, true) => false,
                    (State::Closed, _) => true,
                    (State::Open(_), true) | (State::Broken, false) => return None,
                };
                Some(((is_fallback, order), connection))
            })
            .collect();
        candidates.sort_by_key(|(key, _)| *key);
        candidates.into_iter().nth(rank).map(|(_, connection)| connection)
    }

    fn forward_commands(&self, commands: &[Command], client: &mut Client) -> Result<()> {
        let connection = if self.is_begun {
            let has_call = |it: &&mut Connection| it.call.as_ref().is_some_and(|(call, _)| is_alike(call, &self.call));
            client.connections.iter_mut().find(has_call)
        } else {
            let (first, steps) = (first_command(&self.call), steps_of(commands));
            let is_rival = |(call, is_begun): &&(Call, bool)| !is_begun && is_alike(call, &self.call);
            let fits = |request: &[u8]| redis::words(request).into_iter().map(masked).eq(first.iter().cloned());
            let mut connection = self.choose(client, self.older.iter().filter(is_rival).count(), fits);
            connection.iter_mut().for_each(|it| it.call = Some((self.call.clone(), steps.clone())));
            connection
        };
        let Some(Connection { link, call, .. }) = connection else { return Ok(()) };
        let count = match call.take_if(|_| self.is_finished) {
            Some((_, steps)) => steps.iter().sum(),
            None => call.as_mut().and_then(|(_, steps)| steps.pop_front()).unwrap_or(0),
        };
        link.forward(count)
    }
}

/// Whether the simulated server may have applied a part of a request that the real one takes whole.
pub fn is_half_applied(client: &Client, simulated: &ClientView<'_>) -> bool {
    let calls = (0..simulated.flights().len()).filter_map(|at| simulated.call(at));
    let late = simulated.late_calls().iter().map(|late| (late.call.clone(), late.progress.clone()));
    calls.chain(late).any(|(call, progress)| progress.is_some() && address(&call).kind != Kind::Redis)
        || client.connections.iter().any(|connection| connection.is_in_batch)
}

fn is(command: &Command, name: &str) -> bool {
    command.first().is_some_and(|first| first.eq_ignore_ascii_case(name.as_bytes()))
}

/// The client has the replies to these already. A call repeats them for the simulated server.
fn is_repetition(command: &Command) -> bool {
    is(command, "SELECT") || is(command, "HELLO")
}

/// The words of the first command that a call takes from its connection.
fn first_command(call: &Call) -> Vec<String> {
    let Call::Redis(request) = call else { return Vec::new() };
    let Ask::Commands(commands) = &request.ask else { return Vec::new() };
    let first = commands.iter().find(|command| !is_repetition(command));
    first.into_iter().flatten().map(|word| masked(&word.to_program())).collect()
}

fn is_alike(one: &Call, other: &Call) -> bool {
    address(one) == address(other) && first_command(one) == first_command(other)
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

fn to_zookeeper(client: &mut Client) -> impl DoubleEndedIterator<Item = &mut Connection> {
    client.connections.iter_mut().filter(|it| it.link.address == Address::ZOOKEEPER && it.link.next_call().is_some())
}

/// Forwards the oldest request of the client's current connection to ZooKeeper.
pub fn forward_to_zookeeper(client: &mut Client) -> Result<()> {
    to_zookeeper(client).next_back().map_or(Ok(()), |connection| connection.link.forward_call())
}

/// Forwards the oldest write on the last connection that has lost one.
pub fn forward_adrift(client: &mut Client) -> Result<()> {
    for Connection { link, .. } in to_zookeeper(client).rev() {
        let mut held = link.held.iter();
        if let Some(at) = held.position(|it| !it.is_first && !it.is_aside && !zookeeper::is_read(it)) {
            return link.forward(at + 1);
        }
    }
    Ok(())
}
