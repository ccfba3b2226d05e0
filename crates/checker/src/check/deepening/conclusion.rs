//! Decides whether the last complete level is a pass: its warnings, its coverage, and what it has not tested.

use overtake_sim::program::{Program, ProgramError};
use overtake_sim::world::Budget;

use super::{Deepening, Passed};
use crate::check::coverage::{Coverage, FurtherRuns};
use crate::check::evaluate::Conclusion;
use crate::check::inconclusive::Reason;
use crate::check::searched::Searched;
use crate::check::{Vacuity, has_results, vacuity};
use crate::plan::run::Ran;
use crate::property::final_data::SERIALIZABLE;
use crate::property::leniency::Leniency;
use crate::property::{Kind, Property, everybody_is_done, is_default_goal, no_writes};
use crate::search::space::WorldSpace;
use crate::search::{Limits, Seen};

/// Stands for the comparison of results among the properties that were not tested.
const RESULTS: &str = "the declared results are those of a serial order";
/// The name of the liveness property whose goal is the default one.
const EVERYBODY_ENDS: &str = "everybody ends";

impl Deepening<'_> {
    pub fn conclude(&mut self) -> Ran {
        let passed = self.passed.take().expect("the first level is required");
        let searched = self.judge(passed);
        self.decide(searched)
    }

    fn judge(&mut self, Passed { level, cuts, seen, space, .. }: Passed<'_>) -> Searched {
        if self.scenario.has_background() && !cuts.has_opened {
            return Searched::new(seen, Conclusion::Undecided(Reason::WorkersNeverIdle));
        }
        let further = FurtherRuns { has_tried_other_instants: *self.has_sampled, moving_runs: self.moving_runs };
        let (world, scenario) = (self.world, self.scenario);
        let limits = Limits { threads: 1, ..self.options.limits.since(self.start) };
        if !scenario.is_read_only() && no_writes::is_empty(world) {
            self.suspects.add(Leniency::NoWrites, &level.selection);
        }
        let confirmed = self.suspects.confirm(scenario, world, &level.selection, self.reductions, &limits);
        if let Some(error) = world.error().filter(|error| **error != ProgramError::Stopped) {
            return Searched::new(seen, Conclusion::Undecided(Reason::Client(error.clone())));
        }
        world.select(level.selection.clone());
        let mut coverage = Coverage::new(scenario, world, &level.selection, &cuts, further);
        coverage.set_ends(world, self.alone, space.has_complete_run());
        let vacuous = self.vacuous(&seen, &space, &mut coverage);
        let conclusion = match confirmed.undecided {
            _ if !confirmed.findings.is_empty() => Conclusion::Falsified(confirmed.findings),
            Some(reason) => Conclusion::Undecided(reason),
            _ if !vacuous.is_empty() => return Searched::new(seen, Conclusion::Undecided(Reason::Vacuous(vacuous))),
            _ if scenario.is_strict() && !coverage.is_exhaustive => {
                return Searched::new(seen, Conclusion::Undecided(Reason::NotExhaustive(coverage.lines().to_vec())));
            }
            _ => Conclusion::Proved,
        };
        let is_pass = matches!(conclusion, Conclusion::Proved);
        Searched {
            coverage: is_pass.then_some(coverage),
            warnings: confirmed.warnings,
            ..Searched::new(seen, conclusion)
        }
    }

    /// What keeps the search from being a pass. The properties that a pass has merely not tested go to the coverage.
    fn vacuous(&self, seen: &Seen, space: &WorldSpace<'_>, coverage: &mut Coverage) -> Vec<Vacuity> {
        let (world, scenario, time) = (self.world, self.scenario, self.scenario.time());
        // Closures that interleave their own steps are checked without a server, but they leave no data to judge.
        let has_steps = world.automaton().has_local_steps() && !scenario.judges_final_data();
        if !world.automaton().has_requests() && !has_steps {
            return vec![Vacuity::NoRequests];
        }
        let is_cut = coverage.horizon.is_some() || coverage.idle_after.is_some();
        let need_not_end = is_cut && (!coverage.endless.is_empty() || time.depth.is_some() || time.horizon.is_some());
        // Every outcome of a single client is a serial one, unless a fault or the length of its work causes it.
        let is_its_own_reference = scenario.size() == 1
            && scenario.budget() == Budget::NONE
            && !coverage.has_work
            && !world.setup().programs[0].has_stand_ins();
        let mut excused = seen.clone();
        for (id, property) in scenario.all_properties().iter().enumerate() {
            let is_untested = match property {
                Property { kind: Kind::Eventually(_), .. } => !space.has_met_goal(id),
                Property { name: SERIALIZABLE, .. } => is_its_own_reference,
                _ => is_default_goal(property) && need_not_end && seen.reached >> id & 1 == 0,
            };
            if is_untested {
                excused.reached |= 1 << id;
                coverage.untested.push(property.name);
            }
        }
        let mut vacuous = vacuity::find(scenario, world, &excused, space);
        vacuous.retain(|vacuity| match vacuity {
            Vacuity::Property(name, _) if scenario.is_optional(name) => {
                coverage.untested.extend((!coverage.untested.contains(name)).then_some(name));
                false
            }
            _ => true,
        });
        if coverage.untested.contains(&EVERYBODY_ENDS) {
            coverage.untested.retain(|name| *name != everybody_is_done().name);
        }
        let compares = scenario.all_properties().iter().any(|property| property.name == SERIALIZABLE);
        if compares && !coverage.has_complete_run && has_results(world) {
            coverage.untested.push(RESULTS);
        }
        if scenario.check_replaces_output() && !world.setup().programs.iter().any(Program::is_production_closure) {
            coverage.untested.push(Leniency::Output.name());
        }
        vacuous
    }
}
