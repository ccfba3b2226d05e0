//! Searches for a bijection between the generated values of a serial order and those of a run.
//!
//! This is graph isomorphism, with variables as vertices and records as edges. A free variable matches no value that
//! another is bound to, so a connected component that fits is isomorphic to a whole component of the run. The search
//! therefore never revisits one, and does not try the permutations of interchangeable rows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use overtake_sim::names::PER_CLIENT;
use overtake_sim::world::identified::GeneratedId;

use super::super::compare::{Comparison, Contents};
use super::super::pattern::Pattern;
use super::{Renaming, Source, Variable};

type Fits<'a> = &'a dyn Fn(&Renaming) -> bool;

pub(in super::super) struct Graph {
    /// For each variable, the values that it may have in the run, the most likely one first.
    candidates: BTreeMap<Variable, Vec<String>>,
    /// The variables of each record and result.
    edges: Vec<Vec<Variable>>,
    /// The variables that occur once. They need a value only to keep two of them from sharing one.
    lone: BTreeSet<Variable>,
    /// The values that occur several times in the run.
    repeated: BTreeSet<Variable>,
    /// Excludes the values that are not new.
    start: Renaming,
    /// The values of words that depend on the time, as far as they are not new.
    old_times: BTreeSet<String>,
}

impl Graph {
    /// `is_old` says whether a word was there without a client drawing it.
    pub fn new(actual: &Contents, serial: &Contents, is_old: &dyn Fn(&str) -> bool) -> Self {
        let can_be_bound = |variable: &&Variable| variable.source != Source::Time;
        let variables = |pattern: &Pattern| pattern.variables().into_iter().filter(can_be_bound).cloned().collect();
        let edges: Vec<Vec<_>> = serial.named().map(|(_, pattern)| variables(pattern)).collect();
        let mut leaves = BTreeSet::new();
        for (_, pattern) in serial.named() {
            pattern.visit(&mut |part| leaves.extend(part.is_generated().then_some(part)));
        }
        let mut parts = BTreeMap::<_, usize>::new();
        for (_, pattern) in actual.named().filter(|_| !leaves.is_empty()) {
            pattern.visit(&mut |part| *parts.entry(part).or_default() += 1);
        }

        let (mut start, mut old_times) = (Renaming::default(), BTreeSet::new());
        let mut values: BTreeMap<_, _> = edges.iter().flatten().map(|it| (it.clone(), BTreeSet::new())).collect();
        let mut counts = BTreeMap::<Variable, usize>::new();
        for (part, count) in parts {
            let readings: Vec<_> = leaves.iter().filter_map(|leaf| leaf.read(part)).flatten().collect();
            let mut own = BTreeSet::new();
            for (variable, value) in readings {
                let is_old = || is_old(&value) || part.word().is_some_and(is_old);
                match variable.source {
                    Source::Time => old_times.extend(is_old().then_some(value)),
                    Source::Chance if is_old() => start.take(variable.source, &value),
                    source => {
                        values.entry(variable.clone()).or_default().insert(value.clone());
                        own.insert(Variable { source, value });
                    }
                }
            }
            own.into_iter().for_each(|value| *counts.entry(value).or_default() += count);
        }

        let mut occurrences = BTreeMap::<_, usize>::new();
        edges.iter().flatten().for_each(|variable| *occurrences.entry(variable).or_default() += 1);
        let is_lone = |variable: &&Variable| occurrences.get(variable) == Some(&1);
        let lone = values.keys().filter(is_lone).filter(|it| !matches!(it.source, Source::Sequence(_))).cloned();
        let lone = lone.collect();
        // Any number may be a quantity, so the run does not show whether it repeats an id. But the keys of one column
        // are distinct, and one that nothing refers to needs no value.
        let is_composite = |name: &Pattern| name.contains(&|part| part.word() == Some(","));
        let keys = serial.names().filter(|name| !is_composite(name)).flat_map(Pattern::variables).filter(is_lone);
        keys.filter(|key| matches!(key.source, Source::Sequence(_))).for_each(|key| _ = values.remove(key));

        // Without this, only the last of many interchangeable tokens would show that one of them lacks a copy.
        let mut needed = BTreeMap::<_, usize>::new();
        serial.lasting().flat_map(Pattern::variables).for_each(|variable| *needed.entry(variable).or_default() += 1);
        let too_rare = values.iter().map(|(variable, values)| {
            let count = |value: &String| counts[&Variable { source: variable.source, value: value.clone() }];
            let needed = needed.get(variable).copied().unwrap_or(0);
            (variable.clone(), values.iter().filter(|value| count(value) < needed).cloned().collect())
        });
        start.too_rare = Some(Arc::new(too_rare.collect()));

        let candidates = values.into_iter().map(|(variable, values)| {
            let mut values = Vec::from_iter(values);
            values.sort_by_key(|value| !is_likely(&variable, value));
            (variable, values)
        });
        let repeated = counts.into_iter().filter(|(_, count)| *count > 1).map(|(value, _)| value).collect();
        Self { candidates: candidates.collect(), edges, lone, repeated, start, old_times }
    }

    pub fn is_empty(&self) -> bool {
        self.edges.iter().all(Vec::is_empty) && self.old_times.is_empty()
    }

