//! A runner for tests of the search. It runs no client code, and needs nothing from the platform.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::state::{Outcome, ProgramState};
use super::{Profile, ProgramError, RunReport, RunRequest, Runner};
use crate::client::observation::Operation;
use crate::names::who;
use crate::released::{Obs, OpView};

/// What a scripted client does after a history.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Next {
    /// It starts this operation and waits for it.
    Await(OpView),
    /// It exits.
    Exit(Outcome),
}

/// A sequential client, given as a function from its history to its next action.
pub struct ScriptedRunner<F> {
    profile: Profile,
    script: F,
    runs: AtomicUsize,
}

impl<F: Fn(&[Obs]) -> Next> ScriptedRunner<F> {
    /// Creates a runner that claims the given profile.
    pub fn new(profile: Profile, script: F) -> Self {
        Self { profile, script, runs: AtomicUsize::new(0) }
    }

    /// The number of runs so far.
    pub fn runs(&self) -> usize {
        self.runs.load(Ordering::Relaxed)
    }
}

impl<F: Fn(&[Obs]) -> Next + Send + Sync> Runner for ScriptedRunner<F> {
    fn profile(&self) -> Profile {
        self.profile
    }

    fn run(&self, request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
        self.runs.fetch_add(1, Ordering::Relaxed);
        let spec = request.spec;
        let exited = ProgramState {
            slot: if spec.naming.literal_owners { spec.slot as u16 } else { 0 },
            born: spec.born,
            session: if request.program.starts_connected() { who(spec.slot, spec.born.into()) } else { 0 },
            ..ProgramState::exited(spec.program)
        };
        let history: Vec<_> = request.observations().iter().map(Obs::from).collect();
        Ok(match (self.script)(&history) {
            Next::Exit(outcome) => {
                RunReport::new(ProgramState { outcome: Some(outcome), ..exited }, Default::default(), 0)
            }
            Next::Await(op) => {
                let op = Operation::from(&op);
                let is_sent = matches!(op, Operation::Request(..) | Operation::Call(..));
                let history = request.observations().to_vec();
                let key = ProgramState { history, ops: vec![op], idle: false, ended: false, ..exited };
                RunReport::new(key, is_sent.then_some(0).into_iter().collect(), (!is_sent).into())
            }
        })
    }
}
