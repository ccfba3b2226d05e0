//! The waits that a step starts. A simulation in virtual time needs them to give each wait its own deadline.

use overtake_recipes::StoreError;

use super::state::Row;
use super::zookeeper_effects::LATE;
use super::{CallStatus, Step, StepKind, World};
use crate::program::{Observation, Operation};

/// The position of the operation, or the index of the call.
fn pos_of(step: Step) -> u8 {
    (step.arg & 0xFF) as u8
}

impl World {
    /// The number of local waits (timers, work, choices, writes and interrupts) that the client starts in this step.
    /// They are the last ones in its list. Returns `None` if the step does not advance the program by itself.
    pub fn made(&self, row: &[u32], step: Step) -> Option<usize> {
        let slot = usize::from(step.slot);
        let moves = match step.kind {
            _ if step.is_of_clock() => false,
            StepKind::Deliver | StepKind::Local | StepKind::Interrupt | StepKind::Receipt => true,
            StepKind::Write => step.way() == 0 && pos_of(step) < LATE,
            StepKind::Answer | StepKind::NoAnswer | StepKind::Ring => true,
            StepKind::Call => self.setup.calls_are_steps && pos_of(step) < LATE,
            _ => false,
        };
        if !moves || slot >= self.client_count() {
            return None;
        }
        let mut client = self.clients.get(row.client(slot)).clone();
        let (pos, value) = (pos_of(step), (step.arg >> 8) as u8);
        let moved = match step.kind {
            StepKind::Deliver => client.deliver(&self.automaton, step.connection(), self.setup.quirks),
            StepKind::Write => {
                let (_, taken) = self.write(self.services.get(row.services()), &client, slot, pos);
                client.observe(&self.automaton, Observation::Written(pos, taken))
            }
            StepKind::Receipt => {
                let obs = client.take_receipt(&self.automaton, pos);
                client.observe(&self.automaton, obs)
            }
            StepKind::Answer => {
                let CallStatus::Answered(result) = client.flights.get(usize::from(pos))?.clone() else { return None };
                client.receive_answer(&self.automaton, pos.into(), result)
            }
            StepKind::NoAnswer => client.receive_answer(&self.automaton, pos.into(), Err(StoreError::Unknown)),
            StepKind::Ring => client.observe(&self.automaton, Observation::Ring(step.arg)),
            StepKind::Call => {
                let mut answer = self.call(self.services.get(row.services()), &client, slot, pos)?.answer?;
                if let Ok(answer) = &mut answer {
                    self.own_names(answer, slot, true);
                }
                client.receive_answer(&self.automaton, pos.into(), answer)
            }
            _ => {
                let choice = matches!(self.automaton.state(client.node).ops[usize::from(pos)], Operation::Choice(_));
                let obs = if choice { Observation::Choice(pos, value) } else { Observation::Fire(pos) };
                client.observe(&self.automaton, obs)
            }
        };
        Some(moved.made.into())
    }
}
