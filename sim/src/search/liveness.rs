//! Liveness under weak fairness: every fair run must reach the goal. A counterexample is a stem and a cycle.
//!
//! A run is fair if no class of steps stays enabled forever without being taken. Faults have no class, because nothing
//! forces them. A run that becomes quiescent outside the goal has an empty cycle.

use std::collections::VecDeque;
use std::hash::Hash;

use overtake_base::sort::Sort;
use rustc_hash::{FxHashMap, FxHashSet};

use super::behaviours::{hash, refine};
use super::table::fingerprint;
use super::{Limits, Stopped, Watch};
use crate::search::space::{Space, Worker};

/// A run that never reaches the goal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lasso<Step> {
    /// The steps from the initial state to the cycle.
    pub stem: Vec<Step>,
    /// The steps of the cycle. It is empty if the stem ends in a quiescent state.
    pub cycle: Vec<Step>,
}

/// What the liveness search found.
#[derive(Clone, Debug)]
pub struct Liveness<Step> {
    /// A fair run that never reaches the goal, if there is one.
    pub lasso: Option<Lasso<Step>>,
    /// States of the space.
    pub states: usize,
}

/// A source state, a step and a target state.
type Edge<Step> = (u32, Step, u32);

/// The whole graph of a space.
struct Graph<Step> {
    rows: Vec<u32>,
    width: usize,
    goal: Vec<bool>,
    /// The index of each state's first edge, followed by the number of edges.
    first: Vec<u32>,
    edges: Vec<(Step, u32)>,
    from: Vec<(u32, Option<Step>)>,
}

impl<Step: Copy> Graph<Step> {
    fn row(&self, at: u32) -> &[u32] {
        &self.rows[at as usize * self.width..(at as usize + 1) * self.width]
    }

    fn edges(&self, at: u32) -> &[(Step, u32)] {
        &self.edges[self.first[at as usize] as usize..self.first[at as usize + 1] as usize]
    }

    /// The shortest path within the component whose last edge satisfies `is_wanted`.
    fn path(
        &self,
        inside: &FxHashSet<u32>,
        from: u32,
        is_wanted: impl Fn(&Edge<Step>) -> bool,
    ) -> Option<Vec<Edge<Step>>> {
        let mut came: FxHashMap<u32, Edge<Step>> = FxHashMap::default();
        let mut queue = VecDeque::from([from]);
        while let Some(at) = queue.pop_front() {
            for edge in self.edges(at).iter().map(|&(step, to)| (at, step, to)).filter(|edge| inside.contains(&edge.2))
            {
                if is_wanted(&edge) {
                    let mut path = vec![edge];
                    while let Some(before) = came.get(&path[path.len() - 1].0) {
                        path.push(*before);
                    }
                    path.reverse();
                    return Some(path);
                }
                if edge.2 != from && !came.contains_key(&edge.2) {
                    came.insert(edge.2, edge);
                    queue.push_back(edge.2);
                }
            }
        }
        None
    }

    /// The first state outside the goal in which only faults can happen.
    fn first_quiescent(&self, space: &impl Space<Step = Step>) -> Option<u32> {
        (0..self.goal.len() as u32).find(|&at| {
            !self.goal[at as usize] && self.edges(at).iter().all(|(step, _)| space.fair_class(*step).is_none())
        })
    }

    fn stem(&self, mut at: u32) -> Vec<Step> {
        let mut steps = Vec::new();
        while let (before, Some(step)) = self.from[at as usize] {
            at = before;
            steps.push(step);
        }
        steps.reverse();
        steps
    }

