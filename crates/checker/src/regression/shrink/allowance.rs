//! The limits of one shrinking, which all its searches and replays share.

use std::cell::Cell;
use std::time::Instant;

use overtake_sim::world::World;

use crate::decide::{Decided, decide};
use crate::regression::is_over;
use crate::scenario::Scenario;
use crate::search::Limits;

pub(super) struct Allowance<'a> {
    limits: &'a Limits,
    start: Instant,
    was_cut_short: Cell<bool>,
}

impl<'a> Allowance<'a> {
    pub fn new(limits: &'a Limits) -> Self {
        Self { limits, start: Instant::now(), was_cut_short: Cell::new(false) }
    }

    /// Whether the time limit or an interruption has ended any work, so that another attempt may get further.
    pub fn was_cut_short(&self) -> bool {
        self.was_cut_short.get()
    }

    /// Whether the caller must give up.
    pub fn is_over(&self) -> bool {
        self.note(is_over(self.limits, self.start))
    }

    fn note(&self, is_over: bool) -> bool {
        self.was_cut_short.set(self.was_cut_short() || is_over);
        is_over
    }

    /// Why work was given up.
    pub fn reason(&self) -> &'static str {
        if self.limits.stop.load(std::sync::atomic::Ordering::Relaxed) { "interrupted" } else { "time limit" }
    }

    /// A world whose clients stop at the limits.
    pub fn world(&self, scenario: &Scenario) -> Result<World, String> {
        let world = scenario.world()?;
        world.automaton().ends(self.limits.since(self.start).end());
        Ok(world)
    }

    /// Searches for half of the remaining time, so that a search that is too large leaves some for removing steps.
    pub fn decide(&self, scenario: &Scenario) -> Result<Decided, String> {
        if self.is_over() {
            return Ok(Decided::Cut(self.reason().into()));
        }
        let (mut limits, start) = (self.limits.since(self.start), Instant::now());
        limits.time = limits.time.map(|time| time / 2);
        match decide(scenario, &limits) {
            Ok(Decided::Cut(_)) | Err(_) if self.note(is_over(&limits, start)) => {
                Ok(Decided::Cut(self.reason().into()))
            }
            decided => decided,
        }
    }
}
