//! Liveness under the shared clock. Histories only grow, so the state graph has no cycle.
//!
//! A run misses its goal if it comes to rest or stalls without it, or if it is cut in a loop. A loop is suspected where
//! two states of a run have the same fingerprint apart from time, and is reported only if the real clients keep
//! repeating it far beyond the bounds.

use overtake_sim::world::{Engine, Reductions, Step, World};
use rustc_hash::{FxHashMap, FxHashSet};

use super::Options;
use super::counterexample::{Finding, NoCounterexample, confirm};
use super::rounds::Round;
use crate::finding::replay::{LASSO, take};
use crate::plan::bounds::MAX_LOOPS;
use crate::property::{Kind, Property};
use crate::scenario::Scenario;
use crate::search::Stopped;
use crate::search::table::fingerprint;

/// The index of a state, and a step from it.
type Edge = (usize, Step);

/// The states that are reachable without passing the goal, each with the state and the step that lead to it.
struct Unfinished {
    states: Vec<(Vec<u32>, Option<Edge>)>,
}

impl Unfinished {
    /// The states and the steps from the start to a state.
    fn run(&self, last: usize) -> (Vec<&[u32]>, Vec<Step>) {
        let path: Vec<_> = std::iter::successors(Some(last), |at| self.states[*at].1.map(|from| from.0)).collect();
        let path = path.iter().rev().map(|at| &self.states[*at]);
        (path.clone().map(|state| &state.0[..]).collect(), path.filter_map(|state| Some(state.1?.1)).collect())
    }
}

/// For each `eventually` property, a run that never reaches the goal, if there is one.
pub(super) fn counterexamples(
    scenario: &Scenario,
    round: &Round<'_>,
    options: &Options,
) -> Result<Vec<Finding>, NoCounterexample> {
    // The round has seen the end of every run. This search has no symmetry reduction, and so is far larger.
    let open = scenario.all_properties().iter().enumerate().filter(|(id, _)| round.space.has_ended_without_goal(*id));
    let found = open.map(|(_, property)| counterexample(scenario, round, options, property));
    found.filter_map(Result::transpose).collect()
}

fn counterexample(
    scenario: &Scenario,
    round: &Round<'_>,
    options: &Options,
    property: &Property,
) -> Result<Option<Finding>, NoCounterexample> {
    let Kind::Eventually(goal) = &property.kind else { return Ok(None) };
    let world = round.searched;
    let mut engine =
        Engine::new(world, Reductions { renumber: LASSO.renumber && options.reductions.renumber, ..LASSO });
    let replay = |steps: Vec<Step>, cycle: usize| {
        let taken = take(&mut Engine::new(world, Reductions::NONE), world.initial(), steps.into_iter());
        confirm(scenario, round.concrete, property, &taken.ok_or(NoCounterexample::Irreproducible)?, cycle)
    };
    let mut graph = Unfinished { states: vec![(engine.initial(), None)] };
    let (mut known, mut loops) = (FxHashSet::default(), FxHashSet::default());
    let mut at = 0;
    while let Some((state, _)) = graph.states.get(at).cloned() {
        if graph.states.len() * (4 * state.len() + 80) + world.bytes() > options.limits.memory {
            return Err(NoCounterexample::CycleCutOff(Stopped::Memory, property.name));
        }
        if world.error().is_some() {
            return Err(NoCounterexample::CycleCutOff(Stopped::Error, property.name));
        }
        if !goal(&world.view(&state)) {
            let forced = engine.successors(&state, |_, facts, next| {
                graph.states.extend(known.insert(fingerprint(next)).then(|| (next.to_vec(), Some((at, facts.step)))));
            });
            if forced == 0 {
                return replay(graph.run(at).1, 0).map(Some);
            }
            if loops.len() < MAX_LOOPS.get() && engine.was_cut() {
                let (states, steps) = graph.run(at);
                if let Some((end, cycle)) = last_loop(world, &states, &steps)
                    && loops.insert(steps[end - cycle..end].to_vec())
                    && let Ok(finding) = replay(steps[..end].to_vec(), cycle)
                {
                    return Ok(Some(finding));
                }
            }
        }
        at += 1;
    }
    Ok(None)
}

/// The last stretch of a run that could repeat fairly: the number of steps up to its end, and its length.
fn last_loop(world: &World, states: &[&[u32]], steps: &[Step]) -> Option<(usize, usize)> {
    let prints: Vec<u64> = states.iter().map(|state| world.loop_print(state)).collect();
    let mut engine = Engine::new(world, Reductions::NONE);
    let mut starves_somebody = |start: usize, end: usize| {
        let mut enabled = Vec::new();
        engine.enabled(states[start], &mut enabled);
        let moves = |slot| steps[start..end].iter().any(|step| step.client() == Some(slot));
        enabled
            .iter()
            .filter(|step| step.fair_class().is_some())
            .filter_map(|step| step.client())
            .any(|slot| !moves(slot))
    };
    let mut visits: FxHashMap<u64, Vec<usize>> = FxHashMap::default();
    prints.iter().enumerate().for_each(|(at, print)| visits.entry(*print).or_default().push(at));
    (1..states.len()).rev().find_map(|end| {
        // A loop has a step that is not the clock's.
        let progress = steps[..end].iter().rposition(|step| !step.is_of_clock())?;
        let visits = &visits[&prints[end]];
        let starts = &visits[..visits.partition_point(|start| *start <= progress)];
        let start = starts.iter().rfind(|start| !starves_somebody(**start, end))?;
        Some((end, end - start))
    })
}