    /// The quotient of the graph by bisimilarity. Each class has the row and the steps of its first member.
    fn quotient(&self, worker: &mut impl Worker) -> Self
    where
        Step: Hash,
    {
        let classes = (0..self.goal.len()).map(|at| hash((worker.outline(self.row(at as u32)), self.goal[at])));
        let classes = refine(classes.collect(), |at, classes, next| {
            next.extend(self.edges(at as u32).iter().map(|(step, to)| (hash(step), classes[*to as usize])));
        });
        let (mut states, mut numbers) = (Vec::new(), FxHashMap::default());
        let mut merged =
            Self { rows: Vec::new(), goal: Vec::new(), first: vec![0], edges: Vec::new(), from: Vec::new(), ..*self };
        let mut number = |state: u32, from, states: &mut Vec<u32>, came: &mut Vec<_>| {
            *numbers.entry(classes[state as usize]).or_insert_with(|| {
                states.push(state);
                came.push(from);
                states.len() as u32 - 1
            })
        };
        let initial = self.from.iter().take_while(|from| from.1.is_none()).count();
        for state in 0..initial as u32 {
            number(state, (0, None), &mut states, &mut merged.from);
        }
        while let Some(&state) = states.get(merged.goal.len()) {
            let at = merged.goal.len() as u32;
            merged.rows.extend(self.row(state));
            merged.goal.push(self.goal[state as usize]);
            for &(step, to) in self.edges(state) {
                merged.edges.push((step, number(to, (at, Some(step)), &mut states, &mut merged.from)));
            }
            merged.first.push(merged.edges.len() as u32);
        }
        merged
    }
}

/// Looks for a fair run that never reaches a state of the goal. Needs the whole graph in memory.
pub fn fair_liveness<S: Space>(
    space: &S,
    goal: &dyn Fn(&[u32]) -> bool,
    limits: &Limits,
) -> Result<Liveness<S::Step>, Stopped> {
    let graph = build(space, goal, limits)?;
    let states = graph.goal.len();
    if let Some(at) = graph.first_quiescent(space) {
        return Ok(Liveness { lasso: Some(Lasso { stem: graph.stem(at), cycle: Vec::new() }), states });
    }
    let lasso = |graph: &_| {
        let mut components = components(graph);
        // States are numbered breadth first, so this order gives the shortest stem.
        components.order_by_key(|component| component.iter().min().copied());
        components.into_iter().find_map(|component| fair_cycle(space, graph, &component))
    };
    // Dead data in the clients' memory must not decide which lasso is reported.
    let lasso = lasso(&graph).map(|found| lasso(&graph.quotient(&mut space.worker())).unwrap_or(found));
    Ok(Liveness { lasso, states })
}

/// Whether every run reaches the goal, fair or not. Unlike fairness, this survives symmetry reduction.
pub(super) fn is_inevitable<S: Space>(space: &S, goal: &dyn Fn(&[u32]) -> bool, limits: &Limits) -> bool {
    build(space, goal, limits)
        .is_ok_and(|graph| graph.first_quiescent(space).is_none() && components(&graph).is_empty())
}

fn build<S: Space>(space: &S, goal: &dyn Fn(&[u32]) -> bool, limits: &Limits) -> Result<Graph<S::Step>, Stopped> {
    let watch = Watch::new(limits);
    let (mut worker, width) = (space.worker(), space.width());
    let mut graph =
        Graph { rows: Vec::new(), width, goal: Vec::new(), first: vec![0], edges: Vec::new(), from: Vec::new() };
    let mut known: FxHashMap<u64, u32> = FxHashMap::default();
    for row in worker.initial() {
        known.insert(fingerprint(&row), graph.from.len() as u32);
        graph.rows.extend(row);
        graph.from.push((0, None));
    }
    let mut at = 0;
    while at < graph.from.len() {
        let bytes = graph.rows.len() * 4 + graph.edges.len() * size_of::<(S::Step, u32)>() + graph.from.len() * 48;
        if bytes + space.bytes() > limits.memory {
            watch.stop(Stopped::Memory);
        }
        if watch.check(space.error().is_some()) {
            return Err(watch.stopped().expect("just stopped"));
        }
        let row = graph.row(at as u32).to_vec();
        let reached = goal(&row);
        graph.goal.push(reached);
        if reached {
            // What comes after the goal does not matter.
            graph.first.push(graph.edges.len() as u32);
            at += 1;
            continue;
        }
        let (rows, from, edges) = (&mut graph.rows, &mut graph.from, &mut graph.edges);
        worker.expand(&row, |step, _, next| {
            let to = *known.entry(fingerprint(next)).or_insert_with(|| {
                rows.extend_from_slice(next);
                from.push((at as u32, Some(step)));
                from.len() as u32 - 1
            });
            edges.push((step, to));
        });
        graph.first.push(graph.edges.len() as u32);
        at += 1;
    }
    if space.error().is_some() {
        return Err(Stopped::Error);
    }
    Ok(graph)
}

