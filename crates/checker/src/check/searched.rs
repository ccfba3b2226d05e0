//! The result of a search, and the verdict that it becomes.

use overtake_sim::world::World;

use super::alone::Alone;
use super::evaluate::Conclusion;
use super::{Checked, Coverage, Finding, Tested, Verdict, Warning, assumptions, help};
use crate::property::final_data::Judges;
use crate::property::{no_program_fails, no_program_panics};
use crate::scenario::Scenario;
use crate::search::Seen;
use crate::search::table::collision_odds;

/// The result of all rounds or all levels.
pub(super) struct Searched {
    pub seen: Seen,
    pub conclusion: Conclusion,
    pub coverage: Option<Coverage>,
    pub warnings: Vec<Warning>,
    /// Whether the counterexamples of invariants are the shortest.
    pub is_shortest: bool,
    /// Where the traces replay, if a random run has found them or the search was repeated without a shortcut.
    pub world_of_finding: Option<World>,
    pub scenario_of_finding: Option<Scenario>,
}

impl Searched {
    pub fn new(seen: Seen, conclusion: Conclusion) -> Self {
        Self {
            seen,
            conclusion,
            coverage: None,
            warnings: Vec::new(),
            is_shortest: true,
            world_of_finding: None,
            scenario_of_finding: None,
        }
    }

    /// `classes` is the quotient of the searched world, if the last round was over one.
    pub fn into_checked(self, scenario: &Scenario, alone: &Alone, world: World, classes: Option<World>) -> Checked {
        let Self { seen, conclusion, coverage, warnings, is_shortest, world_of_finding, .. } = self;
        let (program_runs, run_time) = (world.automaton().runs(), world.automaton().run_time());
        let world = world_of_finding.unwrap_or(world);
        let searched = classes.as_ref().unwrap_or(&world);
        let (verdict, reason, assumptions) = match conclusion {
            Conclusion::Proved => (Verdict::Proved, None, assumptions::of_proof(searched)),
            Conclusion::Falsified(findings) => (Verdict::Falsified(findings), None, Vec::new()),
            Conclusion::Undecided(reason) => (reason.verdict(scenario.wording()), Some(reason), Vec::new()),
        };
        let is_failure = |it: &Finding| [no_program_fails().name, no_program_panics().name].contains(&it.property);
        let has_failure = matches!(&verdict, Verdict::Falsified(findings) if findings.iter().any(is_failure));
        let (notices, warnings) = warnings.into_iter().partition(|warning| warning.is_notice);
        let tested = match verdict {
            Verdict::Proved => {
                Tested { results: Judges::serial_results(&world), written: world.changed_data(), implied: Vec::new() }
            }
            _ => Tested::default(),
        };
        Checked {
            help: help::for_verdict(scenario, &world, alone, &verdict),
            failure_alone: alone.failure.clone().filter(|_| has_failure),
            warnings,
            notices,
            tested,
            verdict,
            reason,
            assumptions,
            coverage,
            collision_odds: collision_odds(seen.states),
            program_runs,
            run_time,
            is_shortest,
            log: Vec::new(),
            taken_to_be_alike: searched.automaton().taken_to_be_alike(),
            seen,
            world,
            classes,
        }
    }
}
