//! Detects state outside a client's snapshot, such as statics, thread-locals and files, by differential replay.

use std::cmp::Reverse;
use std::sync::atomic::Ordering;
use std::sync::mpsc::channel;
use std::sync::{Mutex, PoisonError};

use overtake_base::sort::Sort;
use overtake_platform::panics;
use overtake_platform::sandbox::Sandbox;

use super::{Known, Node, Replay, Table, run};
use crate::automaton::canonical::Landing;
use crate::bounds::{
    MAX_FRESH_THREAD_SAMPLES, MAX_MERGED_SAMPLES, MAX_SUSPENDED_SAMPLES, MERGED_WALK_LENGTH, MERGED_WALKS,
};
use crate::runner::history::History;
use crate::runner::{ProgramError, RunRequest};

impl Table {
    /// Runs all checks of this module on the explored edges.
    pub(super) fn check_shared_state(&self) {
        self.run_merged();
        self.run_on_new_threads();
        self.replay_while_suspended();
        self.replay_with_reset_statics();
    }

    /// A node stands for all histories with the same snapshot, but only one is extended. This extends a sample of the
    /// others, which hidden state could distinguish.
    fn run_merged(&self) {
        let merged: Vec<_> = self
            .repeated()
            .filter_map(|(node, known)| {
                let (to, mut history) = (&self.nodes[known.1.to as usize], self.extended(&node.history, &known.0));
                history.keep(&known.1.seq, &known.1.zxid, &known.1.who);
                let is_other = !to.key.ended && history.observations != to.history.observations;
                is_other.then_some((to, history))
            })
            .collect();
        let edges = |node: &Node| {
            let known = node.known.lock().expect("known edges").clone();
            known.into_iter().filter(|known| known.1.repeated.load(Ordering::Relaxed)).collect::<Vec<_>>()
        };
        let step = merged.len().div_ceil(MAX_MERGED_SAMPLES.get()).max(1);
        let every = merged.len().div_ceil(step * MERGED_WALKS.get()).max(1);
        for (number, (to, history)) in merged.iter().step_by(step).enumerate() {
            for (at, next) in edges(to).into_iter().enumerate() {
                self.verify_edge(to, self.extended(history, &next.0), &next);
                if number % every != 0 {
                    continue;
                }
                // Continue with a longer walk that rotates through the edges.
                let (mut node, mut next, mut history) = (*to, next, history.clone());
                for step in at..at + MERGED_WALK_LENGTH.get() {
                    let (mut longer, to) = (self.extended(&history, &next.0), &self.nodes[next.1.to as usize]);
                    longer.keep(&next.1.seq, &next.1.zxid, &next.1.who);
                    let after = edges(to);
                    let Some(other) = after.get(step % after.len().max(1)) else { break };
                    (node, next, history) = (to, other.clone(), longer);
                }
                self.verify_edge(node, self.extended(&history, &next.0), &next);
                if self.ensure_running().is_err() {
                    return;
                }
            }
        }
    }

    /// The edges that a search has taken, with their source nodes, for clients whose state is a heap snapshot.
    fn repeated(&self) -> impl Iterator<Item = (&Node, Known)> {
        self.nodes.iter().filter(|(_, node)| !self.profile(node.key.program).is_opaque()).flat_map(|(_, node)| {
            let known = node.known.lock().expect("known edges").clone();
            known.into_iter().filter(|known| known.1.repeated.load(Ordering::Relaxed)).map(move |known| (node, known))
        })
    }

    /// The observable state at the end of a history.
    fn observe(&self, node: &Node, history: &History) -> Result<Landing, ProgramError> {
        self.land(node, history, self.follow(node, history, Replay::Observable)?.seen())
    }

    /// Replays an edge with the given history, and records an error if the observable result differs.
    fn verify_edge(&self, node: &Node, history: History, known: &Known) {
        if self.ensure_running().is_err() {
            return;
        }
        match self.observe(node, &history) {
            Ok(again) if again.seen(self.naming) == self.seen(&known.1) => {}
            Ok(again) => {
                let was = &self.nodes[known.1.to as usize].key;
                self.fail(self.not_deterministic(node.key.program, history.describe_last(), was, &again.key));
            }
            Err(error) => self.fail(error),
        }
    }

    /// Replays the longest histories on new threads, whose thread-locals are fresh as in a new process.
    fn run_on_new_threads(&self) {
        let mut longest: Vec<_> = self.repeated().collect();
        longest.order_by_key(|(node, known)| (Reverse(node.history.observations.len()), node.print, known.1.to));
        for (node, known) in longest.iter().take(MAX_FRESH_THREAD_SAMPLES.get()) {
            let history = self.extended(&node.history, &known.0);
            let verify = || panics::catch(|| self.verify_edge(node, history, known));
            if let Err(unwind) = std::thread::scope(|scope| scope.spawn(verify).join().expect("panics are caught")) {
                unwind.resume();
            }
        }
    }

