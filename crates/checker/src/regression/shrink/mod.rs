//! Shrinks a finding to fewer clients, faults and steps that still violate the same property for the same kind of
//! reason.
//!
//! Smaller bounds are searched exhaustively where possible, which proves the result minimal. If that search is cut off,
//! steps are removed one at a time as long as the rest still violates the property.

mod allowance;
mod reason;
mod steps;

use overtake_sim::world::{Budget, Step, Ticks, World};

use self::allowance::Allowance;
use crate::check::Finding;
use crate::check::guarded;
use crate::decide::Decided;
use crate::finding::stored::{Replayed, Run, property, replay_in, translate};
use crate::finding::trace::{Trace, excerpt};
use crate::plan::support::Feature;
use crate::property::Property;
use crate::scenario::Scenario;
use crate::search::Limits;

pub use reason::reason_kind;

/// A minimised finding.
#[derive(Debug)]
pub struct Shrunk {
    /// The scenario with the reduced bounds.
    pub scenario: Scenario,
    /// Its world, for explanations.
    pub world: World,
    /// The violation, with its trace.
    pub finding: Finding,
    /// Why it may not be minimal. If empty, there is no shorter trace, and no such violation with fewer clients or with
    /// one fault less.
    pub doubts: Vec<String>,
}

impl Shrunk {
    fn new(scenario: &Scenario, world: World, finding: Finding) -> Self {
        Self { scenario: scenario.clone(), world, finding, doubts: Vec::new() }
    }

    fn steps(&self) -> Vec<Step> {
        self.finding.taken.iter().map(|t| t.step).collect()
    }

    /// The faults that the steps have used up.
    fn used(&self) -> Budget {
        let all = self.scenario.budget();
        let left = self.finding.taken.last().map_or(all, |t| self.world.view(&t.state).budget());
        all.iter().fold(all, |used, (fault, n)| used.with(fault, n - left.get(fault)))
    }
}

/// Shrinks a trace. `scenario` is the one that the trace names, with the trace's bounds. `repair` is the scenario with
/// the fixed program, if any. It must still hold with the reduced number of clients, because a program may rely on that
/// number: a barrier for two always waits forever with one client.
///
/// The time limit covers the whole call. At that limit or an interruption, the result is the smallest trace so far.
///
/// # Errors
/// If the steps cannot be taken, if they do not violate the property, or if a program is not checkable.
pub fn shrink(
    scenario: &Scenario,
    repair: Option<&Scenario>,
    trace: &Trace,
    limits: &Limits,
) -> Result<Shrunk, String> {
    shrink_or_stop(scenario, repair, trace, limits).map(|(shrunk, _)| shrunk)
}

/// Like [`shrink`], and also returns whether the time limit or an interruption has cut it short.
pub(crate) fn shrink_or_stop(
    scenario: &Scenario,
    repair: Option<&Scenario>,
    trace: &Trace,
    limits: &Limits,
) -> Result<(Shrunk, bool), String> {
    scenario.require(Feature::Shrink)?;
    let allowance = &Allowance::new(limits);
    let replay = replay_in(scenario, &translate(scenario, trace))?;
    let property = property(scenario, &replay.trace.violates)?;
    let because = replay.reason().to_owned();
    let Run { scenario, world, taken, cycle } = match replay.outcome {
        Replayed::Violates(run) | Replayed::ForAnotherReason(run, _) => run,
        Replayed::ViolatesNothing(_) => {
            return Err(format!("the steps do not violate {:?}, so there is nothing to shrink", property.name));
        }
        Replayed::Stale(stale) => {
            return Err(format!("step {} cannot be taken any more: {}", stale.number, excerpt(&stale.step)));
        }
        Replayed::NotCheckable(why) => return Err(why),
    };
    let scenario = &scenario;
    let property = reason::only(property, reason_kind(&because));
    let mut found = Shrunk::new(scenario, world, crate::check::finding(scenario, &property, because, taken, cycle));
    let used = found.used();
    if used != scenario.budget() {
        let tighter = steps::retake(&scenario.clone().with_budget(used), &found.steps(), &property, allowance)?;
        found = tighter.unwrap_or(found);
    }
    let mut doubts = Vec::new();
    fewer_clients(&mut found, repair, &property, allowance, &mut doubts)?;
    fewer_faults(&mut found, &property, allowance, &mut doubts)?;
    match counterexample(&found.scenario, &property, allowance)? {
        Ok(Some(shorter)) if shorter.finding.taken.len() <= found.finding.taken.len() => found = shorter,
        // A random run has lengths of pauses and streams of random numbers that no search has.
        Ok(None) if found.scenario.has_clock() => {
            doubts.push("fewer clients, faults or steps were not ruled out (no search reaches this run)".into());
        }
        Ok(_) => {}
        Err(cut) => {
            found = steps::fewer(&found.scenario, &found.steps(), &property, allowance)?.unwrap_or(found);
            doubts.push(format!("a shorter trace was not ruled out ({cut})"));
        }
    }
    let Trace { source, fixed_by, holds_within, found_by, .. } = trace.clone();
    let has_same_ticks = found.scenario.time().ticks == scenario.time().ticks;
    let found_by = if has_same_ticks { found_by } else { found.finding.trace.found_by };
    found.finding.trace = Trace { source, fixed_by, holds_within, found_by, ..found.finding.trace };
    Ok((Shrunk { doubts, ..found }, allowance.was_cut_short()))
}

