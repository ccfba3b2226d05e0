//! Learns equivalence classes by Moore-style partition refinement of a partially known automaton.
//!
//! Three steps repeat until a fixed point: a backward liveness analysis of ids, refinement, and running each
//! member of a class on every label that another member has.

use overtake_base::sort::Sort;
use rustc_hash::{FxHashMap, FxHashSet};

use std::sync::atomic::Ordering;

use overtake_recipes::{SessionState, StoreError};
use smallvec::SmallVec;

use super::label::{Label, Output, add, differing, project};
use super::placements::placements;
use super::{Classes, Effort, Live, Member, key_of};
use crate::automaton::table::{Faults, Known, Node, NodeId, Table};
use crate::bounds::{MAX_OBSERVED, MAX_OBSERVED_EXPENSIVE, MAX_OBSERVED_THOROUGH, MAX_VISITS};
use crate::client::observation::{IDLE_TIMER, Observation, Operation};
use crate::names::{Id, VisitIds, slot_of};
use crate::runner::Profile;
use crate::runner::state::ProgramState;
use crate::zookeeper::Request;

/// The index of a label.
type LabelId = u32;

/// An edge, projected onto live ids.
#[derive(Clone, Copy, Debug)]
struct Seen {
    label: LabelId,
    output: u32,
    to: NodeId,
    /// The index among the node's known edges.
    at: u32,
}

/// A block of the partition.
struct Part {
    number: u32,
    /// The output and target class for each label.
    known: FxHashMap<LabelId, (u32, u32)>,
}

pub struct Learner<'t> {
    table: &'t Table,
    /// The maximum number of members explored per class.
    max: usize,
    /// The number of members left unexplored.
    assumed: usize,
    effort: Effort,
    /// Edge visits so far.
    visits: usize,
    /// Whether numbers, and owners, are symbolic: clients may only compare them.
    numbers: bool,
    owners: bool,
    live: Vec<Live>,
    /// The predecessors of each node.
    before: Vec<FxHashSet<NodeId>>,
    /// The worklist of nodes whose edges must be projected again.
    changed: Vec<NodeId>,
    edges: Vec<Vec<Seen>>,
    /// The number of projected edges of each node.
    projected: Vec<usize>,
    labels: Vec<Label>,
    numbered: FxHashMap<Label, LabelId>,
    outputs: FxHashMap<Output, u32>,
    /// The observable state of each node, cached until its live ids change.
    shape: Vec<Option<u32>>,
    shapes: FxHashMap<(ProgramState, [usize; 3]), u32>,
    class: Vec<u32>,
    /// For each node, the minimum number of faults of each kind on a path to it.
    least: Vec<[u8; 4]>,
    /// The table's observation count when learning started.
    observed: u64,
    /// Labels that were tried on a node in every placement.
    tried: FxHashSet<(NodeId, LabelId)>,
}

impl<'t> Learner<'t> {
    pub fn new(table: &'t Table, effort: Effort, max: usize) -> Self {
        let naming = table.naming();
        Self {
            table,
            effort,
            max,
            assumed: 0,
            visits: 0,
            numbers: !naming.literal_numbers,
            owners: !naming.literal_owners,
            live: Vec::new(),
            before: Vec::new(),
            changed: Vec::new(),
            edges: Vec::new(),
            labels: Vec::new(),
            numbered: FxHashMap::default(),
            projected: Vec::new(),
            outputs: FxHashMap::default(),
            shape: Vec::new(),
            shapes: FxHashMap::default(),
            class: Vec::new(),
            least: Vec::new(),
            observed: table.stats.observed.load(Ordering::Relaxed),
            tried: FxHashSet::default(),
        }
    }

    /// Iterates to the fixed point. Returns `false` if the budget runs out or a client cannot be checked.
    pub fn settle(&mut self) -> bool {
        loop {
            self.add_new_nodes();
            self.flow();
            let is_parted = self.part();
            let observed = self.table.stats.observed.load(Ordering::Relaxed) - self.observed;
            if self.table.error().is_some() || observed > self.max_observed() || self.visits > MAX_VISITS.get() {
                return false;
            }
            if is_parted && !self.try_all() {
                return true;
            }
        }
    }

