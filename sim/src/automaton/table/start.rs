//! How programs begin: run several times, since nothing may depend on what is outside of the world.

use smallvec::SmallVec;

use super::substitution::equal_up_to_strings;
use super::{Again, Start, Table, run};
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
        let started = start(Again::AsItWas).and_then(|end| {
            let again = start(Again::AsItWas)?;
            if again.seen() != end.seen() {
                return Err(self.not_deterministic(program, "its start".into(), &end.key, &again.key));
            }
            self.turn_maps(program, |again| Ok(start(again)?.seen() != end.seen()))?;
            for way in self.ways(program, again.usage, again.usage.ids) {
                let learnt = &self.programs[usize::from(program)].learnt;
                let constants = learnt.constants();
                let elsewhere = start(Again::Elsewhere(way))?;
                if constants != learnt.constants() {
                    return Err(ProgramError::LearntMore { program: self.program_name(program).into() });
                }
                let (clock, drew) = (elsewhere.usage.clock_reads > 0, elsewhere.usage.entropy);
                if elsewhere.seen() != end.seen() {
                    let is_other = |again| Ok(start(again)?.seen() != end.seen());
                    self.learn_more(program, drew, way, is_other)?;
                    if !(self.writes_such(program, drew) && equal_up_to_strings(&elsewhere.key, &end.key)) {
                        return Err(self.depends_on(clock, program, "its start".into(), &end.key, &elsewhere.key));
                    }
                }
            }
            // What is made only once, by the first run of all, is in the memory of no other.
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
