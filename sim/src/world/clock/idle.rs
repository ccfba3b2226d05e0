//! Runs one instant in one order, to find out whether it is idle. The order does not matter in one that is.

use std::hash::BuildHasher;

use super::{ClientClock, Selection, Snapshot};
use crate::bounds::MAX_STEPS_PER_IDLE_INSTANT;
use crate::program::{Observation, Operation};
use crate::world::{CallStatus, ClientState, Link, ServerState, World};
use crate::zookeeper::Request;
use overtake_stores::server::AnyRequest;
use rustc_hash::FxBuildHasher;

/// The first request of an instant.
#[derive(Clone, Debug)]
pub(super) enum Poll {
    Call(AnyRequest),
    Request(Request),
}

/// What a client has done in an idle instant.
#[derive(Clone, Default)]
pub(super) struct Round {
    pub has_woken: bool,
    pub poll: Option<Poll>,
    /// Every request, but only before the other clients of background workers start.
    pub all_polls: Vec<Poll>,
}

pub(super) enum Instant {
    Idle(Vec<Round>),
    /// Nothing visible has changed, but a client does not come to rest.
    Restless,
    Busy,
}

impl ServerState {
    /// A hash of the data that clients can change, without deadlines.
    pub(in crate::world) fn data_print(&self) -> u64 {
        let nodes = self.zookeeper().nodes().fold(0, |print, node| FxBuildHasher.hash_one((print, node)));
        FxBuildHasher.hash_one((nodes, &self.resource, self.stores.data_print()))
    }
}

impl World {
    /// A hash of what properties see of a client, and of its `work()`.
    pub(in crate::world) fn visible_print(&self, client: &ClientState) -> u64 {
        let work = self.automaton.local_time(client.node).and_then(|time| time.work_since);
        FxBuildHasher.hash_one((client.key(&self.automaton).map(|key| (&key.marks, &key.outcome, key.idle)), work))
    }

    /// Copies the last renewals of the client's sessions, which only the client's own history knows, to the clock.
    pub(in crate::world) fn note_sessions(&self, client: &ClientState, clock: &mut ClientClock) {
        if client.key(&self.automaton).is_none_or(|key| key.ended) {
            return;
        }
        for (at, connection) in client.connections().filter(|(_, connection)| connection.session != 0) {
            let Some(renewal) = self.automaton.renewal(client.node, at) else { continue };
            let (index, expiry) = (connection.session_index(), clock.origin + renewal.expiry);
            if clock.sessions.iter().all(|session| session.0 != index) {
                clock.sessions.push((index, expiry));
            }
            clock.renew_session(index, clock.origin + renewal.since, expiry);
        }
    }

    /// Takes every urgent step of the running clients, until one changes something visible.
    pub(super) fn run_instant(&self, selection: &Selection, state: &mut Snapshot) -> Instant {
        let data = state.services.data_print();
        let mut rounds = vec![Round::default(); state.clients.len()];
        for _ in 0..MAX_STEPS_PER_IDLE_INSTANT.get() {
            let mut has_moved = false;
            for (slot, round) in rounds.iter_mut().enumerate() {
                let visible = self.visible_print(&state.clients[slot]);
                match self.take_urgent_step(selection, state, slot, round) {
                    None => return Instant::Busy,
                    Some(false) => continue,
                    Some(true) => has_moved = true,
                }
                let client = &state.clients[slot];
                if self.visible_print(client) != visible || state.services.data_print() != data {
                    return Instant::Busy;
                }
                self.note_sessions(client, &mut state.clock.clients[slot]);
            }
            if !has_moved {
                return Instant::Idle(rounds);
            }
        }
        Instant::Restless
    }

    /// Returns whether the client had a step to take, or `None` if that step involves a choice or other clients.
    fn take_urgent_step(
        &self,
        selection: &Selection,
        state: &mut Snapshot,
        slot: usize,
        round: &mut Round,
    ) -> Option<bool> {
        let scene = state.scene(self, selection);
        let (client, automaton) = (scene.clients[slot], &self.automaton);
        let Some(key) = scene.key(slot).filter(|key| !key.ended && !scene.is_frozen(slot)) else { return Some(false) };
        let is_choice = |op: &Operation| matches!(op, Operation::Choice(_) | Operation::Effect(_));
        let is_down = client.connections().any(|(_, connection)| connection.link == Link::Down);
        if key.ops.iter().any(is_choice) || is_down || self.error().is_some() {
            return None;
        }
        // A recorded call changes the history, which properties see.
        if self.setup.records_calls && !client.flights.is_empty() {
            return None;
        }
        let observer = |timer| ClientState { node: scene.node_for_observation(slot, timer), ..client.clone() };
        let answered = (client.flights.iter().enumerate()).find_map(|(at, flight)| match flight {
            CallStatus::Answered(result) => Some((at, result.clone())),
            _ => None,
        });
        let called =
            || (0..client.flights.len() as u8).find_map(|at| Some((at, self.call(scene.services, client, slot, at)?)));
        let arriving = client.connections().find(|(_, connection)| !connection.incoming.is_empty());
        let mut sending = client.connections().filter(|(_, connection)| !connection.out.is_empty());
        let (services, client) = if let Some((at, _)) = arriving {
            let mut client = observer(None);
            client.deliver(automaton, at, self.setup.quirks);
            (None, client)
        } else if let Some((at, result)) = answered {
            let mut client = observer(None);
            client.receive_answer(automaton, at, result);
            (None, client)
        } else if self.setup.calls_are_steps && (sending.clone().next().is_some() || !client.flights.is_empty()) {
            return None;
        } else if let Some((at, connection)) = sending.find(|(_, connection)| connection.link == Link::Up) {
            round.poll.get_or_insert_with(|| Poll::Request(connection.out[0].clone()));
            round.all_polls.extend(scene.is_warming_up().then(|| Poll::Request(connection.out[0].clone())));
            let served = (self.setup.followers == 0).then(|| self.serve(scene.services, client, slot, at))?;
            (Some(served.services), served.client.filter(|_| served.effects.sent.is_empty())?)
        } else if let Some((at, called)) = called() {
            round.poll.get_or_insert_with(|| Poll::Call(self.call_at(client, slot, at).0));
            round.all_polls.extend(scene.is_warming_up().then(|| Poll::Call(self.call_at(client, slot, at).0)));
            (Some(called.services), called.client)
        } else if let Some(timer) = scene.due_timers(slot).next() {
            round.has_woken = true;
            let mut client = observer(Some(timer));
            client.observe(automaton, Observation::Fire(timer));
            (None, client)
        } else {
            return Some(false);
        };
        drop(sending);
        drop(scene);
        state.clients[slot] = client;
        if let Some(services) = services {
            state.services = services;
        }
        Some(true)
    }
}