    /// The ids in a node's observable state.
    fn visible(&self, node: usize) -> Live {
        let mut live = Live::default();
        self.table.nodes[node].key.seen().names(&mut |name| match name {
            Id::Sequence(v) if self.numbers => drop(add(&mut live.seq, &[*v as u8], true)),
            Id::Zxid(v) if self.numbers && *v != 0 => drop(add(&mut live.zxid, &[*v as u8 - 1], true)),
            Id::Owner(w) if self.owners && slot_of(*w) > 0 => {
                add(&mut live.who, &[slot_of(*w) as u8 - 1], false);
            }
            _ => {}
        });
        live
    }

    fn max_observed(&self) -> u64 {
        match self.effort {
            _ if self.table.any_runner(Profile::is_expensive) => MAX_OBSERVED_EXPENSIVE.get(),
            Effort::Quick => MAX_OBSERVED.get(),
            Effort::Thorough => MAX_OBSERVED_THOROUGH.get(),
        }
    }

    /// Adds the table's new nodes. Initially only their observable ids are live.
    fn add_new_nodes(&mut self) {
        for node in self.live.len()..self.table.nodes.count() {
            self.live.push(self.visible(node));
            self.before.push(FxHashSet::default());
            self.edges.push(Vec::new());
            self.projected.push(0);
            self.shape.push(None);
            self.changed.push(node as NodeId);
        }
    }

    /// The edges of a node, starting at index `from`.
    fn known(&self, node: NodeId, from: usize) -> Vec<Known> {
        let known = self.table.nodes[node as usize].known.lock().expect("known edges");
        known[from..].to_vec()
    }

    fn mark_live(&mut self, node: NodeId, more: &Live) -> bool {
        let live = &mut self.live[node as usize];
        let grown = add(&mut live.seq, &more.seq, true)
            | add(&mut live.zxid, &more.zxid, true)
            | add(&mut live.who, &more.who, false);
        if grown {
            self.shape[node as usize] = None;
            for &node in self.before[node as usize].iter().chain([&node]) {
                self.projected[node as usize] = 0;
                self.changed.push(node);
            }
        }
        grown
    }

    /// Propagates liveness backwards: an id is live if it flows into a live id.
    fn flow(&mut self) {
        while let Some(node) = self.changed.pop() {
            let from = self.projected[node as usize];
            self.edges[node as usize].retain(|seen| (seen.at as usize) < from);
            for (at, edge) in self.known(node, from).into_iter().enumerate() {
                let (key, edge) = &*edge;
                let next = &self.live[edge.to as usize];
                match project(&self.live[node as usize], next, self.numbers, self.owners, key, edge) {
                    Ok((label, to, output)) => {
                        self.before[to as usize].insert(node);
                        let next = self.outputs.len() as u32;
                        let output = *self.outputs.entry(output).or_insert(next);
                        let label = self.number(label);
                        self.edges[node as usize].push(Seen { label, output, to, at: (from + at) as u32 });
                        self.projected[node as usize] = from + at + 1;
                    }
                    Err(more) => {
                        self.mark_live(node, &more);
                        break;
                    }
                }
            }
        }
    }

    fn number(&mut self, label: Label) -> LabelId {
        let next = self.labels.len() as LabelId;
        *self.numbered.entry(label).or_insert_with_key(|label| {
            self.labels.push(label.clone());
            next
        })
    }