/// The strongly connected components outside the goal that contain a cycle, by an iterative form of Tarjan's algorithm.
fn components<Step: Copy>(graph: &Graph<Step>) -> Vec<Vec<u32>> {
    const NEW: u32 = u32::MAX;
    let states = graph.goal.len();
    let (mut index, mut low) = (vec![NEW; states], vec![0u32; states]);
    let mut on_stack = vec![false; states];
    let (mut stack, mut found, mut count) = (Vec::new(), Vec::new(), 0);
    for root in 0..states as u32 {
        if graph.goal[root as usize] || index[root as usize] != NEW {
            continue;
        }
        let mut work = vec![(root, 0)];
        while let Some((at, edge)) = work.last_mut() {
            let (at, i) = (*at, *at as usize);
            if *edge == 0 && index[i] == NEW {
                (index[i], low[i]) = (count, count);
                count += 1;
                stack.push(at);
                on_stack[i] = true;
            }
            if let Some(&(_, to)) = graph.edges(at).get(*edge) {
                *edge += 1;
                let to_index = to as usize;
                if graph.goal[to_index] {
                    continue;
                }
                if index[to_index] == NEW {
                    work.push((to, 0));
                } else if on_stack[to_index] {
                    low[i] = low[i].min(index[to_index]);
                }
                continue;
            }
            work.pop();
            if let Some((parent, _)) = work.last() {
                let parent = *parent as usize;
                low[parent] = low[parent].min(low[i]);
            }
            if low[i] == index[i] {
                let from = stack.iter().rposition(|s| *s == at).expect("on the stack");
                let component: Vec<u32> = stack.drain(from..).collect();
                component.iter().for_each(|s| on_stack[*s as usize] = false);
                if component.len() > 1 || graph.edges(at).iter().any(|(_, to)| *to == at) {
                    found.push(component);
                }
            }
        }
    }
    found
}

/// A fair cycle through the component, if there is one: for every class either a state in which it is not enabled, or
/// an edge that takes it. If some class has neither, no cycle inside the component is fair.
fn fair_cycle<S: Space>(space: &S, graph: &Graph<S::Step>, component: &[u32]) -> Option<Lasso<S::Step>> {
    let inside: FxHashSet<u32> = component.iter().copied().collect();
    let mut classes: Vec<u16> =
        component.iter().flat_map(|&at| graph.edges(at)).filter_map(|(step, _)| space.fair_class(*step)).collect();
    classes.order();
    classes.dedup();
    let start = *component.iter().min().expect("not empty");
    let mut cycle = vec![];
    for class in classes {
        let idles = |at: u32| !graph.edges(at).iter().any(|(step, _)| space.fair_class(*step) == Some(class));
        let satisfies =
            |edge: &Edge<S::Step>| idles(edge.2) || space.takes(class, graph.row(edge.0), edge.1, graph.row(edge.2));
        // The path for an earlier class often satisfies this one too.
        if !idles(start) && !cycle.iter().any(satisfies) {
            let at = cycle.last().map_or(start, |edge| edge.2);
            cycle.extend(graph.path(&inside, at, satisfies)?);
        }
    }
    // A key with a TTL cannot last through the cycle unless it is renewed.
    for key in 0..space.expirations(graph.row(start)) {
        let satisfies =
            |edge: &Edge<S::Step>| space.renews(graph.row(start), key, graph.row(edge.0), edge.1, graph.row(edge.2));
        if !cycle.iter().any(satisfies) {
            let at = cycle.last().map_or(start, |edge| edge.2);
            cycle.extend(graph.path(&inside, at, satisfies)?);
        }
    }
    if cycle.last().is_none_or(|edge| edge.2 != start) {
        let at = cycle.last().map_or(start, |edge| edge.2);
        cycle.extend(graph.path(&inside, at, |edge| edge.2 == start)?);
    }
    Some(Lasso { stem: graph.stem(start), cycle: cycle.into_iter().map(|edge| edge.1).collect() })
}
