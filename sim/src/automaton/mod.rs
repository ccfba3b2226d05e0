//! Clients as a lazily built Mealy machine: nodes are client states, and edges are observations.
//!
//! The [`Table`] memoises runs. Once [`Classes`] are learnt, equivalent nodes are one state to the world.

pub mod bind;
mod canonical;
pub mod classes;
mod clock;
mod overseer;
pub mod table;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use smallvec::SmallVec;

use self::bind::Bind;
use self::classes::{Classes, Effort};
use self::table::{End, Faults, NodeId, Table};
use crate::client::observation::{Observation, Operation};
use crate::runner::history::Naming;
use crate::runner::state::ProgramState;
use crate::runner::{Profile, Program, ProgramError};
use overtake_stores::HashTable;

/// A client's transition on one observation.
#[derive(Clone, Debug)]
pub struct Step {
    /// The next node.
    pub to: NodeId,
    /// The concrete ids of the next node.
    pub bind: Bind,
    /// The indices of the newly sent requests among the next node's operations.
    pub sent: SmallVec<[u8; 2]>,
    /// How many of the next node's trailing local operations (timers, work, choices …) are new.
    pub made: u8,
    /// Whether the marks and the outcome are unchanged.
    pub silent: bool,
}

/// Programs as a table of nodes and edges.
pub struct Automaton {
    table: Arc<Table>,
    classes: Option<Classes>,
}

impl std::fmt::Debug for Automaton {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Automaton").field("nodes", &self.len()).finish_non_exhaustive()
    }
}

impl Automaton {
    /// Creates an empty automaton. Programs are numbered in the given order.
    ///
    /// `restarts` says whether clients may restart, `dht` is the key-value store in which they look up the owners of
    /// keys, and `faults` bounds the faults that one client can observe.
    pub fn new(programs: Vec<Program>, naming: Naming, restarts: bool, dht: Option<HashTable>, faults: Faults) -> Self {
        Self { table: Arc::new(Table::new(programs, naming, restarts, dht.map(Arc::new), faults)), classes: None }
    }

    /// The quotient automaton, in which equivalent states are merged. Returns `None` if learning fails.
    pub fn learnt(&self, effort: Effort, assumes_equivalence: bool) -> Option<Self> {
        // States that are known only by their histories are never merged.
        if self.has_machines() {
            return None;
        }
        let classes = Classes::learn(&self.table, effort, assumes_equivalence)?;
        Some(Self { table: self.table.clone(), classes: Some(classes) })
    }

    /// The number of states assumed to be equivalent without being explored, for clients whose states never repeat.
    #[doc(alias = "assumed_equivalent")]
    pub fn taken_to_be_alike(&self) -> usize {
        self.classes.as_ref().map_or(0, Classes::assumed)
    }

    /// Whether a client has taken an edge that was unknown when the classes were learnt. The search is then not
    /// conclusive yet.
    pub fn met_news(&self) -> bool {
        self.classes.as_ref().is_some_and(|classes| classes.met_news(&self.table))
    }

    /// The maximum number of [orders](crate::zookeeper::orders) in which children are listed. It grows when a client is
    /// found to depend on the order.
    #[inline]
    pub fn orders_of_lists(&self) -> u8 {
        self.table.orders_of_lists.load(Ordering::Relaxed)
    }

    /// Whether znode names can recur because a sequence counter restarts.
    pub fn names_return(&self) -> bool {
        self.table.names_return.load(Ordering::Relaxed)
    }

    /// Stops renumbering sequence numbers.
    pub fn disable_renumbering(&self) {
        self.table.names_return.store(true, Ordering::Relaxed);
    }

    /// Whether the client behaves differently at this node if the observation and the next one share a wake-up.
    pub(crate) fn coalesces_at(&self, node: NodeId, obs: &Observation) -> bool {
        self.table.coalesced.at(self.state(node), obs)
    }

    /// Whether wake-ups are coalesced at any node.
    pub fn coalesces_somewhere(&self) -> bool {
        self.table.coalesced.is_anywhere()
    }

    /// The number of sites at which coalescing was found to matter.
    pub fn coalesced(&self) -> usize {
        self.table.coalesced.len()
    }

    /// Adopts the sources of nondeterminism that `other` has discovered.
    pub fn shows_as(&self, other: &Self) {
        self.table.orders_of_lists.fetch_max(other.orders_of_lists(), Ordering::Relaxed);
        if other.names_return() {
            self.disable_renumbering();
        }
        self.table.coalesced.learn_from(&other.table.coalesced);
    }

    /// Explores coalesced wake-ups at every node from now on.
    pub fn coalesce(&self) {
        self.table.coalesced.everywhere();
    }

    /// Explores all orders of children from now on.
    pub fn list_in_any_order(&self) {
        self.table.orders_of_lists.store(u8::MAX, Ordering::Relaxed);
    }

    /// The first client error. All results after it are invalid.
    pub fn error(&self) -> Option<&ProgramError> {
        self.table.error()
    }

    /// Records a client error, unless there is one already.
    pub fn fail(&self, error: ProgramError) {
        self.table.fail(error);
    }

    /// Sets the deadline. After it, a step that needs a run fails with [`ProgramError::Stopped`], and so does one
    /// whose process is still running.
    pub fn ends(&self, end: End) {
        self.table.allowance.set_end(end);
    }

