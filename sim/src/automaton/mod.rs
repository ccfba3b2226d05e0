//! Programs as the world sees them: where each one is, and what an observation does.
//!
//! A state of a program is what its memory holds ([`Table`]). Memories from which everything goes on in the same way are one state to
//! the world, once that has been learnt ([`Classes`]).

pub mod bind;
mod canonical;
pub mod classes;
pub mod table;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use smallvec::SmallVec;

use self::bind::Bind;
use self::classes::{Classes, Effort};
use self::table::{End, Faults, NodeId, Table};
use crate::client::observation::{IDLE_TIMER, Obs, OpView};
use crate::runner::history::Naming;
use crate::runner::state::NodeKey;
use crate::runner::{Profile, Program, ProgramError};
use crate::stores::HashTable;

/// What an observation does to a client.
#[derive(Clone, Debug)]
pub struct Step {
    /// The next node.
    pub to: NodeId,
    /// What its names are.
    pub bind: Bind,
    /// Positions, among the operations of the next node, of the requests that were made.
    pub sent: SmallVec<[u8; 2]>,
    /// How many of the next node's last waits of its own (timers, work, choices …) are new.
    pub made: u8,
    /// Whether marks and outcome stayed as they were.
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
    /// A table for the programs, numbered in this order. `restarts`: whether one may be started again. `dht`: the hash table that they
    /// find owners of keys by. `faults`: those that a client can see.
    pub fn new(programs: Vec<Program>, naming: Naming, restarts: bool, dht: Option<HashTable>, faults: Faults) -> Self {
        Self { table: Arc::new(Table::new(programs, naming, restarts, dht.map(Arc::new), faults)), classes: None }
    }

    /// The same programs, with states that are known to go on in the same way taken for one. `None` when that could not be found out.
    pub fn learnt(&self, effort: Effort, takes_alike: bool) -> Option<Self> {
        let classes = Classes::learn(&self.table, effort, takes_alike)?;
        Some(Self { table: self.table.clone(), classes: Some(classes) })
    }

    /// How many states were taken to be like others although nobody looked: those of a program whose memory never repeats.
    pub fn taken_to_be_alike(&self) -> usize {
        self.classes.as_ref().map_or(0, Classes::alike)
    }

    /// Whether a client has observed something since of which nothing had been learnt, so that a search decides nothing yet.
    pub fn met_news(&self) -> bool {
        self.classes.as_ref().is_some_and(|classes| classes.met_news(&self.table))
    }

    /// In how many [orders](crate::zookeeper::orders) lists of children come at most, since a program was seen to go on differently then.
    pub fn orders_of_lists(&self) -> u8 {
        self.table.orders_of_lists.load(Ordering::Relaxed)
    }

    /// Whether names of nodes may come again, since a counter of them begins anew.
    pub fn names_return(&self) -> bool {
        self.table.names_return.load(Ordering::Relaxed)
    }

    /// Keeps sequence numbers as they are from now on.
    pub fn let_names_return(&self) {
        self.table.names_return.store(true, Ordering::Relaxed);
    }

    /// Whether it makes a difference that the program at the node sees this only together with what comes next.
    pub fn coalesces(&self, node: NodeId, obs: &Obs) -> bool {
        self.table.coalesced.at(self.node(node), obs)
    }

    /// Whether it does so anywhere.
    pub fn coalesces_somewhere(&self) -> bool {
        self.table.coalesced.is_anywhere()
    }

    /// At how many places that was learnt.
    pub fn coalesced(&self) -> usize {
        self.table.coalesced.len()
    }

    /// Shows programs in more than one way what the other does, too.
    pub fn shows_as(&self, other: &Self) {
        self.table.orders_of_lists.fetch_max(other.orders_of_lists(), Ordering::Relaxed);
        if other.names_return() {
            self.let_names_return();
        }
        self.table.coalesced.learn_from(&other.table.coalesced);
    }

    /// Lets every program see what comes together with what comes next from now on.
    pub fn coalesce(&self) {
        self.table.coalesced.everywhere();
    }

    /// Lets lists of children come in all orders from now on.
    pub fn list_in_any_order(&self) {
        self.table.orders_of_lists.store(u8::MAX, Ordering::Relaxed);
    }

