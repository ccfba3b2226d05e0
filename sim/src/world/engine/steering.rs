//! Single steps for a run that follows a schedule, in a world with a clock.
//!
//! [`Engine::enabled`] executes every pending call to find out whether it is blocked. On a real server, each call that
//! is then not taken costs a restore.

use super::Engine;
use super::timed_steps::TimedSteps;
use crate::world::clock::{ClockEvent, Scene, Urgency};
use crate::world::state::{Row, State, new_row};
use crate::world::{CallStatus, Fault, Step, StepKind};

#[doc(hidden)]
impl Engine<'_> {
    /// The usual step that executes or answers the client's pending call at this index. Returns `None` if that step is
    /// not enabled, or if only [`enabled`](Self::enabled) can tell. No other call is executed.
    pub fn step_of_call(&mut self, row: &[u32], slot: usize, at: usize) -> Option<Step> {
        let (selection, state) = (self.selection.clone()?, State::new(row));
        let scene = Scene::of(self.world, &selection, &state);
        let is_reordering = scene.clock.clients.iter().any(|client| client.reordering.is_some());
        let is_bounded = selection.overtakes.is_some() || selection.preemptions.is_some() || selection.orders_bursts;
        if scene.clock.is_stalled || scene.is_warming_up() || is_reordering || is_bounded {
            return None;
        }
        let is_answered = matches!(scene.clients[slot].flights.get(at)?, CallStatus::Answered(_));
        let step = Step::new(if is_answered { StepKind::Answer } else { StepKind::Call }, slot, at as u16);
        let mut allowed = TimedSteps::default();
        allowed.offer(&scene, step);
        let is_enabled = !allowed.steps.is_empty()
            && (is_answered || self.called(state.services(), state.client(slot), slot, at as u8).is_some());
        is_enabled.then_some(step)
    }

    /// The forced steps, each with whether it must be taken before time passes. The step in which time passes is the
    /// last. Returns `None` if a bound has cut the run.
    pub fn forced_steps(&mut self, row: &[u32]) -> Option<Vec<(Step, bool)>> {
        let timed = self.timed_steps(&State::new(row));
        let forced = timed.steps.iter().filter(|(_, urgency)| *urgency != Urgency::Optional);
        let forced = forced.map(|(step, urgency)| (Step::from(*step), *urgency == Urgency::Urgent));
        (!timed.is_cut).then(|| forced.collect())
    }

    /// The state in which the client is paused, without a charge to the fault budget. Returns `None` if the client is
    /// not running.
    pub fn paused(&mut self, row: &[u32], slot: usize) -> Option<Vec<u32>> {
        let (selection, count) = (self.selection.clone()?, self.client_count);
        let scene = Scene::of(self.world, &selection, row);
        if scene.is_frozen(slot) || scene.is_over(slot) || scene.is_warming_up() {
            return None;
        }
        let with_budget =
            |budget, row: &[u32]| new_row(budget, row.services(), row.clients(count), Some(row.clock(count)));
        let mut next = with_budget(row.budget() | Fault::Interrupt.mask(), row);
        self.take(&mut next, ClockEvent::Pause.step(slot).into());
        Some(with_budget(row.budget(), &next))
    }
}
