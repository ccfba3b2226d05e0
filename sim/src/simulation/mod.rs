//! The schedulers of random runs. `overtake_checker::simulation` is the public part.

mod clocks;
#[doc(hidden)]
pub mod conditions;
mod lockstep;
mod monitor;
mod outages;
mod pct;
mod preempted;
mod random;
mod spread;
mod timed;
mod timing;

use crate::world::{Engine, Reductions, Step, World};

pub use clocks::causes;
#[doc(hidden)]
pub use lockstep::lockstep_walk;
pub use monitor::Monitor;
pub use pct::pct;
#[doc(hidden)]
pub use preempted::{Preemption, preempted_walk};
pub use random::random_walk;
pub use spread::{retrace, spread_walk};
pub use timed::in_conditions;
pub use timed::in_time;
pub use timing::Timing;

use crate::search::space::PropertyId;

/// Steps after which a run is cut off.
pub const MOST_STEPS: usize = 1_000;

/// The reason why a run ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// The last state violates a property.
    Violation,
    /// The run is quiescent: no step is enabled, or only faults that the run did not inject.
    AtRest,
    /// The run was cut off, because it reached the step limit or waits for a step that is never due.
    CutOff,
    /// A program cannot be checked; see [`World::error`].
    Error,
}

/// One run of a world.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// The steps, from the initial state of the unreduced world.
    pub steps: Vec<Step>,
    /// The time of each step in nanoseconds since the start. It is empty unless the run used virtual time.
    pub moments: Vec<u64>,
    /// The property that the last state (or the last step) violates.
    pub violated: Option<PropertyId>,
    /// The reason why the run ended.
    pub ended: Ended,
}

impl Run {
    /// Returns the text of each step, as it appears in a trace.
    pub fn describe(&self, world: &World) -> Vec<String> {
        let mut engine = Engine::new(world, Reductions::NONE);
        let mut state = engine.initial();
        let describe = |step: &Step| {
            let text = world.describe(&state, *step);
            engine.take(&mut state, *step);
            text
        };
        self.steps.iter().map(describe).collect()
    }
}

/// A run in progress: its current state, the enabled steps, and the steps taken so far.
#[derive(Debug)]
pub struct Execution<'a, 'w> {
    engine: &'a mut Engine<'w>,
    monitor: &'a mut Monitor<'w>,
    state: Vec<u32>,
    enabled: Vec<Step>,
    /// Enabled steps that must happen some time.
    due: Vec<Step>,
    /// Enabled faults.
    faults: Vec<Step>,
    at_rest: bool,
    max_steps: usize,
    steps: Vec<Step>,
    violated: Option<PropertyId>,
}

impl<'a, 'w> Execution<'a, 'w> {
    /// Starts a run. The engine must have no reductions, so that the steps can be stored in a trace.
    pub fn new(engine: &'a mut Engine<'w>, monitor: &'a mut Monitor<'w>) -> Self {
        monitor.begin();
        let mut execution = Self {
            state: engine.initial(),
            engine,
            monitor,
            enabled: Vec::new(),
            due: Vec::new(),
            faults: Vec::new(),
            at_rest: false,
            max_steps: MOST_STEPS,
            steps: Vec::new(),
            violated: None,
        };
        execution.look(0);
        execution
    }

    /// Cuts the run off after this many steps.
    #[doc(hidden)]
    pub fn max_steps(self, max_steps: usize) -> Self {
        Self { max_steps, ..self }
    }

    fn look(&mut self, notified: u8) {
        self.enabled.clear();
        self.at_rest = self.engine.enabled(&self.state, &mut self.enabled) == 0;
        self.due.clear();
        self.faults.clear();
        for &step in &self.enabled {
            if step.is_fault() { self.faults.push(step) } else { self.due.push(step) }
        }
        self.violated = self.monitor.look(self.engine, &self.state, notified, self.at_rest);
    }

    /// Takes an enabled step.
    fn take(&mut self, step: Step) {
        let notified = self.engine.take(&mut self.state, step);
        self.steps.push(step);
        self.look(notified);
    }

    /// Why the run is over, if it is.
    fn over(&self) -> Option<Ended> {
        match () {
            () if self.engine.world().error().is_some() => Some(Ended::Error),
            () if self.violated.is_some() => Some(Ended::Violation),
            () if self.enabled.is_empty() => Some(Ended::AtRest),
            () if self.steps.len() >= self.max_steps => Some(Ended::CutOff),
            () => None,
        }
    }

    fn end(self, ended: Ended) -> Run {
        Run { steps: self.steps, moments: Vec::new(), violated: self.violated, ended }
    }
}
