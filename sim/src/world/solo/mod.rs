//! Runs one program alone and without faults, under the clock, against a copy of some data.

mod clock_probe;
mod interleavings;
mod measure;
mod seeding;

pub use self::interleavings::Interleavings;
pub use self::measure::Measures;
use super::clock::{Clock, ClockEvent, TimedStep, Timekeeping, Workers};
use super::{
    Budget, ClientSetup, Config, Engine, Reductions, Selection, ServerData, Setup, Step, StepKind, Ticks, TimeBounds,
    View, World,
};
use crate::bounds::{MAX_IDLE_ALONE, MAX_SOLO_STEPS};
use crate::names::{Id, VisitIds, slot_of, who};
use crate::program::{Automaton, Declared, End, Outcome, Output, ProgramError};
use crate::runner::{Shortcut, Shortcuts};
use crate::world::state::Row;
use overtake_base::record::{INITIAL_SLOT, Ignored};

/// Runs the clients of a setup one at a time. All runs share a tree of histories, so a client is only executed where
/// it reads something new.
#[derive(Debug)]
pub struct Solo {
    setup: Config,
    /// `None` before the first run, and when a program has revealed that it must be run in another way.
    automaton: Option<Automaton>,
    /// Whether the tree is that of a search, which then handles the programs' errors.
    is_shared: bool,
    verifies: bool,
    /// After how many idle instants a client that only polls is taken to poll forever.
    stall_threshold: Option<u32>,
    /// A run is cut when its states together have this many bytes of data more than they began with.
    max_growth: Option<usize>,
    end: Option<End>,
    /// Set if writes are tracked.
    tracked: Option<Ignored>,
}

/// How a run has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The program has returned, failed or panicked.
    Ended(Outcome),
    /// It waits forever, for this.
    Hangs(String),
    /// It was still busy after [`MAX_SOLO_STEPS`], or after too many idle instants.
    Cut,
}

/// The result of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SoloRun {
    /// How it has ended.
    pub ending: Ending,
    /// What it has left.
    pub data: ServerData,
    /// The lines that it has logged.
    pub logged: Vec<String>,
    /// What it has told its caller.
    pub output: Output,
    /// Its results and effects, with the same ids as the data.
    pub declared: Declared,
    /// The groups of lasting records to which it has written, if its [`Solo`] tracks writes.
    pub written: Vec<String>,
    /// How long it was.
    pub measures: Measures,
    /// The data at the last instant at which it has written or declared a result, if there is one.
    #[doc(hidden)]
    pub last_effect: Option<ServerData>,
}

impl SoloRun {
    fn of(last: &View<'_>, is_cut: bool) -> Self {
        let client = last.client(0);
        let ending = match client.outcome() {
            Some(outcome) => Ending::Ended(outcome.clone()),
            None if is_cut => Ending::Cut,
            None if client.is_polling() => Ending::Hangs("it only keeps polling".into()),
            None if client.waits_for().is_empty() => Ending::Hangs("nothing can wake it".into()),
            None => Ending::Hangs(format!("it waits for {}", client.waits_for().join(" and "))),
        };
        let output = client.output().cloned().unwrap_or_default();
        let (logged, measures, last_effect) = Default::default();
        let lasting = last.written_by(0).filter(|(_, is_lasting)| *is_lasting);
        let (declared, written) = (client.declared(), lasting.map(|(group, _)| group.into()).collect());
        Self { ending, data: ServerData::of(last), logged, output, declared, written, measures, last_effect }
    }

    /// Gives the client's ids to the run at this position of a serial order, so that the next one has other ids.
    pub fn at_position(mut self, position: usize) -> Self {
        let slot = INITIAL_SLOT + 1 + position;
        std::iter::once(&mut self.data).chain(&mut self.last_effect).for_each(|data| data.give_ids_to(slot));
        self.declared.names(&mut |name| match name {
            Id::Owner(owner) if slot_of(*owner) == 0 => *owner = who(slot, usize::from(*owner)),
            _ => {}
        });
        self
    }
}

impl Solo {
    /// Runs the clients of this setup, whose programs must support the shared clock.
    pub fn new(mut setup: Config) -> Self {
        setup.budget = Budget::NONE;
        Self {
            setup,
            automaton: None,
            is_shared: false,
            verifies: false,
            stall_threshold: None,
            max_growth: None,
            end: None,
            tracked: None,
        }
    }

    /// Runs the clients of a world. If that has a clock, they reuse the histories that its searches have explored.
    pub fn beside(world: &World) -> Self {
        let automaton = world.has_clock().then(|| world.automaton.share());
        Self { is_shared: automaton.is_some(), automaton, ..Self::new(world.setup.clone()) }
    }

