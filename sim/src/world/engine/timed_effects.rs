//! What a step does in a world with a clock: the clock's own events, and its bookkeeping around every other step.

use std::sync::Arc;

use overtake_base::sort::Sort;

use super::Engine;
use super::overtaking::{delay_at_resume, takes_a_turn};
use super::timed_steps::{fired_timer, observer, reaches_client};
use crate::automaton::table::Launch;
use crate::names::who;
use crate::world::clock::{ClientClock, Clock, ClockEvent, Phase, START, Scene, TimedStep};
use crate::world::state::{ClientId, Row, State};
use crate::world::zookeeper_effects::LATE;
use crate::world::{ClientState, Fault, ServerState, Step, StepKind};

impl Engine<'_> {
    /// Applies an enabled step. Returns the number of watch events that it sent, if it deleted nodes.
    pub(super) fn take_timed(&mut self, next: &mut State, step: TimedStep) -> u8 {
        let (world, selection) = (self.world, Arc::clone(self.selection.as_ref().expect("the world has a clock")));
        let (before, event) = (*next, step.event());
        if event == Some(ClockEvent::Advance) {
            self.advance(next);
            return 0;
        }
        let scene = Scene::of(world, &selection, &before);
        let mut clock = scene.clock.clone();
        let notified = match step {
            TimedStep::Clock { event, slot } => {
                self.take_event(next, &scene, &mut clock, event, slot.into());
                0
            }
            TimedStep::Untimed(step) => self.take_untimed(next, &scene, &mut clock, step),
        };
        if selection.preemptions.is_some() {
            self.note_switch(&before, &scene, &mut clock, step);
        }
        let (services, has_changed) = (
            world.services.get(next.services()),
            self.data_print(next.services()) != self.data_print(before.services()),
        );
        if has_changed {
            note_timestamps(&scene, &mut clock, services, step);
        }
        let is_visible = |slot: usize| self.visible_print(before.client(slot)) != self.visible_print(next.client(slot));
        // A change of the data or of a client's visible state makes the instant busy. The time of a client's own step
        // is also recorded as one of its wake-ups.
        if has_changed || step.client().is_some_and(is_visible) {
            clock.note_change();
            let running = step.client().filter(|slot| event.is_none() && scene.time(*slot).is_some());
            running.into_iter().for_each(|slot| world.cuts_mut().note_wake_up(clock.now - scene.origin(slot)));
        }
        // Any other step in the instant of an opening has passed it by.
        if !matches!(event, Some(ClockEvent::Reorder(_))) {
            clock.openings.0.retain(|opening| *opening > scene.clock.now);
        }
        if world.workers.any() && !clock.is_quiet {
            clock.changed_at.0 = clock.now;
        }
        // Any step can affect any client, so all their clocks are updated. What no longer matters is dropped, so that
        // equivalent states are equal.
        for (slot, own) in clock.clients.iter_mut().enumerate() {
            let client = world.clients.get(next.client(slot));
            world.note_sessions(client, own);
            let is_busy = |at: &u8| client.connections().nth((*at).into()).is_some_and(|(_, it)| !it.is_quiet());
            // A connection may run ahead of the others only for as long as it has something in flight.
            own.ahead.0 = own.ahead.0.filter(is_busy);
            note_late_calls(scene.clients[slot], client, step, scene.clock.now, own);
            own.sessions.retain(|(index, _)| services.zookeeper().is_alive(who(slot, (*index).into())));
            if client.key(&world.automaton).is_none_or(|key| key.ended) {
                own.retire();
            }
        }
        // How little time was left when a client renewed its session or lease only matters while it can still be
        // paused.
        if let Some(slot) = step.client().filter(|_| clock.is_quiet && next.may_inject(Fault::Interrupt)) {
            let slack = scene.tighter_renewal(&Scene { clock: &clock, ..Scene::of(world, &selection, next) }, slot);
            clock.clients[slot].least_slack = slack.or(clock.clients[slot].least_slack);
        }
        if world.takes_time(&before, step.into(), next.services() != before.services()) {
            self.tick(next, &mut clock);
        }
        next.set_clock(self.client_count, world.timekeeping().clocks.intern(clock));
        notified
    }

    /// Lets one millisecond pass, unless that would reach a deadline.
    fn tick(&mut self, next: &mut State, clock: &mut Clock) {
        if !clock.is_before_deadline(self.world.services.get(next.services())) {
            clock.ticked.0 += 1;
            self.set_time(next, clock, clock.now + 1);
        }
    }

    fn set_time(&mut self, next: &mut State, clock: &mut Clock, now: u64) {
        clock.now = now;
        self.update_services(next, |services| services.stores.set_time(START + now as i64));
    }

    /// The initial state, with every client starting at this time.
    pub(in crate::world) fn initial_at(&mut self, now: u64) -> Vec<u32> {
        let (world, mut next) = (self.world, State::new(&self.world.initial));
        let mut clock = Clock::new(world.setup.clients.len());
        self.set_time(&mut next, &mut clock, now);
        for slot in 0..clock.clients.len() {
            self.relaunch(&mut next, &mut clock, slot);
        }
        next.set_clock(self.client_count, world.timekeeping().clocks.intern(clock));
        self.row_of(&next).to_vec()
    }

    /// Lets time pass until the next busy instant, which `timed_steps` has usually just computed.
    fn advance(&mut self, next: &mut State) {
        if self.advanced.as_ref().is_none_or(|(from, _)| from != next) {
            self.timed_steps(next);
        }
        let world = self.world;
        // Only an error of a client can make the step disappear.
        let Some((_, advance)) = self.advanced.take().filter(|(from, _)| from == next) else { return };
        next.set_services(world.services.intern(advance.to.services));
        for (word, client) in next.clients_mut(self.client_count).iter_mut().zip(advance.to.clients) {
            *word = world.clients.intern(client);
        }
        next.set_clock(self.client_count, world.timekeeping().clocks.intern(advance.to.clock));
    }

    fn data_print(&mut self, services: u32) -> u64 {
        let world = self.world;
        *self.data_prints.entry(services).or_insert_with(|| world.services.get(services).data_print())
    }

    pub(super) fn visible_print(&mut self, client_id: ClientId) -> u64 {
        let world = self.world;
        *self.visible_prints.entry(client_id).or_insert_with(|| world.visible_print(world.clients.get(client_id)))
    }

    /// Applies one of the clock's own events.
    fn take_event(&mut self, next: &mut State, scene: &Scene<'_>, clock: &mut Clock, event: ClockEvent, slot: usize) {
        let now = clock.now;
        let leaves_standby =
            matches!(event, ClockEvent::Hold | ClockEvent::Start) && scene.phase(slot) == Phase::Standby;
        if leaves_standby && clock.opened_at.0 == 0 {
            (clock.opened_at.0, clock.openings.0) = (now, Vec::new());
            self.world.cuts_mut().has_opened = true;
        }
        match event {
            ClockEvent::Hold if leaves_standby => clock.clients[slot].phase = Phase::Unstarted,
            ClockEvent::Advance => unreachable!("taken before"),
            ClockEvent::Expire(index) => {
                let deadline = scene.due().swap_remove(index.into());
                self.update_services(next, |services| services.stores.expire(&deadline.what));
            }
            // Every client starts with the world. A late start takes that back, along with its first requests.
            ClockEvent::Hold => {
                let client = scene.clients[slot];
                let node = self.world.automaton.unstarted(client.node);
                let mut held = ClientState { node, further: Vec::new(), flights: Vec::new(), ..client.clone() };
                held.first.out.clear();
                next.set_client(slot, self.world.clients.intern(held));
                let phase = if scene.is_warming_up() { Phase::Standby } else { Phase::Unstarted };
                clock.clients[slot] = ClientClock { phase, skew: clock.clients[slot].skew, ..Default::default() };
            }
            ClockEvent::Start => {
                // Otherwise it could never read a later time than another client before the first request.
                if self.world.setup.ticks.are_on() {
                    self.tick(next, clock);
                }
                self.relaunch(next, clock, slot);
                clock.note_change();
            }
            ClockEvent::Skew(index) => {
                clock.clients[slot].skew = scene.selection.skews[usize::from(index)];
                self.relaunch(next, clock, slot);
            }
            ClockEvent::Pause => {
                next.spend(Fault::Interrupt);
                (clock.clients[slot].phase, clock.has_paused) = (Phase::Paused(now), true);
            }
            ClockEvent::Resume => {
                clock.clients[slot].phase = Phase::Running;
                clock.clients[slot].delay = delay_at_resume(scene, slot);
                clock.note_change();
            }
            ClockEvent::Reorder(index) => {
                clock.clients[slot].reordering = Some(ClockEvent::reordering(index));
                clock.reorderings += 1;
            }
        }
        clock.is_opening &= matches!(event, ClockEvent::Hold | ClockEvent::Skew(_));
    }

    /// Puts the client at the start of its program, at the current time.
    fn relaunch(&mut self, next: &mut State, clock: &mut Clock, slot: usize) {
        let (world, own) = (self.world, &mut clock.clients[slot]);
        let (old, setup) = (world.clients.get(next.client(slot)), &world.setup.clients[slot]);
        (own.phase, own.origin) = (Phase::Running, clock.now);
        let (wall_offset, reordering) = (clock.now as i64 + own.skew, own.reordering.take());
        let session = old.sessions + u8::from(!world.automaton.starts_connected(setup.program));
        let server = old.first.server;
        let client = ClientState::launch(&world.automaton, setup.program, slot, (session, old.lives), server, |born| {
            let start = world.automaton.launch(Launch { program: setup.program, slot, born, wall_offset, reordering });
            (start.to, start.bind, start.sent)
        });
        let before = next.client(slot);
        next.set_client(slot, world.clients.intern(client.after(old)));
        self.notify_exit(next, slot, before);
    }

    /// Applies a step that also exists without a clock, and updates its client's part of the clock.
    fn take_untimed(&mut self, next: &mut State, scene: &Scene<'_>, clock: &mut Clock, step: Step) -> u8 {
        clock.is_opening = false;
        let overtakes = self.overtakes(next, scene, step);
        clock.overtakes += u8::from(overtakes);
        let Some(slot) = step.client() else { return self.take_step(next, step) };
        clock.clients[slot].delay = self.delay_after(next, scene, step);
        let (world, is_quiet, own) = (self.world, clock.is_quiet, &mut clock.clients[slot]);
        let at = step.connection();
        if takes_a_turn(step) {
            own.ahead.0 = Some(at).filter(|_| overtakes || own.ahead.0 == Some(at));
        }
        if reaches_client(scene, TimedStep::Untimed(step)) {
            // A history includes the time of each input, so the client first moves to its node for this instant.
            let node = observer(scene, slot, TimedStep::Untimed(step));
            if node != scene.clients[slot].node {
                next.set_client(slot, world.clients.intern(ClientState { node, ..scene.clients[slot].clone() }));
            }
            (own.steps, own.reordering) = (own.steps.saturating_add(1), None);
            own.has_woken |= is_quiet && fired_timer(scene, step).is_some();
        }
        if matches!(step.kind, StepKind::Call | StepKind::Serve) && scene.time(slot).is_some() {
            own.has_polled |= is_quiet;
            world.cuts_mut().note_wake_up(clock.now - own.origin);
        }
        // A request that a pause has delayed renews the session when it arrives.
        if step.kind == StepKind::Serve
            && clock.has_paused
            && let Some(renewal) = scene.time(slot).and(world.automaton.renewal(scene.clients[slot].node, at))
        {
            own.renew_session(
                scene.clients[slot].connection(at).session_index(),
                clock.now,
                clock.now + renewal.lifetime,
            );
        }
        let notified = self.take_step(next, step);
        if step.kind == StepKind::Restart {
            self.relaunch(next, clock, slot);
        }
        notified
    }
}

