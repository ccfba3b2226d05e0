//! The steps and faults of calls to stores, and of the stores themselves: which are enabled, and what each does.
//!
//! A call is identified by its index among the pending calls of its client. From [`LATE`] on, indices refer to the
//! calls that no client waits for. `../store_effects.rs` computes the new values.

use super::cached_effects::Delivered;
use super::summaries::{HotClient, HotService, StoreEvent};
use super::{Engine, UNKNOWN, client_key};
use crate::names::{OwnerId, slot_of};
use crate::world::Fault;
use crate::world::client::{CRASHED, CallStatus, ClientState};
use crate::world::state::{ClientId, Row, ServicesId, State};
use crate::world::step::{Step, StepKind};
use crate::world::store_effects::caller;
use crate::world::zookeeper_effects::LATE;

/// The result of one step of a call. The service is `UNKNOWN` if the call is blocked.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Called {
    pub service: u32,
    pub client: u32,
    /// The number of variants of the step besides the usual one.
    other_ways: u8,
}

/// In the high byte of the argument of a `NoAnswer` step: whether the call is lost, or may arrive later.
const LOST: u16 = 0;
const LATER: u16 = 1;

/// How many calls of a client the private cache has room for: the first six pending calls, and the first late one.
const MEMOISED_CALLS: u64 = 7;

