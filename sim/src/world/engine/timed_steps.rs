//! Which steps are enabled in a world with a clock, and how urgent each is.
//!
//! The clock filters the steps that would be enabled without it, and adds its own: expiries, late starts, skews,
//! reorderings and pauses. Time can pass only if no urgent step is left.

use std::sync::Arc;

use overtake_base::sort::Sort;

use super::overtaking::{breaks_burst, takes_a_turn};
use super::{Engine, preemptions};
use crate::names::{PER_CLIENT, who};
use crate::program::{NodeId, Operation};
use crate::runner::Reordering;
use crate::world::clock::{ClockEvent, Phase, START, Scene, TimedStep, Urgency};
use crate::world::state::{Row, State};
use crate::world::zookeeper_effects::LATE;
use crate::world::{CallStatus, Fault, Step, StepKind};

/// The steps of a state.
#[derive(Default)]
pub(super) struct TimedSteps {
    pub steps: Vec<(TimedStep, Urgency)>,
    /// Whether a bound has left out a forced step, as when a client has reached the bound on its observations.
    pub is_cut: bool,
    /// Whether replication is pending while no client waits for it.
    is_lagging: bool,
}

impl TimedSteps {
    /// The number of forced steps. A state that is cut is not quiescent, so the cut counts as one.
    pub fn forced(&self) -> usize {
        self.steps.iter().filter(|(_, urgency)| *urgency != Urgency::Optional).count() + usize::from(self.is_cut)
    }

    pub(super) fn urgent(&self) -> impl Iterator<Item = TimedStep> {
        self.steps.iter().filter(|(_, urgency)| *urgency == Urgency::Urgent).map(|(step, _)| *step)
    }
}

/// Whether the step can make its client observe something.
pub(super) fn reaches_client(scene: &Scene<'_>, step: TimedStep) -> bool {
    use StepKind::*;
    let TimedStep::Untimed(step) = step else { return step.event() == Some(ClockEvent::Start) };
    let is_awaited = (step.arg as u8) < LATE;
    match step.kind {
        Deliver | Local | Interrupt | Answer | NoAnswer | Ring | Receipt | Notice | Reconnect => true,
        Write => is_awaited && step.way() == 0,
        Call => is_awaited && scene.world.setup.calls_are_steps,
        Serve => scene.world.setup.calls_are_steps,
        _ => false,
    }
}

/// The operation of the client that a `Local` step completes.
fn completed<'a>(scene: &Scene<'a>, step: Step) -> Option<&'a Operation> {
    scene.key(step.client()?).filter(|_| step.kind == StepKind::Local)?.ops.get(usize::from(step.arg as u8))
}

/// The index of the timer that fires in this step.
pub(super) fn fired_timer(scene: &Scene<'_>, step: Step) -> Option<u8> {
    matches!(completed(scene, step), Some(Operation::Timer(_))).then_some(step.arg as u8)
}

/// The node from which the client makes the observation of this step.
pub(super) fn observer(scene: &Scene<'_>, slot: usize, step: TimedStep) -> NodeId {
    scene.node_for_observation(slot, step.untimed().and_then(|step| fired_timer(scene, step)))
}