    /// Runs the clients to measure them. Nothing that they reveal changes how a search runs them.
    ///
    /// Each state has its own copy of a value that changes, so a run is cut when those have grown by `max_growth`
    /// bytes in all.
    pub fn measuring(mut setup: Config, max_growth: usize) -> Self {
        for program in &mut setup.programs {
            *program = program.unlearnt();
            // These runs are not verified. They may share imports, because each is alone and starts at once.
            program.learnt.refuted.extend(Shortcuts::NONE.with(Shortcut::Statistics).with(Shortcut::Finalisers));
        }
        Self { max_growth: Some(max_growth), ..Self::new(setup) }
    }

    /// Runs no program after this end.
    pub fn until(self, end: Option<End>) -> Self {
        Self { end, ..self }
    }

    /// Replays each new history under perturbations, as a search does before a verdict. A program that starts late
    /// always gets its true wall clock, because no replay shows whether it compares that with stored timestamps.
    pub fn verifying(self) -> Self {
        Self { verifies: true, ..self }
    }

    /// Reports what each run has [written](SoloRun::written).
    pub fn tracking_writes(self, ignored: Ignored) -> Self {
        Self { tracked: Some(ignored), ..self }
    }

    /// Gives up sooner on a client that only polls.
    pub fn with_stall_threshold(self, instants: u32) -> Self {
        Self { stall_threshold: Some(instants), ..self }
    }

    /// The same runs with each [stand-in](crate::program::Program::with_stand_ins) of the client at this slot.
    #[doc(hidden)]
    pub fn stand_ins(&self, slot: usize) -> Vec<Self> {
        let at = usize::from(self.setup.clients[slot].program);
        let solo = |stand_in| {
            let mut setup = self.setup.clone();
            setup.programs[at] = stand_in;
            Self {
                stall_threshold: self.stall_threshold,
                tracked: self.tracked.clone(),
                ..Self::new(setup).until(self.end.clone()).verifying()
            }
        };
        self.setup.programs[at].stand_ins().map(solo).collect()
    }

    /// Whether the client at this slot is a background worker, whose run ends when it is idle.
    #[doc(hidden)]
    pub fn is_background(&self, slot: usize) -> bool {
        Workers::of(&self.setup).contains(slot)
    }

    /// Runs the client at this slot of the setup, from the time of the data on.
    ///
    /// # Errors
    /// If the program cannot be checked.
    pub fn run(&mut self, slot: usize, data: &ServerData) -> Result<SoloRun, ProgramError> {
        let max_growth = self.max_growth;
        self.with_world(slot, data, self.selection(), |world| run_to_end(world, data.now, max_growth))
    }

    /// Like [`run`](Self::run), for a program that creates initial data. It is only cut when it has stopped adding to
    /// that, and has neither measures nor a last effect.
    ///
    /// # Errors
    /// If the program cannot be checked, or needs too much memory.
    pub fn seed(&mut self, slot: usize, data: &ServerData) -> Result<SoloRun, ProgramError> {
        self.setup.programs.iter().for_each(|program| program.learnt.note_setup());
        let mut data = data.clone();
        data.stores.iter_mut().for_each(|server| server.start_setup());
        self.with_world(slot, &data, self.selection(), |world| seeding::run(world, data.now))
    }

    /// Like [`run`](Self::run), in every order of the client's own requests. Returns one run for each outcome in which
    /// it ends, without log, measures and last effect.
    ///
    /// # Errors
    /// If the program cannot be checked.
    pub fn run_all(
        &mut self,
        slot: usize,
        data: &ServerData,
        orders: Interleavings,
    ) -> Result<Vec<SoloRun>, ProgramError> {
        let mut selection = self.selection();
        (selection.overtakes, selection.reorderings) = (Some(orders.overtakes), orders.reorderings);
        (selection.orders_only_peers, selection.orders_bursts) = (orders.orders_only_peers, true);
        (selection.reorders_everywhere, selection.depth) = (true, (MAX_SOLO_STEPS.get() / 2) as u16);
        self.with_world(slot, data, selection, |world| interleavings::explore(world, data.now))
    }

    fn selection(&self) -> Selection {
        let mut selection = Selection::unlimited(TimeBounds::default());
        selection.stall_threshold = self.stall_threshold.unwrap_or(selection.stall_threshold);
        selection.max_idle = MAX_IDLE_ALONE.get();
        selection
    }

    fn with_world<T>(
        &mut self,
        slot: usize,
        data: &ServerData,
        selection: Selection,
        run: impl Fn(&World) -> T,
    ) -> Result<T, ProgramError> {
        if self.verifies && data.now > 0 {
            self.setup.programs[usize::from(self.setup.clients[slot].program)].learnt.learn_wall_clock();
        }
        loop {
            let world = self.world(self.setup.clients[slot].clone(), data.clone(), selection.clone());
            let result = run(&world);
            if self.verifies {
                world.automaton.run_again();
            } else if !self.is_shared {
                world.automaton.verify_statics();
            }
            if !self.is_shared {
                world.automaton.unpark();
            }
            let Some(error) = world.error() else { return Ok(result) };
            if !self.is_shared {
                self.automaton = None;
            }
            if self.is_shared || !matches!(error, ProgramError::LearntMore { .. }) {
                return Err(error.clone());
            }
        }
    }

