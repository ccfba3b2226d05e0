//! The part of a state that the clock adds.

use std::hash::{Hash, Hasher};

use smallvec::SmallVec;

use crate::runner::Reordering;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::world) struct Clock {
    pub now: u64,
    pub clients: Vec<ClientClock>,
    /// The idle instants since the last visible change.
    pub idle: u32,
    /// How many `work()` steps have taken time, and how often replication has lagged while time passed.
    pub long_waits: u8,
    pub reorderings: u8,
    /// The requests that have overtaken another, if the selection bounds them.
    pub overtakes: u8,
    /// The preemptions so far, if the selection bounds them.
    pub preemptions: Sparse<u8>,
    /// Whether time has passed before a client started, and whether one was paused.
    pub has_late_start: bool,
    pub has_paused: bool,
    /// No step has been taken, other than those that set the clients up.
    pub is_opening: bool,
    /// Time has passed, and nothing visible has changed since.
    pub is_quiet: bool,
    /// Only idle instants follow, or the background workers have stopped.
    pub is_stalled: bool,
    /// The milliseconds that requests and starts have taken in this instant.
    pub ticked: Sparse<u64>,
    /// With background workers: the time of the last visible change, and that at which their warm-up has ended.
    pub changed_at: Sparse<u64>,
    pub opened_at: Sparse<u64>,
    /// The instants that are left at which the warm-up can end, once the workers are idle.
    pub openings: Sparse<Vec<u64>>,
}

/// A value that hashes nothing while it has its default. Hashes break ties between counterexamples, so a field that a
/// check does not use must not affect them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::world) struct Sparse<T>(pub T);

impl<T: Default + Hash + PartialEq> Hash for Sparse<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if self.0 != T::default() {
            self.0.hash(state);
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::world) enum Phase {
    #[default]
    Running,
    Unstarted,
    /// Since this time.
    Paused(u64),
    /// It waits for the background workers to become idle.
    Standby,
}

impl Phase {
    pub fn has_started(self) -> bool {
        !matches!(self, Self::Unstarted | Self::Standby)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::world) struct ClientClock {
    pub phase: Phase,
    /// When the client started. Its history counts time from here.
    pub origin: u64,
    /// By how much its wall clock is ahead.
    pub skew: i64,
    /// Its observations outside idle instants.
    pub steps: u16,
    /// Since the last visible change, one of its timers has fired in a state of the search, or it has sent a request.
    pub has_woken: bool,
    pub has_polled: bool,
    /// Since then, the least time that was left of its session or lease when it renewed that.
    pub least_slack: Option<u64>,
    /// The order in which it handles its next observation, which must be the next step.
    pub reordering: Option<Reordering>,
    /// The index of each of its sessions that is alive, and when it expires.
    pub sessions: SmallVec<[(u8, u64); 1]>,
    /// The future instants that it has written into a store, as in a lock whose value is its deadline.
    pub timestamps: SmallVec<[u64; 1]>,
    pub abandoned: Abandoned,
    pub ahead: Ahead,
    pub delay: Delay,
    /// Whether it has taken the last step, if the selection bounds preemptions.
    pub is_running: Sparse<bool>,
}

/// Whether a pause has delayed the client's oldest request that is not served yet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::world) enum Delay {
    #[default]
    None,
    Held,
    /// A later request has overtaken it, so any number may.
    Overtaken,
}

/// Hashes break ties between counterexamples, so the usual value hashes nothing.
impl Hash for Delay {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if *self != Self::None {
            (*self as u8).hash(state);
        }
    }
}

/// The connection to ZooKeeper that has overtaken the client's others, and may keep doing so.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::world) struct Ahead(pub Option<u8>);

/// Hashes break ties between counterexamples, so the usual value hashes nothing.
impl Hash for Ahead {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.iter().for_each(|connection| connection.hash(state));
    }
}

/// For each of a client's late calls, since when nobody has waited for it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::world) struct Abandoned(pub SmallVec<[u64; 1]>);

/// Hashes break ties between counterexamples, so a client without late calls hashes nothing here.
impl Hash for Abandoned {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.iter().for_each(|since| since.hash(state));
    }
}

impl Clock {
    pub fn new(clients: usize) -> Self {
        Self {
            now: 0,
            clients: vec![ClientClock::default(); clients],
            idle: 0,
            long_waits: 0,
            reorderings: 0,
            overtakes: 0,
            preemptions: Sparse(0),
            has_late_start: false,
            has_paused: false,
            is_opening: true,
            is_quiet: false,
            is_stalled: false,
            ticked: Sparse(0),
            changed_at: Sparse(0),
            opened_at: Sparse(0),
            openings: Sparse(Vec::new()),
        }
    }

    /// The slot of the client that has taken the last step, unless it has ended.
    pub fn running(&self) -> Option<usize> {
        self.clients.iter().position(|client| client.is_running.0)
    }

    pub fn set_running(&mut self, running: Option<usize>) {
        for (slot, client) in self.clients.iter_mut().enumerate() {
            client.is_running.0 = running == Some(slot);
        }
    }

    /// Records a change of data or marks, after which each client's next poll is a state of the search again.
    pub fn note_change(&mut self) {
        (self.idle, self.is_quiet) = (0, false);
        for client in &mut self.clients {
            (client.has_woken, client.has_polled, client.least_slack) = (false, false, None);
        }
    }
}

impl ClientClock {
    /// Postpones the expiry of a session, if it was still alive when the server heard from the client.
    pub fn renew_session(&mut self, index: u8, heard: u64, expiry: u64) {
        if let Some(session) = self.sessions.iter_mut().find(|session| session.0 == index && heard < session.1) {
            session.1 = session.1.max(expiry);
        }
    }

    /// Forgets everything that only a living client needs.
    pub fn retire(&mut self) {
        let (sessions, timestamps) = (std::mem::take(&mut self.sessions), std::mem::take(&mut self.timestamps));
        let abandoned = std::mem::take(&mut self.abandoned);
        *self = Self { sessions, timestamps, abandoned, skew: self.skew, ..Self::default() };
    }
}
