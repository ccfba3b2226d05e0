//! A naive enumeration of the interleavings and serial orders of [`Counters`], which shares no code with the checker.

use std::collections::BTreeSet;

use super::counters::{Counters, Op};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    counters: [i64; 2],
    /// The index of each client's next operation, and its variable.
    clients: Vec<(usize, i64)>,
}

/// The final counters, and the result of each client that declares one.
type Outcome = ([i64; 2], Vec<Option<i64>>);

/// Whether every interleaving has the outcome of a serial order of all clients.
pub fn is_serializable(program: &Counters) -> bool {
    outcomes(program, false).is_subset(&outcomes(program, true))
}

fn outcomes(program: &Counters, is_serial: bool) -> BTreeSet<Outcome> {
    let mut open = vec![State { counters: [0; 2], clients: vec![(0, 0); program.clients.len()] }];
    let (mut seen, mut outcomes) = (BTreeSet::new(), BTreeSet::new());
    while let Some(state) = open.pop() {
        if !seen.insert(state.clone()) {
            continue;
        }
        let mut running = Vec::from_iter(0..program.clients.len());
        running.retain(|who| state.clients[*who].0 < program.clients[*who].ops.len());
        if running.is_empty() {
            let results =
                program.clients.iter().zip(&state.clients).map(|(it, (_, last))| it.declares.then_some(*last));
            outcomes.insert((state.counters, results.collect()));
        }
        if let Some(&started) = running.iter().find(|who| is_serial && state.clients[**who].0 > 0) {
            running = vec![started];
        }
        open.extend(running.into_iter().map(|who| state.clone().step(&program.clients[who].ops, who)));
    }
    outcomes
}

impl State {
    fn step(mut self, ops: &[Op], who: usize) -> Self {
        let (at, variable) = &mut self.clients[who];
        *at += 1;
        match ops[*at - 1] {
            Op::Read(key) => *variable = self.counters[key],
            Op::Increment(key) => {
                self.counters[key] += 1;
                *variable = self.counters[key];
            }
            Op::Write(key, amount) => self.counters[key] = *variable + amount,
            Op::StopIf(value) if *variable == value => *at = ops.len(),
            Op::StopIf(_) | Op::HarmlessReads(_) => {}
            Op::Sleep => panic!("a sleep rules out interleavings, and this search has no clock"),
        }
        self
    }
}
