//! The input of a run.

use std::sync::Arc;

use overtake_platform::Refusal;
use overtake_platform::environment::Perturbation;
use overtake_platform::refusal::Cause;
use overtake_platform::sandbox::Sandbox;

use super::history::{History, Naming};
use super::{Allowance, Program, ProgramError};
use crate::client::observation::Observation;
use crate::client::operations::Disguise;
use overtake_stores::HashTable;

/// Which client runs, and under which conditions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RunSpec {
    pub program: u16,
    pub slot: usize,
    /// The index of the session that the client starts with. It is 1 unless the client was restarted.
    pub born: u8,
    /// Whether clients may be restarted.
    pub restarts: bool,
    pub naming: Naming,
    pub disguise: Disguise,
    pub perturbation: Perturbation,
    /// Under the shared clock: the milliseconds by which the client's wall clock is ahead at its start.
    pub wall_offset: Option<i64>,
    /// The run tests for nondeterminism, so a runner must not answer from a cache.
    pub is_repetition: bool,
    /// Whether the report must identify a model's state. Otherwise only its observable state is compared.
    pub needs_identity: bool,
}

impl RunSpec {
    /// Whether the run is compared with one of the search.
    pub fn verifies(&self) -> bool {
        self.disguise.is_worn() || self.is_repetition
    }

    /// Whether a model's memory is read at the end of the run.
    pub fn takes_snapshot(&self) -> bool {
        self.needs_identity && !self.naming.whole_histories
    }
}

/// Asks a runner for one run.
pub struct RunRequest<'a> {
    pub(crate) program: &'a Program,
    pub(crate) spec: RunSpec,
    pub(crate) history: &'a History,
    /// The key-value store, from which the client computes the node that owns a key.
    pub(crate) hash_table: Option<&'a Arc<HashTable>>,
    /// Where a client in this process runs. Heap snapshots are comparable within one sandbox.
    pub(crate) sandbox: &'a Sandbox,
    /// The limits for a client that is a process.
    pub(crate) allowance: &'a Allowance,
    /// Called at the end of the history, while a client in this process is still alive.
    pub(crate) when_quiescent: &'a (dyn Fn() + Sync),
}

impl RunRequest<'_> {
    /// What the client observes, in order.
    pub fn observations(&self) -> &[Observation] {
        &self.history.observations
    }

    /// The error that ends the check because of this client, or that restarts it with the client in processes.
    pub fn refuse(&self, refusal: &Refusal) -> ProgramError {
        let may_move = refusal.cause == Cause::NeedsProcess && self.spec.wall_offset.is_some();
        let moved = may_move.then(|| self.program.move_to_processes()).flatten();
        moved.unwrap_or_else(|| ProgramError::refused(self.program.name(), refusal))
    }
}
