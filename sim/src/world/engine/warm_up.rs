//! The beginning of a run with [background workers](crate::world::clock::Workers), which has one order and no faults.
//!
//! The other clients are put on standby. The workers then run until they are idle, and on to one of the openings.
//! There each client on standby starts or becomes a late starter, and the run continues as if it had begun then.

use super::timed_steps::{TimedSteps, may_start_late};
use crate::world::clock::{ClockEvent, Phase, Scene, Urgency};

impl TimedSteps {
    /// Replaces the steps with the next one of the warm-up. No step is left if time has to pass.
    pub(super) fn keep_warm_up_step(&mut self, scene: &Scene<'_>) {
        let first_in = |phase| scene.foreground().find(|slot| scene.phase(*slot) == phase);
        let of_workers = self.steps.iter().find(|(_, urgency)| *urgency != Urgency::Optional).map(|(step, _)| *step);
        self.steps.clear();
        if let Some(slot) = first_in(Phase::Running).filter(|_| scene.clock.is_opening) {
            self.steps.push((ClockEvent::Hold.step(slot), Urgency::Urgent));
        } else if let Some(slot) = first_in(Phase::Standby).filter(|_| scene.is_warm()) {
            self.steps.push((ClockEvent::Start.step(slot), Urgency::Urgent));
            self.steps.extend(may_start_late(scene).then(|| (ClockEvent::Hold.step(slot), Urgency::Optional)));
            // A step of a worker passes this opening by.
            self.steps.extend(of_workers.filter(|_| !scene.must_open()).map(|step| (step, Urgency::Urgent)));
        } else {
            self.steps.extend(of_workers.map(|step| (step, Urgency::Urgent)));
        }
    }
}
