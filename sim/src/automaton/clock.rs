//! The automaton of clients under the shared clock. All times are milliseconds since a client's start.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::bind::Bind;
use super::table::tree::branching::Branching;
use super::table::{Faults, Launch, NodeId, Table};
use super::{Automaton, Step};
use crate::client::observation::{Observation, Operation};
use crate::runner::history::Naming;
use crate::runner::live_client::{LocalTime, Renewal};
use crate::runner::{Program, Reordering};
use overtake_stores::HashTable;

impl Automaton {
    /// Like [`new`](Self::new), but its nodes are the exact tree of each client's histories.
    pub(crate) fn with_shared_clock(
        programs: Vec<Program>,
        naming: Naming,
        restarts: bool,
        dht: Option<HashTable>,
        faults: Faults,
    ) -> Self {
        let table = Table::new(programs, naming, restarts, dht.map(Arc::new), faults).with_shared_clock();
        Self { table: Arc::new(table), classes: None }
    }

    /// Another handle on the same tree.
    pub(crate) fn share(&self) -> Self {
        Self { table: Arc::clone(&self.table), classes: None }
    }

    /// The transition into the initial node of a client.
    pub(crate) fn launch(&self, launch: Launch) -> Step {
        let (to, sent) = self.table.launch(launch);
        Step { to, bind: Bind::default(), sent, made: 0, silent: false }
    }

    /// The node of the same client before its start.
    pub(crate) fn unstarted(&self, node: NodeId) -> NodeId {
        self.table.unstarted(self.state(node).program, self.state(node).slot)
    }

    /// `None` unless the client is alive.
    pub(crate) fn local_time(&self, node: NodeId) -> Option<LocalTime> {
        Some(self.table.nodes.get(node as usize)?.place?.time)
    }

    /// The last renewal of the session on one of a living client's connections.
    pub(crate) fn renewal(&self, node: NodeId, connection: u8) -> Option<Renewal> {
        let time = self.local_time(node)?;
        if connection == 0 { time.renewal } else { self.state(node).further.renewal(connection) }
    }

    /// The same state, whose next observation comes at that time and is handled in that order.
    pub(crate) fn prepare(&self, node: NodeId, at: u64, reordering: Option<Reordering>) -> NodeId {
        self.table.prepare(node, at, reordering)
    }

    /// Records that a client was still at the node at this time.
    pub(crate) fn note_time(&self, node: NodeId, time: u64) {
        self.table.note_time(node, time);
    }

    /// What has caused the most histories, and the percentage of the histories that it has a part in.
    #[doc(hidden)]
    pub fn most_common_branching(&self) -> Option<(Branching, usize)> {
        self.table.tree.as_ref()?.most_common_branching()
    }

    /// When the timer at this index really fires, if nothing else happens before. This runs the client ahead.
    pub(crate) fn fire_time(&self, node: NodeId, bind: &Bind, timer: u8) -> u64 {
        self.table.step(self.prepare(node, 0, None), bind, Observation::Fire(timer), true).1.1.woke
    }

    /// Whether the reordering was seen to matter for the next input of a client at this node.
    pub(crate) fn is_reordering_site(&self, node: NodeId, reordering: Reordering) -> bool {
        self.table.is_reordering_site(node, reordering)
    }

    /// Sets how many reorderings a run may have. Verification looks for sites only in histories with fewer.
    pub(crate) fn allow_reorderings(&self, most: u8) {
        self.table.tree.iter().for_each(|tree| tree.max_reorderings.store(most.into(), Ordering::Relaxed));
    }

    /// Whether a closure has moved into processes, so that what this automaton knows of it no longer holds.
    #[doc(hidden)]
    pub fn has_moved(&self) -> bool {
        self.table.has_moved()
    }

    /// Replays the histories with fresh statics.
    pub(crate) fn verify_statics(&self) {
        self.table.verify_only_statics();
    }

    /// Lets so many processes be verified at once.
    #[doc(hidden)]
    pub fn verify_on(&self, threads: usize) {
        self.table.tree.iter().for_each(|tree| tree.threads.store(threads, Ordering::Relaxed));
    }

    /// Merges the states of clients that have ended, whatever they have printed.
    #[doc(hidden)]
    pub fn forget_printed(&self) {
        self.table.tree.iter().for_each(|tree| tree.keeps_printed.store(false, Ordering::Relaxed));
    }

    /// Whether any client has asked a server for something.
    #[doc(hidden)]
    pub fn has_requests(&self) -> bool {
        let is_request = |op: &Operation| match op {
            Operation::Call(call, _) => !call.only_closes(),
            op => matches!(op, Operation::Request(..) | Operation::Effect(_)),
        };
        (0..self.len() as NodeId).any(|id| self.state(id).ops.iter().any(is_request))
    }

    /// Whether any client has asked the checker for a step of its own, with `work()` or `choose()`.
    #[doc(hidden)]
    pub fn has_local_steps(&self) -> bool {
        let is_step = |op: &Operation| matches!(op, Operation::Work(_) | Operation::Choice(_));
        (0..self.len() as NodeId).any(|id| self.state(id).ops.iter().any(is_step))
    }

    /// The number of reorderings that were seen to matter.
    #[doc(hidden)]
    pub fn reordering_sites(&self) -> usize {
        self.table.tree.as_ref().map_or(0, |tree| tree.sites())
    }

    /// Whether some reorderings were tried on only a sample of the histories.
    #[doc(hidden)]
    pub fn has_sampled_orders(&self) -> bool {
        self.table.tree.as_ref().is_some_and(|tree| tree.has_sampled_orders())
    }

    /// Adds to [`observed`](Self::observed), for work that does not run a client.
    pub(crate) fn charge(&self, observations: u64) {
        self.table.charge(observations, 0);
    }

    /// Replays the histories behind these transitions, as [`run_again`](Self::run_again) does for all.
    pub(crate) fn verify(&self, transitions: impl Iterator<Item = (Option<NodeId>, NodeId)>) {
        self.table.verify_transitions(transitions);
    }

    /// Records the run of one client that a property compares others with. [`verify`](Self::verify) covers it too.
    pub(crate) fn note_reference(&self, transitions: &[(Option<NodeId>, NodeId)]) {
        self.table.note_reference(transitions);
    }

    /// Looks for nondeterminism that would restart the search, with one replay for each process.
    #[doc(hidden)]
    pub fn probe_longest_histories(&self) {
        self.table.probe_longest_histories();
    }

    /// Fills the cache of processes with the replays that verify the new histories, until `is_over` says so.
    #[doc(hidden)]
    pub fn rehearse_verification(&self, is_over: &dyn Fn() -> bool) {
        self.table.rehearse_verification(is_over);
    }

    /// Ends the clients that are parked.
    #[doc(hidden)]
    pub fn unpark(&self) {
        self.table.tree.iter().for_each(|tree| tree.unpark());
    }
}
