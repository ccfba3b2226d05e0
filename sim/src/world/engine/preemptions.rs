//! Preemption bounding (Musuvathi and Qadeer, 2007), for selections that ask for it.
//!
//! The client that has taken the last step is *running*. A step of another client is a *preemption* if the running one
//! has an urgent step. Switching is therefore free when a client ends, sleeps, calls `work()` or waits for a lock. A
//! late start counts as one preemption, and the start itself is a free switch. Faults and the servers' own steps are no
//! switches.

use super::Engine;
use super::timed_steps::TimedSteps;
use crate::world::clock::{Clock, ClockEvent, Phase, Scene, TimedStep};
use crate::world::state::State;
use crate::world::zookeeper_effects::LATE;
use crate::world::{Step, StepKind, World};

/// The client that is running after this step, if the step decides that.
pub(super) fn scheduled_client(step: Step) -> Option<usize> {
    let is_abandoned_call = step.kind == StepKind::Call && step.arg as u8 >= LATE;
    let ends_session = matches!(step.kind, StepKind::Lapse | StepKind::Apply);
    step.client().filter(|_| !step.is_fault() && !is_abandoned_call && !ends_session)
}

/// With background workers, the first hold of a client only puts it on standby.
fn is_late_start(scene: &Scene<'_>, step: TimedStep) -> bool {
    let is_on_standby = step.client().is_some_and(|slot| scene.phase(slot) == Phase::Standby);
    step.event() == Some(ClockEvent::Hold) && (is_on_standby || !scene.world.workers.any())
}

/// Whether the selection allows no further preemption.
pub(super) fn are_spent(scene: &Scene<'_>) -> bool {
    scene.selection.preemptions.is_some_and(|max| scene.clock.preemptions.0 >= max)
}

impl TimedSteps {
    /// Whether a switch away from this client is a preemption.
    pub(super) fn can_proceed(&self, slot: usize) -> bool {
        self.urgent().any(|step| step.untimed().and_then(scheduled_client) == Some(slot))
    }

    /// Removes the steps that would be a further preemption. The running client keeps an urgent step, so this never
    /// lets time pass or makes a state quiescent.
    pub(super) fn remove_preemptions(&mut self, scene: &Scene<'_>) {
        let running = scene.clock.running().filter(|slot| self.can_proceed(*slot));
        let is_other = |slot: Option<usize>| running.zip(slot).is_some_and(|(running, slot)| running != slot);
        let before = self.steps.len();
        self.steps.retain(|(step, _)| match (step.untimed(), step.event()) {
            (Some(step), _) => !is_other(scheduled_client(step)),
            // A reordering obliges its client to take the next step.
            (_, Some(ClockEvent::Reorder(_))) => !is_other(step.client()),
            _ => !is_late_start(scene, *step),
        });
        scene.world.cuts_mut().preemptions |= self.steps.len() < before;
    }
}

impl Engine<'_> {
    /// The running client, if it has an urgent step. Finding that out executes no call of another client.
    pub(super) fn running_client(&mut self, state: &State, scene: &Scene<'_>) -> Option<usize> {
        let running = scene.clock.running()?;
        let mut own = TimedSteps::default();
        for step in self.untimed_steps_with_calls_of(state, Some(running)) {
            if scheduled_client(step) == Some(running) {
                own.offer(scene, step);
            }
        }
        own.can_proceed(running).then_some(running)
    }

    /// The steps that would be enabled without a clock. Listing a call executes it, which is expensive on a real
    /// server, so `only` can leave out those that other clients wait for.
    pub(super) fn untimed_steps_with_calls_of(&mut self, state: &State, only: Option<usize>) -> Vec<Step> {
        let mut steps = Vec::new();
        self.only_calls_of = only;
        self.untimed_steps(state, &mut steps);
        self.only_calls_of = None;
        steps
    }

    /// Updates the count of preemptions and the running client for a step from `state`.
    pub(super) fn note_switch(&mut self, state: &State, scene: &Scene<'_>, clock: &mut Clock, step: TimedStep) {
        match (step.untimed().and_then(scheduled_client), step.event()) {
            // The warm-up has one order.
            (Some(_), _) if scene.is_warming_up() => {}
            (Some(slot), _) if scene.clock.running() != Some(slot) => {
                clock.preemptions.0 += u8::from(self.running_client(state, scene).is_some());
                clock.set_running(Some(slot));
            }
            _ if is_late_start(scene, step) => clock.preemptions.0 += 1,
            (_, Some(ClockEvent::Start)) => clock.set_running(None),
            _ => {}
        }
    }
}

impl World {
    /// The preemptions on the way to a state. They are counted only if the selection bounds them.
    pub(crate) fn preemptions(&self, row: &[u32]) -> u8 {
        self.clock(row).map_or(0, |clock| clock.preemptions.0)
    }
}