/// The shortest counterexample to the property, if there is one; the inner error says why that is not known.
fn counterexample(
    scenario: &Scenario,
    property: &Property,
    allowance: &Allowance<'_>,
) -> Result<Result<Option<Shrunk>, String>, String> {
    // A check finds out by itself whether it needs ticks.
    Ok(match allowance.decide(&scenario.with_only(property).with_ticks(Ticks::Never))? {
        Decided::Violated(world, mut found) => {
            let scenario = scenario.clone().with_ticks(world.config().ticks);
            Ok(found.pop().map(|finding| Shrunk::new(&scenario, *world, finding)))
        }
        Decided::Cut(why) => Err(why),
        _ => Ok(None),
    })
}

fn fewer_clients(
    found: &mut Shrunk,
    repair: Option<&Scenario>,
    property: &Property,
    allowance: &Allowance<'_>,
    doubts: &mut Vec<String>,
) -> Result<(), String> {
    let full = found.scenario.clone();
    // Clients with programs of their own stay.
    let others = full.clone().with_clients(0).size();
    let within = |size: usize| full.clone().with_clients(size - others);
    // Background workers need a client that gives them work.
    let fewest = others.max(1 + full.size() - full.foreground_size());
    let mut open = Vec::new();
    for size in fewest..full.size() {
        match counterexample(&within(size), property, allowance)? {
            Ok(None) => {}
            Ok(Some(smaller)) if repair_holds(repair, size, full.budget(), property, allowance)? => {
                *found = smaller;
                break;
            }
            Ok(Some(_)) => {}
            Err(cut) => open.push((size, cut)),
        }
    }
    // Where a search was cut off, the others may do without one of them.
    while !open.is_empty() && found.scenario.size() > fewest {
        let size = found.scenario.size() - 1;
        let without =
            |slot| steps::retake(&within(size), &steps::without_client(&found.steps(), slot), property, allowance);
        // A property that looks at a client which is not there any more panics, and judges nothing.
        match (0..=size).rev().find_map(|slot| guarded(|| without(slot)).unwrap_or(None)) {
            Some(smaller) if repair_holds(repair, size, full.budget(), property, allowance)? => *found = smaller,
            _ => break,
        }
    }
    open.retain(|(size, _)| *size < found.scenario.size());
    doubts.extend(open.iter().map(|(size, cut)| format!("{size} clients were not ruled out ({cut})")));
    Ok(())
}

/// Whether the repaired program is known to hold with so many clients in all (or its own number where that is smaller).
fn repair_holds(
    repair: Option<&Scenario>,
    size: usize,
    budget: Budget,
    property: &Property,
    allowance: &Allowance<'_>,
) -> Result<bool, String> {
    let Some(repair) = repair else { return Ok(true) };
    let others = repair.clone().with_clients(0).size();
    let Some(clients) = size.min(repair.size()).checked_sub(others) else { return Ok(false) };
    let repair = repair.clone().with_clients(clients).with_budget(budget);
    let same = repair.all_properties().iter().find(|p| p.name == property.name).map(|same| repair.with_only(same));
    Ok(allowance.decide(&same.unwrap_or(repair))?.holds())
}

fn fewer_faults(
    found: &mut Shrunk,
    property: &Property,
    allowance: &Allowance<'_>,
    doubts: &mut Vec<String>,
) -> Result<(), String> {
    loop {
        let (mut smaller, mut open) = (None, Vec::new());
        for (fault, n) in found.scenario.budget().iter().filter(|(_, n)| *n > 0) {
            let candidate = found.scenario.clone().with_budget(found.scenario.budget().with(fault, n - 1));
            smaller = match counterexample(&candidate, property, allowance)? {
                Ok(smaller) => smaller,
                Err(cut) => {
                    open.push(format!("{} {} were not ruled out ({cut})", n - 1, fault.name()));
                    steps::retake(&candidate, &found.steps(), property, allowance)?
                }
            };
            if smaller.is_some() {
                break;
            }
        }
        match smaller {
            Some(smaller) => *found = smaller,
            None => {
                doubts.extend(open);
                return Ok(());
            }
        }
    }
}