impl Engine<'_> {
    /// The result of the next step of the call at this index, or `None` if the call is blocked.
    #[inline]
    pub(super) fn called(
        &mut self,
        services_id: ServicesId,
        client_id: ClientId,
        slot: usize,
        at: u8,
    ) -> Option<Called> {
        // The private cache has only the three highest bits of its key for the index, so rarer calls bypass it.
        let place = if at < LATE { u64::from(at) } else { u64::from(at - LATE) + MEMOISED_CALLS - 1 };
        let is_memoised = place < MEMOISED_CALLS && (place < MEMOISED_CALLS - 1 || at >= LATE);
        let key = (u64::from(services_id) << 32 | u64::from(client_key(client_id, slot))) ^ place << 61;
        let known = if is_memoised { self.calls.get(key) } else { None };
        let called = known.unwrap_or_else(|| {
            // A check with a clock has many searches, each with a new engine, so those also share the world's cache.
            let (shared, of_world) = (&self.world.outcomes.calls, (at, services_id, client_key(client_id, slot)));
            let shared = self.selection.is_some().then_some(shared);
            let called = shared.and_then(|shared| shared.get(of_world)).unwrap_or_else(|| {
                let called = self.compute_call(services_id, client_id, slot, at);
                if let Some(shared) = shared {
                    shared.insert(of_world, called);
                }
                called
            });
            if is_memoised {
                self.calls.insert(key, called);
            }
            called
        });
        (called.service != UNKNOWN).then_some(called)
    }

    fn compute_call(&mut self, services_id: ServicesId, client_id: ClientId, slot: usize, at: u8) -> Called {
        self.stats.computed += 1;
        let world = self.world;
        let called = world.call(world.services.get(services_id), world.clients.get(client_id), slot, at);
        called.map_or(Called { service: UNKNOWN, client: UNKNOWN, other_ways: 0 }, |called| Called {
            other_ways: called.other_ways,
            service: world.services.intern(called.services),
            client: world.clients.intern(called.client),
        })
    }

    /// Delivers the reply to the call at this index.
    pub(super) fn answered(&mut self, client_id: ClientId, at: u8) -> Delivered {
        let key = u64::from(client_id) << 8 | u64::from(at);
        if let Some(known) = self.answers.get(key) {
            return Delivered { client: known >> 1, is_silent: known & 1 == 1 };
        }
        let world = self.world;
        let mut client = world.clients.get(client_id).clone();
        let CallStatus::Answered(result) = client.flights[usize::from(at)].clone() else {
            unreachable!("the call is not answered")
        };
        let moved = client.receive_answer(&world.automaton, at.into(), result);
        let to = world.clients.intern(client);
        self.answers.insert(key, to << 1 | u32::from(moved.silent));
        Delivered { client: to, is_silent: moved.silent }
    }

    /// Visits the steps and faults of a client's calls. Returns the number of forced steps.
    #[inline]
    pub(super) fn call_steps(
        &mut self,
        state: &State,
        slot: usize,
        hot: HotClient,
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        let client_id = state.client(slot);
        let mut forced = 0;
        if !hot.calls {
            return self.ring_step(state, slot, hot, visit);
        }
        let info = self.client(client_id);
        let (flights, late) = (info.flights.clone(), info.late_calls);
        let faults = self.world.services.get(state.services()).faults;
        let may = |fault: Fault| fault.left(faults) > 0;
        let hit = (may(Fault::Timeout) || may(Fault::Duplicate)) && self.is_fault_target(slot, client_id);
        for (at, flight) in flights.into_iter().enumerate() {
            let number = at as u16;
            match flight {
                FlightKind::Answered => {
                    forced += 1;
                    visit(self, Step::new(StepKind::Answer, slot, number));
                }
                FlightKind::Open { .. } if self.only_calls_of.is_some_and(|only| only != slot) => {}
                FlightKind::Open { .. } => forced += usize::from(self.call_step(state, slot, at as u8, visit)),
            }
            if hit && may(Fault::Timeout) && !self.ends_dropped_call(client_id, at) {
                // A late call is never forced to arrive, so it also covers the case in which the call is lost.
                let becomes = if matches!(flight, FlightKind::Open { outlives: true }) { LATER } else { LOST };
                visit(self, Step::new(StepKind::NoAnswer, slot, number | becomes << 8));
            }
            if hit && may(Fault::Duplicate) && matches!(flight, FlightKind::Open { outlives: true }) {
                visit(self, Step::new(StepKind::Duplicate, slot, number));
            }
        }
        for late in 0..late {
            if self.call_step(state, slot, LATE + late, visit) {
                // A late call that the store has begun must continue. One that is still in flight may never arrive.
                forced +=
                    usize::from(self.world.clients.get(client_id).late_calls[usize::from(late)].progress.is_some());
            }
        }
        forced + self.ring_step(state, slot, hot, visit)
    }

    /// Whether this call closes a connection while the client has dropped another call. The server notices a close even
    /// on a broken connection, and the dropped call would otherwise block forever.
    fn ends_dropped_call(&self, client_id: ClientId, at: usize) -> bool {
        let (client, automaton) = (self.world.clients.get(client_id), &self.world.automaton);
        client.open_call(automaton, at).1.only_closes()
            && automaton.state(client.node).calls().any(|(_, call, is_dropped)| is_dropped && !call.only_closes())
    }

    /// Visits each variant of the next step of the call at this index. Returns `false` if the call is blocked.
    #[inline]
    fn call_step(&mut self, state: &State, slot: usize, at: u8, visit: &mut impl FnMut(&mut Self, Step)) -> bool {
        let Some(called) = self.called(state.services(), state.client(slot), slot, at) else { return false };
        let step = Step::new(StepKind::Call, slot, at.into());
        visit(self, step);
        for way in 1..=called.other_ways {
            visit(self, step.in_way(way));
        }
        true
    }

    /// Visits the step in which a client with an outdated ring learns the hash table's current nodes.
    #[inline]
    fn ring_step(
        &mut self,
        state: &State,
        slot: usize,
        hot: HotClient,
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        let ring = self.hot_service(state.services()).ring;
        if ring == hot.ring || hot.done || hot.crashed {
            return 0;
        }
        visit(self, Step::new(StepKind::Ring, slot, ring));
        1
    }

    /// Visits the stores' internal events and faults. Returns the number of forced steps.
    pub(super) fn store_steps(
        &mut self,
        state: &State,
        service: HotService,
        visit: &mut impl FnMut(&mut Self, Step),
    ) -> usize {
        if !service.has_store_events {
            return 0;
        }
        let events = self.service(state.services()).store_events.clone();
        let mut forced = 0;
        for StoreEvent { index, is_fault } in events {
            if is_fault && self.world.setup.stores.has_real() && self.spares_victim(state, index) {
                continue;
            }
            let kind = if is_fault { StepKind::StoreFault } else { StepKind::Store };
            forced += usize::from(!is_fault);
            visit(self, Step::new(kind, 0, index));
        }
        forced
    }

    /// Whether the event at this index would hit a client that faults must not hit now.
    fn spares_victim(&mut self, state: &State, at: u16) -> bool {
        let stores = &self.world.services.get(state.services()).stores;
        let event = stores.events().swap_remove(at.into());
        stores
            .at(event.kind())
            .victim(&event)
            .map(slot_of)
            .is_some_and(|slot| !self.is_fault_target(slot, state.client(slot)))
    }

    /// Whether all clients have ended, and only expiries of their keys remain. A run waits only for the keys of a
    /// client that has crashed.
    #[cold]
    pub(super) fn only_expiries_remain(&mut self, state: &State) -> bool {
        if !(0..self.client_count)
            .all(|slot| self.hot_client(state.client(slot)).over || self.hot_client(state.client(slot)).crashed)
        {
            return false;
        }
        let stores = &self.world.services.get(state.services()).stores;
        let ended = |holder: OwnerId| {
            let client = self.world.clients.get(state.client(slot_of(holder)));
            client.node != CRASHED && caller(slot_of(holder), client.lives) == holder
        };
        let forced = stores.events().into_iter().filter(|event| event.fault().is_none());
        forced.into_iter().all(|event| stores.at(event.kind()).left_by(&event).is_some_and(ended))
    }

    /// Applies a step of a call or of a store.
    pub(super) fn take_call_step(&mut self, next: &mut State, step: Step) {
        let slot = usize::from(step.slot);
        let at = (step.arg & 0xFF) as u8;
        match step.kind {
            StepKind::Call if step.way() > 0 => {
                let world = self.world;
                let called = world.call_in_way(
                    world.services.get(next.services()),
                    world.clients.get(next.client(slot)),
                    slot,
                    at,
                    step.way(),
                );
                let called = called.expect("the step is enabled");
                next.set_services(world.services.intern(called.services));
                next.set_client(slot, world.clients.intern(called.client));
            }
            StepKind::Call => {
                let called = self.called(next.services(), next.client(slot), slot, at).expect("the step is enabled");
                next.set_services(called.service);
                next.set_client(slot, called.client);
            }
            StepKind::Answer => next.set_client(slot, self.answered(next.client(slot), at).client),
            StepKind::NoAnswer => {
                let lost = step.arg >> 8 == LOST;
                self.update_client(next, slot, |world, client| client.gives_up(&world.automaton, at.into(), lost));
                self.update_services(next, |services| Fault::Timeout.spend(&mut services.faults));
            }
            StepKind::Duplicate => {
                self.update_client(next, slot, |world, client| client.duplicates(&world.automaton, at.into()));
                self.update_services(next, |services| Fault::Duplicate.spend(&mut services.faults));
            }
            StepKind::Ring => {
                let obs = crate::program::Observation::Ring(step.arg);
                self.update_client(next, slot, |world, client| {
                    client.observe(&world.automaton, obs);
                });
            }
            StepKind::Store | StepKind::StoreFault => {
                let services_id = self.after_store_event(next.services(), step.arg);
                next.set_services(services_id);
            }
            _ => unreachable!("no step of a call"),
        }
    }

    /// The services after the stores' internal event at this index. A fault spends its budget.
    fn after_store_event(&mut self, services_id: ServicesId, index: u16) -> ServicesId {
        let key = u64::from(services_id) << 16 | u64::from(index);
        if let Some(known) = self.store_events.get(key) {
            return known;
        }
        let mut services = self.world.services.get(services_id).clone();
        let event = services.stores.events().swap_remove(index.into());
        if let Some(fault) = event.fault() {
            fault.spend(&mut services.faults);
        }
        services.stores.at_mut(event.kind()).take(&event);
        let after = self.world.services.intern(services);
        self.store_events.insert(key, after);
        after
    }

    /// Tells the stores that the client has crashed.
    pub(super) fn notify_crash(&mut self, next: &mut State, slot: usize) {
        let caller = caller(slot, self.world.clients.get(next.client(slot)).lives);
        self.update_services(next, |services| services.stores.died(caller));
    }

    /// Tells the stores if a hosted client has exited since `before`.
    #[inline]
    pub(super) fn notify_exit(&mut self, next: &mut State, slot: usize, before: u32) {
        let client = next.client(slot);
        let has_ended = |engine: &mut Self, client| {
            let hot = engine.hot_client(client);
            hot.gone && !hot.crashed
        };
        if client != before && has_ended(self, client) && !has_ended(self, before) {
            let caller = caller(slot, self.world.clients.get(client).lives);
            self.update_services(next, |services| services.stores.ended(caller));
        }
    }

    fn update_client(&mut self, next: &mut State, slot: usize, change: impl FnOnce(&super::World, &mut ClientState)) {
        let world = self.world;
        let mut client = world.clients.get(next.client(slot)).clone();
        change(world, &mut client);
        next.set_client(slot, world.clients.intern(client));
    }
}

/// The progress of a call, as far as it decides which steps are enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FlightKind {
    /// The call is in flight, or the store has begun it. `outlives` says whether it continues if its caller abandons
    /// it.
    Open { outlives: bool },
    /// The reply is in flight.
    Answered,
}
