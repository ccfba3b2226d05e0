//! Tries a few schedules of long clients before the exhaustive search. They can only add a counterexample.
//!
//! Two clients of `n` steps have at least `n²` states, and a breadth-first search reaches the end of a run last. Most
//! races show in lockstep or with one preemption. The exhaustive search needs the same transitions, and finds them
//! cached.

use overtake_sim::simulation::lockstep_walk;

use super::Deepening;
use super::level::{Level, Purpose, Reach};
use crate::check::evaluate::Conclusion;
use crate::check::random_runs::{confirmed, monitored, within_limits};
use crate::check::searched::Searched;
use crate::plan::log::counted;
use crate::plan::run::Ran;
use crate::search::{Seen, Stopped};

impl Deepening<'_> {
    /// Whether finding a violation soon matters more than finding the shortest path to it.
    pub(super) fn has_long_clients(&self) -> bool {
        let mut lengths: Vec<_> = self.alone.lengths.iter().flatten().map(|length| u64::from(*length)).collect();
        lengths.sort_unstable();
        let is_expensive = self.scenario.has_processes() || self.world.config().stores.has_real();
        let min_grid = if is_expensive { self.policy().long_grid } else { self.policy().long_grid_of_closures };
        matches!(lengths[..], [.., second, first] if first * second >= min_grid) && !self.options.limits.every_property
    }

    /// With faults, or beside an endless worker, one preemption is not cheap. A stated bound replaces these stages.
    pub fn wants_cheap_schedules(&self) -> bool {
        self.has_long_clients()
            && self.alone.endless().next().is_none()
            && self.scenario.budget().iter().all(|(_, count)| count == 0)
            && self.scenario.time().preemptions.is_none()
    }

    pub fn run_in_lockstep(&mut self) -> Ran {
        let (scenario, world, before) = (self.scenario, self.world, self.spent());
        world.select(self.first_level().selection);
        let properties = scenario.all_properties();
        let run = within_limits(|| Some(monitored(world, properties, lockstep_walk)));
        let finding = run.as_ref().and_then(|run| confirmed(scenario, world, &properties[run.violated?], run));
        self.log.spend(self.spent() - before);
        let steps = run.map_or(0, |run| run.steps.len());
        // The next level reports an error of a client.
        let Some(finding) = finding.filter(|_| world.error().is_none()) else {
            return Ok(format!("no violation in {}", counted(steps as u64, "step")));
        };
        self.is_shortest = false;
        let (states, stopped) = (steps + 1, Some(Stopped::Violation));
        let seen = Seen { states, transitions: steps, depth: states, stopped, ..Seen::default() };
        self.decide(Searched::new(seen, Conclusion::Falsified(vec![finding])))
    }

    /// The first level with a long wait, in runs with at most one preemption.
    pub fn with_one_preemption(&self) -> Level {
        let mut selection = self.first_level().selection;
        selection.long_waits = self.scenario.time().long_waits.unwrap_or(1);
        selection.preemptions = Some(1);
        Level { reach: Reach::Default, purpose: Purpose::Preview, selection }
    }
}
