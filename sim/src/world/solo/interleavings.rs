//! Every outcome of a client that runs alone: a depth-first search over the orders of its own requests and threads.

use rustc_hash::FxHashSet;

use super::{SoloRun, start};
use crate::bounds::MAX_SOLO_BRANCHES;
use crate::world::clock::{ClockEvent, TimedStep};
use crate::world::{Engine, Reductions, Step, World};

/// Which orders of a client's own concurrency are explored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Interleavings {
    /// How many requests may overtake an earlier one.
    pub overtakes: u8,
    /// Whether that applies only between servers, so that the requests to one server come in every order.
    pub orders_only_peers: bool,
    /// How many inputs may be handled in another order of tasks or threads.
    pub reorderings: u8,
}

impl Interleavings {
    /// The orders with at most so many overtaking requests, even to one server. Few are near the order of sending, so
    /// the search of these is complete where that of all orders is not.
    pub fn near_sending_order(overtakes: u8) -> Self {
        Self { overtakes, orders_only_peers: false, reorderings: 0 }
    }

    /// The orders with at most so many reorderings, and requests that overtake one to another server.
    pub fn new(overtakes: u8, reorderings: u8) -> Self {
        Self { overtakes, orders_only_peers: true, reorderings }
    }
}

/// The runs in which the client ends, one for each outcome.
pub(super) fn explore(world: &World, now: u64) -> Vec<SoloRun> {
    let mut engine = Engine::new(world, Reductions::NONE);
    let (mut open, mut known) = (vec![start(&mut engine, now)], FxHashSet::default());
    let (mut runs, mut enabled, mut branches) = (Vec::<SoloRun>::new(), Vec::new(), 0);
    while let Some(state) = open.pop().filter(|_| branches < MAX_SOLO_BRANCHES.get() && world.error().is_none()) {
        if world.view(&state).everybody_is_done() {
            let run = SoloRun::of(&world.view(&state), false);
            if !runs.iter().any(|other| (&other.data, &other.output) == (&run.data, &run.output)) {
                runs.push(run);
            }
            continue;
        }
        enabled.clear();
        engine.enabled(&state, &mut enabled);
        let steps = alternatives(&enabled);
        branches += usize::from(steps.len() > 1);
        for step in steps {
            let mut next = state.clone();
            engine.take(&mut next, step);
            open.extend(known.insert(next.clone()).then_some(next));
        }
    }
    runs
}

/// The steps that are no faults. Time passes only when nothing else can happen, so work takes no time.
fn alternatives(enabled: &[Step]) -> Vec<Step> {
    let is_own = |step: &Step| match TimedStep::from(*step).event() {
        None => !step.is_fault(),
        Some(event) => matches!(event, ClockEvent::Expire(_) | ClockEvent::Reorder(_)),
    };
    let own: Vec<_> = enabled.iter().copied().filter(is_own).collect();
    if own.is_empty() { enabled.iter().copied().filter(|step| step.passes_time()).collect() } else { own }
}