    /// Replays the explored edges to detect nondeterminism and state shared outside the world.
    pub fn run_again(&self) {
        self.table.run_again();
    }

    /// The lines that a hosted client logs between two nodes, or at its start if `from` is `None`.
    pub fn logged(&self, from: Option<NodeId>, to: NodeId) -> Vec<String> {
        let has_logs = self.classes.is_none() && self.profile(self.state(to).program).captures_logs;
        if has_logs { self.table.logged(from, to) } else { Vec::new() }
    }

    /// Whether any client's state is known only through its history, as a hosted client's is.
    #[doc(alias = "has_hosted_clients")]
    pub fn has_machines(&self) -> bool {
        self.any_runner(Profile::is_opaque)
    }

    /// The capabilities of a program's runner.
    pub(crate) fn profile(&self, program: u16) -> Profile {
        self.table.profile(program)
    }

    /// Whether the runner of any program passes the test.
    #[doc(hidden)]
    pub fn any_runner(&self, test: impl Fn(Profile) -> bool) -> bool {
        self.table.any_runner(test)
    }

    /// Whether a client had a timer running while it waited for a reply.
    pub fn has_hurried(&self) -> bool {
        let is_call = |op: &Operation| matches!(op, Operation::Request(..) | Operation::Call(..));
        let hurries = |key: &ProgramState| {
            key.ops.iter().any(is_call) && key.ops.iter().any(|op| matches!(op, Operation::Timer(_)))
        };
        self.has_machines() && (0..self.len() as NodeId).any(|id| hurries(self.state(id)))
    }

    /// The naming in use.
    pub fn naming(&self) -> Naming {
        self.table.naming()
    }

    /// The state of a node, with canonical ids.
    #[inline]
    #[doc(hidden)]
    pub fn state(&self, id: NodeId) -> &ProgramState {
        match &self.classes {
            None => &self.table.nodes[id as usize].key,
            Some(classes) => classes.node(id),
        }
    }

    /// A fingerprint of the node's observable state. Unlike the node's index, it is the same in every search.
    #[doc(alias = "fingerprint")]
    pub fn print(&self, id: NodeId) -> u64 {
        match &self.classes {
            None => self.table.nodes[id as usize].print,
            Some(classes) => classes.print(id),
        }
    }

    /// Whether any client has sent a ZooKeeper request or watched its session.
    pub fn uses_zookeeper(&self) -> bool {
        let uses = |op: &Operation| matches!(op, Operation::Request(..) | Operation::Watch(..));
        (0..self.len() as NodeId).any(|id| self.state(id).ops.iter().any(uses))
    }

    /// Number of nodes so far.
    pub fn len(&self) -> usize {
        self.classes.as_ref().map_or(self.table.nodes.count(), Classes::len)
    }

    /// Whether no program has been started.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        self.table.bytes()
    }

    /// The number of runs that filled the table.
    pub fn runs(&self) -> u64 {
        self.table.stats.runs.load(Ordering::Relaxed)
    }

    /// The total duration of the runs.
    pub fn run_time(&self) -> Duration {
        Duration::from_nanos(self.table.stats.nanos.load(Ordering::Relaxed))
    }

    /// The total number of observations that the runs replayed.
    pub fn observed(&self) -> u64 {
        self.table.stats.observed.load(Ordering::Relaxed)
    }

    /// Whether the program starts with an open session.
    pub fn starts_connected(&self, program: u16) -> bool {
        self.table.starts_connected(program)
    }

    /// The program's name.
    pub fn program_name(&self, program: u16) -> &str {
        self.table.program_name(program)
    }

    /// The initial node of a program, with its binding and the requests sent. `born` is the index of the first session,
    /// which is higher after a restart.
    pub fn start(&self, program: u16, slot: usize, born: u8) -> (NodeId, Bind, SmallVec<[u8; 2]>) {
        let (node, bind, sent) = self.table.start(program, slot, born);
        match &self.classes {
            None => (node, bind, sent),
            Some(classes) => {
                let (node, bind) = classes.enter(&self.table, node, &bind);
                (node, bind, sent)
            }
        }
    }

    /// Takes one transition. `obs` uses the world's ids, with [`OWN`](bind::OWN) for the client itself.
    pub(crate) fn transition(&self, node: NodeId, bind: &Bind, obs: Observation) -> Step {
        let (to, bind, known) = match &self.classes {
            None => {
                let (bind, known) = self.table.step(node, bind, obs, true);
                (known.1.to, bind, known)
            }
            Some(classes) => {
                let (inner, whole) = classes.leave(&self.table, node, bind);
                let (bind, known) = self.table.step(inner, &whole, obs, true);
                let (to, bind) = classes.enter(&self.table, known.1.to, &bind);
                (to, bind, known)
            }
        };
        let edge = &known.1;
        Step { to, bind, sent: edge.sent.clone(), made: edge.made, silent: edge.silent }
    }
}

/// The local operations, which the world can complete without a server, with their indices.
pub fn local_operations(key: &ProgramState) -> impl Iterator<Item = (u8, &Operation)> {
    key.ops.iter().enumerate().filter(|(_, op)| op.is_local()).map(|(at, op)| (at as u8, op))
}
