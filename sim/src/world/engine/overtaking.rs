//! A bound on the orders of one client's concurrent requests to different servers.
//!
//! Each order of replies is another history, so their number grows exponentially with every round of requests. A
//! request *overtakes* if it is served while an earlier one to another server could still be served or answered. A
//! search counts that as a deviation from the order of sending, as in delay-bounded scheduling (Emmi, Qadeer and
//! Rakamarić, 2011). The requests of different clients interleave freely, and so do replies that are on their way.

use super::{Engine, Words};
use crate::world::clock::Scene;
use crate::world::zookeeper_effects::LATE;
use crate::world::{CallStatus, Step, StepKind};

impl Engine<'_> {
    /// Whether the step counts against the selection's bound on overtaking requests.
    pub(super) fn overtakes(&mut self, words: &Words, scene: &Scene<'_>, step: Step) -> bool {
        let (slot, at) = (usize::from(step.slot), step.arg as u8);
        if scene.selection.overtakes.is_none() || step.kind != StepKind::Call || at >= LATE {
            return false;
        }
        let client = scene.clients[slot];
        let call = |at: u8| client.open_call(&scene.world.automaton, at.into()).1;
        let mut can_proceed = |earlier: u8| match client.flights[usize::from(earlier)] {
            CallStatus::Answered(_) => !scene.is_frozen(slot),
            _ => self.called(words[1], words[2 + slot], slot, earlier).is_some(),
        };
        client.flights[usize::from(at)] == CallStatus::Sent
            && (0..at).any(|earlier| call(earlier).goes_to_peer_of(call(at)) && can_proceed(earlier))
    }
}
