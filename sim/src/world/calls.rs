//! What a store does with a client's call, worked out on values.

use overtake_platform::panics::{self, Unwind};
use overtake_recipes::StoreError;

use super::client::{Client, Flight, LateCall, Moved};
use super::serve::LATE;
use super::{Services, Step, StepKind, World};
use crate::names::{OwnerId, who};
use crate::program::{Automaton, Obs, ProgramError};
use crate::stores::{Answer, Call, Progress, Served};

/// What one step of a store with a call gives.
pub(super) struct Called {
    pub services: Services,
    pub client: Client,
    /// The answer, in the world's names; `None` while there is more to do.
    pub answer: Option<Result<Answer, StoreError>>,
    /// How many [other ways](World::call_in_way) the call can go.
    pub other_ways: u8,
}

/// The name under which stores know that life of the client at the slot.
pub(super) fn caller(slot: usize, life: u8) -> OwnerId {
    who(slot, life.into())
}

impl World {
    /// Whether the traces of an earlier release leave out this enabled step.
    #[doc(hidden)]
    pub fn was_implicit(&self, state: &[u32], step: Step) -> bool {
        let slot = usize::from(step.slot);
        matches!(step.kind, StepKind::Call | StepKind::Answer)
            && self.call_at(self.clients.get(state[2 + slot]), slot, step.arg as u8).0.was_implicit()
    }

    /// Runs a step of a store. If the store cannot simulate the call, the caller's program is not checkable.
    fn within_limits(&self, slot: usize, serve: impl FnOnce() -> Served<Answer, Progress>) -> Served<Answer, Progress> {
        panics::catch(serve).unwrap_or_else(|unwind| {
            let Unwind::Refused(refusal) = unwind else { unwind.resume() };
            let program = self.automaton.program_name(self.setup.clients[slot].program);
            self.automaton.fail(ProgramError::refused(program, &refusal));
            Served::Done(Err(StoreError::Unavailable))
        })
    }

    /// The call of that number (from [`LATE`] on: of those that nobody waits for) and how far it has come, in the world's names.
    pub(super) fn call_at(&self, client: &Client, slot: usize, at: u8) -> (Call, Option<Progress>) {
        let (mut call, mut progress) = match at.checked_sub(LATE) {
            Some(late) => {
                let LateCall { call, progress, .. } = client.late_calls[usize::from(late)].clone();
                (call, progress)
            }
            None => {
                let (_, call, _) = client.open_call(&self.automaton, at.into());
                let mut call = call.clone();
                client.resolve(&self.automaton, &mut call);
                let progress = match &client.flights[usize::from(at)] {
                    Flight::Going(progress) => Some(progress.clone()),
                    _ => None,
                };
                (call, progress)
            }
        };
        self.own_names(&mut call, slot, false);
        self.own_names(&mut progress, slot, false);
        (call, progress)
    }

    /// A store takes the call of that number one step further; `None` when it has to wait. Where calls are steps it is taken to
    /// its end (or to where it has to wait), and the answer is with the program at once.
    pub(super) fn call(&self, services: &Services, client: &Client, slot: usize, at: u8) -> Option<Called> {
        self.call_in_way(services, client, slot, at, 0)
    }

    /// The same, in one of the [ways](crate::stores::Stores::select_way) that a real server could choose.
    pub(super) fn call_in_way(
        &self,
        before: &Services,
        client: &Client,
        slot: usize,
        at: u8,
        way: u8,
    ) -> Option<Called> {
        let (call, mut progress) = self.call_at(client, slot, at);
        let mut services = before.clone();
        services.stores.select_way(way);
        let life = match at.checked_sub(LATE) {
            Some(late) => client.late_calls[usize::from(late)].life,
            None => client.lives,
        };
        let late = client.late_calls.iter().filter(|late| late.life == life);
        services.stores.expect_late_calls(caller(slot, life), &call, late.map(|late| &late.call));
        let is_tracked = services.ensemble.footprints.ignored().is_some();
        if is_tracked {
            services.stores.track_writes();
        }
        let mut begun = false;
        let mut answer = loop {
            match self.within_limits(slot, || services.stores.serve(caller(slot, life), &call, progress.as_ref())) {
                Served::Waits if !begun => return None,
                Served::Waits => break None,
                Served::Going(going) => progress = Some(going),
                Served::Done(result) => break Some(result),
            }
            begun = true;
            if !self.setup.calls_are_steps || progress.as_ref().is_some_and(Progress::yields) {
                break None;
            }
        };
        let reply = answer.as_mut().and_then(|result| result.as_mut().ok());
        let other_ways = services.stores.finish_way(way, &before.stores, &call, reply);
        if is_tracked {
            let reply = answer.as_ref().and_then(|result| result.as_ref().ok());
            services.stores.note_writes(&before.stores, slot, (&call, reply), &mut services.ensemble.footprints);
        }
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
            (None, Some(result)) => client.flights[usize::from(at)] = Flight::Answered(result),
            (None, None) => {
                client.flights[usize::from(at)] = Flight::Going(going.expect("it has begun"));
            }
        }
        Some(Called { services, client, answer, other_ways })
    }
}

impl Client {
    /// Returns the position of the pending call at this index, the call, and whether the program has dropped it.
    pub fn open_call<'a>(&self, automaton: &'a Automaton, at: usize) -> (u8, &'a Call, bool) {
        automaton.node(self.node).calls().nth(at).expect("each flight is an open call")
    }

    /// The open call as one that nobody waits for; `None` when it does nothing by itself, or is done.
    pub(super) fn late_call(&self, automaton: &Automaton, at: usize) -> Option<LateCall> {
        let progress = match &self.flights[at] {
            Flight::Sent => None,
            Flight::Going(progress) => Some(progress.clone()),
            Flight::Answered(_) => return None,
        };
        let (_, call, _) = self.open_call(automaton, at);
        let mut call = call.clone();
        self.resolve(automaton, &mut call);
        call.outlives_its_caller().then_some(LateCall { call, progress, life: self.lives })
    }

    /// Delivers the reply to the pending call at this index.
    pub fn receive_answer(&mut self, automaton: &Automaton, at: usize, result: Result<Answer, StoreError>) -> Moved {
        let obs = self.take_answer(automaton, at, result);
        self.observe(automaton, obs)
    }

    pub(super) fn take_answer(&mut self, automaton: &Automaton, at: usize, result: Result<Answer, StoreError>) -> Obs {
        let (pos, _, dropped) = self.open_call(automaton, at);
        self.flights.remove(at);
        Obs::Answer(pos, (!dropped).then_some(result))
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
        self.late_calls.extend(copy.map(|copy| LateCall { progress: None, ..copy }));
    }
}
