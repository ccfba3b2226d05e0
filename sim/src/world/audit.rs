//! Repeats runs on the real servers of a world. A search restores their states, which loses what it does not know of.

use overtake_base::time::Rng;
use overtake_platform::Refusal;

use super::{Engine, Reductions, ServerState, Step, World};

#[doc(hidden)]
impl World {
    /// Audits the run with these steps.
    ///
    /// # Errors
    /// If a real server behaves differently without restores.
    pub fn audit(&self, steps: impl IntoIterator<Item = Step>) -> Result<(), Refusal> {
        if !self.setup.stores.has_real() {
            return Ok(());
        }
        let (mut engine, mut state) = (Engine::new(self, Reductions::NONE), self.recording_state());
        for step in steps {
            engine.take(&mut state, step);
        }
        self.audit_state(&state)
    }

    /// Audits so many random runs. With the reductions of a search, clients only have histories that it has seen.
    ///
    /// # Errors
    /// If a real server behaves differently without restores.
    pub fn audit_samples(&self, count: u64, reductions: Reductions) -> Result<(), Refusal> {
        if !self.setup.stores.has_real() {
            return Ok(());
        }
        let mut engine = Engine::new(self, Reductions { symmetry: false, ..reductions });
        (0..count).try_for_each(|seed| {
            let (mut rng, mut state) = (Rng::new(seed), engine.canonical(&self.recording_state()));
            loop {
                let mut successors = Vec::new();
                engine.successors(&state, |_, _, next| successors.push(next.to_vec()));
                if successors.is_empty() || !self.has_clock() {
                    return self.audit_state(&state);
                }
                state = successors.swap_remove(rng.below(successors.len() as u64) as usize);
            }
        })
    }

    fn recording_state(&self) -> Vec<u32> {
        let (mut state, mut services) = (self.initial.clone(), ServerState::clone(self.services.get(self.initial[1])));
        services.stores.iter_mut().for_each(|server| server.record_history());
        state[1] = self.services.intern(services);
        state
    }

    fn audit_state(&self, state: &[u32]) -> Result<(), Refusal> {
        self.services.get(state[1]).stores.iter().try_for_each(|server| server.audit())
    }
}
