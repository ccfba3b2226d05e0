//! One discrete-event clock for timers, TTLs and sessions.
//!
//! Steps take no time, and those of one instant come in every order. Time passes in a step of its own, when nothing
//! urgent is left. A *free wait* is one whose length the search chooses: a late start, a `work()` step or a pause. Its
//! end is offered lazily, at each later *busy* instant, and is forced at its bound. An instant is *idle* if timers and
//! requests change no data and no mark in it; idle instants are run, but are not states.
//! In a world with [`Ticks`], requests take a millisecond, and an instant lasts until the next such step.
//!
//! A row of a world with this clock has one more word, after the clients. All times are milliseconds since the start.

mod advance;
mod background;
mod describe;
mod event;
mod idle;
mod scene;
mod selection;
mod stall;
mod state;
mod ticks;

use std::sync::{Arc, Mutex, MutexGuard, RwLock};

pub(super) use self::advance::Advance;
pub(super) use self::background::Workers;
#[doc(hidden)]
pub use self::describe::seconds;
pub(crate) use self::event::{ClockEvent, TimedStep};
pub(super) use self::scene::{Scene, Snapshot, Urgency};
pub use self::selection::{Cuts, Selection, TimeBounds};
pub(super) use self::state::{ClientClock, Clock, Delay, Phase, Sparse};
pub use self::ticks::Ticks;
use super::{Interner, World};
use crate::heap::STILL;
use crate::world::state::Row;

/// The Unix time in milliseconds at which a world starts.
pub(super) const START: i64 = 1000 * STILL + 999;

/// What the searches of a world with a clock share.
#[derive(Debug)]
pub(super) struct Timekeeping {
    pub clocks: Interner<Clock>,
    selection: RwLock<Arc<Selection>>,
    cuts: Mutex<Cuts>,
}

impl Timekeeping {
    pub fn new(selection: Selection) -> Self {
        Self { clocks: Interner::default(), selection: RwLock::new(Arc::new(selection)), cuts: Mutex::default() }
    }
}

#[doc(hidden)]
impl World {
    /// Whether the clients and servers share a clock.
    pub fn has_clock(&self) -> bool {
        self.timekeeping.is_some()
    }

    /// The instants and orders that new engines explore; `None` without a clock.
    pub fn selection(&self) -> Option<Arc<Selection>> {
        Some(self.timekeeping.as_ref()?.selection.read().expect("selection").clone())
    }

    /// Sets the selection of new engines, and forgets what the last one has left out.
    pub fn select(&self, selection: Selection) {
        self.automaton.allow_reorderings(selection.reorderings);
        *self.timekeeping().selection.write().expect("selection") = Arc::new(selection);
        *self.cuts_mut() = Cuts::default();
    }

    /// A world with the same steps, whose clients log the [origins](crate::program::machine::Pending) of their
    /// requests. Returns `None` without a clock.
    #[doc(hidden)]
    pub fn reporting_origins(&self) -> Option<Self> {
        let (selection, mut setup) = (self.selection()?, self.setup.clone());
        setup.programs.iter_mut().for_each(|program| program.reports_origins = true);
        let world = Self::with_clock_until(setup, selection.bounds, None);
        world.select(Selection::clone(&selection));
        Some(world)
    }

    /// What the selection has left out so far.
    pub fn cuts(&self) -> Cuts {
        self.cuts_mut().clone()
    }

    /// Replays the clients' histories along a run under perturbations. A difference becomes the world's error.
    pub fn verify_run<'a>(&self, states: impl Iterator<Item = &'a [u32]>) {
        let (mut before, mut transitions) = (Vec::new(), Vec::new());
        for state in states {
            let nodes: Vec<_> =
                state.clients(self.client_count()).iter().map(|client| self.clients.get(*client).node).collect();
            let living = |node: &u32| *node != super::CRASHED;
            let moved = nodes.iter().enumerate().filter(|(_, node)| living(node));
            transitions.extend(moved.map(|(slot, node)| (before.get(slot).copied().filter(living), *node)));
            before = nodes;
        }
        self.automaton.verify(transitions.into_iter());
    }
}

impl World {
    pub(super) fn timekeeping(&self) -> &Timekeeping {
        self.timekeeping.as_ref().expect("the world has a clock")
    }

    /// The clock in a state; `None` if the world has none.
    pub(super) fn clock(&self, row: &[u32]) -> Option<&Clock> {
        Some(self.timekeeping.as_ref()?.clocks.get(row.clock(self.client_count())))
    }

    pub(super) fn cuts_mut(&self) -> MutexGuard<'_, Cuts> {
        self.timekeeping().cuts.lock().expect("cuts")
    }
}
