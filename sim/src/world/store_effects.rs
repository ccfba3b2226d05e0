//! The effects of a client's calls to stores, computed on values. The engine caches the results.

use overtake_platform::panics::{self, Unwind};
use overtake_recipes::StoreError;

use super::client::{AbandonedCall, CallStatus, ClientState, Moved};
use super::state::Row;
use super::zookeeper_effects::LATE;
use super::{ServerState, Step, StepKind, World};
use crate::names::{OwnerId, who};
use crate::program::{Automaton, Observation, ProgramError};
use overtake_stores::server::{AnyProgress, AnyReply, AnyRequest, Served};

/// The result of one step of a call.
pub(super) struct Called {
    pub services: ServerState,
    pub client: ClientState,
    /// The reply, with the world's ids, or `None` if the call needs further steps.
    pub answer: Option<Result<AnyReply, StoreError>>,
    /// How many [other ways](World::call_in_way) the call can go.
    pub other_ways: u8,
}

/// The id under which stores know this incarnation of the client in this slot.
pub(super) fn caller(slot: usize, life: u8) -> OwnerId {
    who(slot, life.into())
}

impl World {
    /// Whether a trace may leave out this enabled step.
    #[doc(hidden)]
    pub fn was_implicit(&self, state: &[u32], step: Step) -> bool {
        let slot = usize::from(step.slot);
        matches!(step.kind, StepKind::Call | StepKind::Answer)
            && self.call_at(self.clients.get(state.client(slot)), slot, step.arg as u8).0.was_implicit()
    }

    /// Runs a step of a store. If the store cannot simulate the call, the caller's program is not checkable.
    fn within_limits(
        &self,
        slot: usize,
        serve: impl FnOnce() -> Served<AnyReply, AnyProgress>,
    ) -> Served<AnyReply, AnyProgress> {
        panics::catch(serve).unwrap_or_else(|unwind| {
            let Unwind::Refused(refusal) = unwind else { unwind.resume() };
            let program = self.automaton.program_name(self.setup.clients[slot].program);
            self.automaton.fail(ProgramError::refused(program, &refusal));
            Served::Done(Err(StoreError::Unavailable))
        })
    }

    /// The call at this index, and its progress, with the world's ids. From [`LATE`] on, these are abandoned calls.
    pub(super) fn call_at(&self, client: &ClientState, slot: usize, at: u8) -> (AnyRequest, Option<AnyProgress>) {
        let (mut call, mut progress) = match at.checked_sub(LATE) {
            Some(late) => {
                let AbandonedCall { call, progress, .. } = client.late_calls[usize::from(late)].clone();
                (call, progress)
            }
            None => {
                let (_, call, _) = client.open_call(&self.automaton, at.into());
                let mut call = call.clone();
                client.resolve(&self.automaton, &mut call);
                let progress = match &client.flights[usize::from(at)] {
                    CallStatus::Going(progress) => Some(progress.clone()),
                    _ => None,
                };
                (call, progress)
            }
        };
        self.own_names(&mut call, slot, false);
        self.own_names(&mut progress, slot, false);
        (call, progress)
    }

    /// Takes one step of the call at this index; `None` if it is blocked. If calls are atomic, it runs until it ends or
    /// blocks, and the program gets the reply at once.
    pub(super) fn call(&self, services: &ServerState, client: &ClientState, slot: usize, at: u8) -> Option<Called> {
        self.call_in_way(services, client, slot, at, 0)
    }

    /// Serves the whole call at this index in place, and returns the answer as its client sees it. `None` if the call
    /// may have to wait.
    pub(super) fn call_at_once(
        &self,
        services: &mut ServerState,
        client: &ClientState,
        slot: usize,
        at: u8,
    ) -> Option<Result<AnyReply, StoreError>> {
        let (call, _) = self.call_at(client, slot, at);
        let server = services.stores.at_mut(call.kind());
        let serve = || server.serve_at_once(caller(slot, client.lives), &call).map_or(Served::Waits, Served::Done);
        let Served::Done(mut result) = self.within_limits(slot, serve) else { return None };
        result.iter_mut().for_each(|answer| self.own_names(answer, slot, true));
        Some(result)
    }

