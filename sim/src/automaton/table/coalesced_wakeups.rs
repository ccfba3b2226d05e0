//! Finds where coalesced wake-ups matter, by differential replay.
//!
//! Two observations may arrive before a task is polled. Most clients behave as if they had been polled in between.
//! Where one does not, the search explores both cases.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::mem::discriminant;
use std::sync::RwLock;
use std::sync::atomic::{AtomicBool, Ordering};

use overtake_recipes::EventKind;
use rustc_hash::{FxHashSet, FxHasher};

use super::{EdgeKey, Known, Node, Replay, Table};
use crate::bounds::{MAX_CONTINUATION_DEPTH, MAX_CONTINUATIONS};
use crate::client::observation::{Observation, Operation};
use crate::runner::RunReport;
use crate::runner::history::History;
use crate::runner::state::ProgramState;
use crate::zookeeper::WatchTable;

/// The sites at which a client behaves differently if two observations share a wake-up.
#[derive(Default)]
pub struct Coalesced {
    places: RwLock<FxHashSet<u64>>,
    everywhere: AtomicBool,
}

impl Coalesced {
    /// Similar nodes share a site. This over-approximation adds states but misses none.
    fn place(key: &ProgramState, obs: &Observation) -> u64 {
        let mut hash = FxHasher::default();
        (key.program, discriminant(obs), key.ops.len(), key.unpolled).hash(&mut hash);
        key.ops.iter().for_each(|op| discriminant(op).hash(&mut hash));
        key.marks.iter().for_each(|mark| mark.0.hash(&mut hash));
        hash.finish()
    }

    /// Whether coalescing is explored for this node and observation.
    pub fn at(&self, key: &ProgramState, obs: &Observation) -> bool {
        self.everywhere.load(Ordering::Relaxed) || {
            let places = self.places.read().expect("places");
            !places.is_empty() && places.contains(&Self::place(key, obs))
        }
    }

    /// The number of learnt sites.
    pub fn len(&self) -> usize {
        self.places.read().expect("places").len()
    }

    /// Whether coalescing is explored anywhere.
    pub fn is_anywhere(&self) -> bool {
        self.everywhere.load(Ordering::Relaxed) || self.len() > 0
    }

    /// Adds the sites that another table has learnt for the same programs.
    pub fn learn_from(&self, other: &Self) {
        let places = other.places.read().expect("places").clone();
        self.places.write().expect("places").extend(places);
    }

    /// Explores coalescing everywhere, whether or not it matters.
    pub fn everywhere(&self) {
        self.everywhere.store(true, Ordering::Relaxed);
    }
}

impl Table {
    /// Delivers pairs of observations in one wake-up, and records where the result matches neither sequential order.
    pub(super) fn coalesce(&self) {
        let nodes = self.nodes.iter().filter(|(_, node)| self.profile(node.key.program).coalesces_wakeups);
        for (_, node) in nodes.collect::<Vec<_>>() {
            let known = node.known.lock().expect("known edges").clone();
            for first in known.iter().filter(|first| is_asynchronous(&node.key, &first.0.obs)) {
                if self.ensure_running().is_err() {
                    return;
                }
                if !self.coalesced.at(&node.key, &first.0.obs) && self.may_coalesce(node, &known, first) {
                    let place = Coalesced::place(&node.key, &first.0.obs);
                    self.coalesced.places.write().expect("places").insert(place);
                }
            }
        }
    }

    /// Whether coalescing `first` with another pending observation changes the client's behaviour.
    fn may_coalesce(&self, node: &Node, known: &[Known], first: &Known) -> bool {
        let (key, edge) = &**first;
        let next = &self.nodes[edge.to as usize];
        let mut history = self.extended(&node.history, key);
        let alone = history.observations.last().expect("the first").clone();
        history.keep(&edge.seq, &edge.zxid, &edge.who);
        let after: Vec<Known> = next.known.lock().expect("known edges").clone();
        let comes_after = after.iter().filter(|second| {
            let sent = second.0.obs.places().iter().any(|at| edge.sent.contains(at));
            !sent && is_asynchronous(&next.key, &second.0.obs)
        });
        let mut comes_after = comes_after.peekable();
        let concurrent = self.concurrent(node, known, key);
        if comes_after.peek().is_none() && concurrent.is_empty() {
            return false;
        }
        // The new indices of the operations that were pending when the first observation arrived.
        let Ok(RunReport { places, .. }) = self.follow(node, &history, Replay::Observable) else { return false };
        let differs = |both: &History, early: Observation, turn: &[Observation], after: &[Known]| {
            self.differs(node, both, &early, turn, &self.after(both, after)).unwrap_or(false)
        };
        comes_after.any(|second| {
            let mut both = self.extended(&history, &second.0);
            let late = both.observations.pop().expect("the second");
            both.keep(&second.1.seq, &second.1.zxid, &second.1.who);
            let early = late.clone().moved(|at| Some(places.iter().position(|place| *place == Some(at))? as u8));
            let after = self.nodes[second.1.to as usize].known.lock().expect("known edges").clone();
            early.is_some_and(|early| differs(&both, early, &[alone.clone(), late], &after))
        }) || concurrent.into_iter().any(|early| {
            // Whether the first observation makes the client cancel this operation.
            let is_dropped = early.places().iter().all(|at| places.get(usize::from(*at)) == Some(&None));
            is_dropped && differs(&history, early, std::slice::from_ref(&alone), &after)
        })
    }

