//! Waits of random lengths, for a pass that rests on selected instants.
//!
//! A client can compare the time with thresholds that are neither timers nor stored, so no selection knows them. One
//! random run seldom has both the right length and the right place of a pause. A cheap search is therefore repeated
//! with a few random lengths at a time, each of which is tried at every place.

use overtake_sim::program::Program;
use overtake_sim::world::{Cuts, Selection};

use super::{Conclusion, Deepening, DefaultLevel, Outcome, Passed, Seen};
use crate::plan::gate::Gate;
use crate::plan::log::StageBudget;

/// How many lengths one search adds to each pause and each `work()`.
const LENGTHS: u32 = 4;
const MAX_SEARCHES: u32 = 12;
/// The same if the only free waits are late starts, whose range is the length of a run.
const MAX_SEARCHES_OF_STARTS: u32 = 2;
/// The shortest length is the range of its wait, halved so often.
const OCTAVES: f64 = 10.0;

/// A sequence of fractions in which every prefix is evenly spread (Weyl, 1916).
fn fraction(index: u32) -> f64 {
    f64::from((index + 1).wrapping_mul(0x9E37_79B9)) / f64::from(u32::MAX)
}

/// Adds the start time with this index, if anything happens after the first millisecond.
pub(super) fn draw_start(selection: &mut Selection, cuts: &Cuts, index: u32) {
    let span = cuts.wake_ups.iter().chain(&cuts.deadlines).copied().max().unwrap_or(0);
    let offset = (span as f64 * fraction(index)) as u64;
    if let (Err(at), 1..) = (selection.start_offsets.binary_search(&offset), offset) {
        selection.start_offsets.insert(at, offset);
    }
}

/// Thresholds come in every order of magnitude, so the lengths are spread over their logarithm.
fn draw_lengths(selection: &mut Selection, search: u32) {
    let share = |index| (f64::from(u16::MAX) * (-OCTAVES * fraction(index)).exp2()) as u16;
    selection.sampled_shares = (search * LENGTHS..(search + 1) * LENGTHS).map(share).collect();
}

impl<'a> Deepening<'a> {
    /// Looks for a violation between the instants of a pass, unless random runs have done so.
    pub(super) fn try_other_instants(
        &mut self,
        default: &DefaultLevel<'a>,
        passed: &Passed<'_>,
    ) -> Option<(Seen, Conclusion)> {
        let budget = self.scenario.policy().instants_budget;
        if *self.has_sampled || budget == 0 {
            return None;
        }
        let limit = StageBudget::new("instants_budget", budget);
        let is_cheap =
            Gate::below(limit, "the cost of the default bounds", default.cost).admits("drawn instants", self.log);
        let searched = if is_cheap { self.search_drawn_instants(default, &passed.cuts, limit) } else { None };
        if searched.is_some() || !self.may_sample() {
            return searched;
        }
        // Single runs reach their ends, however large the search is.
        match self.sample("random runs after a pass", &default.level, passed.seen.clone(), limit) {
            Outcome::Decided(seen, conclusion) => Some((seen, conclusion)),
            _ => None,
        }
    }

    fn search_drawn_instants(
        &mut self,
        default: &DefaultLevel<'a>,
        cuts: &Cuts,
        budget: StageBudget,
    ) -> Option<(Seen, Conclusion)> {
        let scenario = self.scenario;
        let has_lengths = scenario.budget().interrupts > 0 || cuts.has_work || scenario.time().start_window.is_some();
        // A process that reads the wall clock is started anew for each start time.
        let has_expensive_starts =
            scenario.has_processes() && self.world.setup().programs.iter().any(Program::reads_wall_clock);
        let (first, searches) = (self.spent(), if has_lengths { MAX_SEARCHES } else { MAX_SEARCHES_OF_STARTS });
        for search in 0..searches {
            let name = if search == 0 { "drawn instants" } else { "more drawn instants" };
            let level = default.level.with_drawn_instants(name, |selection| {
                draw_lengths(selection, search);
                draw_start(selection, cuts, if has_expensive_starts { 0 } else { search });
            });
            let before = self.spent();
            match self.search_until_settled(level) {
                Outcome::Decided(seen, conclusion) => return Some((seen, conclusion)),
                Outcome::Passed(_) => *self.has_sampled = true,
                _ => break,
            }
            // The next search would cost about as much as this one.
            let expected = 2 * self.spent() - before - first;
            let gate = Gate::at_most(budget, "the expected cost of these searches", expected);
            if search + 1 == searches || !gate.admits("more drawn instants", self.log) {
                break;
            }
        }
        None
    }
}
