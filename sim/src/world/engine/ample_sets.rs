//! Partial-order reduction under the clock: a reply follows its request at once.
//!
//! The steps that can reach one client next form an ample set (Peled, 1993) if no step of another client can add to
//! them, and if taking them early hides no violation. Such a set has one urgent step, so no time passes before it. No
//! state recurs under a clock, so no other step is ignored forever.
//!
//! | urgent step | instead of it |
//! |---|---|
//! | a store's reply | the reply is lost, or the client pauses |
//! | the oldest frame from ZooKeeper | the client pauses |
//! | closing a connection that no other client can observe | the same as for a reply |
//! | a request that only concerns its connection, such as `BEGIN` | the request is lost, or the client pauses |
//!
//! A client with several calls in flight has such a set if the bound on overtaking holds up all but the first.
//!
//! A crash before the step equals one after it in which the next request is lost. It is a member of the set only where
//! that is not so, as before the last reply.

use smallvec::SmallVec;

use super::Engine;
use super::overtaking::holds_up_later_calls;
use super::preemptions::scheduled_client;
use super::timed_steps::{TimedSteps, may_pause};
use crate::names::{Text, who};
use crate::program::{Operation, ProgramState};
use crate::world::clock::{ClockEvent, Phase, Scene, TimedStep, Urgency};
use crate::world::state::{Row, State};
use crate::world::store_effects::caller;
use crate::world::zookeeper_effects::LATE;
use crate::world::{CallStatus, ClientState, Fault, Link, Step, StepKind};

/// Steps with their successors.
type AmpleSet = SmallVec<[(TimedStep, State); 1]>;

/// The faults that are enabled for a client beside its urgent step.
#[derive(Default)]
struct Rivals {
    lost_reply: Option<Step>,
    crash: Option<Step>,
    /// Whether its session can expire, or is about to end.
    may_lose_session: bool,
}

