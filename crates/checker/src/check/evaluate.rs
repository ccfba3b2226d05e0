//! Turns a finished search into a conclusion. A proof is a search that passes every step of [`Evaluation::run`].

use std::sync::atomic::Ordering;

use overtake_sim::program::ProgramError;

use super::counterexample::{self, Finding, NoCounterexample};
use super::inconclusive::Reason;
use super::one_search::Scope;
use super::rounds::Round;
use super::{Options, growth, vacuity};
use crate::scenario::Scenario;
use crate::search::Stopped;

pub(super) enum Conclusion {
    Proved,
    Falsified(Vec<Finding>),
    Undecided(Reason),
}

/// Why a search is not a proof.
pub(super) enum Objection {
    Violated(Vec<Finding>),
    Undecided(Reason),
    /// The concrete clients cannot take the path to a violation.
    Spurious,
}

impl From<Reason> for Objection {
    fn from(reason: Reason) -> Self {
        Self::Undecided(reason)
    }
}

impl From<NoCounterexample> for Objection {
    fn from(failure: NoCounterexample) -> Self {
        match failure {
            NoCounterexample::Spurious => Self::Spurious,
            NoCounterexample::Irreproducible => Reason::Irreproducible.into(),
            NoCounterexample::PathCutOff(limit) => Reason::ShorteningCutOff(limit).into(),
            NoCounterexample::CycleCutOff(limit, property) => Reason::LivenessCutOff { limit, property }.into(),
        }
    }
}

/// Returns `None` if the search found only a spurious counterexample.
pub(super) fn evaluate(scenario: &Scenario, options: &Options, round: &Round<'_>, scope: Scope) -> Option<Conclusion> {
    match (Evaluation { scenario, options, round }).run(scope) {
        Ok(()) => Some(Conclusion::Proved),
        Err(Objection::Violated(findings)) => Some(Conclusion::Falsified(findings)),
        Err(Objection::Undecided(reason)) => Some(Conclusion::Undecided(reason)),
        Err(Objection::Spurious) => None,
    }
}

struct Evaluation<'a> {
    scenario: &'a Scenario,
    options: &'a Options,
    round: &'a Round<'a>,
}

impl Evaluation<'_> {
    fn run(&self, scope: Scope) -> Result<(), Objection> {
        self.clients_are_checkable()?;
        self.invariants_hold()?;
        search_is_complete(self.round)?;
        self.liveness_holds()?;
        // A recheck follows a proof, which has passed the remaining steps.
        if scope == Scope::Usual {
            self.nothing_is_vacuous()?;
            self.assumptions_are_allowed()?;
            self.clients_are_deterministic()?;
        }
        Ok(())
    }

    fn clients_are_checkable(&self) -> Result<(), Reason> {
        clients_are_checkable(self.options, self.round)
    }

    fn invariants_hold(&self) -> Result<(), Objection> {
        if self.round.seen.violated == 0 {
            return Ok(());
        }
        let automaton = self.round.searched.automaton();
        match counterexample::shortest_paths(self.scenario, self.round, self.options) {
            // Renumbered sequence numbers may have collided where real ones do not.
            Err(NoCounterexample::Irreproducible) if !automaton.names_return() => {
                automaton.disable_renumbering();
                Err(Objection::Spurious)
            }
            findings => Err(Objection::Violated(findings?)),
        }
    }

    fn liveness_holds(&self) -> Result<(), Objection> {
        let lassos = counterexample::lassos(self.scenario, self.round, self.options);
        self.clients_are_checkable()?;
        let findings = lassos?;
        if findings.is_empty() { Ok(()) } else { Err(Objection::Violated(findings)) }
    }

    fn nothing_is_vacuous(&self) -> Result<(), Reason> {
        let found = vacuity::find(self.scenario, self.round.searched, self.round.seen, self.round.space);
        if found.is_empty() { Ok(()) } else { Err(Reason::Vacuous(found)) }
    }

    fn assumptions_are_allowed(&self) -> Result<(), Reason> {
        match self.round.searched.automaton().taken_to_be_alike() {
            count @ 1.. if !self.scenario.may_grow() => Err(Reason::UnboundedClientState(count)),
            _ => Ok(()),
        }
    }

    fn clients_are_deterministic(&self) -> Result<(), Reason> {
        self.round.concrete.automaton().run_again();
        self.clients_are_checkable()
    }
}

pub(super) fn clients_are_checkable(options: &Options, round: &Round<'_>) -> Result<(), Reason> {
    match round.concrete.error() {
        None => Ok(()),
        Some(ProgramError::Stopped) => {
            let is_interrupted = options.limits.stop.load(Ordering::Relaxed);
            let limit = if is_interrupted { Stopped::Interrupted } else { Stopped::Time };
            Err(Reason::CutOff { limit, states: round.seen.states, growing: None, factor: None })
        }
        Some(error) => Err(Reason::Client(error.clone())),
    }
}

pub(super) fn search_is_complete(round: &Round<'_>) -> Result<(), Reason> {
    let Some(limit) = round.seen.stopped else { return Ok(()) };
    // Under a clock the bound on each client's steps keeps versions from growing.
    let growing = if round.concrete.has_clock() { None } else { growth::unbounded_version(round.concrete) };
    Err(Reason::CutOff { limit, states: round.seen.states, growing, factor: None })
}
