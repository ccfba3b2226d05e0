//! Builds counterexamples: shortest paths for invariants, and lassos for liveness properties.
//!
//! Each one is replayed in the concrete world without reductions before it is reported.

use std::cell::RefCell;

use overtake_sim::world::{Budget, Engine, Reductions, Step, World};

use super::Options;
use super::rounds::Round;
use crate::finding::replay::{LASSO, Taken, follow, judge, replay, take};
use crate::finding::stored::record_ticks;
use crate::finding::trace::Trace;
use crate::property::final_data::split_advice;
use crate::property::{Kind, Property};
use crate::scenario::Scenario;
use crate::search::space::{PropertyId, WorldSpace};
use crate::search::{Limits, Path, Stopped};

/// A violated property with its counterexample.
#[derive(Clone, Debug)]
#[doc(alias = "Counterexample")]
pub struct Finding {
    /// The name of the property.
    pub property: &'static str,
    /// How it is violated, in a sentence.
    pub because: String,
    /// The trace, as it is written to a file.
    pub trace: Trace,
    /// The steps in the world without reductions.
    pub taken: Vec<Taken>,
    /// How many of the last steps repeat forever. It is 0 except for liveness properties.
    pub cycle: usize,
}

pub(super) enum NoCounterexample {
    /// The path exists only in the quotient.
    Spurious,
    /// A second search did not find the violation.
    Irreproducible,
    PathCutOff(Stopped),
    /// The search for a cycle that violates the named property was cut off.
    CycleCutOff(Stopped, &'static str),
}

/// The shortest counterexample of each invariant that the round saw violated.
pub(super) fn shortest_paths(
    scenario: &Scenario,
    round: &Round<'_>,
    options: &Options,
) -> Result<Vec<Finding>, NoCounterexample> {
    let (world, properties) = (round.searched, scenario.all_properties());
    // Partial-order reduction changes the lengths of paths. Without it there are several times as many states.
    let strongest = Reductions { deliver_first: false, ..options.reductions };
    let limits = Limits { states: options.limits.states.map(|limit| 4 * limit), ..options.limits.clone() };
    let mut findings = Vec::new();
    let mut open = round.seen.violated;
    for reductions in [strongest, Reductions { symmetry: false, ..strongest }, Reductions::NONE] {
        let space = WorldSpace::new(world, reductions, properties);
        for (id, path) in space.shortest(open, &limits).map_err(NoCounterexample::PathCutOff)? {
            let property = &properties[id];
            let taken = follow(world, reductions, &path, property);
            if let Some(taken) = taken.filter(|taken| judge(world, taken, 0, property).is_some()) {
                findings.push(confirm(scenario, round.concrete, property, &taken, 0)?);
                open &= !(1 << id);
            }
        }
        if open == 0 {
            findings.sort_by_key(|finding| (finding.taken.len(), finding.property));
            return Ok(findings);
        }
    }
    Err(NoCounterexample::Irreproducible)
}

/// Like [`shortest_paths`] under a clock, and whether they are the shortest. If that is too expensive to find out, they
/// are the shortest that the partial-order reduction keeps.
pub(super) fn short_paths(
    scenario: &Scenario,
    round: &Round<'_>,
    options: &Options,
) -> Result<(Vec<Finding>, bool), NoCounterexample> {
    // The search multiplies its limit by four.
    let cap = round.seen.states.saturating_add(scenario.policy().shortest_states / 4);
    let is_capped = options.reductions.deliver_first && options.limits.states.is_none() && cap < usize::MAX / 8;
    if is_capped {
        let capped = Options { limits: Limits { states: Some(cap), ..options.limits.clone() }, ..options.clone() };
        match shortest_paths(scenario, round, &capped) {
            Err(NoCounterexample::PathCutOff(Stopped::States)) => {}
            found => return Ok((found?, true)),
        }
        let (world, properties) = (round.searched, scenario.all_properties());
        let space = WorldSpace::new(world, options.reductions, properties);
        let paths = space.shortest(round.seen.violated, &options.limits).map_err(NoCounterexample::PathCutOff)?;
        if let Some(findings) = along(scenario, world, options.reductions, &paths) {
            return Ok((findings, false));
        }
    }
    Ok((shortest_paths(scenario, round, options)?, true))
}

/// The counterexamples that follow these paths of a reduced space. Returns `None` if there is no path, or if one of
/// them does not replay.
pub(super) fn along(
    scenario: &Scenario,
    world: &World,
    reductions: Reductions,
    paths: &[(PropertyId, Path<Step>)],
) -> Option<Vec<Finding>> {
    let finding = |(id, path): &(PropertyId, _)| {
        let property = &scenario.all_properties()[*id];
        confirm(scenario, world, property, &follow(world, reductions, path, property)?, 0).ok()
    };
    paths.iter().map(finding).collect::<Option<Vec<_>>>().filter(|findings| !findings.is_empty())
}

/// For each `eventually` property, a fair run that never reaches the goal, if there is one.
pub(super) fn lassos(
    scenario: &Scenario,
    round: &Round<'_>,
    options: &Options,
) -> Result<Vec<Finding>, NoCounterexample> {
    let world = round.searched;
    let reductions = Reductions { renumber: LASSO.renumber && options.reductions.renumber, ..LASSO };
    let symmetric = Reductions { symmetry: options.reductions.symmetry, ..reductions };
    let mut findings = Vec::new();
    for property in scenario.all_properties() {
        let Kind::Eventually(goal) = &property.kind else { continue };
        // The goal need not be symmetric, so a state of the quotient meets it only if all of its arrangements do.
        let engine = RefCell::new(Engine::new(world, symmetric));
        let all_meet = |row: &[u32]| !engine.borrow_mut().any_arrangement(row, |row| !goal(&world.view(row)));
        let permutes = engine.borrow().permutes();
        if permutes && WorldSpace::new(world, symmetric, &[]).is_inevitable(&all_meet, &options.limits) {
            continue;
        }
        let space = WorldSpace::new(world, reductions, &[]);
        let liveness = space
            .fair_liveness(&|row| goal(&world.view(row)), &options.limits)
            .map_err(|limit| NoCounterexample::CycleCutOff(limit, property.name))?;
        let Some(lasso) = liveness.lasso else { continue };
        let cycle = lasso.cycle.len();
        let steps = lasso.stem.into_iter().chain(lasso.cycle);
        let taken = take(&mut Engine::new(world, Reductions::NONE), world.initial(), steps)
            .filter(|taken| judge(world, taken, cycle, property).is_some())
            .ok_or(NoCounterexample::Irreproducible)?;
        findings.push(confirm(scenario, round.concrete, property, &taken, cycle)?);
    }
    Ok(findings)
}

/// Replays a path of the searched world with the concrete clients.
pub(super) fn confirm(
    scenario: &Scenario,
    world: &World,
    property: &Property,
    taken: &[Taken],
    cycle: usize,
) -> Result<Finding, NoCounterexample> {
    let steps: Vec<String> = taken.iter().map(|step| step.text.clone()).collect();
    let selection = world.selection();
    let judged = replay(world, &steps).ok().and_then(|taken| Some((judge(world, &taken, cycle, property)?, taken)));
    // Replaying selects the instants of the trace.
    selection.into_iter().for_each(|selection| world.select((*selection).clone()));
    let (because, taken) = judged.ok_or(NoCounterexample::Spurious)?;
    Ok(finding(scenario, property, because, taken, cycle))
}

/// The budget as traces name it.
pub fn named_faults(budget: Budget) -> Vec<(String, u8)> {
    budget.iter().filter(|(_, n)| *n > 0).map(|(fault, n)| (fault.name().to_owned(), n)).collect()
}

/// The scenario with the fixed program, and the one with narrower bounds. At least one of the two is empty.
fn repair(scenario: &Scenario) -> (String, String) {
    let name = scenario.repair().unwrap_or_default().to_owned();
    if scenario.only_bounds_help() { (String::new(), name) } else { (name, String::new()) }
}

/// The stated bounds on time, as the flags of `check`. The format of traces has no other line for them.
fn time_bounds(scenario: &Scenario) -> String {
    let flags = scenario.time_flags().join(" ");
    if flags.is_empty() { flags } else { format!("check --clients {} {flags}", scenario.size()) }
}

pub(crate) fn finding(
    scenario: &Scenario,
    property: &Property,
    because: String,
    taken: Vec<Taken>,
    cycle: usize,
) -> Finding {
    let texts: Vec<String> = taken.iter().map(|t| t.text.clone()).collect();
    let (steps, repeated) = texts.split_at(taken.len() - cycle);
    let (fixed_by, holds_within) = repair(scenario);
    let mut trace = Trace {
        title: format!("{}: {}", scenario.name(), split_advice(&because).0),
        source: scenario.link().into(),
        scenario: scenario.name().into(),
        clients: scenario.size(),
        faults: named_faults(scenario.budget()),
        violates: property.name.into(),
        because: because.clone(),
        fixed_by,
        holds_within,
        found_by: time_bounds(scenario),
        steps: steps.to_vec(),
        cycle: repeated.to_vec(),
    };
    record_ticks(&mut trace, scenario.time().ticks);
    Finding { property: property.name, because, trace, taken, cycle }
}
