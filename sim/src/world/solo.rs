//! Runs one program alone and without faults, under the clock, against a copy of some data.

use super::clock::{Clock, ClockEvent, Timekeeping};
use super::{Budget, ClientSetup, Engine, Reductions, ServerData, Setup, Step, StepKind, TimeBounds, World};
use crate::program::{Automaton, Outcome, ProgramError};

/// Runs the clients of a setup one at a time. All runs share a tree of histories, so a client is only executed where
/// it reads something new.
#[derive(Debug)]
pub struct Solo {
    setup: Setup,
    /// `None` before the first run, and when a program has revealed that it must be run in another way.
    automaton: Option<Automaton>,
    /// Whether the tree is that of a search, which then handles the programs' errors.
    is_shared: bool,
    verifies: bool,
    /// After how many idle instants a client that only polls is taken to poll forever.
    patience: Option<u32>,
}

/// How a run has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The program has returned, failed or panicked.
    Ended(Outcome),
    /// It waits forever, for this.
    Hangs(String),
    /// It was still busy after [`Solo::MAX_STEPS`], or after too many idle instants.
    Cut,
}

/// The result of a run.
#[derive(Clone, Debug)]
pub struct SoloRun {
    /// How it has ended.
    pub ending: Ending,
    /// What it has left.
    pub data: ServerData,
    /// The lines that it has logged.
    pub logged: Vec<String>,
}

impl Solo {
    /// A run is cut after this many steps. A request takes two.
    pub const MAX_STEPS: usize = 10_000;

    /// Runs the clients of this setup, whose programs must support the shared clock.
    pub fn new(setup: Setup) -> Self {
        let setup = Setup { budget: Budget::NONE, ..setup };
        Self { setup, automaton: None, is_shared: false, verifies: false, patience: None }
    }

    /// Runs the clients of a world. If that has a clock, they reuse the histories that its searches have explored.
    pub fn beside(world: &World) -> Self {
        let automaton = world.has_clock().then(|| world.automaton.share());
        Self { is_shared: automaton.is_some(), automaton, ..Self::new(world.setup.clone()) }
    }

    /// Replays each new history under perturbations, as a search does before a verdict. A program that starts late
    /// always gets its true wall clock, because no replay shows whether it compares that with stored timestamps.
    pub fn verifying(self) -> Self {
        Self { verifies: true, ..self }
    }

    /// Gives up sooner on a client that only polls.
    pub fn with_patience(self, instants: u32) -> Self {
        Self { patience: Some(instants), ..self }
    }

    /// Runs the client at this slot of the setup, from the time of the data on.
    ///
    /// # Errors
    /// If the program cannot be checked.
    pub fn run(&mut self, slot: usize, data: &ServerData) -> Result<SoloRun, ProgramError> {
        if self.verifies && data.now > 0 {
            self.setup.programs[usize::from(self.setup.clients[slot].program)].learnt.learn_wall_clock();
        }
        loop {
            let world = self.world(self.setup.clients[slot].clone(), data.clone());
            let run = run_to_end(&world, data.now);
            if self.verifies {
                world.automaton.run_again();
            } else if !self.is_shared {
                world.automaton.verify_statics();
            }
            if !self.is_shared {
                world.automaton.unpark();
            }
            match world.error() {
                None => return Ok(run),
                Some(ProgramError::LearntMore { .. }) if !self.is_shared => self.automaton = None,
                Some(error) => return Err(error.clone()),
            }
        }
    }

    fn world(&mut self, client: ClientSetup, mut data: ServerData) -> World {
        data.vacate_first_slot();
        let ServerData { zookeeper, stores, now } = data;
        let setup = Setup { zookeeper, stores, clients: vec![client], ..self.setup.clone() };
        let bounds = TimeBounds::default();
        let mut world = match &self.automaton {
            Some(automaton) => World::with(setup, automaton.share()),
            None => World::build(setup, Some(bounds)),
        };
        self.automaton = Some(world.automaton.share());
        let timekeeping = Timekeeping::solo(self.patience);
        world.initial.push(timekeeping.clocks.intern(Clock { now, ..Clock::new(1) }));
        World { timekeeping: Some(timekeeping), ..world }
    }
}

fn run_to_end(world: &World, start: u64) -> SoloRun {
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut state = engine.initial();
    if start > 0 {
        engine.take(&mut state, ClockEvent::Hold.step(0));
        engine.take(&mut state, ClockEvent::Start.step(0));
    }
    let (mut logged, mut enabled) = (world.view(&state).client(0).logged_since(None), Vec::new());
    let mut is_cut = true;
    for _ in 0..Solo::MAX_STEPS {
        if world.view(&state).everybody_is_done() || world.error().is_some() {
            break;
        }
        enabled.clear();
        engine.enabled(&state, &mut enabled);
        let Some(step) = next_step(&enabled) else {
            is_cut = engine.is_cut(&state);
            break;
        };
        let before = state.clone();
        engine.take(&mut state, step);
        logged.extend(world.view(&state).client(0).logged_since(Some(&world.view(&before).client(0))));
    }
    let view = world.view(&state);
    let client = view.client(0);
    let ending = match client.outcome() {
        Some(outcome) => Ending::Ended(outcome.clone()),
        None if is_cut => Ending::Cut,
        None if client.is_polling() => Ending::Hangs("it only keeps polling".into()),
        None if client.waits_for().is_empty() => Ending::Hangs("nothing can wake it".into()),
        None => Ending::Hangs(format!("it waits for {}", client.waits_for().join(" and "))),
    };
    SoloRun { ending, data: ServerData::of(&view), logged }
}

/// What is due expires first, and time passes only when nothing else can happen. Work takes no time.
///
/// Replies go before calls, and the newest call goes first. Concurrent tasks of the client thus run one after another.
fn next_step(enabled: &[Step]) -> Option<Step> {
    let rank = |step: Step| match ClockEvent::of(step) {
        Some(ClockEvent::Expire(_)) => Some((0, 0)),
        None if step.is_fault() || step.is_unusual() => None,
        None if step.kind == StepKind::Call => Some((2, u16::MAX - step.arg)),
        None => Some((1, 0)),
        Some(ClockEvent::Advance) => Some((3, 0)),
        _ => None,
    };
    enabled.iter().filter_map(|step| Some((rank(*step)?, *step))).min_by_key(|(rank, _)| *rank).map(|(_, step)| step)
}
