//! A naive enumeration of the interleavings and serial orders of [`Counters`], which shares no code with the checker.

use std::collections::BTreeSet;

use super::counters::{Counters, Op};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    counters: [i64; 2],
    /// The index of each client's next operation, and its variable.
    clients: Vec<(usize, i64)>,
    /// The client that has sent the last request, and the preemptions that are left if they are bounded.
    last: Option<usize>,
    preemptions: Option<u8>,
}

/// The final counters, and the result of each client that declares one.
pub type Outcome = ([i64; 2], Vec<Option<i64>>);

/// Whether every interleaving has the outcome of a serial order of all clients.
pub fn is_serializable(program: &Counters) -> bool {
    outcomes(program, None).is_subset(&outcomes(program, Some(0)))
}

/// The outcomes of the interleavings with at most so many preemptions. Those without any are the serial orders.
pub fn outcomes(program: &Counters, preemptions: Option<u8>) -> BTreeSet<Outcome> {
    let mut start = State { counters: [0; 2], clients: vec![(0, 0); program.clients.len()], last: None, preemptions };
    program.clients.iter().enumerate().for_each(|(who, client)| start.run_to_next_request(&client.ops, who));
    let (mut open, mut seen, mut outcomes) = (vec![start], BTreeSet::new(), BTreeSet::new());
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
        for &who in &running {
            let mut next = state.clone();
            if let Some(left) = state.preemptions {
                let preempts = state.last.is_some_and(|last| last != who && running.contains(&last));
                let Some(left) = left.checked_sub(preempts.into()) else { continue };
                (next.last, next.preemptions) = (Some(who), Some(left));
            }
            next.request(&program.clients[who].ops, who);
            next.run_to_next_request(&program.clients[who].ops, who);
            open.push(next);
        }
    }
    outcomes
}

impl State {
    fn request(&mut self, ops: &[Op], who: usize) {
        let (at, variable) = &mut self.clients[who];
        match ops[*at] {
            Op::Read(key) => *variable = self.counters[key],
            Op::Increment(key) => {
                self.counters[key] += 1;
                *variable = self.counters[key];
            }
            Op::Write(key, amount) => self.counters[key] = *variable + amount,
            Op::HarmlessReads(_) => {}
            Op::StopIf(_) => unreachable!("this is no request"),
            Op::Sleep => panic!("a sleep rules out interleavings, and this search has no clock"),
        }
        *at += 1;
    }

    fn run_to_next_request(&mut self, ops: &[Op], who: usize) {
        let (at, variable) = &mut self.clients[who];
        while let Some(Op::StopIf(value)) = ops.get(*at) {
            *at = if variable == value { ops.len() } else { *at + 1 };
        }
    }
}
