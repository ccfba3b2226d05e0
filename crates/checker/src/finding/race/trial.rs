//! Runs the steps of a counterexample in another order, and judges the result.
//!
//! Clients react to the new order, so the recorded steps are only a guide. One that is not enabled is skipped, and
//! after the last one the clients run to their end. Every trial is thus a real run of the world, apart from one pause
//! that the fault budget need not allow: time cannot pass while a request is due, unless its client is paused.

use std::ops::ControlFlow::{self, Break, Continue};
use std::time::Duration;

use overtake_sim::names::Data;
use overtake_sim::world::{Engine, Reductions, Step, StepKind, View, World};

use super::actor::Actor;
use super::run::Run;
use crate::plan::bounds::MAX_EXTRA_TRIAL_STEPS;
use crate::property::final_data::is_alike;
use crate::property::{Kind, Property};

/// What all trials of one counterexample share.
pub(super) struct Trials<'w> {
    engine: Engine<'w>,
    property: &'w Property,
    because: &'w str,
    /// How many steps may follow the recorded ones.
    max_steps: usize,
    /// The slots of the clients that run after all others, and even after the postponed steps.
    pub last: Vec<usize>,
}

/// How a trial ends.
enum End {
    Violates,
    Holds,
    /// A client has failed to run, or a budget is spent.
    Unknown,
}

/// A trial in progress.
struct Trial<'t, 'w> {
    shared: &'t mut Trials<'w>,
    run: Run<'w>,
    /// The last state of the run, or that state with the pause of the actor begun or ended.
    state: Vec<u32>,
    /// The actor whose steps are postponed.
    actor: Option<Actor>,
    is_paused: bool,
}

impl<'w> Trials<'w> {
    pub fn new(world: &'w World, property: &'w Property, because: &'w str, steps: usize) -> Self {
        let max_steps = steps + MAX_EXTRA_TRIAL_STEPS.get();
        Self { engine: Engine::new(world, Reductions::NONE), property, because, max_steps, last: Vec::new() }
    }

    /// The run in which the actor's steps from the index `from` on wait for all other steps before `until`. Without
    /// that index, they wait until nobody else can go on. Returns `None` if the run cannot be judged.
    pub fn postponing(&mut self, run: &Run<'w>, actor: Actor, from: usize, until: Option<usize>) -> Option<Run<'w>> {
        let (own, others) = actor.split(run, from);
        let end = until.unwrap_or(run.steps.len());
        let play = |trial: &mut Trial<'_, 'w>| {
            others.iter().filter(|at| **at < end).try_for_each(|at| trial.follow(run, *at, false))?;
            if until.is_none() {
                trial.run_others(false)?;
            }
            own.iter().filter(|at| **at < end).try_for_each(|at| trial.follow(run, *at, true))?;
            (end..run.steps.len()).try_for_each(|at| trial.follow(run, at, own.binary_search(&at).is_ok()))
        };
        self.judge(run.prefix(from), Some(actor), play)
    }

    /// The run without the step at the index `hold`, which makes a client late, and without that client's start.
    pub fn on_time(&mut self, run: &Run<'w>, hold: usize, start: Option<usize>) -> Option<Run<'w>> {
        let play = |trial: &mut Trial<'_, 'w>| {
            // Beside background workers, a start on time is a step too.
            let is_start = |step: &Step| step.is_of_clock() && step.client() == run.steps[hold].client();
            let on_time = trial.forced_steps()?.into_iter().map(|(step, _)| step).find(is_start);
            on_time.into_iter().try_for_each(|step| trial.take(step))?;
            (hold + 1..run.steps.len()).filter(|at| Some(*at) != start).try_for_each(|at| trial.follow(run, at, false))
        };
        self.judge(run.prefix(hold), None, play)
    }

    fn judge(
        &mut self,
        prefix: Run<'w>,
        actor: Option<Actor>,
        play: impl FnOnce(&mut Trial<'_, 'w>) -> ControlFlow<End>,
    ) -> Option<Run<'w>> {
        let state = prefix.state(prefix.steps.len()).to_vec();
        let mut trial = Trial { shared: self, run: prefix, state, actor, is_paused: false };
        let end = match play(&mut trial) {
            Break(end) => end,
            Continue(()) => trial.finish(),
        };
        let is_known = !matches!(end, End::Unknown) && trial.run.world.error().is_none();
        is_known.then_some(Run { violates: matches!(end, End::Violates), ..trial.run })
    }
}

impl Trial<'_, '_> {
    fn view(&self) -> View<'_> {
        self.run.world.view(&self.state)
    }

