//! Raises the bound on requests that overtake an earlier one of their client. The other bounds stay as they are.

use super::Deepening;
use super::level::{Level, Purpose};
use crate::plan::run::Ran;
use crate::property::leniency::Leniency;

impl Deepening<'_> {
    /// Whether the last complete level has left out an overtake under a bound that the scenario does not state.
    fn has_cut_overtakes(&self) -> bool {
        self.last().cuts.overtakes && self.scenario.time().overtakes.is_none()
    }

    fn next_overtakes(&self) -> Option<u8> {
        let last = self.last().level.selection.overtakes.filter(|_| self.may_overtake && self.has_cut_overtakes())?;
        Some(last.checked_mul(2)?.max(1))
    }

    /// The orders between several servers or sessions are too many to try, and the search of a process is never
    /// exhaustive, so a strict scenario does not ask for those.
    pub fn needs_all_overtakes(&self) -> bool {
        let has_peers = self.world.config().stores.iter().any(|server| server.instances() > 1);
        self.wants_overtakes()
            && self.scenario.is_strict()
            && !self.scenario.has_processes()
            && !has_peers
            && self.last().cuts.overtakes_by_sessions.is_empty()
    }

    pub fn wants_first_overtake(&self) -> bool {
        self.next_overtakes() == Some(1)
    }

    pub fn wants_overtakes(&self) -> bool {
        self.next_overtakes().is_some()
    }

    pub fn with_more_overtakes(&self) -> Level {
        let mut level = Level { purpose: Purpose::Overtake, ..self.last().level.clone() };
        level.selection.overtakes = self.next_overtakes();
        level
    }

    /// Each point at which one ZooKeeper session can overtake another adds a few whole runs.
    pub fn expected_cost_of_overtaking_sessions(&self) -> u64 {
        let longest = self.alone.lengths.iter().flatten().copied().max().unwrap_or(0);
        let run = u64::from(longest) + u64::from(self.alone.idle);
        self.last().cuts.overtakes_by_sessions.len() as u64 * self.policy().runs_per_overtake * run
    }

    pub fn rests_on_sending_order(&self) -> bool {
        self.has_cut_overtakes() && self.last().level.selection.overtakes == Some(0)
    }

    pub fn suspect_sending_order(&mut self) -> Ran {
        let selection = self.last().level.selection.clone();
        self.suspects.add(Leniency::SendingOrder, &selection);
        Ok("no search with an overtake is complete".into())
    }
}