    /// Continuations of a history in breadth-first order: all of length one, and some longer ones. `known` holds the
    /// edges of the history's final node.
    fn after(&self, history: &History, known: &[Known]) -> Vec<Vec<Observation>> {
        let mut all: Vec<Vec<Observation>> = Vec::new();
        let mut open = VecDeque::from([(history.clone(), Vec::new(), known.to_vec())]);
        while let Some((history, before, known)) = open.pop_front() {
            for known in known {
                if !before.is_empty() && all.len() >= MAX_CONTINUATIONS.get() {
                    return all;
                }
                let mut next = self.extended(&history, &known.0);
                let after: Vec<Observation> = before.iter().chain(next.observations.last()).cloned().collect();
                all.push(after.clone());
                if after.len() < MAX_CONTINUATION_DEPTH.get() {
                    next.keep(&known.1.seq, &known.1.zxid, &known.1.who);
                    let known = self.nodes[known.1.to as usize].known.lock().expect("known edges").clone();
                    open.push_back((next, after, known));
                }
            }
        }
        all
    }

    /// The observations that can be concurrent with `first`: the node's other edges, and one event per watch.
    fn concurrent(&self, node: &Node, known: &[Known], first: &EdgeKey) -> Vec<Observation> {
        let others = |at: &u8| !first.obs.places().contains(at);
        let known = known
            .iter()
            .filter(|second| is_asynchronous(&node.key, &second.0.obs) && second.0.obs.places().iter().all(others));
        let known = known.map(|second| self.extended(&node.history, &second.0).observations.pop().expect("the second"));
        let events = (0u8..).zip(&node.key.ops).filter_map(|(at, op)| {
            let Operation::Watch(Some(table), ..) = op else { return None };
            let (kind, lasts) = match table {
                WatchTable::Data => (EventKind::DataChanged, false),
                WatchTable::Exist => (EventKind::Created, false),
                WatchTable::Child => (EventKind::ChildrenChanged, false),
                WatchTable::Persistent | WatchTable::Recursive => (EventKind::DataChanged, true),
            };
            (lasts || others(&at)).then(|| Observation::Event([at].into_iter().collect(), kind, None))
        });
        known.chain(events).collect()
    }

    /// Whether coalescing the last observation of `both` with `early` matches neither sequential order. `turn` is the
    /// sequential delivery, and `later` holds the continuations to compare.
    fn differs(
        &self,
        node: &Node,
        both: &History,
        early: &Observation,
        turn: &[Observation],
        later: &[Vec<Observation>],
    ) -> Option<bool> {
        let (first, before) = both.observations.split_last()?;
        let replay = |last: &[Observation], how: Replay| -> Option<RunReport> {
            let observations = [before, last].concat();
            self.follow(node, &History { observations, ..both.clone() }, how).ok()
        };
        let run = |last: &[Observation]| replay(last, Replay::Exact);
        let at_once = [Observation::Unpolled(first.clone().into()), early.clone()];
        let end = run(&at_once)?;
        // Snapshots may differ in dead data, so compare the continuations as well.
        let is_equivalent = |in_turn: &[Observation]| {
            let after = |last: &[Observation], later: &[Observation]| {
                replay(&[last, later].concat(), Replay::Observable).map(|end| end.key.seen())
            };
            run(in_turn).is_some_and(|other| {
                other.key == end.key
                    || other.key.seen() == end.key.seen()
                        && later.iter().all(|later| after(in_turn, later) == after(&at_once, later))
            })
        };
        if is_equivalent(turn) {
            return Some(false);
        }
        // Try the opposite order if it can occur. The first observation is omitted if it is no longer awaited.
        let known = node.known.lock().expect("known edges").clone();
        let is_early = |obs: &Observation| discriminant(obs) == discriminant(early) && obs.places() == early.places();
        if !known.iter().any(|other| is_early(&other.0.obs)) {
            return Some(true);
        }
        let places = run(std::slice::from_ref(early))?.places;
        let late = first.clone().moved(|at| *places.get(usize::from(at))?);
        let swapped: Vec<Observation> = [early.clone()].into_iter().chain(late).collect();
        Some(!is_equivalent(&swapped))
    }
}

/// Whether the observation arrives asynchronously.
fn is_asynchronous(key: &ProgramState, obs: &Observation) -> bool {
    match obs {
        Observation::Reply(_, Some(_))
        | Observation::Answer(_, Some(_))
        | Observation::Event(..)
        | Observation::Written(..) => true,
        Observation::Fire(at) => matches!(key.ops[usize::from(*at)], Operation::Timer(_) | Operation::Work(_)),
        _ => false,
    }
}
