//! Finds the held requests that a step applies, and forwards them.

use overtake_postgres::Postgres;
use overtake_sim::stores::server::AnyRequest;
use overtake_sim::world::{CallStatus, ClientView, Step};

use super::Result;
use super::client::{Client, Connection, State};
use super::kind::Address;
use super::server::Servers;

/// In a step, the numbers of late calls start here.
pub const FIRST_LATE: usize = 200;

/// A call that a store takes one step further.
pub struct Served {
    pub call: AnyRequest,
    is_late: bool,
    /// An earlier step has begun it.
    pub is_begun: bool,
    pub is_finished: bool,
    /// The client's older calls that have no answer yet, and whether each has begun.
    pub older: Vec<(AnyRequest, bool)>,
}

impl Served {
    /// `client` is the caller before the step.
    pub fn new(client: &ClientView<'_>, step: Step, is_late: bool, is_finished: bool) -> Self {
        let number = usize::from(step.arg as u8);
        let mut older: Vec<_> = if is_late {
            let calls = client.abandoned_calls()[..=number - FIRST_LATE].iter();
            calls.map(|late| (late.call.clone(), late.progress.is_some())).collect()
        } else {
            let unanswered = (0..=number).filter(|at| !matches!(client.statuses()[*at], CallStatus::Answered(_)));
            unanswered
                .filter_map(|at| client.pending_call(at))
                .map(|(call, progress)| (call, progress.is_some()))
                .collect()
        };
        let (call, is_begun) = older.pop().expect("the step has a call");
        Self { call, is_late, is_begun, is_finished, older }
    }

    pub fn forward(&self, client: &mut Client, servers: &mut Servers) -> Result<()> {
        let address = Address::of(&self.call);
        address.kind.forward(self, client, servers.at(address))
    }

    /// Forwards a request whole, in the last step of its first call.
    pub fn forward_whole(&self, client: &mut Client) -> Result<()> {
        let server = Address::of(&self.call);
        let rank = self.older.iter().filter(|(call, _)| server.gets(call)).count();
        let Some(connection) = self.choose(client, rank, |_| true).filter(|_| self.is_finished) else {
            return Ok(());
        };
        let link = &mut connection.link;
        connection.is_in_batch = link.next_call().is_some_and(|request| link.kind().is_batch(&request.bytes));
        link.forward_call()
    }

    /// Calls are in the order in which their requests were sent, so the one with this rank belongs to the step.
    pub fn choose<'a>(
        &self,
        client: &'a mut Client,
        rank: usize,
        fits: impl Fn(&[u8]) -> bool,
    ) -> Option<&'a mut Connection> {
        let candidates = client.connections.iter_mut().filter(|it| it.link.address == Address::of(&self.call));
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
}

/// Whether the simulated server may have applied a part of a request that the real one takes whole.
pub fn is_half_applied(client: &Client, simulated: &ClientView<'_>) -> bool {
    let calls = (0..simulated.statuses().len()).filter_map(|at| simulated.pending_call(at));
    let late = simulated.abandoned_calls().iter().map(|late| (late.call.clone(), late.progress.clone()));
    // PostgreSQL keeps track of its own requests.
    let mut calls = calls.chain(late).filter(|(call, _)| call.of::<Postgres>().is_none());
    calls.any(|(call, progress)| progress.is_some() && !Address::of(&call).kind.takes_calls_in_parts())
        || client.connections.iter().any(|connection| connection.is_in_batch)
}
