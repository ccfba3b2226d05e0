//! Finds a run for each leniency that a pass has needed.

use overtake_platform::advice;
use overtake_sim::world::{Reductions, Selection, World};

use super::Vacuity::NoWrites;
use super::counterexample::{self, Finding};
use super::inconclusive::Reason;
use crate::finding::replay::follow;
use crate::finding::trace::Trace;
use crate::property::leniency::Leniency;
use crate::property::no_writes;
use crate::scenario::Scenario;
use crate::search::space::WorldSpace;
use crate::search::{Limits, Stopped};

/// A guess in the client's favour without which a check would not have passed. It may hide a bug.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Warning {
    /// A stable name: `output`, `left-out`, `random`, `timestamp`, `expiry`, `id-order`, `own-concurrency`,
    /// `uncaught`, `hidden-mark`, `sending-order` or `no-writes`. A [notice](crate::Checked::notices) has `output`,
    /// `overwrite`, `reversed-ids`, `absent-key`, `leftover-key` or `old-value`.
    pub kind: &'static str,
    /// The strict property that does not hold.
    pub property: &'static str,
    /// What happens, in a sentence.
    pub message: String,
    /// The cure, in one line.
    pub help: &'static str,
    /// A run that needs the guess. It is `None` if the search for it has failed, as at the time limit.
    pub trace: Option<Trace>,
    pub(super) is_notice: bool,
}

/// The leniencies that the searches of a world have met, each with the bounds of the first search that did.
#[derive(Default)]
pub(super) struct Suspects(Vec<(Leniency, Selection)>);

/// The warnings and notices, with the counterexamples of those that the scenario denies.
#[derive(Default)]
pub(super) struct Confirmed {
    pub warnings: Vec<Warning>,
    pub findings: Vec<Finding>,
    /// Why one that the scenario denies has no counterexample.
    pub undecided: Option<Reason>,
}

impl Suspects {
    /// Must be called after each search.
    pub fn note(&mut self, world: &World, selection: &Selection) {
        for leniency in Leniency::ALL {
            if self.0.iter().all(|(known, _)| *known != leniency) && leniency.was_met(world) {
                self.add(leniency, selection);
            }
        }
    }

    pub fn add(&mut self, leniency: Leniency, selection: &Selection) {
        self.0.push((leniency, selection.clone()));
    }

    /// Repeats those searches for the strict properties. The histories are known, so no client has to run.
    ///
    /// A leniency may have been met in a serial run first, so the bounds of the pass, `last`, are searched too.
    pub fn confirm(
        &self,
        scenario: &Scenario,
        world: &World,
        last: &Selection,
        reductions: Reductions,
        limits: &Limits,
    ) -> Confirmed {
        let mut confirmed = Confirmed::default();
        for (leniency, selection) in &self.0 {
            let (property, help) = (leniency.property(), advice::intern(leniency.help(world, scenario.wording())));
            let find = |selection| find(scenario, world, (*leniency, selection), reductions, limits).transpose();
            let is_notice = leniency.is_notice();
            let is_denied = if is_notice { scenario.denies_notices() } else { scenario.denies_warnings() };
            let (message, trace) = match find(selection).or_else(|| find(last)).transpose() {
                // Clients that never end have no final state to show.
                Ok(None) if *leniency == Leniency::NoWrites => {
                    confirmed.undecided = confirmed.undecided.or(is_denied.then(|| Reason::Vacuous(vec![NoWrites])));
                    (no_writes::NOTHING_CHANGES.into(), None)
                }
                Ok(None) => continue,
                Ok(Some(finding)) => {
                    confirmed.findings.extend(is_denied.then(|| finding.clone()));
                    (finding.because, Some(finding.trace))
                }
                Err(limit) => {
                    confirmed.undecided = confirmed.undecided.or(is_denied.then_some(Reason::ShorteningCutOff(limit)));
                    (format!("a run violates “{}”, and the search for its trace has failed", property.name), None)
                }
            };
            let (kind, property) = (leniency.kind(), property.name);
            confirmed.warnings.push(Warning { kind, property, message, help, trace, is_notice });
        }
        confirmed
    }
}

fn find(
    scenario: &Scenario,
    world: &World,
    (leniency, selection): (Leniency, &Selection),
    reductions: Reductions,
    limits: &Limits,
) -> Result<Option<Finding>, Stopped> {
    let (properties, mut selection) = ([leniency.property()], selection.clone());
    selection.max_observed = u64::MAX;
    for reductions in [reductions, Reductions { deliver_first: false, ..reductions }, Reductions::NONE] {
        world.select(selection.clone());
        let Some((_, path)) = WorldSpace::new(world, reductions, &properties).shortest(1, limits)?.pop() else {
            return Ok(None);
        };
        let taken = follow(world, reductions, &path, &properties[0]);
        if let Some(Ok(finding)) = taken.map(|it| counterexample::confirm(scenario, world, &properties[0], &it, 0)) {
            return Ok(Some(finding));
        }
    }
    Err(Stopped::Error)
}