/// Keeps one time for each of the client's late calls. A step completes one of them, or adds some at the end.
fn note_late_calls(before: &ClientState, after: &ClientState, step: TimedStep, now: u64, clock: &mut ClientClock) {
    let served = step.of_kind(StepKind::Call).and_then(|step| (step.arg as u8).checked_sub(LATE));
    if let Some(late) = served.filter(|_| after.late_calls.len() < before.late_calls.len()) {
        clock.abandoned.0.remove(late.into());
    }
    clock.abandoned.0.resize(after.late_calls.len(), now);
}

/// Credits the future instants that a call has written to its client, and forgets those that are gone.
fn note_timestamps(scene: &Scene<'_>, clock: &mut Clock, after: &ServerState, step: TimedStep) {
    let now = START + clock.now as i64;
    let (stored, before) = (after.stores.timestamps(now), scene.services.stores.timestamps(now));
    let relative = |time: &i64| (time - START) as u64;
    if let Some(slot) = step.of_kind(StepKind::Call).and_then(Step::client) {
        clock.clients[slot].timestamps.extend(stored.iter().filter(|time| !before.contains(time)).map(relative));
    }
    for client in &mut clock.clients {
        client.timestamps.retain(|time| stored.iter().any(|other| relative(other) == *time));
        client.timestamps.order();
        client.timestamps.dedup();
    }
}