impl Engine<'_> {
    /// Steps that can be explored in place of all steps of the state.
    pub(super) fn ample_set(&mut self, state: &State, timed: &TimedSteps) -> Option<AmpleSet> {
        if !self.reductions.deliver_first || timed.is_cut || self.world.setup.calls_are_steps {
            return None;
        }
        let selection = self.selection.clone()?;
        let scene = Scene::of(self.world, &selection, state);
        if scene.clock.clients.iter().any(|client| client.reordering.is_some()) || scene.is_warming_up() {
            return None;
        }
        let urgent = timed.steps.iter().filter(|(_, urgency)| *urgency == Urgency::Urgent);
        let mut candidates = urgent.filter_map(|(step, _)| step.untimed());
        if selection.preemptions.is_some() {
            // Moving a step forward must not add a preemption, which holds only for a step of the running client. A
            // pause in a set comes before steps of others that would have preempted its client.
            let running = scene.clock.running().filter(|_| !state.may_inject(Fault::Interrupt))?;
            let mut own = candidates.filter(|step| scheduled_client(*step) == Some(running));
            return own.find_map(|step| self.ample_set_of(state, &scene, timed, step));
        }
        candidates.find_map(|step| self.ample_set_of(state, &scene, timed, step))
    }

    /// The ample set around one urgent step, or `None` if one of the conditions in the header fails.
    fn ample_set_of(&mut self, state: &State, scene: &Scene<'_>, timed: &TimedSteps, step: Step) -> Option<AmpleSet> {
        let slot = step.client()?;
        if !self.comes_next(state, scene, step) {
            return None;
        }
        let rivals = rivals(timed, step)?;
        let mut members = SmallVec::<[TimedStep; 4]>::from_slice(&[TimedStep::Untimed(step)]);
        members.extend(rivals.lost_reply.map(TimedStep::Untimed));
        members.extend(pause(scene, state, slot)?);
        // A fault in the set is injected earlier than it otherwise could be, and a property may read the budget.
        if members.len() > 1 && !scene.selection.is_monotone {
            return None;
        }

        let mut set = AmpleSet::new();
        for member in members {
            let next = self.after(state, member);
            if !self.preserves_violations(state, &next, scene, slot, &rivals) {
                return None;
            }
            set.push((member, next));
        }
        // A crash that cannot be postponed until after the step joins the set, provided that nothing can tell when it
        // happens.
        if let Some(crash) = rivals.crash.filter(|_| !self.may_crash_later(state, &set[0].1, slot)) {
            let client = scene.clients[slot];
            let is_independent = client.first.out.is_empty() && self.world.setup.followers == 0;
            let is_invisible = scene.selection.is_monotone && is_unmarked(scene, slot) && is_unobserved(scene, slot);
            if !is_independent || !is_invisible {
                return None;
            }
            set.push((TimedStep::Untimed(crash), self.after(state, TimedStep::Untimed(crash))));
        }
        Some(set)
    }

    fn after(&mut self, state: &State, step: TimedStep) -> State {
        let mut next = *state;
        self.take_timed(&mut next, step);
        next
    }

    /// Whether the step is one of the table's, and no step of another client or of a server can enable an observation
    /// before it. A timer that is not due now does not compete.
    fn comes_next(&mut self, state: &State, scene: &Scene<'_>, step: Step) -> bool {
        let slot = usize::from(step.slot);
        let (client, Some(key)) = (scene.clients[slot], scene.key(slot)) else { return false };
        let is_only_call = || step.arg == 0 && (client.flights.len() == 1 || holds_up_later_calls(scene, state, slot));
        let is_next = match step.kind {
            StepKind::Deliver => client.flights.is_empty(),
            StepKind::Answer if is_only_call() => true,
            StepKind::Call if is_only_call() && self.starts_with_a_local_call(scene, slot) => true,
            // The client cannot see in which order its connections are closed.
            StepKind::Answer | StepKind::Call => {
                step.arg == 0 && key.calls().all(|(_, call, _)| call.only_closes()) && is_unobserved(scene, slot)
            }
            _ => false,
        };
        if !is_next || !client.further.is_empty() || self.world.setup.stores.iter().any(|it| it.ring_changes()) {
            return false;
        }
        let is_left = |fault: Fault| state.may_inject(fault);
        let may_break = [Fault::Disconnect, Fault::Election, Fault::Resync].into_iter().any(is_left);
        let is_input = |op: &Operation| {
            matches!(op, Operation::Call(..) | Operation::Timer(_) | Operation::Request(..) | Operation::Watch(..))
        };
        // The step has no competitor if the client waits for no `work()` or choice, no fault can break its connection
        // to ZooKeeper, and ZooKeeper cannot send it a frame first.
        key.ops.iter().all(is_input)
            && !(may_break && client.first.link != Link::Off)
            && (step.kind == StepKind::Deliver || expects_no_frame(scene, key, slot, is_left(Fault::Expiry)))
    }

    fn starts_with_a_local_call(&self, scene: &Scene<'_>, slot: usize) -> bool {
        let (client, stores) = (scene.clients[slot], &scene.services.stores);
        stores.has_real() && client.late_calls.is_empty() && client.flights[0] == CallStatus::Sent && {
            let (call, _) = self.world.call_at(client, slot, 0);
            stores.at(call.kind()).is_local(caller(slot, client.lives), &call)
        }
    }

    /// Whether every violation that needs the client as it was before its step also shows after it.
    fn preserves_violations(
        &mut self,
        before: &State,
        after: &State,
        scene: &Scene<'_>,
        slot: usize,
        rivals: &Rivals,
    ) -> bool {
        let (world, old, new) = (self.world, before.client(slot), after.client(slot));
        let (was, is) = (self.hot_client(old), self.hot_client(new));
        let keeps_connection = (was.session, was.link) == (is.session, is.link);
        let keeps_marks = self.marks(world.clients.get(old)) == self.marks(world.clients.get(new));
        if keeps_connection && keeps_marks && !is.done && !is.has_further {
            // The step is invisible, so every property judges both states alike.
            if self.visible_print(old) == self.visible_print(new) {
                return true;
            }
        } else if rivals.may_lose_session && (is.done || !keeps_connection) || is.has_further {
            // The step could disable a rival expiry of the session, or adds a connection with steps of its own.
            return false;
        }
        // The step is visible. A monotone property stays violated if an unmarked client sets a mark or ends earlier,
        // but clearing a mark could hide an overlap, and an exit must not be observable through a store.
        scene.selection.is_monotone
            && !scene.is_over(slot)
            && (is_unmarked(scene, slot) || keeps_marks && keeps_connection)
            && (!is.done || is_unobserved(scene, slot))
    }

    /// Whether a crash after the client's step leaves everything as a crash before it does, if no new request arrives.
    fn may_crash_later(&mut self, before: &State, after: &State, slot: usize) -> bool {
        let sessions = |state: &State| self.world.clock(state).map(|clock| &clock.clients[slot].sessions);
        sessions(before) == sessions(after)
            && self.stays_as_connected(before.client(slot), after.client(slot))
            && !self.hot_client(after.client(slot)).done
            && self.is_fault_target(slot, after.client(slot))
    }

    /// The client's marks with the ids that they stand for.
    fn marks(&self, client: &ClientState) -> SmallVec<[(&'static str, Option<Text>); 2]> {
        let automaton = &self.world.automaton;
        let mut marks = client.key(automaton).map(|key| key.marks.clone()).unwrap_or_default();
        marks.iter_mut().for_each(|(_, value)| client.resolve(automaton, value));
        marks
    }
}