    /// Whether a renaming fits only if a word that depends on the time is one that was there before.
    pub fn needs_old_time(&self, renaming: &Renaming, fits: Fits<'_>) -> bool {
        let mut strict = renaming.clone();
        self.old_times.iter().for_each(|value| strict.take(Source::Time, value));
        !self.old_times.is_empty() && !fits(&strict)
    }

    /// A renaming with which the serial order fits. A run mostly draws the same values, so those are tried first.
    pub fn search(&self, fits: Fits<'_>) -> Option<Renaming> {
        let unchanged = self.unchanged(|source| source != Source::ClientId);
        let is_guess = !unchanged.bound.is_empty();
        let guessed = is_guess.then(|| self.complete(unchanged, fits)).flatten();
        guessed.or_else(|| self.complete(self.start.clone(), fits))
    }

    /// Like [`search`](Self::search), with these variables bound already.
    pub(super) fn search_with(&self, fixed: &[(&Variable, &str)], fits: Fits<'_>) -> Option<Renaming> {
        let bind = |renaming: Renaming, (variable, value): &(&Variable, &str)| renaming.with(variable, Some(value));
        self.complete(fixed.iter().fold(self.start.clone(), bind), fits)
    }

    /// How the run differs from the serial order if no renaming fits.
    pub fn explain(&self, compare: &dyn Fn(&Renaming) -> Comparison) -> Comparison {
        // A renaming that fits the data leaves only the results to explain.
        if let Some(renaming) = self.search(&|renaming| compare(renaming).differences.is_empty()) {
            return compare(&renaming);
        }
        let mut renaming = self.unchanged(|source| matches!(source, Source::Sequence(_)));
        renaming.too_rare = None;
        for variable in self.candidates.keys() {
            if !renaming.bound.contains_key(variable) {
                let nearest = self.bindings(&renaming, variable).min_by_key(|it| compare(it).distance());
                renaming = nearest.expect("a variable can always have no value");
            }
        }
        compare(&renaming)
    }

    /// Binds the variables of these sources to their own values.
    fn unchanged(&self, includes: impl Fn(Source) -> bool) -> Renaming {
        let variables = self.candidates.keys().filter(|variable| includes(variable.source));
        variables.fold(self.start.clone(), |renaming, variable| renaming.with(variable, Some(&variable.value)))
    }

    fn complete(&self, renaming: Renaming, fits: Fits<'_>) -> Option<Renaming> {
        let free = self.candidates.keys().filter(|variable| !renaming.bound.contains_key(variable));
        let (lone, linked): (BTreeSet<_>, _) = free.partition(|variable| self.lone.contains(variable));
        let mut renaming = self.bind_all(linked, Some(renaming).filter(fits)?, fits)?;
        for variable in lone {
            let may_be_shared = |value: &String| {
                renaming.allows(variable, value)
                    && self.repeated.contains(&Variable { source: variable.source, value: value.clone() })
            };
            if self.candidates[variable].iter().any(may_be_shared) {
                let bound = self.bindings(&renaming, variable).find(fits)?;
                renaming = bound;
            }
        }
        Some(renaming)
    }

    fn bind_all(&self, mut free: BTreeSet<&Variable>, mut renaming: Renaming, fits: Fits<'_>) -> Option<Renaming> {
        let degree = |variable: &&Variable| self.edges.iter().filter(|edge| edge.contains(variable)).count();
        while let Some(variable) = free.iter().copied().max_by_key(degree) {
            let rest = self.take_component(variable, &mut free);
            let complete = |bound| self.bind_all(rest.clone(), bound, fits);
            let bound = self.bindings(&renaming, variable).filter(fits).find_map(complete)?;
            renaming = bound;
        }
        Some(renaming)
    }

    /// The renaming with each value that the variable can still have, and last with none.
    fn bindings<'a>(&'a self, renaming: &'a Renaming, variable: &'a Variable) -> impl Iterator<Item = Renaming> + 'a {
        let values = self.candidates[variable].iter().filter(move |value| renaming.allows(variable, value));
        let values = values.map(|value| Some(value.as_str())).chain([None]);
        values.map(move |value| renaming.clone().with(variable, value))
    }

    /// Removes `start` from `free`, and moves out the variables that are connected to it.
    fn take_component<'a>(&self, start: &'a Variable, free: &mut BTreeSet<&'a Variable>) -> BTreeSet<&'a Variable> {
        let (mut component, mut frontier) = (BTreeSet::new(), vec![start]);
        free.remove(start);
        while let Some(variable) = frontier.pop() {
            for neighbour in self.edges.iter().filter(|edge| edge.contains(variable)).flatten() {
                if let Some(neighbour) = free.take(neighbour) {
                    component.insert(neighbour);
                    frontier.push(neighbour);
                }
            }
        }
        component
    }
}

/// A client mostly draws the same values as in the serial order, and generates its ids in the same order.
fn is_likely(variable: &Variable, value: &str) -> bool {
    let index = |text| GeneratedId::find(text).map(|(id, _)| id.owner % PER_CLIENT);
    match variable.source {
        Source::ClientId => index(&variable.value) == index(value),
        _ => variable.value == value,
    }
}
