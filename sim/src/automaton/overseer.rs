//! Applies the limits of a check to its real servers.

use std::sync::{Arc, Weak};

use overtake_platform::Refusal;
use overtake_stores::server::Overseer;

use super::Automaton;
use super::table::Table;
use crate::runner::{Allowance, ProgramError};

/// A server's data can outlive its world, as the result of a setup does. No limit applies then.
#[derive(Debug)]
struct OfTable(Weak<Table>);

impl Overseer for OfTable {
    fn ensure_running(&self) -> Result<(), Refusal> {
        let is_over = self.0.upgrade().is_some_and(|table| table.allowance.is_over() || table.error().is_some());
        if is_over { Err(Allowance::refusal()) } else { Ok(()) }
    }

    fn memory(&self) -> Option<usize> {
        self.0.upgrade()?.allowance.memory()
    }

    fn fail(&self, refusal: &Refusal) {
        let Some(table) = self.0.upgrade() else { refusal.clone().raise() };
        let automaton = Automaton { table, classes: None };
        automaton.fail(ProgramError::refused(automaton.program_name(0), refusal));
    }
}

impl Automaton {
    pub(crate) fn overseer(&self) -> Arc<dyn Overseer> {
        Arc::new(OfTable(Arc::downgrade(&self.table)))
    }
}
