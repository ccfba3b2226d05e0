//! The configuration of a world.

use std::ops::{Deref, DerefMut};

use overtake_stores::Stores;
use overtake_stores::server::ServerSet;

use super::Budget;
use crate::program::{Faults, Naming, Program};
use crate::zookeeper::ZooKeeper;
use crate::zookeeper::ensemble::Quirks;

/// The configuration of one client.
#[derive(Clone, Debug)]
pub struct ClientSetup {
    /// The client's name in traces and explanations.
    pub name: String,
    /// The index of the client's program in [`Setup::programs`].
    pub program: u16,
    /// Whether faults can be injected into the client.
    pub victim: bool,
    /// If set, faults are injected only while the client carries this mark. A crashed client has no marks, but can
    /// still be restarted.
    pub hit_while: Option<&'static str>,
    /// Whether the client's library registers its watches again when it reconnects. Java's and Curator do; kazoo does
    /// not.
    pub resends_watches: bool,
    /// The server that the client connects to first.
    pub server: u8,
    /// Whether the client may reconnect to a different server.
    pub roams: bool,
    /// Whether the client's library expires the session by its own clock while disconnected, as Curator, Java from
    /// 3.9.3 and Rust do. This can happen before or after the server expires it.
    pub expires_locally: bool,
    /// Whether the client may return an error, because faults can make its task impossible.
    pub may_fail: bool,
}

impl ClientSetup {
    /// Creates a client with the defaults: it is subject to faults, connects to the leader or the only server, and
    /// behaves like the Java library.
    pub fn new(name: impl Into<String>, program: u16) -> Self {
        Self {
            name: name.into(),
            program,
            victim: true,
            hit_while: None,
            resends_watches: true,
            server: 0,
            roams: true,
            expires_locally: false,
            may_fail: false,
        }
    }
}

/// The configuration of a world.
#[derive(Clone, Debug)]
pub struct Setup {
    /// ZooKeeper's initial state, without sessions.
    pub zookeeper: ZooKeeper,
    /// The number of ZooKeeper servers besides the leader.
    pub followers: usize,
    /// The bugs that the servers and client libraries have.
    pub quirks: Quirks,
    /// Whether there is a resource that the lock protects.
    pub resource: bool,
    /// The initial state of the other servers.
    pub stores: Stores,
    /// The programs.
    pub programs: Vec<Program>,
    /// The clients.
    pub clients: Vec<ClientSetup>,
    /// The faults that can be injected.
    pub budget: Budget,
    /// The ways in which programs may depend on ids.
    pub naming: Naming,
    /// Whether each call (request, effect and reply) and each expiry is one atomic step, as in models for other
    /// checkers.
    pub calls_are_steps: bool,
    /// Whether zxids are tracked. If they are not, no client may read them or reconnect.
    pub zxids: bool,
}

impl Setup {
    /// How often a client can see what only faults bring about. An expiry cuts the connection, too; the first attempt
    /// to connect again may fail like the connection; and a session can also end by the library's own clock.
    pub(super) fn observable_faults(&self) -> Faults {
        let Budget { expiries, disconnects, elections, interrupts, timeouts, node_losses, node_restarts, .. } =
            self.budget;
        let many = u8::MAX;
        let cut = if self.followers > 0 { many } else { 2 * (expiries + disconnects + elections) };
        let by_itself = if self.clients.iter().any(|client| client.expires_locally) { cut } else { 0 };
        Faults {
            disconnected: cut,
            expired: expiries.saturating_add(by_itself),
            interrupted: interrupts,
            unanswered: if node_losses + node_restarts > 0 { many } else { timeouts },
        }
    }

    /// Whether a standalone server can still apply a write after its connection has closed. Before the client
    /// reconnects, that matters only if the client can do something visible: use a store or the resource, or restart.
    pub fn takes_adrift(&self) -> bool {
        self.takes_adrift_with(self.stores.any())
    }

    fn takes_adrift_with(&self, has_stores: bool) -> bool {
        let Budget { disconnects, restarts, .. } = self.budget;
        let is_seen = restarts > 0 || disconnects > 0 && (self.resource || has_stores);
        is_seen && self.followers == 0 && !self.calls_are_steps
    }

    /// Whether there are stores, and no client has a session.
    pub fn only_stores(&self) -> bool {
        self.stores.any() && !self.has_sessions()
    }

    fn has_sessions(&self) -> bool {
        self.programs.iter().any(Program::starts_connected)
    }
}

/// A [`Setup`], and what that released struct has no field for.
#[derive(Clone, Debug)]
pub struct Config {
    setup: Setup,
    /// The initial state of all stores. It shadows the field of the setup, which lacks newer kinds.
    pub stores: ServerSet,
    /// Whether the history of calls is part of the state.
    pub(super) records_calls: bool,
    /// Which requests take time under the shared clock.
    #[doc(hidden)]
    pub ticks: super::Ticks,
}

impl Config {
    /// Replaces the stores of the setup.
    pub fn new(mut setup: Setup, stores: ServerSet) -> Self {
        setup.stores = stores.released().clone();
        if stores.iter().any(|server| !server.kind().profile.renames_ids) {
            setup.naming = Naming { literal_owners: true, literal_numbers: true, ..setup.naming };
        }
        setup.naming.literal_numbers |= stores.has_real();
        Self { records_calls: setup.stores.recorded_calls().is_some(), setup, stores, ticks: Default::default() }
    }

    /// Whether the history of calls is part of the state.
    pub fn records_calls(&self) -> bool {
        self.records_calls
    }

    /// Makes the history of calls part of the state.
    pub fn record_calls(&mut self) {
        self.records_calls = true;
        self.setup.stores.record_calls();
    }

    /// Whether there is a server other than ZooKeeper.
    #[inline]
    pub fn has_stores(&self) -> bool {
        !self.stores.is_empty()
    }

    /// See [`Setup::takes_adrift`].
    pub fn takes_adrift(&self) -> bool {
        self.takes_adrift_with(self.has_stores())
    }

    /// See [`Setup::only_stores`].
    pub fn only_stores(&self) -> bool {
        self.has_stores() && !self.has_sessions()
    }
}

impl From<Setup> for Config {
    fn from(setup: Setup) -> Self {
        let stores = setup.stores.clone().into();
        Self::new(setup, stores)
    }
}

impl Deref for Config {
    type Target = Setup;

    #[inline]
    fn deref(&self) -> &Setup {
        &self.setup
    }
}

impl DerefMut for Config {
    fn deref_mut(&mut self) -> &mut Setup {
        &mut self.setup
    }
}
