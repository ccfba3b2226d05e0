//! Repeats runs on the real servers of a world, without the restores of a search, which could lose hidden state.

use overtake_base::time::Rng;

use super::state::Row;
use super::{Engine, Reductions, ServerState, Step, World};
use crate::bounds::MAX_SOLO_STEPS;
use crate::program::ProgramError;

/// A difference becomes the world's [error](World::error).
#[doc(hidden)]
impl World {
    /// Audits the run with these steps.
    pub fn audit(&self, steps: impl IntoIterator<Item = Step>) {
        let (mut engine, mut state) = (Engine::new(self, Reductions::NONE), self.recording_state());
        for step in steps {
            engine.take(&mut state, step);
        }
        self.audit_state(&state);
    }

    /// Audits this many random runs. With the reductions of a search, clients only have histories that it has seen.
    pub fn audit_samples(&self, count: u64, reductions: Reductions) {
        let mut engine = Engine::new(self, Reductions { symmetry: false, ..reductions });
        for seed in (0..count).take_while(|_| self.error().is_none()) {
            let (mut rng, mut state) = (Rng::new(seed), engine.canonical(&self.recording_state()));
            for _ in 0..MAX_SOLO_STEPS.get() {
                let mut successors = Vec::new();
                engine.successors(&state, |_, _, next| successors.push(next.to_vec()));
                if successors.is_empty() {
                    break;
                }
                state = successors.swap_remove(rng.below(successors.len() as u64) as usize);
            }
            self.audit_state(&state);
        }
    }

    fn recording_state(&self) -> Vec<u32> {
        let mut services = ServerState::clone(self.services.get(self.initial.services()));
        services.stores.iter_mut().for_each(|server| server.record_history());
        self.initial.with_services(self.services.intern(services))
    }

    fn audit_state(&self, state: &[u32]) {
        if let Err(refusal) = self.services.get(state.services()).stores.iter().try_for_each(|server| server.audit()) {
            self.automaton.fail(ProgramError::refused(self.automaton.program_name(0), &refusal));
        }
    }
}