    /// Partitions the nodes so that members agree on every label that they share. Returns `false` if more ids became
    /// live or the budget ran out.
    fn part(&mut self) -> bool {
        for (node, live) in self.live.iter().enumerate() {
            if self.shape[node].is_some() {
                continue;
            }
            let names = [live.seq.len(), live.zxid.len(), live.who.len()];
            let next = self.shapes.len() as u32;
            let shape = self.shapes.entry((key_of(self.table, node as NodeId, live), names)).or_insert(next);
            self.shape[node] = Some(*shape);
        }
        self.class = self.shape.iter().map(|shape| shape.expect("each has one")).collect();
        let mut count = self.shapes.len() as u32;
        while self.visits <= MAX_VISITS.get() {
            let mut parts: FxHashMap<u32, Vec<Part>> = FxHashMap::default();
            let (mut class, before) = (self.class.clone(), count);
            let mut mine: FxHashMap<LabelId, (u32, u32, u32)> = FxHashMap::default();
            for node in 0..self.live.len() {
                mine.clear();
                self.visits += self.edges[node].len();
                for seen in &self.edges[node] {
                    let to = self.class[seen.to as usize];
                    let (output, class, at) = *mine.entry(seen.label).or_insert((seen.output, to, seen.at));
                    if (output, class) != (seen.output, to) {
                        self.distinguish(node as NodeId, at as usize, seen.at as usize);
                        return false;
                    }
                }
                let parts = parts.entry(self.class[node]).or_default();
                let agrees = |part: &Part| {
                    let same = |label, output| part.known.get(label).is_none_or(|other| *other == output);
                    mine.iter().all(|(label, (output, to, _))| same(label, (*output, *to)))
                };
                let at = parts.iter().position(agrees).unwrap_or_else(|| {
                    // The first block keeps the class number.
                    let number = if parts.is_empty() { self.class[node] } else { count };
                    count += u32::from(!parts.is_empty());
                    parts.push(Part { number, known: FxHashMap::default() });
                    parts.len() - 1
                });
                let part = &mut parts[at];
                part.known.extend(mine.iter().map(|(label, (output, to, _))| (*label, (*output, *to))));
                class[node] = part.number;
            }
            self.class = class;
            if count == before {
                return true;
            }
        }
        false
    }

    /// Resolves a conflict between two edges with one label, by making live the ids whose positions differ.
    fn distinguish(&mut self, node: NodeId, one: usize, two: usize) {
        let known = self.known(node, 0);
        let owners = self.names(node)[2];
        let more = differing(&self.live[node as usize], owners, &known[one].0, &known[two].0);
        if !self.mark_live(node, &more) {
            self.mark_all_live(node);
        }
    }

    fn mark_all_live(&mut self, node: NodeId) {
        let [seq, zxid, who] = self.names(node).map(|len| (0..len as u8).collect::<Vec<u8>>());
        let all = Live { seq: seq.into(), zxid: zxid.into(), who: who.into() };
        assert!(self.mark_live(node, &all), "with all names an edge is found by its label");
    }

    /// The number of ids of each kind in a node.
    fn names(&self, node: NodeId) -> [usize; 3] {
        let history = &self.table.nodes[node as usize].history;
        [history.seq.len(), history.zxid.len(), history.who.len()]
    }