/// The client's faults that compete with its urgent step. Returns `None` if it has another dependent step, which cannot
/// be a member of the set.
fn rivals(timed: &TimedSteps, urgent: Step) -> Option<Rivals> {
    let mut rivals = Rivals::default();
    let own = timed.steps.iter().map(|(step, _)| *step).filter(|step| step.client() == urgent.client());
    for step in own.filter(|step| *step != TimedStep::Untimed(urgent) && step.event() != Some(ClockEvent::Pause)) {
        let step = step.untimed()?;
        let (is_frame, call) = (urgent.kind == StepKind::Deliver, step.arg as u8);
        match step.kind {
            StepKind::Crash => rivals.crash = Some(step),
            StepKind::NoAnswer if call == 0 => rivals.lost_reply = Some(step),
            // These concern a late call, or another connection that is closed.
            StepKind::Call | StepKind::Answer | StepKind::NoAnswer if call >= LATE || call > 0 && !is_frame => {}
            // Whatever the server sends is queued behind the oldest frame.
            StepKind::Serve if is_frame => {}
            StepKind::Expire | StepKind::Apply if is_frame => rivals.may_lose_session = true,
            _ => return None,
        }
    }
    Some(rivals)
}

/// The client's pause, if it can have one in this instant; `None` if that depends on other clients.
///
/// Without the reduction a pause comes when the others are done with the instant. It commutes with their steps.
fn pause(scene: &Scene<'_>, state: &State, slot: usize) -> Option<Option<TimedStep>> {
    let budget = Fault::Interrupt.left(state.budget());
    let is_first_instant = scene.clock.now == scene.clock.opened_at.0;
    let may_start = is_first_instant && scene.slots().any(|slot| scene.phase(slot) == Phase::Unstarted);
    match may_pause(scene, budget) {
        true => Some((!scene.is_over(slot)).then(|| ClockEvent::Pause.step(slot))),
        false => (budget == 0 || !may_start).then_some(None),
    }
}

/// Whether ZooKeeper has no reason to send the client anything.
fn expects_no_frame(scene: &Scene<'_>, key: &ProgramState, slot: usize, may_expire: bool) -> bool {
    let (connection, zookeeper) = (&scene.clients[slot].first, scene.services.zookeeper());
    let session = who(slot, connection.session_index().into());
    let is_lasting = || !may_expire && zookeeper.is_alive(session) && !zookeeper.is_closing(session);
    connection.is_quiet()
        && !key.ops.iter().any(|op| matches!(op, Operation::Request(..) | Operation::Watch(Some(_), ..)))
        && (connection.session == 0 || is_lasting())
}

fn is_unmarked(scene: &Scene<'_>, slot: usize) -> bool {
    scene.key(slot).is_some_and(|key| key.marks.is_empty())
}

/// Whether the moment at which the client leaves the stores matters to no other step.
fn is_unobserved(scene: &Scene<'_>, slot: usize) -> bool {
    let client = scene.clients[slot];
    client.late_calls.is_empty() && scene.services.stores.iter().all(|it| it.is_unobserved(caller(slot, client.lives)))
}
