//! What a program keeps outside of its memory (a static, a thread's variable, a file) and what clients share outside of the world: runs that would
//! show it.

use std::cmp::Reverse;
use std::sync::atomic::Ordering;
use std::sync::mpsc::channel;
use std::sync::{Mutex, PoisonError};

use overtake_platform::refusal::{Cause, Refusal};
use overtake_platform::sandbox::Sandbox;

use super::{Again, Known, Node, Table, run};
use crate::runner::history::History;
use crate::runner::{ProgramError, RunRequest};

impl Table {
    /// Runs what a search went through in such ways.
    pub(super) fn run_outside(&self) {
        self.run_merged();
        self.run_on_new_threads();
        self.run_beside();
        self.run_afresh();
    }

    /// A node stands for each history that leads to the same memory, and is followed from one of them. Some others are followed further, too: what a
    /// program keeps elsewhere (a static, a thread's variable, a file) may tell them apart.
    fn run_merged(&self) {
        const MOST: usize = 1_000;
        const WALKS: usize = 100;
        const FURTHER: usize = 24;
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
        let step = merged.len().div_ceil(MOST).max(1);
        let every = merged.len().div_ceil(step * WALKS).max(1);
        for (number, (to, history)) in merged.iter().step_by(step).enumerate() {
            for (at, next) in edges(to).into_iter().enumerate() {
                self.goes_on_alike(to, self.extended(history, &next.0), &next);
                if number % every != 0 {
                    continue;
                }
                // And a walk from there, each step with another edge.
                let (mut node, mut next, mut history) = (*to, next, history.clone());
                for step in at..at + FURTHER {
                    let (mut longer, to) = (self.extended(&history, &next.0), &self.nodes[next.1.to as usize]);
                    longer.keep(&next.1.seq, &next.1.zxid, &next.1.who);
                    let after = edges(to);
                    let Some(other) = after.get(step % after.len().max(1)) else { break };
                    (node, next, history) = (to, other.clone(), longer);
                }
                self.goes_on_alike(node, self.extended(&history, &next.0), &next);
                if self.goes_on().is_err() {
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

    /// Follows an edge from a node by a history of that node, and fails where the program does something else than it did.
    fn goes_on_alike(&self, node: &Node, history: History, known: &Known) {
        if self.goes_on().is_err() {
            return;
        }
        let again = self.follow(node, &history, Again::AsItWas).and_then(|end| self.land(node, &history, end));
        match again {
            Ok(again) if again.seen(self.naming) == self.seen(&known.1) => {}
            Ok(again) => {
                let was = &self.nodes[known.1.to as usize].key;
                self.fail(self.not_deterministic(node.key.program, history.describe_last(), was, &again.key));
            }
            Err(error) => self.fail(error),
        }
    }

    /// Runs some of the longest histories on threads of their own: a process begins with its thread's variables as they are at first.
    fn run_on_new_threads(&self) {
        const MOST: usize = 32;
        let mut longest: Vec<_> = self.repeated().collect();
        longest.sort_by_key(|(node, known)| (Reverse(node.history.observations.len()), node.print, known.1.to));
        for (node, known) in longest.iter().take(MOST) {
            let history = self.extended(&node.history, &known.0);
            std::thread::scope(|scope| _ = scope.spawn(|| self.goes_on_alike(node, history, known)).join());
        }
    }

    /// Runs all once more as processes of their own would, where programs have changed statics.
    fn run_afresh(&self) {
        if self.repeated().next().is_none() || self.goes_on().is_err() {
            return;
        }
        let edges = || {
            self.repeated().map(|(node, known)| {
                let history = self.extended(&node.history, &known.0);
                (node, history, known)
            })
        };
        let found = self.statics.recheck(|set_back| {
            edges().enumerate().find_map(|(at, (node, history, known))| {
                set_back();
                let again = self.follow(node, &history, Again::AsItWas).and_then(|end| self.land(node, &history, end));
                match again {
                    Ok(again) if again.seen(self.naming) == self.seen(&known.1) => None,
                    Ok(again) => Some(format!("{at} {}", again.key.describe())),
                    Err(error) => Some(format!("{at} cannot be checked: {error}")),
                }
            })
        });
        let Ok(found) = found else {
            let refusal = Refusal::new(
                Cause::Platform,
                "statics could not be rechecked",
                "a static changed during the search, and the child process that repeats the runs crashed or hung",
                "run this test alone, or with `--test-threads=1`",
            );
            return self.fail(ProgramError::refused(self.programs[0].name(), &refusal));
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

    /// Runs programs while another rests in the middle of what it does: what they share outside the world (a static that counts who is
    /// inside) shows then.
    fn run_beside(&self) {
        // As many of each as cost little, the same in each search: those inside a section if there are any.
        const MOST: usize = 8;
        let some = |len: usize| (0..len).step_by(len.div_ceil(MOST).max(1));
        let order = |node: &Node| (node.key.marks.is_empty(), node.print);
        let mut rests: Vec<&Node> = self.nodes.iter().map(|(_, node)| node).filter(|node| !node.key.ended).collect();
        let mut known: Vec<Known> = Vec::new();
        for node in &rests {
            let edges = node.known.lock().expect("known edges");
            known.extend(edges.iter().filter(|edge| edge.1.repeated.load(Ordering::Relaxed)).cloned());
        }
        rests.sort_by_key(|node| order(node));
        known.sort_by_key(|edge| (order(&self.nodes[edge.1.to as usize]), self.nodes[edge.0.node as usize].print));
        let inside = |marked: usize| if marked > 0 { marked } else { usize::MAX };
        rests.truncate(inside(rests.iter().filter(|node| !node.key.marks.is_empty()).count()));
        let runs = some(known.len()).map(|at| {
            let node = &self.nodes[known[at].0.node as usize];
            let history = self.extended(&node.history, &known[at].0);
            (node, self.follow(node, &history, Again::AsItWas), history)
        });
        let runs: Vec<_> = runs.collect();
        for at in some(rests.len()) {
            if self.goes_on().is_err() {
                return;
            }
            self.while_suspended(rests[at], || {
                for (node, alone, history) in &runs {
                    let beside = self.follow(node, history, Again::AsItWas);
                    match (alone, beside) {
                        _ if self.goes_on().is_err() => return,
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
                let request = self.request(self.spec_of(node, &node.history, Again::AsItWas), &node.history);
                _ = run(&RunRequest { sandbox: &sandbox, when_quiescent: &suspend, ..request });
            });
            // A run that fails, or a runner outside this process, never suspends.
            if is_suspended.recv().is_ok() {
                then();
            }
        });
    }
}
