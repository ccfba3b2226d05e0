//! Verifies the runs that a counterexample is compared with, such as those of serial orders.
//!
//! A pass verifies every history, and a counterexample only its own. But a client that shares its imports may be wrong
//! in a serial order alone, for example because it starts later there. A correct run would then fit no order.

use super::{Growth, Vertex};
use crate::automaton::table::{NodeId, Table};
use crate::runner::{ProgramError, Shortcut};

impl Table {
    /// Records the history behind these transitions of one client.
    pub fn note_reference(&self, transitions: &[(Option<NodeId>, NodeId)]) {
        let mut growth = self.tree().growth();
        let end = transitions.iter().rev().find_map(|(from, to)| self.vertex_of(&growth, *from, *to));
        growth.references.extend(end);
    }

    /// Replays the new references with the other template, and gives up the shortcut if one differs.
    pub(super) fn verify_references(&self, growth: &mut Growth) -> Result<(), ProgramError> {
        for end in std::mem::take(&mut growth.references) {
            let Vertex { launch, is_verified, .. } = growth.vertices[end as usize];
            let program = &self.programs[usize::from(launch.program)];
            let is_full_start = !program.draws_numbers() && launch.wall_offset == 0;
            if is_verified || is_full_start || !program.relies_on(Shortcut::Imports) {
                continue;
            }
            if !self.repeats_after_other_imports(&growth.path(end))? {
                program.give_up(Shortcut::Imports);
                return Err(ProgramError::LearntMore { program: program.name().into() });
            }
        }
        Ok(())
    }
}
