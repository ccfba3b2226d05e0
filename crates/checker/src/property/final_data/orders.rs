//! Runs clients serially, and caches the outcomes of each sequence.

use std::sync::Arc;

use overtake_sim::bounds::{MAX_SOLO_STEPS, SOLO_STALL_THRESHOLD};
use overtake_sim::program::{Declared, Outcome, Output, ProgramError};
use overtake_sim::world::{Ending, Ignored, Interleavings, Measures, ServerData, Solo, SoloRun};
use rustc_hash::FxHashMap;

use super::check::with_log;
use super::compare::Contents;
use super::results::Returned;

/// One element of a serial order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Turn {
    /// The client at this slot runs to its end.
    Run(usize),
    /// Time passes until this number of milliseconds after the start.
    WaitUntil(u64),
    /// So many milliseconds pass.
    Wait(u64),
}

/// The same turns, with so many milliseconds between them.
pub(super) fn spaced(turns: &[Turn], gap: u64) -> Vec<Turn> {
    turns.iter().flat_map(|turn| [Turn::Wait(gap), *turn]).skip(1).collect()
}

/// The same turns, so many milliseconds later.
pub(super) fn delayed(turns: &[Turn], by: u64) -> Vec<Turn> {
    let shifted =
        turns.iter().map(|turn| if let Turn::WaitUntil(time) = turn { Turn::WaitUntil(time + by) } else { *turn });
    std::iter::once(Turn::WaitUntil(by)).chain(shifted).collect()
}

/// The orders of a client's own concurrency in which it is run. `None` stands for one order.
pub(super) type Breadth = Option<Interleavings>;

/// How one client has ended.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Ended {
    pub slot: usize,
    pub has_failed: bool,
    pub output: Output,
    pub declared: Declared,
    /// The groups of lasting records to which it has written, if that is tracked.
    pub written: Vec<String>,
    /// In trimmed orders, how long it has run on after its last write or result, if it has one.
    pub tail: Option<u64>,
}

/// One outcome of a sequence of turns.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Serial {
    /// The index of the data.
    data: usize,
    pub runs: Vec<Arc<Ended>>,
}

/// What is compared in the outcome of an order.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Aspect {
    DataAndResults,
    /// The same in orders whose turns end with the client's last write or result, and not with the client.
    Trimmed,
    Effects,
}

pub(super) struct Orders {
    solo: Solo,
    aspect: Aspect,
    /// By slot, what runs in place of the client, if anything does.
    stand_ins: FxHashMap<usize, Vec<Solo>>,
    ignored: Ignored,
    /// The first is the initial data.
    data: Vec<(ServerData, Contents)>,
    indices: FxHashMap<ServerData, usize>,
    /// The outcomes of one turn, by the data and the number of runs before it. There is none if the client does not
    /// end.
    edges: FxHashMap<([usize; 2], Turn, Breadth), Vec<Serial>>,
    /// By slot, the first run of each client that has ended.
    pub measures: FxHashMap<usize, Measures>,
    /// The slot of the first client that did not end, and why.
    pub first_hang: Option<(usize, String)>,
    /// Whether time has passed after a client's last write or result.
    pub has_tails: bool,
}

impl Orders {
    pub fn new(solo: Solo, initial: ServerData, ignored: Ignored, aspect: Aspect) -> Self {
        let solo = solo.with_stall_threshold(SOLO_STALL_THRESHOLD.get());
        let mut orders = Self {
            solo,
            aspect,
            stand_ins: FxHashMap::default(),
            ignored,
            data: Vec::new(),
            indices: FxHashMap::default(),
            edges: FxHashMap::default(),
            measures: FxHashMap::default(),
            first_hang: None,
            has_tails: false,
        };
        orders.intern(initial);
        orders
    }

    pub fn initial(&self) -> &ServerData {
        &self.data[0].0
    }

