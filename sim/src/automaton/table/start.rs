//! Computes a program's initial node, and checks by differential replay that it is deterministic.

use smallvec::SmallVec;

use super::substitution::equal_up_to_strings;
use super::{Replay, Start, Table, run};
use crate::automaton::canonical::landing;
use crate::runner::ProgramError;
use crate::runner::history::History;

impl Table {
    pub(super) fn run_start(&self, program: u16, slot: usize, born: u8) -> Start {
        let start = |again| {
            let spec = self.spec(program, slot, born, again);
            run(&self.request(spec, &History::default()))
        };
        let land = |end| landing(self.naming, end, slot, (&[], &[], &[]));
        let started = start(Replay::Exact).and_then(|end| {
            let again = start(Replay::Exact)?;
            if again.seen() != end.seen() {
                return Err(self.not_deterministic(program, "its start".into(), &end.key, &again.key));
            }
            self.perturb_hash_keys(program, |again| Ok(start(again)?.seen() != end.seen()))?;
            for variant in self.variants(program, again.usage, again.usage.ids) {
                let learnt = &self.programs[usize::from(program)].learnt;
                let constants = learnt.constants();
                let perturbed = start(Replay::Perturbed(variant))?;
                if constants != learnt.constants() {
                    return Err(ProgramError::LearntMore { program: self.program_name(program).into() });
                }
                let (clock, drew) = (perturbed.usage.clock_reads > 0, perturbed.usage.entropy);
                if perturbed.seen() != end.seen() {
                    let is_other = |again| Ok(start(again)?.seen() != end.seen());
                    self.learn_more(program, drew, variant, is_other)?;
                    if !(self.may_store_opaque_values(program, drew) && equal_up_to_strings(&perturbed.key, &end.key)) {
                        return Err(self.depends_on(clock, program, "its start".into(), &end.key, &perturbed.key));
                    }
                }
            }
            // Use the second run: the first may hold the results of one-time initialisation.
            land(again).map_err(|name| self.made_up(program, "its start", &name))
        });
        match started {
            Ok(landing) => (self.intern(landing.key, History::default()), landing.sent),
            Err(error) => {
                self.fail(error);
                (self.broken(program), SmallVec::new())
            }
        }
    }
}
