//! A hosted client's connections to ZooKeeper. Each has one session at a time, with its own requests and watches.

use overtake_platform::Refusal;
use overtake_recipes::{Environment, Stat, ZkError};

use super::context::Context;
use super::operations::Inner;
use super::zookeeper::{SimWatch, SimZooKeeper};
use crate::names::{OwnerId, PER_CLIENT, shown_session};
use crate::runner::live_client::Renewal;
use crate::zookeeper::{Request, Response, Stat as WireStat};

/// One of a client's connections in the world, for the module that speaks ZooKeeper's protocol.
#[derive(Clone)]
pub struct SimConnection {
    ctx: Context,
    zk: SimZooKeeper,
    index: u8,
}

impl std::fmt::Debug for SimConnection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SimConnection").field("index", &self.index).finish()
    }
}

impl SimConnection {
    /// The connection that a client has from its start.
    pub fn first(ctx: &Context) -> Self {
        Self { ctx: ctx.clone(), zk: ctx.zookeeper(), index: 0 }
    }

    /// Adds a connection without a session. Its first request must open one.
    pub fn another(&self) -> Self {
        let index = self.ctx.inner.borrow().further_sessions.len() as u8 + 1;
        // Sessions are numbered from 1.
        if u16::from(index) + 1 == PER_CLIENT {
            let evidence = format!("the client has more than {index} ZooKeeper sessions at once");
            Refusal::limit(evidence, "start fewer threads, or let them share a session").raise();
        }
        self.ctx.inner.borrow_mut().further_sessions.push(0);
        Self { index, ..self.clone() }
    }

    /// Like [`SimZooKeeper::request`].
    pub fn request(
        &self,
        request: Request,
    ) -> impl Future<Output = Result<(Response, Option<SimWatch>), ZkError>> + use<> {
        self.zk.request_on(self.index, request)
    }

    /// A watch on the state of the connection. It ends when the session expires.
    pub fn session_events(&self) -> SimWatch {
        self.zk.session_events_on(self.index)
    }

    /// The id of the session, or 0 before one is opened.
    pub fn session_id(&self) -> i64 {
        match *self.ctx.inner.borrow_mut().session_mut(self.index) {
            0 => 0,
            session => shown_session(session),
        }
    }

    /// Like [`Context::renew_session`].
    pub fn renew_session(&self, timeout_millis: u64, is_new: bool) {
        self.ctx.inner.borrow_mut().renew_session(self.index, timeout_millis, is_new);
    }

    /// Like [`SimZooKeeper::stat`].
    pub fn stat(&self, stat: WireStat) -> Stat {
        self.zk.stat(stat)
    }
}

/// What a client's state says about its connections after the first. It is empty for a client with one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FurtherConnections(Option<Box<Further>>);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Further {
    /// The connection of each pending operation.
    of_operations: Vec<u8>,
    /// The last renewal on each connection after the first.
    renewals: Vec<Option<Renewal>>,
}

/// Hashes break ties between counterexamples, so a client with one connection hashes nothing here.
impl std::hash::Hash for FurtherConnections {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.0.iter().for_each(|further| further.hash(state));
    }
}

impl FurtherConnections {
    /// How many there are.
    pub fn count(&self) -> usize {
        self.0.as_ref().map_or(0, |further| further.renewals.len())
    }

    /// The connection of the pending operation at this index.
    pub fn of_operation(&self, at: usize) -> u8 {
        self.0.as_ref().map_or(0, |further| further.of_operations[at])
    }

    /// The last renewal on a connection other than the first.
    pub fn renewal(&self, connection: u8) -> Option<Renewal> {
        *self.0.as_ref()?.renewals.get(usize::from(connection) - 1)?
    }
}

impl Inner {
    pub(super) fn session_mut(&mut self, connection: u8) -> &mut OwnerId {
        match usize::from(connection).checked_sub(1) {
            None => &mut self.session,
            Some(further) => &mut self.further_sessions[further],
        }
    }

    /// Whether the library fails the connection's requests by itself, because it has no session.
    pub(super) fn is_dead(&self, connection: u8) -> bool {
        usize::from(connection).checked_sub(1).map_or(self.dead, |further| self.further_sessions[further] == 0)
    }

    /// Gives a connection its session, or with 0, takes it away.
    pub(super) fn set_session(&mut self, connection: u8, session: OwnerId) {
        *self.session_mut(connection) = session;
        if connection == 0 {
            self.dead = session == 0;
        }
    }

    /// The part of the state that describes further connections. `open` has the ids of the pending operations.
    pub(crate) fn further_connections(&self, open: &[usize], has_ended: bool) -> FurtherConnections {
        if self.further_sessions.is_empty() || has_ended && open.is_empty() {
            return FurtherConnections::default();
        }
        let of_operations = open.iter().map(|id| self.ops[*id].connection).collect();
        let renewals = (1..=self.further_sessions.len() as u8).map(|connection| self.renewal(connection)).collect();
        FurtherConnections(Some(Box::new(Further { of_operations, renewals })))
    }
}
