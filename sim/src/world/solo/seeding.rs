//! Runs a setup, which may write any amount of data.
//!
//! The engine keeps a state for each step. Nothing comes between the calls of a setup, so a long series of them is
//! served on one copy of the servers, and only its end becomes a state.

use overtake_platform::Refusal;

use super::measure::data_size;
use super::{SoloRun, next_step, start};
use crate::bounds::{DEFAULT_SETUP_MEMORY, MAX_SHORT_SERIES, MAX_SOLO_STEPS};
use crate::program::{Operation, ProgramError, ProgramState};
use crate::runner::Allowance;
use crate::world::clock::Scene;
use crate::world::state::{Row, State};
use crate::world::{CallStatus, ClientState, Engine, Reductions, World};

struct Seeding<'a> {
    world: &'a World,
    engine: Engine<'a>,
    state: Vec<u32>,
    logged: Vec<String>,
    /// The steps that the engine has taken. Each keeps a copy of what it has changed.
    states: usize,
    /// The steps since time has last passed.
    steps_in_instant: usize,
}

/// Runs the client to its end, for as long as each [`MAX_SOLO_STEPS`] steps add at least as many bytes of data.
/// Outside long series, it has only that many steps.
pub(super) fn run(world: &World, now: u64) -> SoloRun {
    let mut engine = Engine::new(world, Reductions::NONE);
    let state = start(&mut engine, now);
    let logged = world.view(&state).client(0).logged_since(None);
    let mut run = Seeding { world, engine, state, logged, states: 0, steps_in_instant: 0 };
    let mut size = data_size(world, &run.state);
    while run.take_steps() {
        let before = std::mem::replace(&mut size, data_size(world, &run.state));
        if size < before + MAX_SOLO_STEPS.get() {
            return run.into_result(true);
        }
        if run.states >= MAX_SOLO_STEPS.get() {
            let evidence =
                format!("the setup has taken {} steps that each keep a copy of their data", MAX_SOLO_STEPS.get());
            refuse(
                world,
                evidence,
                "create less data, or write it without pauses; in ZooKeeper, batch it with `multi`",
            );
        }
        ensure_memory(world, size);
    }
    let is_cut = run.engine.is_cut(&run.state);
    run.into_result(is_cut)
}

fn ensure_memory(world: &World, data_size: usize) {
    let limit = Allowance::current().memory().unwrap_or(DEFAULT_SETUP_MEMORY.get());
    if world.bytes() + data_size > limit {
        let evidence = format!("the setup's requests and data need more than {} MiB of memory", limit >> 20);
        refuse(world, evidence, "create less data, or raise `--memory` (`Limits::memory` in a test)");
    }
}

fn refuse(world: &World, evidence: String, help: &str) {
    world.automaton.fail(ProgramError::refused(world.automaton.program_name(0), &Refusal::limit(evidence, help)));
}

fn has_long_call(key: &ProgramState) -> bool {
    key.calls().any(|(_, call, _)| call.data_requests() > MAX_SHORT_SERIES.get())
}

impl Seeding<'_> {
    /// Takes [`MAX_SOLO_STEPS`] steps. Returns `false` if the run is over before.
    fn take_steps(&mut self) -> bool {
        let (world, mut enabled) = (self.world, Vec::new());
        let mut steps = 0;
        while !world.view(&self.state).everybody_is_done() && world.error().is_none() {
            if steps >= MAX_SOLO_STEPS.get() {
                return true;
            }
            let key = world.clients.get(self.state.client(0)).key(&world.automaton);
            // The engine would try each of several open calls, and a real server would have to start over for that.
            if world.setup.stores.has_real()
                || self.steps_in_instant > MAX_SHORT_SERIES.get()
                || key.is_some_and(has_long_call)
            {
                let calls = self.serve_series((MAX_SOLO_STEPS.get() - steps).div_ceil(2));
                steps += 2 * calls;
                self.steps_in_instant += 2 * calls;
                if calls > 0 {
                    continue;
                }
            }
            enabled.clear();
            self.engine.enabled(&self.state, &mut enabled);
            let Some(step) = next_step(&enabled) else { break };
            let before = self.state.clone();
            self.engine.take(&mut self.state, step);
            self.logged.extend(world.view(&self.state).client(0).logged_since(Some(&world.view(&before).client(0))));
            steps += 1;
            self.states += 1;
            self.steps_in_instant = if step.passes_time() { 0 } else { self.steps_in_instant + 1 };
        }
        false
    }

    /// Serves and answers calls for as long as the engine would do nothing else. Returns how many there were.
    fn serve_series(&mut self, max_calls: usize) -> usize {
        let (world, selection) = (self.world, self.world.selection().expect("the world has a clock"));
        let mut snapshot = Scene::of(world, &selection, &self.state).snapshot();
        if snapshot.services.stores.iter().any(|server| server.has_replica()) {
            return 0;
        }
        let mut calls = 0;
        while calls < max_calls {
            let Some((at, mut client)) = next_call(&snapshot.scene(world, &selection)) else { break };
            let Some(result) = world.call_at_once(&mut snapshot.services, &client, 0, at) else { break };
            let before = client.node;
            client.receive_answer(&world.automaton, at.into(), result);
            self.logged.extend(world.automaton.logged(Some(before), client.node));
            world.note_sessions(&client, &mut snapshot.clock.clients[0]);
            snapshot.clients[0] = client;
            calls += 1;
        }
        if calls > 0 {
            snapshot.clock.note_change();
            let mut state = State::new(&self.state);
            state.set_services(world.services.intern(snapshot.services));
            state.set_client(0, world.clients.intern(snapshot.clients.remove(0)));
            state.set_clock(world.client_count(), world.timekeeping().clocks.intern(snapshot.clock));
            self.state.copy_from_slice(self.engine.row_of(&state));
        }
        calls
    }

    fn into_result(self, is_cut: bool) -> SoloRun {
        SoloRun { logged: self.logged, ..SoloRun::of(&self.world.view(&self.state), is_cut) }
    }
}

/// The client's newest call if that is its next step, and the client as it observes the reply.
fn next_call(scene: &Scene<'_>) -> Option<(u8, ClientState)> {
    let (client, key) = (scene.clients[0], scene.key(0)?);
    let is_next = scene.world.error().is_none()
        && !key.ended
        && !scene.is_frozen(0)
        && key.ops.iter().all(|op| matches!(op, Operation::Call(..) | Operation::Timer(_)))
        && client.flights.iter().all(|flight| matches!(flight, CallStatus::Sent))
        && scene.due_timers(0).next().is_none();
    let at = client.flights.len().checked_sub(1).filter(|_| is_next)?;
    Some((at as u8, ClientState { node: scene.node_for_observation(0, None), ..client.clone() }))
}