    /// Runs each member of a class on the labels of all members. Returns `false` if nothing new was found.
    fn try_all(&mut self) -> bool {
        let mut labels: FxHashMap<u32, Vec<LabelId>> = FxHashMap::default();
        for (class, edges) in self.class.iter().zip(&self.edges) {
            labels.entry(*class).or_default().extend(edges.iter().map(|seen| seen.label));
        }
        labels.values_mut().for_each(|labels| {
            labels.order();
            labels.dedup();
        });
        self.count_faults();
        let max = self.max_faults();
        let mut found = false;
        let mut followed: FxHashMap<u32, usize> = FxHashMap::default();
        #[expect(clippy::mutable_key_type, reason = "a cached view is not part of the key")]
        let mut by_outline: FxHashMap<ProgramState, NodeId> = FxHashMap::default();
        for node in (0..self.live.len()).filter(|&node| !self.edges[node].is_empty()) {
            by_outline.entry(self.outline(node as NodeId)).or_insert(node as NodeId);
        }
        self.assumed = 0;
        for node in 0..self.live.len() as NodeId {
            let members = followed.entry(self.class[node as usize]).or_default();
            *members += 1;
            if *members > self.max {
                self.assumed += 1;
                continue;
            }
            let observed = self.table.stats.observed.load(Ordering::Relaxed) - self.observed;
            if observed > self.max_observed() {
                return true;
            }
            let before = self.known_edges(node);
            if before == 0 {
                self.explore_local_steps(node);
                if self.effort == Effort::Thorough
                    && let Some(&like) = by_outline.get(&self.outline(node))
                {
                    self.imitate(node, like, max);
                }
            }
            for label in &labels[&self.class[node as usize]] {
                let fault = self.fault(node, &self.labels[*label as usize].obs);
                if fault.is_some_and(|kind| self.least[node as usize][kind] >= max[kind]) {
                    continue;
                }
                if !self.tried.insert((node, *label)) {
                    continue;
                }
                let (live, label) = (&self.live[node as usize], &self.labels[*label as usize]);
                match placements(self.names(node), live, label, self.numbers, self.owners) {
                    Some((obs, binds)) => {
                        binds.iter().for_each(|bind| drop(self.table.step(node, bind, obs.clone(), false)))
                    }
                    None => {
                        self.mark_all_live(node);
                        found = true;
                        break;
                    }
                }
            }
            if self.known_edges(node) > before {
                self.changed.push(node);
                found = true;
            }
        }
        found
    }

    /// The observable state of a node, independent of liveness.
    fn outline(&self, node: NodeId) -> ProgramState {
        key_of(self.table, node, &self.visible(node as usize))
    }

    /// Runs an unexplored node on the labels of a node with the same observable state. Its live ids are not known yet,
    /// so all placements of its unobservable ids are tried.
    fn imitate(&self, node: NodeId, like: NodeId, max: [u8; 4]) {
        let (theirs, mine) = (self.visible(like as usize), self.visible(node as usize));
        let live = &self.live[like as usize];
        if theirs.who != live.who {
            return;
        }
        fn places<const N: usize>(seen: &[u8], live: &[u8], label: &[u8]) -> SmallVec<[u8; N]>
        where
            [u8; N]: smallvec::Array<Item = u8>,
        {
            live.iter().zip(label).filter(|(name, _)| seen.contains(name)).map(|(_, at)| *at).collect()
        }
        for edge in &self.edges[like as usize] {
            let label = &self.labels[edge.label as usize];
            let fault = self.fault(node, &label.obs);
            if fault.is_some_and(|kind| self.least[node as usize][kind] >= max[kind]) {
                continue;
            }
            let (seq, zxid) =
                (places(&theirs.seq, &live.seq, &label.seq), places(&theirs.zxid, &live.zxid, &label.zxid));
            let label = Label { obs: label.obs.clone(), seq, zxid, all: label.all };
            if let Some((obs, binds)) = placements(self.names(node), &mine, &label, self.numbers, self.owners) {
                binds.iter().for_each(|bind| drop(self.table.step(node, bind, obs.clone(), false)));
            }
        }
    }

    /// Explores a node's local steps, which every world enables. They may reveal more live ids.
    fn explore_local_steps(&self, node: NodeId) {
        for (at, op) in self.table.nodes[node as usize].key.ops.iter().enumerate() {
            let at = at as u8;
            let steps = match op {
                Operation::Timer(IDLE_TIMER) => Vec::new(),
                Operation::Timer(_) | Operation::Work(_) => vec![Observation::Fire(at)],
                Operation::Choice(max) => (0..*max).map(|value| Observation::Choice(at, value)).collect(),
                _ => Vec::new(),
            };
            for obs in steps {
                let label = Label { obs, seq: SmallVec::new(), zxid: SmallVec::new(), all: [0; 3] };
                let (obs, binds) = placements(self.names(node), &Live::default(), &label, self.numbers, self.owners)
                    .expect("there is one way to number them");
                binds.iter().for_each(|bind| drop(self.table.step(node, bind, obs.clone(), false)));
            }
        }
    }