    /// Like [`call`](Self::call), in one of the [ways](overtake_stores::server::Server::select_way) that a real
    /// server could choose.
    pub(super) fn call_in_way(
        &self,
        before: &ServerState,
        client: &ClientState,
        slot: usize,
        at: u8,
        way: u8,
    ) -> Option<Called> {
        let (call, mut progress) = self.call_at(client, slot, at);
        let mut services = before.clone();
        let server = services.stores.at_mut(call.kind());
        server.select_way(way);
        self.automaton.charge(call.kind().profile.step_cost);
        let life = match at.checked_sub(LATE) {
            Some(late) => client.late_calls[usize::from(late)].life,
            None => client.lives,
        };
        let late: Vec<_> = client.late_calls.iter().filter(|late| late.life == life).map(|late| &late.call).collect();
        server.expect_late_calls(caller(slot, life), &call, &late);
        let is_tracked = before.footprints.ignored().is_some();
        if is_tracked {
            server.track_writes();
        }
        let mut begun = false;
        let mut answer = loop {
            match self.within_limits(slot, || server.serve(caller(slot, life), &call, progress.as_ref())) {
                Served::Waits if !begun => return None,
                Served::Waits => break None,
                Served::Going(going) => progress = Some(going),
                Served::Done(result) => break Some(result),
            }
            begun = true;
            if !self.setup.calls_are_steps || progress.as_ref().is_some_and(AnyProgress::yields) {
                break None;
            }
        };
        let reply = answer.as_mut().and_then(|result| result.as_mut().ok());
        let other_ways = server.finish_way(way, before.stores.at(call.kind()), &call, reply);
        if is_tracked {
            let reply = answer.as_ref().and_then(|result| result.as_ref().ok());
            services.stores.note_writes(&before.stores, slot, (&call, reply), &mut services.footprints);
        }
        self.changes.iter().for_each(|changes| changes.note_call(&before.stores, &services.stores));
        let mut client = client.clone();
        let (mut own, mut going) = (answer.clone(), progress);
        if let Some(Ok(answer)) = &mut own {
            self.own_names(answer, slot, true);
        }
        self.own_names(&mut going, slot, true);
        match (at.checked_sub(LATE), own) {
            (Some(late), Some(_)) => drop(client.late_calls.remove(late.into())),
            (Some(late), None) => client.late_calls[usize::from(late)].progress = going,
            (None, Some(result)) if self.setup.calls_are_steps => {
                client.receive_answer(&self.automaton, at.into(), result);
            }
            (None, Some(result)) => client.flights[usize::from(at)] = CallStatus::Answered(result),
            (None, None) => {
                client.flights[usize::from(at)] = CallStatus::Going(going.expect("it has begun"));
            }
        }
        Some(Called { services, client, answer, other_ways })
    }
}

impl ClientState {
    /// Returns the position of the pending call at this index, the call, and whether the program has dropped it.
    pub fn open_call<'a>(&self, automaton: &'a Automaton, at: usize) -> (u8, &'a AnyRequest, bool) {
        automaton.state(self.node).calls().nth(at).expect("each flight is an open call")
    }

    /// Converts the pending call to an abandoned one. Returns `None` if it has been executed, or ends with its caller.
    pub(super) fn late_call(&self, automaton: &Automaton, at: usize) -> Option<AbandonedCall> {
        let progress = match &self.flights[at] {
            CallStatus::Sent => None,
            CallStatus::Going(progress) => Some(progress.clone()),
            CallStatus::Answered(_) => return None,
        };
        let (_, call, _) = self.open_call(automaton, at);
        let mut call = call.clone();
        self.resolve(automaton, &mut call);
        call.outlives_its_caller().then_some(AbandonedCall { call, progress, life: self.lives })
    }

    /// Delivers the reply to the pending call at this index.
    pub fn receive_answer(&mut self, automaton: &Automaton, at: usize, result: Result<AnyReply, StoreError>) -> Moved {
        let obs = self.take_answer(automaton, at, result);
        self.observe(automaton, obs)
    }

    pub(super) fn take_answer(
        &mut self,
        automaton: &Automaton,
        at: usize,
        result: Result<AnyReply, StoreError>,
    ) -> Observation {
        let (pos, _, dropped) = self.open_call(automaton, at);
        self.flights.remove(at);
        Observation::Answer(pos, (!dropped).then_some(result))
    }

    /// Makes the pending call at this index time out. Unless the call or its reply is lost, the call arrives later.
    pub fn gives_up(&mut self, automaton: &Automaton, at: usize, lost: bool) {
        if !lost && let Some(late) = self.late_call(automaton, at) {
            self.late_calls.push(late);
        }
        self.receive_answer(automaton, at, Err(StoreError::Unknown));
    }

    /// Puts a duplicate of the pending call at this index in flight.
    pub fn duplicates(&mut self, automaton: &Automaton, at: usize) {
        let copy = self.late_call(automaton, at);
        self.late_calls.extend(copy.map(|copy| AbandonedCall { progress: None, ..copy }));
    }
}