    fn world(&mut self, client: ClientSetup, mut data: ServerData, selection: Selection) -> World {
        data.vacate_first_slot();
        if self.setup.ticks.are_on() {
            // With the tick of its start, a client on the initial data starts when those of a search do.
            let later = data.now + Ticks::SETUP_TIME;
            data = data.at(later);
        }
        let ServerData { zookeeper, stores, now } = data;
        let mut setup = Config::new(Setup { zookeeper, clients: vec![client], ..Setup::clone(&self.setup) }, stores);
        setup.ticks = self.setup.ticks;
        let mut world = match &self.automaton {
            Some(automaton) => World::with(setup, automaton.share()),
            None => World::build(setup, Some(selection.bounds), self.end.clone()),
        };
        self.automaton = Some(world.automaton.share());
        self.tracked.iter().for_each(|ignored| world.track_writes(ignored.clone()));
        let timekeeping = Timekeeping::new(selection);
        world.initial.push(timekeeping.clocks.intern(Clock { now, ..Clock::new(1) }));
        World { timekeeping: Some(timekeeping), ..world }
    }
}

/// The state in which the client has started at this time.
fn start(engine: &mut Engine<'_>, now: u64) -> Vec<u32> {
    let mut state = engine.initial();
    if now > 0 || engine.world().setup.ticks.are_on() {
        engine.take(&mut state, ClockEvent::Hold.step(0).into());
        engine.take(&mut state, ClockEvent::Start.step(0).into());
    }
    state
}

fn run_to_end(world: &World, now: u64, max_growth: Option<usize>) -> SoloRun {
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut state = start(&mut engine, now);
    let (mut logged, mut enabled) = (world.view(&state).client(0).logged_since(None), Vec::new());
    let (mut is_cut, mut measures) = (true, Measures::default());
    let (first_size, mut growth) = (measure::data_size(world, &state), 0);
    let mut last_effect = LastEffect::default();
    last_effect.note(world, &state);
    let node = |state: &[u32]| world.clients.get(state.client(0)).node;
    let mut transitions = vec![(None, node(&state))];
    for _ in 0..MAX_SOLO_STEPS.get() {
        if world.view(&state).everybody_is_done() || world.error().is_some() || max_growth.is_some_and(|it| growth > it)
        {
            break;
        }
        measures.note(world, &state);
        enabled.clear();
        engine.enabled(&state, &mut enabled);
        let Some(step) = next_step(&enabled) else {
            is_cut = engine.is_cut(&state);
            break;
        };
        let before = state.clone();
        engine.take(&mut state, step);
        transitions.push((Some(node(&before)), node(&state)));
        last_effect.note(world, &state);
        logged.extend(world.view(&state).client(0).logged_since(Some(&world.view(&before).client(0))));
        if max_growth.is_some() && state.services() != before.services() {
            growth += measure::data_size(world, &state).saturating_sub(first_size);
        }
    }
    world.automaton.note_reference(&transitions);
    let last_effect = last_effect.state.map(|state| ServerData::of(&world.view(&state)));
    SoloRun { logged, measures, last_effect, ..SoloRun::of(&world.view(&state), is_cut) }
}

/// Follows a run to find the last state of the last instant with a write or a new result.
#[derive(Default)]
struct LastEffect {
    state: Option<Vec<u32>>,
    results: usize,
}

impl LastEffect {
    fn note(&mut self, world: &World, state: &[u32]) {
        let (view, key) = (world.view(state), world.clients.get(state.client(0)).key(&world.automaton));
        let results = view.client(0).output().map_or(0, |output| output.results.len() + output.effects.len());
        let is_same_instant = self.state.as_ref().is_some_and(|last| world.view(last).now() == view.now());
        if is_same_instant || results > self.results || key.is_some_and(measure::is_writing) {
            *self = Self { state: Some(state.into()), results };
        }
    }
}

/// What is due expires first, and time passes only when nothing else can happen. Work takes no time.
///
/// Replies go before calls, and the newest call goes first. Concurrent tasks of the client thus run one after another.
fn next_step(enabled: &[Step]) -> Option<Step> {
    let rank = |step: Step| match TimedStep::from(step).event() {
        Some(ClockEvent::Expire(_)) => Some((0, 0)),
        None if step.is_fault() || step.is_unusual() => None,
        None if step.kind == StepKind::Call => Some((2, u16::MAX - step.arg)),
        None => Some((1, 0)),
        Some(ClockEvent::Advance) => Some((3, 0)),
        _ => None,
    };
    enabled.iter().filter_map(|step| Some((rank(*step)?, *step))).min_by_key(|(rank, _)| *rank).map(|(_, step)| step)
}
