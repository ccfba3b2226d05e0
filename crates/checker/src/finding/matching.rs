//! Matches the steps of a trace with those that a world offers today.
//!
//! Every result is a real run of the world. Tolerant matching can therefore recover a violation, but never invent one.

use std::collections::BTreeMap;
use std::rc::Rc;

use overtake_sim::world::{Engine, Reductions, World};
use rustc_hash::{FxHashMap, FxHashSet};

use super::replay::{Stale, Taken, allow_rare_steps, enabled};
use super::shape::{MAX_DISTANCE, Shape};
use super::trace::Trace;
use crate::plan::bounds::{BEAM_WIDTH, MAX_ENDINGS, MAX_IMPLICIT_STEPS};

/// Leaving out a recorded step costs more than any rewording of it.
const SKIP_COST: usize = 2 * MAX_DISTANCE;
const INSERT_COST: usize = MAX_DISTANCE;

/// A run that corresponds to a trace.
#[derive(Default)]
pub(crate) struct Matched {
    pub taken: Vec<Taken>,
    /// How many of the last steps repeat for ever.
    pub cycle: usize,
    /// How many of the steps are not in the trace.
    pub inserted: usize,
}

/// Takes the steps that have the recorded text, or else the recorded [`Shape`].
///
/// Steps that an earlier release or a shortcut did not record are filled in.
pub(crate) fn equivalent(world: &World, trace: &Trace) -> Result<Matched, Stale> {
    let recorded = trace.all_steps();
    allow_rare_steps(world, &recorded);
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut state = engine.initial();
    let mut matched = Matched::default();
    let mut at = 0;
    while at < recorded.len() || matched.inserted > 0 {
        let mut steps = enabled(&mut engine, &state).steps;
        let implicit = || {
            let beginning = recorded.get(at).and_then(|line| steps.iter().position(|offer| begins(offer, line)));
            let index = beginning.or_else(|| steps.iter().position(|offer| world.was_implicit(&state, offer.step)))?;
            (matched.inserted < MAX_IMPLICIT_STEPS.get()).then_some((index, 0))
        };
        let next = recorded.get(at).and_then(|_| find_equivalent(&steps, &recorded[at..]));
        let Some((index, lines)) = next.or_else(implicit) else {
            let Some(step) = recorded.get(at).cloned() else { break };
            return Err(Stale { number: at + 1, step, enabled: steps.into_iter().map(|step| step.text).collect() });
        };
        matched.inserted += usize::from(lines == 0);
        state.clone_from(&steps[index].state);
        matched.taken.push(steps.swap_remove(index));
        matched.cycle += usize::from(at + lines > trace.steps.len());
        at += lines;
    }
    Ok(matched)
}

/// The index of the step with which `recorded` starts, and the number of lines that it occupies there.
fn find_equivalent(steps: &[Taken], recorded: &[String]) -> Option<(usize, usize)> {
    if let Some(index) = steps.iter().position(|step| step.text == recorded[0]) {
        return Some((index, 1));
    }
    let shape = Shape::of(&recorded[0]);
    steps.iter().enumerate().find_map(|(index, step)| {
        // Earlier releases did not escape the line breaks in a step.
        let lines: Vec<&str> = step.text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
        if lines.len() > 1 && recorded.iter().take(lines.len()).eq(&lines) {
            return Some((index, lines.len()));
        }
        (Shape::of(&step.text) == shape).then_some((index, 1))
    })
}

/// Whether the step may be the first part of the recorded one. Up to release 0.1.3, no step ended at a lock.
fn begins(step: &Taken, recorded: &str) -> bool {
    step.detail.is_at_lock()
        && step.text.rsplit_once(": ").is_some_and(|(call, _)| recorded.starts_with(&format!("{call}: ")))
}

/// How far a run may differ from its trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tolerance {
    /// The same actors take the same kinds of steps in the same order. Names, values and messages may differ.
    Wording,
    /// The scenario is known to have been rewritten: steps may also have been added or removed, and clients renamed.
    Granularity,
}

/// Whether a run that takes this number of a trace's steps still counts as a replay of that trace.
pub fn follows_enough(kept: usize, trace: &Trace) -> bool {
    2 * kept >= trace.steps.len() + trace.cycle.len()
}

/// Finds an acceptable run that is close to the trace, by a beam search on the edit distance.
pub(super) fn closest(
    world: &World,
    trace: &Trace,
    tolerance: Tolerance,
    accept: &dyn Fn(&Matched) -> bool,
) -> Option<Matched> {
    let mut engine = Engine::new(world, Reductions::NONE);
    let start = Candidate { state: engine.initial(), ..Candidate::default() };
    let clients = world.view(&start.state).clients().map(|client| client.name().to_lowercase()).collect();
    let mut search = Search { engine, tolerance, clients, offers: FxHashMap::default() };
    let mut beam = search.follow(vec![start], &trace.steps)?;
    if !trace.cycle.is_empty() {
        beam = search.cheapest(beam, BEAM_WIDTH.get());
        for candidate in &mut beam {
            candidate.cycle_start = Some((candidate.path.len(), candidate.state.clone()));
        }
        beam = search.follow(beam, &trace.cycle)?;
    }
    beam.retain(|candidate| follows_enough(candidate.path.len() - candidate.inserted, trace));
    // Most traces need no further steps, so the cheap attempt comes first.
    [1, BEAM_WIDTH.get(), MAX_ENDINGS.get()].into_iter().find_map(|width| {
        let mut endings = search.cheapest(beam.clone(), width).into_iter().map(Candidate::into_matched);
        endings.find(accept)
    })
}

