//! What can reach a program: which watches hear of an event, and what comes while tasks are not polled yet.

use super::client::{CallStatus, ClientState};
use crate::program::{Automaton, Observation, Operation, local_operations};
use crate::zookeeper::ensemble::Quirks;

/// Something that can reach a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// The frame at the head of the wire.
    Frame,
    /// The answer to the open call of that number.
    Answer(u8),
    /// The end of a timer or of a piece of work, at the position.
    End(u8),
    /// The resource's answer to the write at the position.
    Receipt(u8),
}

impl ClientState {
    /// Delivers an input that wakes the program, but defers polling until the next input. Returns `None` if no other
    /// input is available.
    pub fn receives_unpolled(mut self, automaton: &Automaton, quirks: Quirks, what: Arrival) -> Option<Self> {
        let obs = match what {
            Arrival::Frame => self.take_frame(automaton, 0, quirks)?,
            Arrival::Answer(at) => {
                let CallStatus::Answered(result) = self.flights[usize::from(at)].clone() else { return None };
                self.take_answer(automaton, at.into(), result)
            }
            Arrival::End(at) => Observation::Fire(at),
            Arrival::Receipt(at) => self.take_receipt(automaton, at),
        };
        if !automaton.coalesces_at(self.node, &obs) {
            return None;
        }
        self.observe(automaton, Observation::Unpolled(obs.into()));
        (self.key(automaton)?.unpolled.0 && self.hears_more(automaton, quirks)).then_some(self)
    }

    /// Whether anything is there that reaches the program: events for which it does not wait are dropped.
    fn hears_more(&self, automaton: &Automaton, quirks: Quirks) -> bool {
        let hears_frame = || {
            let mut client = self.clone();
            let frames = 0..client.first.incoming.len();
            frames.into_iter().any(|_| client.take_frame(automaton, 0, quirks).is_some())
        };
        self.arrivals(automaton).any(|what| what != Arrival::Frame || hears_frame())
    }

    /// The inputs that can reach the program without another step first.
    pub fn arrivals(&self, automaton: &Automaton) -> impl Iterator<Item = Arrival> {
        let frame = (!self.first.incoming.is_empty()).then_some(Arrival::Frame);
        let is_answered = |flight: &CallStatus| matches!(flight, CallStatus::Answered(_));
        let answers = (0u8..).zip(&self.flights).filter(move |flight| is_answered(flight.1));
        let ends = self.key(automaton).into_iter().flat_map(local_operations);
        let ends = ends.filter_map(move |(at, op)| match op {
            Operation::Timer(_) | Operation::Work(_) => Some(Arrival::End(at)),
            Operation::Effect(_) => self.receipt(automaton, at).map(|_| Arrival::Receipt(at)),
            _ => None,
        });
        frame.into_iter().chain(answers.map(|(at, _)| Arrival::Answer(at))).chain(ends)
    }
}