impl Engine<'_> {
    /// Lists the enabled steps, and records in the world's `Cuts` what the bounds have left out.
    pub(super) fn timed_steps(&mut self, state: &State) -> TimedSteps {
        let (world, selection) = (self.world, Arc::clone(self.selection.as_ref().expect("the world has a clock")));
        let (scene, mut all) = (Scene::of(world, &selection, state), TimedSteps::default());
        // Only idle instants follow a stall, so the run ends here.
        if scene.clock.is_stalled {
            return all;
        }

        let (pauses, are_preemptions_spent) = (Fault::Interrupt.left(state.budget()), preemptions::are_spent(&scene));
        // Whether a pause is enabled depends on the steps of all clients.
        let only = (are_preemptions_spent && pauses == 0).then(|| self.running_client(state, &scene)).flatten();
        if only.is_some_and(|only| scene.slots().any(|slot| slot != only && !scene.clients[slot].flights.is_empty())) {
            world.cuts_mut().preemptions = true;
        }
        let untimed = self.untimed_steps_with_calls_of(state, only);
        let are_overtakes_spent = Some(scene.clock.overtakes) == selection.overtakes;
        for step in untimed {
            if breaks_burst(&scene, step) {
                world.cuts_mut().bursts = true;
            } else if are_overtakes_spent && self.overtakes(state, &scene, step) {
                note_cut_overtake(&scene, step);
            } else {
                all.offer(&scene, step);
            }
        }
        all.add_deadlines(&scene);
        if scene.is_warming_up() {
            all.keep_warm_up_step(&scene);
        }

        // A reordering applies to its client's next input, so nothing else may happen in between.
        if let Some((slot, reordering)) =
            scene.slots().find_map(|slot| Some((slot, scene.clock.clients[slot].reordering?)))
        {
            all.keep_reordered_inputs(&scene, slot, reordering);
            return all;
        }
        all.add_choices(&scene);
        all.add_pauses(&scene, pauses);
        if are_preemptions_spent {
            all.remove_preemptions(&scene);
        }

        if all.is_cut {
            // Time must not pass, because the step that was left out might have had to come first.
            note_cut_depth(&scene);
        } else if all.urgent().next().is_none() {
            let cut_runs = world.cuts_mut().runs;
            match scene.advance(all.is_lagging, pauses > 0) {
                Some(advance) => {
                    // If nothing waits for time to pass, the state is quiescent although it may pass.
                    let urgency = if scene.awaits_time() { Urgency::Patient } else { Urgency::Optional };
                    all.steps.push((ClockEvent::Advance.step(0), urgency));
                    // Finding the next busy instant is expensive, so the result is kept for when the step is taken.
                    self.advanced = Some((*state, advance));
                }
                // Either nothing would ever happen, or a bound has stopped the clock, which `advance` then records.
                None => all.is_cut = world.cuts_mut().runs != cut_runs && scene.awaits_time(),
            }
        }
        all
    }

    /// Whether the bounds cut every run through this state short.
    pub(in crate::world) fn is_cut(&mut self, row: &[u32]) -> bool {
        self.selection.is_some() && self.timed_steps(&State::new(row)).is_cut
    }
}

/// Records that the bound on overtaking has left out this step.
fn note_cut_overtake(scene: &Scene<'_>, step: Step) {
    let mut cuts = scene.world.cuts_mut();
    cuts.overtakes = true;
    if takes_a_turn(step) {
        cuts.overtakes_by_sessions.insert((scene.clients[usize::from(step.slot)].node, step.connection()));
    } else {
        cuts.overtakes_by_calls = true;
    }
}

/// Records that a client has reached the bound on its observations, and how long the others had paused or worked by
/// then.
fn note_cut_depth(scene: &Scene<'_>) {
    let (selection, mut cuts) = (scene.selection, scene.world.cuts_mut());
    cuts.depth = true;
    let is_spent = |slot: &usize| scene.clock.clients[*slot].steps >= selection.max_steps(*slot);
    cuts.steps = scene.slots().filter(is_spent).map(|slot| selection.max_steps(slot)).chain(cuts.steps).min();
    cuts.cut_at(scene.clock.now);
    let elapsed = |since: u64| Some(scene.clock.now - since).filter(|elapsed| *elapsed > 0);
    for slot in scene.slots().filter(|slot| !is_spent(slot)) {
        match scene.phase(slot) {
            Phase::Paused(since) => cuts.in_pause = cuts.in_pause.max(elapsed(since)),
            _ => cuts.in_work = cuts.in_work.max(scene.work_since(slot).and_then(elapsed)),
        }
    }
}

impl TimedSteps {
    /// Keeps only the inputs of this client at which the reordering can matter, and makes them urgent.
    fn keep_reordered_inputs(&mut self, scene: &Scene<'_>, slot: usize, reordering: Reordering) {
        let matters = |step| {
            scene.selection.reorders_everywhere
                || scene.world.automaton.is_reordering_site(observer(scene, slot, step), reordering)
        };
        self.steps.retain(|(step, _)| step.client() == Some(slot) && reaches_client(scene, *step) && matters(*step));
        self.steps.iter_mut().for_each(|(_, urgency)| *urgency = Urgency::Urgent);
    }

    /// Adds a step of the world without a clock, if the clock allows it now.
    pub(super) fn offer(&mut self, scene: &Scene<'_>, step: Step) {
        let urgency = match step.client() {
            None => Some(self.urgency_at_servers(scene, step)),
            Some(slot) if !scene.phase(slot).has_started() => None,
            Some(slot) if reaches_client(scene, TimedStep::Untimed(step)) => {
                self.urgency_of_observation(scene, slot, step)
            }
            Some(slot) => urgency_of_request(scene, slot, step),
        };
        self.steps.extend(urgency.map(|urgency| (TimedStep::Untimed(step), urgency)));
    }