/// An enabled step.
struct Offer {
    taken: Taken,
    shape: Shape,
}

/// A run that corresponds to a prefix of the trace.
#[derive(Clone, Default)]
struct Candidate {
    cost: usize,
    state: Vec<u32>,
    path: Vec<Rc<Offer>>,
    inserted: usize,
    /// The length of the path and the state where the repeated steps begin.
    cycle_start: Option<(usize, Vec<u32>)>,
}

impl Candidate {
    fn then(&self, offer: &Rc<Offer>, cost: usize) -> Self {
        let mut next = self.clone();
        next.cost += cost;
        next.state.clone_from(&offer.taken.state);
        next.path.push(offer.clone());
        next
    }

    fn into_matched(self) -> Matched {
        Matched {
            taken: self.path.iter().map(|offer| offer.taken.clone()).collect(),
            cycle: self.cycle_start.map_or(0, |(stem, _)| self.path.len() - stem),
            inserted: self.inserted,
        }
    }
}

struct Search<'w> {
    engine: Engine<'w>,
    tolerance: Tolerance,
    clients: Vec<String>,
    offers: FxHashMap<Vec<u32>, Vec<Rc<Offer>>>,
}

impl Search<'_> {
    /// Extends the candidates by the recorded steps. `None` as soon as no candidate is left.
    fn follow(&mut self, mut beam: Vec<Candidate>, recorded: &[String]) -> Option<Vec<Candidate>> {
        for step in recorded {
            let shape = Shape::of(step);
            let mut next = Vec::new();
            for candidate in self.cheapest(beam, BEAM_WIDTH.get()) {
                let mut offers = self.offers(&candidate.state);
                // A step that is still there as recorded was not reworded into another one.
                if offers.iter().any(|offer| offer.shape == shape) {
                    offers.retain(|offer| offer.shape == shape);
                }
                next.extend(offers.iter().filter_map(|offer| Some(candidate.then(offer, self.cost(&shape, offer)?))));
                if self.tolerance == Tolerance::Granularity {
                    next.push(Candidate { cost: candidate.cost + SKIP_COST, ..candidate });
                }
            }
            if next.is_empty() {
                return None;
            }
            beam = next;
        }
        Some(beam)
    }

    /// The cost of taking `offer` for the recorded step, if it can stand for it.
    fn cost(&self, recorded: &Shape, offer: &Offer) -> Option<usize> {
        if recorded.actor == offer.shape.actor {
            return recorded.distance(&offer.shape);
        }
        let may_be_renamed = self.tolerance == Tolerance::Granularity
            && !self.clients.contains(&recorded.actor)
            && self.clients.contains(&offer.shape.actor);
        recorded.distance(&offer.shape).filter(|_| may_be_renamed).map(|distance| distance + MAX_DISTANCE / 2)
    }

    /// The cheapest distinct candidates in ascending order, with inserted steps where the tolerance allows them.
    fn cheapest(&mut self, candidates: Vec<Candidate>, width: usize) -> Vec<Candidate> {
        let mut serial = 0usize..;
        let mut keyed = |candidate: Candidate| ((candidate.cost, serial.next()), candidate);
        let mut queue: BTreeMap<_, _> = candidates.into_iter().map(&mut keyed).collect();
        let mut seen = FxHashSet::default();
        let mut best = Vec::new();
        let inserts = self.tolerance == Tolerance::Granularity || self.engine.world().config().stores.has_real();
        while best.len() < width {
            let Some((_, candidate)) = queue.pop_first() else { break };
            if !seen.insert((candidate.state.clone(), candidate.cycle_start.clone())) {
                continue;
            }
            let offers = if inserts { self.offers(&candidate.state) } else { Vec::new() };
            for offer in offers.iter().filter(|offer| self.may_insert(&offer.taken)) {
                let longer = Candidate { inserted: candidate.inserted + 1, ..candidate.then(offer, INSERT_COST) };
                queue.extend([keyed(longer)]);
            }
            best.push(candidate);
        }
        best
    }

    fn may_insert(&self, step: &Taken) -> bool {
        match self.tolerance {
            Tolerance::Wording => step.detail.is_at_lock(),
            // A fault that the trace does not have would make the run another counterexample.
            Tolerance::Granularity => !step.step.is_fault(),
        }
    }

    fn offers(&mut self, state: &[u32]) -> Vec<Rc<Offer>> {
        let offer = |taken: Taken| Rc::new(Offer { shape: Shape::of(&taken.text), taken });
        let compute = || enabled(&mut self.engine, state).steps.into_iter().map(offer).collect();
        self.offers.entry(state.to_vec()).or_insert_with(compute).clone()
    }
}