    fn max_faults(&self) -> [u8; 4] {
        let Faults { disconnected, expired, interrupted, unanswered } = self.table.faults;
        // Closing a session with further requests in flight also breaks the connection.
        let closes =
            |node: &Node| node.key.ops.iter().any(|op| matches!(op, Operation::Request(Request::CloseSession, _)));
        let closes = self.table.nodes.iter().any(|(_, node)| closes(node));
        [if closes { u8::MAX } else { disconnected }, expired, interrupted, unanswered]
    }

    /// The kind of fault that causes the observation, if any.
    fn fault(&self, node: NodeId, obs: &Observation) -> Option<usize> {
        match obs {
            Observation::Session(SessionState::Disconnected) => Some(0),
            Observation::Session(SessionState::Expired) => Some(1),
            Observation::Fire(at) => {
                let op = &self.table.nodes[node as usize].key.ops[*at as usize];
                matches!(op, Operation::Interrupt).then_some(2)
            }
            Observation::Answer(_, Some(Err(StoreError::Unknown))) => Some(3),
            Observation::Unpolled(obs) => self.fault(node, obs),
            _ => None,
        }
    }

    fn count_faults(&mut self) {
        let starts = |node: usize| self.table.nodes[node].history.observations.is_empty();
        self.least = (0..self.live.len()).map(|node| if starts(node) { [0; 4] } else { [u8::MAX; 4] }).collect();
        let mut open: Vec<usize> = (0..self.live.len()).filter(|&node| starts(node)).collect();
        while let Some(node) = open.pop() {
            for Seen { label, to, .. } in &self.edges[node] {
                let fault = self.fault(node as NodeId, &self.labels[*label as usize].obs);
                let mut seen = self.least[node];
                if let Some(kind) = fault {
                    seen[kind] = seen[kind].saturating_add(1);
                }
                let next = &mut self.least[*to as usize];
                let fewer = std::array::from_fn(|kind| seen[kind].min(next[kind]));
                if *next != fewer {
                    *next = fewer;
                    open.push(*to as usize);
                }
            }
        }
    }

    fn known_edges(&self, node: NodeId) -> usize {
        self.table.nodes[node as usize].known.lock().expect("known edges").len()
    }

    /// The member of each class that has been run on the most labels, and the first among equals.
    ///
    /// A member that has used up a fault budget lacks the labels that need the fault. As a representative it would be
    /// run on them by the search, and its behaviour beyond the budget would be taken for that of the whole class.
    fn representatives(&self) -> FxHashMap<u32, usize> {
        let count_labels = |edges: &Vec<Seen>| edges.iter().map(|seen| seen.label).collect::<FxHashSet<_>>().len();
        let labels: Vec<usize> = self.edges.iter().map(count_labels).collect();
        let mut representatives = FxHashMap::default();
        for (node, class) in self.class.iter().enumerate() {
            let best = representatives.entry(*class).or_insert(node);
            if labels[node] > labels[*best] {
                *best = node;
            }
        }
        representatives
    }

    pub fn into_classes(self) -> Classes {
        let runs = self.table.stats.runs.load(Ordering::Relaxed);
        let classes = Classes {
            members: Vec::new(),
            classes: boxcar::Vec::new(),
            new: Default::default(),
            runs,
            assumed: self.assumed,
        };
        let mut numbers: FxHashMap<u32, NodeId> = FxHashMap::default();
        let representatives = self.representatives();
        let members = self.live.iter().zip(&self.class).map(|(live, class)| {
            let node = representatives[class];
            let number =
                numbers.entry(*class).or_insert_with(|| classes.add(self.table, node as NodeId, &self.live[node]));
            Member { class: *number, live: live.clone() }
        });
        let members = members.collect();
        Classes { members, ..classes }
    }
}