    /// If statics have changed, replays every edge in a child process, and resets the statics before each run.
    fn replay_with_reset_statics(&self) {
        if self.repeated().next().is_none() || self.ensure_running().is_err() {
            return;
        }
        let edges = || {
            self.repeated().map(|(node, known)| {
                let history = self.extended(&node.history, &known.0);
                (node, history, known)
            })
        };
        let found = self.statics.recheck(&self.sandbox, |reset| {
            edges().enumerate().find_map(|(at, (node, history, known))| {
                reset();
                match self.observe(node, &history) {
                    Ok(again) if again.seen(self.naming) == self.seen(&known.1) => None,
                    Ok(again) => Some(format!("{at} {}", again.key.describe())),
                    Err(error) => Some(format!("{at} cannot be checked: {error}")),
                }
            })
        });
        let Ok(found) = found else {
            return self.fail(ProgramError::statics_not_rechecked(self.programs[0].name()));
        };
        let Some((at, second)) = found.as_deref().and_then(|found| found.split_once(' ')) else { return };
        let place = at.parse().expect("as it was written");
        let (node, history, known) = edges().nth(place).expect("both processes have the same edges");
        self.fail(ProgramError::NotDeterministic {
            program: self.program_name(node.key.program).into(),
            observation: history.describe_last(),
            first: self.nodes[known.1.to as usize].key.describe(),
            second: second.into(),
        });
    }

    /// Runs clients while another is suspended. This exposes shared state that is restored by the end of a run, such as
    /// a static count of lock holders.
    fn replay_while_suspended(&self) {
        // Take a small deterministic sample, and prefer clients that hold a mark.
        let some = |len: usize| (0..len).step_by(len.div_ceil(MAX_SUSPENDED_SAMPLES.get()).max(1));
        let order = |node: &Node| (node.key.marks.is_empty(), node.print);
        let mut quiescent: Vec<&Node> =
            self.nodes.iter().map(|(_, node)| node).filter(|node| !node.key.ended).collect();
        let mut known: Vec<Known> = Vec::new();
        for node in &quiescent {
            let edges = node.known.lock().expect("known edges");
            known.extend(edges.iter().filter(|edge| edge.1.repeated.load(Ordering::Relaxed)).cloned());
        }
        quiescent.order_by_key(|node| order(node));
        known.order_by_key(|edge| (order(&self.nodes[edge.1.to as usize]), self.nodes[edge.0.node as usize].print));
        let inside = |marked: usize| if marked > 0 { marked } else { usize::MAX };
        quiescent.truncate(inside(quiescent.iter().filter(|node| !node.key.marks.is_empty()).count()));
        let runs = some(known.len()).map(|at| {
            let node = &self.nodes[known[at].0.node as usize];
            let history = self.extended(&node.history, &known[at].0);
            (node, self.follow(node, &history, Replay::Observable), history)
        });
        let runs: Vec<_> = runs.collect();
        for at in some(quiescent.len()) {
            if self.ensure_running().is_err() {
                return;
            }
            self.while_suspended(quiescent[at], || {
                for (node, alone, history) in &runs {
                    let beside = self.follow(node, history, Replay::Observable);
                    match (alone, beside) {
                        _ if self.ensure_running().is_err() => return,
                        (Ok(alone), Ok(beside)) if alone.seen() != beside.seen() => {
                            self.fail(self.not_deterministic(
                                node.key.program,
                                history.describe_last(),
                                &alone.key,
                                &beside.key,
                            ));
                        }
                        (_, Ok(_)) => {}
                        (_, Err(error)) => self.fail(error),
                    }
                }
            });
        }
    }

    /// Calls `then` while a client is suspended at the node, on another thread and in another sandbox.
    fn while_suspended(&self, node: &Node, then: impl FnOnce()) {
        // Two concurrent callers could each wait for the other's sandbox.
        static EXCLUSIVE: Mutex<()> = Mutex::new(());
        let _exclusive = EXCLUSIVE.lock().unwrap_or_else(PoisonError::into_inner);
        let sandbox = std::iter::repeat_with(Sandbox::acquire).find(|other| *other != self.sandbox).expect("endless");
        let (suspended, is_suspended) = channel();
        let gate = &Mutex::new(());
        std::thread::scope(|scope| {
            let _closed = gate.lock();
            scope.spawn(move || {
                let suspend = || {
                    _ = suspended.send(());
                    drop(gate.lock());
                };
                let request = self.request(self.spec_of(node, &node.history, Replay::Exact), &node.history);
                _ = run(&RunRequest { sandbox: &sandbox, when_quiescent: &suspend, ..request });
            });
            // A run that fails, or a runner outside this process, never suspends.
            if is_suspended.recv().is_ok() {
                then();
            }
        });
    }
}