    /// The urgency of a step that involves only servers.
    fn urgency_at_servers(&mut self, scene: &Scene<'_>, step: Step) -> Urgency {
        let waits_for_a_server = |slot: usize| {
            let is_waiting = |op: &Operation| match op {
                Operation::Call(call, _) => !call.may_block(),
                op => matches!(op, Operation::Request(..)),
            };
            !scene.is_frozen(slot) && scene.key(slot).is_some_and(|key| key.ops.iter().any(is_waiting))
        };
        match step.kind {
            _ if step.is_fault() || step.fair_class().is_none() => Urgency::Optional,
            // Replication may lag while time passes, unless a client waits for a server.
            StepKind::Commit | StepKind::Store if !scene.slots().any(waits_for_a_server) => {
                self.is_lagging = true;
                Urgency::Patient
            }
            _ => Urgency::Urgent,
        }
    }

    /// The urgency of a step that its client observes, or `None` if the step is not enabled now.
    fn urgency_of_observation(&mut self, scene: &Scene<'_>, slot: usize, step: Step) -> Option<Urgency> {
        let urgency = match completed(scene, step) {
            _ if scene.is_frozen(slot) => return None,
            _ if step.is_fault() => Urgency::Optional,
            Some(Operation::Timer(_)) if !scene.due_timers(slot).any(|timer| timer == step.arg as u8) => return None,
            // A `work()` may end at any instant, and must end at its limit.
            Some(Operation::Work(_)) => {
                scene.world.cuts_mut().has_work = true;
                scene.urgency(scene.work_limit(slot))
            }
            _ => Urgency::Urgent,
        };
        if scene.clock.clients[slot].steps >= scene.selection.max_steps(slot) {
            // Leaving out a fault does not cut the run short.
            self.is_cut |= urgency != Urgency::Optional;
            return None;
        }
        Some(urgency)
    }

    /// Adds the expiries that are due, and the ends of late starts and pauses.
    fn add_deadlines(&mut self, scene: &Scene<'_>) {
        let (now, unix_now) = (scene.clock.now, START + scene.clock.now as i64);
        for (deadline, index) in scene.due().iter().zip(0..=u16::MAX) {
            let urgency = if deadline.latest <= unix_now { Urgency::Urgent } else { Urgency::Optional };
            self.steps.push((ClockEvent::Expire(index).step(0), urgency));
        }
        // Each start time costs a start of the application, so none lies between two ticks of an instant.
        let may_start = scene.clock.ticked.0 == 0 || self.urgent().next().is_none();
        for (slot, clock) in scene.clock.clients.iter().enumerate() {
            for (index, _) in clock.sessions.iter().filter(|(_, expiry)| *expiry <= now) {
                let step = Step::new(StepKind::Lapse, slot, who(slot, (*index).into()));
                let lapse = (TimedStep::Untimed(step), Urgency::Urgent);
                if !self.steps.contains(&lapse) {
                    self.steps.push(lapse);
                }
            }
            self.steps.extend(match clock.phase {
                Phase::Unstarted if may_start => {
                    Some((ClockEvent::Start.step(slot), scene.urgency(scene.start_limit())))
                }
                Phase::Paused(since) if since < now => {
                    Some((ClockEvent::Resume.step(slot), scene.urgency(scene.pause_limit(since))))
                }
                _ => None,
            });
        }
    }

    /// Adds the choices of late starts, skewed clocks and reorderings.
    fn add_choices(&mut self, scene: &Scene<'_>) {
        let (selection, clock, automaton) = (scene.selection, scene.clock, &scene.world.automaton);
        // With background workers, the warm-up offers the late starts.
        let has_workers = scene.world.workers.any();
        let may_hold = may_start_late(scene) && !has_workers;
        // At most one client has a skewed clock.
        let may_skew = clock.clients.iter().all(|client| client.skew == 0);
        for slot in scene.slots() {
            let mut events = Vec::new();
            // A late start or a skew can only be chosen before the first ordinary step of the run.
            let is_fresh = clock.is_opening && scene.phase(slot) == Phase::Running;
            if is_fresh && may_hold {
                events.push(ClockEvent::Hold);
            }
            let program = &scene.world.setup.programs[usize::from(scene.world.setup.clients[slot].program)];
            if is_fresh && may_skew && program.reads_wall_clock() {
                events.extend((0..selection.skews.len() as u8).map(ClockEvent::Skew));
            }
            let may_reorder =
                clock.reorderings < selection.reorderings && scene.key(slot).is_some_and(|key| !key.ended);
            let is_early_worker = scene.is_warming_up() && scene.world.workers.contains(slot);
            if may_reorder && !is_early_worker && (selection.reorders_everywhere || automaton.reordering_sites() > 0) {
                let observations =
                    self.steps.iter().filter(|(step, _)| step.client() == Some(slot) && reaches_client(scene, *step));
                let nodes: Vec<_> = observations.map(|(step, _)| observer(scene, slot, *step)).collect();
                for (reordering, index) in Reordering::ALL.into_iter().zip(0..) {
                    let matters =
                        |node| selection.reorders_everywhere || automaton.is_reordering_site(node, reordering);
                    if nodes.iter().copied().any(matters) {
                        events.push(ClockEvent::Reorder(index));
                    }
                    if is_fresh
                        && !has_workers
                        && !events.contains(&ClockEvent::Hold)
                        && matters(automaton.unstarted(scene.clients[slot].node))
                    {
                        // To reorder its start, a client is held first. It starts again before time can pass.
                        events.push(ClockEvent::Hold);
                    }
                }
            }
            self.steps.extend(events.into_iter().map(|event| (event.step(slot), Urgency::Optional)));
        }
    }