    /// The first rule that a program was caught breaking. Every later answer is worthless.
    pub fn error(&self) -> Option<&ProgramError> {
        self.table.error()
    }

    /// Records that a program was caught breaking a rule.
    pub fn fail(&self, error: ProgramError) {
        self.table.fail(error);
    }

    /// From then on no program is run, and the automaton fails with [`ProgramError::Stopped`] where one would have to be.
    pub fn ends(&self, end: End) {
        let _ = self.table.end.set(end);
    }

    /// Runs all that a search went through once more. A program that shares something with others outside the world is caught at it.
    pub fn run_again(&self) {
        self.table.run_again();
    }

    /// What the program on its machine logs on its way from node to node; from nowhere: at its start.
    pub fn logged(&self, from: Option<NodeId>, to: NodeId) -> Vec<String> {
        let has_logs = self.classes.is_none() && self.profile(self.node(to).program).captures_logs;
        if has_logs { self.table.logged(from, to) } else { Vec::new() }
    }

    /// Whether the memory of a program is a machine's, which never repeats.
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

    /// Whether a program had a timer running while it waited for an answer.
    pub fn has_hurried(&self) -> bool {
        self.table.has_hurried()
    }

    /// The naming in use.
    pub fn naming(&self) -> Naming {
        self.table.naming()
    }

    /// What a node holds, in its own numbering.
    pub fn node(&self, id: NodeId) -> &NodeKey {
        match &self.classes {
            None => &self.table.nodes[id as usize].key,
            Some(classes) => classes.node(id),
        }
    }

    /// A hash of what can be seen of the node: unlike its number the same in every run.
    pub fn print(&self, id: NodeId) -> u64 {
        match &self.classes {
            None => self.table.nodes[id as usize].print,
            Some(classes) => classes.print(id),
        }
    }

    /// Whether a program was seen to ask ZooKeeper for anything, or to listen to its session.
    pub fn uses_zookeeper(&self) -> bool {
        let uses = |op: &OpView| matches!(op, OpView::Request(..) | OpView::Watch(..));
        (0..self.len() as NodeId).any(|id| self.node(id).ops.iter().any(uses))
    }

    /// Number of nodes so far.
    pub fn len(&self) -> usize {
        self.classes.as_ref().map_or(self.table.nodes.count(), Classes::len)
    }

    /// Whether no program has been started.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Bytes held, roughly.
    pub fn bytes(&self) -> usize {
        self.table.bytes()
    }

    /// Runs of programs from their start that filled the table.
    pub fn runs(&self) -> u64 {
        self.table.stats.runs.load(Ordering::Relaxed)
    }

    /// How long these took, all in all.
    pub fn run_time(&self) -> Duration {
        Duration::from_nanos(self.table.stats.nanos.load(Ordering::Relaxed))
    }

    /// Observations in these runs: what they have cost.
    pub fn observed(&self) -> u64 {
        self.table.stats.observed.load(Ordering::Relaxed)
    }

    /// Whether the program finds a session open when it starts.
    pub fn starts_connected(&self, program: u16) -> bool {
        self.table.starts_connected(program)
    }

    /// The program's name.
    pub fn program_name(&self, program: u16) -> &str {
        self.table.program_name(program)
    }

    /// The node in which the program waits at its start, with the binding and the requests it made. `born` is the index
    /// of the session that it finds: higher in a second life.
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

    /// Moves a client from node to node. `obs` names the world's numbers, the own client as [`OWN`](bind::OWN).
    pub fn step(&self, node: NodeId, bind: &Bind, obs: Obs) -> Step {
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

/// Positions of the operations that the world can end by itself.
pub fn local_ops(key: &NodeKey) -> impl Iterator<Item = (u8, &OpView)> {
    let open = key.ops.iter().enumerate().filter(|(_, op)| **op != OpView::Timer(IDLE_TIMER));
    open.filter_map(|(i, op)| {
        matches!(op, OpView::Timer(_) | OpView::Work(_) | OpView::Choice(_) | OpView::Effect(_) | OpView::Interrupt)
            .then_some((i as u8, op))
    })
}