    /// The outcomes of the turns in which every client ends.
    pub fn outcomes(&mut self, turns: &[Turn], breadth: Breadth) -> Result<Vec<Serial>, ProgramError> {
        let mut outcomes = vec![Serial::default()];
        for &turn in turns {
            for before in std::mem::take(&mut outcomes) {
                let key = ([before.data, before.runs.len()], turn, breadth);
                if !self.edges.contains_key(&key) {
                    let edges = self.take(key.0, turn, breadth)?;
                    self.edges.insert(key, edges);
                }
                for edge in &self.edges[&key] {
                    let after = Serial { data: edge.data, runs: [&before.runs[..], &edge.runs].concat() };
                    outcomes.extend((!outcomes.contains(&after)).then_some(after));
                }
            }
        }
        Ok(outcomes)
    }

    /// What is compared in an outcome.
    pub fn contents(&self, serial: &Serial) -> Contents {
        let (data, contents) = &self.data[serial.data];
        if self.aspect == Aspect::Effects {
            let effects = serial.runs.iter().flat_map(|run| &run.declared.effects);
            return Contents::of_effects(data.now(), effects.map(Returned::effect).collect());
        }
        let results = serial.runs.iter().filter(|run| !run.has_failed && !self.solo.is_background(run.slot));
        let results = results.map(|run| Returned::new(run.slot, &run.declared.results).shown_as(&run.output.results));
        let mut contents = contents.clone();
        contents.results = results.collect();
        contents
    }

    fn take(
        &mut self,
        [from, position]: [usize; 2],
        turn: Turn,
        breadth: Breadth,
    ) -> Result<Vec<Serial>, ProgramError> {
        let data = &self.data[from].0;
        let slot = match turn {
            Turn::WaitUntil(time) => return Ok(self.wait(from, time)),
            Turn::Wait(length) => return Ok(self.wait(from, data.now() + length)),
            Turn::Run(slot) => slot,
        };
        let stand_ins = self.stand_ins.entry(slot).or_insert_with(|| self.solo.stand_ins(slot));
        let solos = if stand_ins.is_empty() { std::slice::from_mut(&mut self.solo) } else { stand_ins };
        let mut runs = Vec::new();
        for solo in solos {
            match breadth {
                None => runs.push(solo.run(slot, data)?),
                Some(orders) => runs.extend(solo.run_all(slot, data, orders)?),
            }
        }
        Ok(runs.into_iter().filter_map(|run| self.edge(from, slot, run.at_position(position))).collect())
    }

    fn wait(&mut self, from: usize, until: u64) -> Vec<Serial> {
        vec![Serial { data: self.intern(self.data[from].0.clone().at(until)), runs: Vec::new() }]
    }

    fn edge(&mut self, from: usize, slot: usize, run: SoloRun) -> Option<Serial> {
        let why = match run.ending {
            Ending::Ended(outcome) => {
                self.measures.entry(slot).or_insert(run.measures);
                let tail = run.data.now() - run.last_effect.as_ref().unwrap_or(&self.data[from].0).now();
                self.has_tails |= tail > 0;
                let is_trimmed = self.aspect == Aspect::Trimmed;
                let tail = (is_trimmed && run.last_effect.is_some()).then_some(tail);
                let data = if is_trimmed { run.last_effect } else { Some(run.data) };
                let SoloRun { output, declared, written, .. } = run;
                let ended = Ended { slot, has_failed: outcome != Outcome::Finished, output, declared, written, tail };
                return Some(Serial { data: data.map_or(from, |data| self.intern(data)), runs: vec![ended.into()] });
            }
            Ending::Hangs(why) => why,
            Ending::Cut => format!("it is still running after {} steps", MAX_SOLO_STEPS.get()),
        };
        self.first_hang.get_or_insert_with(|| (slot, with_log(why, &run.logged)));
        None
    }

    fn intern(&mut self, data: ServerData) -> usize {
        *self.indices.entry(data).or_insert_with_key(|data| {
            let initial = self.data.first().map_or(data, |(initial, _)| initial);
            let contents = match self.aspect {
                Aspect::Effects => Contents::default(),
                _ => Contents::new(data, initial, &self.ignored),
            };
            self.data.push((data.clone(), contents));
            self.data.len() - 1
        })
    }
}
