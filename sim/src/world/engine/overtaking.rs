//! A bound on the orders of one client's concurrent calls to stores, and of its ZooKeeper sessions.
//!
//! Each order of replies is another history, so their number grows exponentially with every round of requests. A
//! request *overtakes* if it is served while an earlier one could still be served or answered, so a blocked call holds
//! up nothing. A search counts that as a deviation from the order of sending, as in delay-bounded scheduling (Emmi,
//! Qadeer and Rakamarić, 2011). The requests of different clients interleave freely, and so do replies that are on
//! their way. A request that a pause has delayed counts once, however many overtake it.
//!
//! A client's sessions take turns. What is on its way to the client arrives first, and then its oldest request is
//! served. A session that acts out of turn overtakes, and may then run ahead for as long as it has something in flight.
//! One deviation is thus enough to put a whole operation of one thread between two requests of another.
//!
//! A pool opens or closes many connections at once, and each order of those would be another history too. In such a
//! *burst*, no call overtakes another.

use smallvec::SmallVec;

use super::Engine;
use crate::bounds::MAX_UNORDERED_CONNECTIONS;
use crate::world::clock::{Delay, Scene};
use crate::world::state::{Row, State};
use crate::world::zookeeper_effects::LATE;
use crate::world::{CallStatus, Step, StepKind};

/// Whether the step is one of those in which a client's sessions take turns.
pub(super) fn takes_a_turn(step: Step) -> bool {
    matches!(step.kind, StepKind::Deliver | StepKind::Serve | StepKind::Reconnect)
}

fn begins_a_call(scene: &Scene<'_>, step: Step) -> bool {
    let (slot, at) = (usize::from(step.slot), step.arg as u8);
    step.kind == StepKind::Call && at < LATE && scene.clients[slot].flights[usize::from(at)] == CallStatus::Sent
}

/// The indices of the client's calls that form a burst, or none.
fn burst(scene: &Scene<'_>, slot: usize) -> SmallVec<[u8; 4]> {
    let client = scene.clients[slot];
    if !scene.selection.orders_bursts || client.flights.len() <= MAX_UNORDERED_CONNECTIONS.get() {
        return SmallVec::new();
    }
    let is_of_connection = |at: &u8| {
        let call = client.open_call(&scene.world.automaton, usize::from(*at)).1;
        call.only_opens() || call.only_closes()
    };
    let calls: SmallVec<_> = (0..client.flights.len() as u8).filter(is_of_connection).collect();
    if calls.len() > MAX_UNORDERED_CONNECTIONS.get() { calls } else { SmallVec::new() }
}

/// Whether the step begins a call of a burst before an earlier one is answered.
pub(super) fn breaks_burst(scene: &Scene<'_>, step: Step) -> bool {
    begins_a_call(scene, step) && burst(scene, step.slot.into()).iter().skip(1).any(|at| *at == step.arg as u8)
}

/// Whether the bounds keep the client's other calls from beginning while its first one can proceed, whatever the other
/// clients do. Faults could end that wait.
pub(super) fn holds_up_later_calls(scene: &Scene<'_>, state: &State, slot: usize) -> bool {
    let (client, selection) = (scene.clients[slot], scene.selection);
    let is_spent = Some(scene.clock.overtakes) == selection.overtakes && !selection.orders_only_peers;
    let has_faults = state.budget() != 0 || scene.services.faults != 0 || !client.late_calls.is_empty();
    !has_faults
        && scene.clock.clients[slot].delay == Delay::None
        && client.flights.iter().skip(1).all(|status| *status == CallStatus::Sent)
        && (is_spent || burst(scene, slot).len() == client.flights.len())
}

/// The delay of a client whose pause ends.
pub(super) fn delay_at_resume(scene: &Scene<'_>, slot: usize) -> Delay {
    let may_be_overtaken = scene.selection.overtakes.is_some_and(|most| scene.clock.overtakes < most);
    match scene.clock.clients[slot].delay {
        Delay::None if may_be_overtaken && scene.clients[slot].flights.contains(&CallStatus::Sent) => Delay::Held,
        delay => delay,
    }
}

impl Engine<'_> {
    /// Whether the step counts against the selection's bound on overtaking requests.
    pub(super) fn overtakes(&mut self, state: &State, scene: &Scene<'_>, step: Step) -> bool {
        let slot = usize::from(step.slot);
        if scene.selection.overtakes.is_none() || scene.is_warming_up() {
            return false;
        }
        if takes_a_turn(step) {
            return !scene.clients[slot].further.is_empty()
                && scene.clock.clients[slot].ahead.0 != Some(step.connection())
                && self.is_out_of_turn(state, scene, step);
        }
        let mut passed = self.passed_calls(state, scene, step);
        if !passed.is_empty()
            && scene.clock.clients[slot].delay == Delay::Overtaken
            && let Some(delayed) = passed.iter().position(|status| **status == CallStatus::Sent)
        {
            passed.remove(delayed);
        }
        !passed.is_empty()
    }

    /// The client's delay after one of its steps.
    pub(super) fn delay_after(&mut self, state: &State, scene: &Scene<'_>, step: Step) -> Delay {
        match scene.clock.clients[usize::from(step.slot)].delay {
            Delay::None => Delay::None,
            delay if !begins_a_call(scene, step) => delay,
            _ if self.passed_calls(state, scene, step).contains(&&CallStatus::Sent) => Delay::Overtaken,
            _ => Delay::None,
        }
    }

    /// The earlier calls that could proceed instead of the one that this step begins.
    fn passed_calls<'a>(&mut self, state: &State, scene: &Scene<'a>, step: Step) -> SmallVec<[&'a CallStatus; 4]> {
        if !begins_a_call(scene, step) {
            return SmallVec::new();
        }
        let (slot, at) = (usize::from(step.slot), step.arg as u8);
        let client = scene.clients[slot];
        let call = |at: u8| client.open_call(&scene.world.automaton, at.into()).1;
        let mut can_proceed = |earlier: u8| match client.flights[usize::from(earlier)] {
            CallStatus::Answered(_) => !scene.is_frozen(slot),
            _ => self.called(state.services(), state.client(slot), slot, earlier).is_some(),
        };
        let is_ordered = |earlier| !scene.selection.orders_only_peers || call(earlier).goes_to_peer_of(call(at));
        let passed = (0..at).filter(|earlier| is_ordered(*earlier) && can_proceed(*earlier));
        passed.map(|earlier| &client.flights[usize::from(earlier)]).collect()
    }

    /// Whether another of the client's connections to ZooKeeper has a step that comes before this one.
    fn is_out_of_turn(&mut self, state: &State, scene: &Scene<'_>, step: Step) -> bool {
        let (slot, own) = (usize::from(step.slot), step.connection());
        let rank = |step: Step| match step.kind {
            StepKind::Serve => Some((1, scene.key(slot)?.first_request(step.connection())?.0)),
            _ => (takes_a_turn(step) && !scene.is_frozen(slot)).then_some((0, step.connection())),
        };
        let others = scene.clients[slot].connections().filter(|(at, _)| *at != own);
        let first = others.flat_map(|(at, _)| self.steps_on(state, slot, at).0).filter_map(rank).min();
        first.zip(rank(step)).is_some_and(|(first, own)| first < own)
    }
}
