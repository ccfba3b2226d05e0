//! Searches the default bounds again with further instants, which changes no bound of a pass.

use overtake_sim::world::Selection;

use super::level::{Level, Purpose};
use super::{Deepening, DefaultLevel};

impl Deepening<'_> {
    fn last_default(&self) -> &DefaultLevel {
        self.last_default.as_ref().expect("the default bounds are required")
    }

    pub fn cost_of_last_default_level(&self) -> u64 {
        self.last_default().cost
    }

    pub fn has_stated_start_window(&self) -> bool {
        self.scenario.time().start_window.is_some()
    }

    fn side_search(&self, change: impl FnOnce(&mut Selection)) -> Level {
        let mut level = Level { purpose: Purpose::Side, ..self.last_default().level.clone() };
        change(&mut level.selection);
        level
    }

    pub fn has_long_work(&self) -> bool {
        let DefaultLevel { level, cuts, .. } = self.last_default();
        cuts.has_work && level.selection.long_waits > 0 && level.selection.bounds.work != Some(0)
    }

    pub fn with_probed_work(&self) -> Level {
        self.side_search(|selection| selection.probes_work = true)
    }

    pub fn has_aligned_starts(&self) -> bool {
        self.scenario.foreground_size() > 1
            && self.aligned_offsets() != self.last_default().level.selection.start_offsets
    }

    pub fn with_aligned_starts(&self) -> Level {
        self.side_search(|selection| selection.start_offsets = self.aligned_offsets())
    }

    /// The start times of the default level, and those at which a late client wakes up at a deadline or together with
    /// another client.
    fn aligned_offsets(&self) -> Vec<u64> {
        let DefaultLevel { level: Level { selection, .. }, cuts, .. } = self.last_default();
        let window = if selection.long_waits == 0 { Some(0) } else { selection.bounds.start_window };
        let mut offsets = selection.start_offsets.clone();
        for targets in [&cuts.deadlines, &cuts.wake_ups] {
            let wake_ups = cuts.wake_ups.iter().filter(|time| **time > 0);
            for offset in wake_ups.flat_map(|time| targets.iter().map(|target| target.abs_diff(*time))) {
                let is_new = offset > 0 && window.is_none_or(|window| offset < window) && !offsets.contains(&offset);
                if is_new && offsets.len() < self.policy().max_aligned_offsets {
                    offsets.push(offset);
                }
            }
        }
        offsets.sort_unstable();
        offsets
    }
}
