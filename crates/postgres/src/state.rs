//! What identifies a state of the server.
//!
//! A session *holds* something if its script cannot rebuild it: a transaction id, a snapshot, a lock that can block a
//! query, a timer, or a request in progress. For that long it has a *seat* in the log. The dump is renewed whenever no
//! session has one.

use std::collections::BTreeMap;

use crate::cluster::backend::Input;
use crate::digest::{Bytes, Chain, Shared, digest};
use crate::orders::Wait;
use crate::script::Script;
use crate::variant::Variant;

/// How the data differs from that of the setup. Rows are in their physical order, in the text format of `COPY`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Dump {
    /// By their index in the catalog.
    pub tables: Vec<(usize, Bytes)>,
    /// For a table whose indexes have its last rows in another order: their physical positions, in that order.
    pub index_orders: BTreeMap<usize, Vec<usize>>,
    /// The arguments of `setval`, by the index in the catalog.
    pub sequences: Vec<(usize, String)>,
}

impl Dump {
    /// A hash of the rows of these tables, and of their order.
    pub fn digest_of(&self, tables: &[usize]) -> u128 {
        let rows = Vec::from_iter(self.tables.iter().filter(|(table, _)| tables.contains(table)));
        digest(&(rows, Vec::from_iter(self.index_orders.iter().filter(|(table, _)| tables.contains(table)))))
    }
}

/// A step that has been taken.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Entry {
    /// Seats are numbered in the order of their first steps.
    pub seat: u32,
    pub startup: Bytes,
    /// For the first step of a seat: the session before it.
    pub opens: Option<Shared<Script>>,
    /// `None` closes the session.
    pub input: Option<Input>,
    /// What the backend has sent in this step.
    pub output: Bytes,
    pub effect: Effect,
}

/// What a step has done besides replying.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Effect {
    /// A hash of the rows that it has locked, and of the data on which its snapshot or its writes depend.
    pub digest: u128,
    pub may_write: bool,
    pub commits: bool,
    pub is_serializable: bool,
    /// It may depend on other open transactions, or has ended a transaction that has an id.
    pub is_opaque: bool,
    /// It has locked, changed or deleted a committed row.
    pub locks_rows: bool,
    /// How many [ids](Claims::transaction_ids) its session has afterwards.
    pub transaction_ids: usize,
    /// The tables that it may have written, committed or not.
    pub written: Vec<usize>,
    /// If it has ended in a wait for a lock: the tables whose uncommitted changes may have decided where it stopped.
    pub probed: Vec<usize>,
}

impl Effect {
    /// That of a step which has changed nothing that another session can notice.
    pub fn silent(session: &Session) -> Self {
        Self { transaction_ids: session.claims.transaction_ids, ..Self::default() }
    }
}

/// The part of a state that all sessions share.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Image {
    /// The steps that have created the schema and the first data.
    pub setup: Chain<Entry>,
    /// While the setup runs, its steps go to the log, and nothing is dumped.
    pub is_in_setup: bool,
    /// The data at the start of the log.
    pub base: Shared<Dump>,
    pub log: Chain<Entry>,
    /// How many seats the log has had.
    pub seats: u32,
    /// The size of the setup's requests.
    pub setup_bytes: usize,
    /// The committed data.
    pub data: Shared<Dump>,
    /// The index of the first step that has asked for a table lock which conflicts with ordinary statements. From then
    /// on, every step is logged.
    pub first_table_lock: Option<usize>,
    pub has_listeners: bool,
    /// The seed of the next step. It counts the steps that have drawn random numbers.
    pub draws: u32,
}

impl Image {
    pub fn setup_so_far(&self) -> &Chain<Entry> {
        if self.is_in_setup { &self.log } else { &self.setup }
    }

    /// Whether a server with the earlier image reaches this one by replaying the rest of this log.
    pub fn continues(&self, earlier: &Self) -> bool {
        let has_same_start = self.base == earlier.base || Variant::ContinuesOtherDump.is_active();
        // A replay treats the steps before a table lock or a `LISTEN` differently once the log has one.
        let is_plain = self.first_table_lock.is_none() && !self.has_listeners;
        has_same_start && is_plain && self.log.starts_with(&earlier.log)
    }

    /// The committed data, once every session is gone.
    pub fn without_sessions(&self) -> Self {
        let (setup, data) = (self.setup_so_far().clone(), self.data.clone());
        Self { setup, base: data.clone(), data, draws: self.draws, ..Self::default() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Session {
    pub startup: Bytes,
    pub seat: Option<u32>,
    /// Rebuilds it, unless it holds something.
    pub script: Shared<Script>,
    pub holds: bool,
    /// Empty unless it holds something.
    pub claims: Claims,
    /// Its transaction has failed, or it is within a pipeline or a `COPY`.
    pub is_unsettled: bool,
    pub waiting: Option<Waiting>,
    /// When its next timer is due, in Unix milliseconds.
    pub deadline: Option<i64>,
    /// Its backend has exited.
    pub is_over: bool,
}

/// What a session holds in the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Claims {
    /// A hash of the locks that its script cannot take again.
    pub locks: u128,
    /// How many of its open transaction and subtransactions have an id.
    pub transaction_ids: usize,
    pub has_snapshot: bool,
    /// How many of its steps may have written. A further write can leave the same locks.
    pub writes: u32,
}

/// A request in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Waiting {
    pub request: Input,
    /// The beginning of the reply.
    pub received: Bytes,
    pub wait: Wait,
    /// Nothing is in its way any more.
    pub can_resume: bool,
    /// When it looks for a deadlock, which it does once in each wait for a lock.
    pub time_of_check: Option<i64>,
    pub is_in_cycle: bool,
}

impl Waiting {
    /// Forgets a check for a deadlock whose time has passed.
    pub fn pass_time(&mut self, now: i64) {
        self.time_of_check.take_if(|time| *time < now);
    }
}

impl Session {
    pub fn new(startup: Bytes) -> Self {
        let (seat, script, claims, waiting, deadline) = Default::default();
        Self { startup, seat, script, holds: false, claims, is_unsettled: false, waiting, deadline, is_over: false }
    }

    /// Whether no other session can tell that this one exists.
    pub fn is_inert(&self) -> bool {
        !self.holds && self.script.locks.is_empty()
    }

    /// Whether the server may send it something without a request.
    pub fn expects_push(&self) -> bool {
        !self.is_over && (self.script.listens || self.deadline.is_some() && self.waiting.is_none())
    }
}

/// A state as one step needs it. The sessions with seats come first and in that order, and those that cannot
/// matter are left out.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    pub image: Shared<Image>,
    pub sessions: Vec<Shared<Session>>,
    /// Each session that waits for a lock, with one that is in its way. Sorted.
    pub blockers: Vec<[usize; 2]>,
}

/// The result of a step. Sessions keep their indices.
#[derive(Debug)]
pub struct Outcome {
    pub state: State,
    /// The step as a straight run has to take it.
    pub entry: Entry,
    /// The whole reply, if the step has ended a request.
    pub reply: Option<Bytes>,
    /// What sessions were sent without a request.
    pub pushes: Vec<(usize, Bytes)>,
    /// The tables to which it has committed a write.
    pub written: Vec<usize>,
    /// Whether it commutes with every step of other sessions.
    pub is_local: bool,
    /// Whether it has passed over a locked row.
    pub has_skipped: bool,
}