    fn is_actors(&self, step: Step) -> bool {
        self.actor.as_ref().is_some_and(|actor| actor.owns(step))
    }

    fn comes_last(&self, step: Step) -> bool {
        step.client().is_some_and(|slot| self.shared.last.contains(&slot))
    }

    fn forced_steps(&mut self) -> ControlFlow<End, Vec<(Step, bool)>> {
        self.shared.engine.forced_steps(&self.state).map_or(Break(End::Unknown), Continue)
    }

    fn take(&mut self, step: Step) -> ControlFlow<End> {
        let world = self.run.world;
        let notified = self.shared.engine.take(&mut self.state, step);
        self.run.steps.push(step);
        self.run.states.push(self.state.clone());
        let view = world.view(&self.state);
        self.actor.iter_mut().for_each(|actor| actor.follow(step, &view));
        let max_observed = world.selection().map_or(0, |selection| selection.max_observed);
        match &self.shared.property.kind {
            _ if world.error().is_some() || world.automaton().observed() > max_observed => Break(End::Unknown),
            Kind::Eventually(goal) if goal(&view) => Break(End::Holds),
            _ if self.violates(false, notified) => Break(End::Violates),
            _ => Continue(()),
        }
    }

    /// Whether the state has the violation of the counterexample. Another bug of the same program does not count.
    fn violates(&self, is_at_rest: bool, notified: u8) -> bool {
        let Trials { property, because, .. } = *self.shared;
        let violation = property.violation(&self.view(), is_at_rest, notified.into());
        violation.is_some_and(|now| is_alike(property.name, because, &Data::from(&*now).short()))
    }

    /// Takes the step that corresponds to the one at this index of the guide, if there is one.
    fn follow(&mut self, guide: &Run<'_>, at: usize, is_actors: bool) -> ControlFlow<End> {
        let step = guide.steps[at];
        if step.passes_time() {
            // The wait at the end of a hang has no length to follow.
            let is_last = at + 1 == guide.steps.len();
            return if is_last { Continue(()) } else { self.wait_until(guide.view(at + 1).now()) };
        }
        if self.comes_last(step) {
            return Continue(());
        }
        if is_actors {
            self.resume()?;
        }
        let is_plain = matches!(step.kind, StepKind::Call | StepKind::Answer) && !step.is_unusual();
        if let Some((slot, call)) = step.client().zip(is_plain.then(|| guide.call(at)).flatten()) {
            let calls = self.calls(slot, is_actors, Some(&call));
            let mut next = calls.iter().filter_map(|call| self.shared.engine.step_of_call(&self.state, slot, *call));
            match next.find(|next| next.kind == step.kind) {
                Some(next) => return self.take(next),
                None if calls.is_empty() => return Continue(()),
                None => {}
            }
        }
        // The actor's timers are set later than in the guide.
        let is_timed = step.kind == StepKind::Local && (step.is_resumption() || !step.is_of_clock());
        if is_actors && is_timed && !self.is_enabled(step) {
            let advance = self.forced_steps()?.pop().filter(|(step, _)| step.passes_time());
            advance.into_iter().try_for_each(|(step, _)| self.take(step))?;
        }
        if self.is_actors(step) == is_actors && self.is_enabled(step) { self.take(step) } else { Continue(()) }
    }

    fn is_enabled(&mut self, step: Step) -> bool {
        let mut enabled = Vec::new();
        self.shared.engine.enabled(&self.state, &mut enabled);
        enabled.contains(&step)
    }

    /// The indices of a client's pending calls that are the actor's, or that are not. Those with this text come first.
    fn calls(&self, slot: usize, of_actor: bool, text: Option<&str>) -> Vec<usize> {
        let client = self.view().client(slot);
        let is_actors = |at: usize| self.actor.as_ref().is_some_and(|actor| actor.owns_call(slot, at));
        let mut calls: Vec<_> = (0..client.statuses().len()).filter(|at| is_actors(*at) == of_actor).collect();
        if let Some(text) = text.filter(|_| calls.len() > 1) {
            calls.sort_by_cached_key(|at| client.pending_call(*at).is_none_or(|(call, _)| call.to_string() != text));
        }
        calls
    }

