//! Merges the passes of one scenario under several streams of random numbers into one.

use std::collections::BTreeSet;

use super::alone::Alone;
use super::{Checked, Coverage, Warning};
use crate::property::no_writes;
use crate::scenario::Scenario;

pub(super) struct Streams {
    pub scenario: Scenario,
    /// The stream that is being searched.
    pub current: u64,
    /// Whether the searches have had their random runs.
    pub has_sampled: bool,
    /// The lengths of the clients, if they were measured again.
    pub remeasured: Option<Alone>,
    /// Whether no client has changed any data in any stream so far.
    pub has_no_writes: bool,
    /// The observations in the world of the last pass.
    pub cost_of_last: u64,
    done: Vec<u64>,
    /// The pass that has covered least among the earlier streams.
    weakest: Option<Checked>,
    warnings: Vec<Warning>,
    written: BTreeSet<String>,
}

impl Streams {
    pub fn new(scenario: Scenario) -> Self {
        Self {
            scenario,
            current: 0,
            has_sampled: false,
            remeasured: None,
            has_no_writes: true,
            cost_of_last: 0,
            done: Vec::new(),
            weakest: None,
            warnings: Vec::new(),
            written: BTreeSet::new(),
        }
    }

    /// Makes the programs draw from the current stream, and returns the scenario for its search. That one accepts a
    /// search without writes, because another stream may have one.
    pub fn select(&self) -> Scenario {
        self.scenario.select_stream(self.current);
        self.scenario.clone().read_only()
    }

    /// Returns the pass of all streams so far. It has the bounds of the one that has covered least, and the warnings
    /// and written data of all.
    pub fn merge(&mut self, pass: Checked) -> Checked {
        self.done.push(self.current);
        self.cost_of_last = pass.world.automaton().observed();
        self.has_no_writes &= pass.world.has_clock() && no_writes::is_empty(&pass.world);
        self.written.extend(pass.tested.written.iter().cloned());
        for warning in pass.warnings.iter().chain(&pass.notices) {
            if self.warnings.iter().all(|known| known.property != warning.property) {
                self.warnings.push(warning.clone());
            }
        }
        let strength = |checked: &Checked| checked.coverage.as_ref().map(Coverage::strength);
        let mut merged = self.weakest.take().filter(|other| strength(other) < strength(&pass)).unwrap_or(pass);
        (merged.notices, merged.warnings) = self.warnings.iter().cloned().partition(|warning| warning.is_notice);
        merged.tested.written = self.written.iter().cloned().collect();
        merged
    }

    /// A stream that has not been searched, if random numbers matter to any client.
    pub fn next(&self) -> Option<u64> {
        let next = self.scenario.streams().into_iter().find(|stream| !self.done.contains(stream));
        next.filter(|_| self.scenario.draws_numbers())
    }

    /// Moves on to the [next](Self::next) stream, and keeps the pass so far.
    pub fn advance(&mut self, pass: Option<Checked>) {
        (self.current, self.weakest) = (self.next().expect("a stream is left"), pass);
    }

    /// How many streams have passed.
    pub fn searched(&self) -> usize {
        self.done.len()
    }
}