    /// A pause only delays its client within an instant, so it is injected when the others are done with the instant.
    fn add_pauses(&mut self, scene: &Scene<'_>, budget: u8) {
        if !may_pause(scene, budget) {
            return;
        }
        for slot in scene.slots().filter(|slot| !scene.is_frozen(*slot) && !scene.is_over(*slot)) {
            let mut others: Vec<_> =
                self.urgent().map(TimedStep::client).filter(|other| *other != Some(slot)).collect();
            others.order();
            others.dedup();
            // Other clients may still have urgent steps only if the budget suffices to pause them too. A server cannot
            // be paused.
            if others.len() < budget.into() && !others.contains(&None) {
                self.steps.push((ClockEvent::Pause.step(slot), Urgency::Optional));
            }
        }
    }
}

/// Whether the selection allows a further late start. At least one client starts on time.
pub(super) fn may_start_late(scene: &Scene<'_>) -> bool {
    let unstarted = scene.slots().filter(|slot| scene.phase(*slot) == Phase::Unstarted).count();
    let max = usize::from(scene.selection.long_waits).min(scene.foreground().count().saturating_sub(1));
    unstarted < max && scene.selection.bounds.start_window != Some(0)
}

/// Whether the budget and the selection allow a pause.
pub(super) fn may_pause(scene: &Scene<'_>, budget: u8) -> bool {
    let (selection, clock) = (scene.selection, scene.clock);
    let is_unstarted = |slot| scene.phase(slot) == Phase::Unstarted;
    let has_waited = || clock.long_waits > 0 || clock.has_late_start || scene.slots().any(is_unstarted);
    budget > 0
        && selection.bounds.longest_pause() > 0
        && (selection.waits_beside_pauses || !has_waited())
        && !scene.is_warming_up()
}

/// The urgency of a step that concerns a client, but that the client does not observe.
fn urgency_of_request(scene: &Scene<'_>, slot: usize, step: Step) -> Option<Urgency> {
    let late = (step.arg as u8).checked_sub(LATE).map(usize::from);
    Some(match (step.kind, late) {
        _ if step.is_fault() => Urgency::Optional,
        // A session that nobody keeps alive expires exactly at its timeout.
        (StepKind::Lapse, _) => {
            let expiry = scene.session_expiry(slot, (step.arg % PER_CLIENT) as u8);
            return expiry.is_none_or(|expiry| expiry <= scene.clock.now).then_some(Urgency::Urgent);
        }
        // An abandoned call may arrive for as long as the longest pause lasts, or never.
        (StepKind::Call, Some(late)) if scene.clients[slot].late_calls[late].progress.is_none() => {
            let since = scene.clock.clients[slot].abandoned.0.get(late).copied().unwrap_or(scene.clock.now);
            let is_too_late = scene.clock.now - since > scene.selection.bounds.longest_pause();
            if is_too_late && scene.selection.trace_instants.is_empty() {
                scene.world.cuts_mut().late_requests = true;
                return None;
            }
            Urgency::Optional
        }
        // The store continues a call that it has begun, even if the client is paused.
        (StepKind::Call, None)
            if matches!(scene.clients[slot].flights[usize::from(step.arg as u8)], CallStatus::Going(_)) =>
        {
            Urgency::Urgent
        }
        (StepKind::Call | StepKind::Serve | StepKind::Write, None) => match scene.phase(slot) {
            _ if scene.blocked_until(slot).is_some() => return None,
            // A pause also stands for a delay of what the client has sent.
            Phase::Paused(_) => Urgency::Patient,
            _ => Urgency::Urgent,
        },
        _ => Urgency::Urgent,
    })
}