    /// The first step of a pending call of the actor, or of anyone else.
    fn next_call_step(&mut self, of_actor: bool) -> Option<Step> {
        (0..self.view().clients().count()).find_map(|slot| {
            let calls = if self.shared.last.contains(&slot) { Vec::new() } else { self.calls(slot, of_actor, None) };
            calls.into_iter().find_map(|at| self.shared.engine.step_of_call(&self.state, slot, at))
        })
    }

    /// Takes the steps of everyone but the actor, as far as no time has to pass. With `only_urgent`, a pause or a late
    /// start goes on.
    fn run_others(&mut self, only_urgent: bool) -> ControlFlow<End> {
        // A client may spin on a lock that the actor holds.
        for _ in 0..self.shared.max_steps {
            let mut next = if only_urgent { None } else { self.next_call_step(false) };
            if next.is_none() {
                let forced = self.forced_steps()?;
                let is_due =
                    |(step, is_urgent): &(Step, bool)| if only_urgent { *is_urgent } else { !self.comes_last(*step) };
                let mut due = forced.into_iter().filter(is_due).map(|(step, _)| step);
                next = due.find(|step| !step.passes_time() && !self.is_actors(*step));
            }
            let Some(step) = next else { break };
            self.take(step)?;
        }
        Continue(())
    }

    /// Lets time pass as in the guide, and pauses the actor if it is in the way.
    fn wait_until(&mut self, time: Duration) -> ControlFlow<End> {
        while self.view().now() < time && !self.view().everybody_is_done() {
            self.run_others(true)?;
            let mut advance = self.advance_in(&self.state.clone());
            let client = self.actor.as_ref().filter(|actor| advance.is_none() && !actor.is_task());
            if let Some(paused) = client.and_then(|actor| self.shared.engine.paused(&self.state, actor.slot)) {
                advance = self.advance_in(&paused);
                if advance.is_some() {
                    (self.state, self.is_paused) = (paused, true);
                }
            }
            let (Some(step), before) = (advance, self.view().now()) else { break };
            self.take(step)?;
            if self.view().now() == before {
                break;
            }
        }
        Continue(())
    }

    fn advance_in(&mut self, state: &[u32]) -> Option<Step> {
        let mut enabled = Vec::new();
        self.shared.engine.enabled(state, &mut enabled);
        enabled.into_iter().find(|step| step.passes_time())
    }

    /// Ends the pause of the actor. Neither its beginning nor its end is a step of the run, so that the run can guide
    /// another trial.
    fn resume(&mut self) -> ControlFlow<End> {
        if std::mem::take(&mut self.is_paused) {
            let mut forced = self.forced_steps()?.into_iter().map(|(step, _)| step);
            let resumption = forced.find(|step| step.is_resumption() && self.is_actors(*step));
            resumption.into_iter().for_each(|step| _ = self.shared.engine.take(&mut self.state, step));
        }
        Continue(())
    }

    /// Runs everyone to the end, without faults.
    fn finish(&mut self) -> End {
        let kind = &self.shared.property.kind;
        if let Break(end) = self.resume() {
            return end;
        }
        for _ in 0..self.shared.max_steps {
            if matches!(kind, Kind::Always(_)) && self.view().everybody_is_done() {
                return End::Holds;
            }
            let mut next = self.next_call_step(false).or_else(|| self.next_call_step(true));
            if next.is_none() {
                let Continue(forced) = self.forced_steps() else { break };
                next = forced
                    .into_iter()
                    .map(|(step, _)| step)
                    .min_by_key(|step| (step.passes_time(), self.comes_last(*step)));
            }
            let Some(step) = next else {
                let violates = matches!(kind, Kind::Eventually(_)) || self.violates(true, 0);
                return if violates { End::Violates } else { End::Holds };
            };
            if let Break(end) = self.take(step) {
                return end;
            }
        }
        End::Unknown
    }
}
