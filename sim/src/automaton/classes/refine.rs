//! Learning classes from the table: which names matter, which memories go on alike, and what is still to be looked at.

use rustc_hash::{FxHashMap, FxHashSet};

use std::sync::atomic::Ordering;

use overtake_recipes::{SessionState, StoreError};
use smallvec::SmallVec;

use super::label::{Deed, Label, add, differing, look};
use super::merge::merge;
use super::placements::meanings;
use super::{Classes, Effort, Live, Member, key_of};
use crate::automaton::table::{Faults, Known, Node, NodeId, Table};
use crate::client::observation::{IDLE_TIMER, Obs, OpView};
use crate::names::{Id, VisitIds, slot_of};
use crate::runner::Profile;
use crate::runner::state::NodeKey;
use crate::zookeeper::Request;

/// Observations in runs of programs beyond which learning is given up: a memory never repeats, or it costs more than it can save.
const MOST_OBSERVED: u64 = 250_000;
/// The same where programs have machines of their own: each run is one of a whole runtime.
const MOST_OBSERVED_ON_MACHINES: u64 = 60_000;
/// The same where the fewest classes are wanted.
const MOST_OBSERVED_THOROUGHLY: u64 = 500_000;
/// The same for looks at edges while classes are parted.
const MOST_LOOKS: usize = 30_000_000;

/// Number of a label.
type LabelId = u32;

/// An edge as the class of its node sees it.
#[derive(Clone, Copy, Debug)]
struct Seen {
    label: LabelId,
    deed: u32,
    to: NodeId,
    /// Its place among the node's known edges.
    at: u32,
}

/// A class in the making.
struct Part {
    number: u32,
    /// What its members do on each label.
    known: FxHashMap<LabelId, (u32, u32)>,
}

pub struct Learner<'t> {
    table: &'t Table,
    /// Members of a class that are followed.
    most: usize,
    /// Those that are not.
    alike: usize,
    effort: Effort,
    /// Looks at edges so far.
    looks: usize,
    /// Whether programs may only compare numbers, and owners.
    numbers: bool,
    owners: bool,
    live: Vec<Live>,
    /// What leads to each node.
    before: Vec<FxHashSet<NodeId>>,
    /// Nodes whose edges have to be looked at again.
    changed: Vec<NodeId>,
    edges: Vec<Vec<Seen>>,
    /// How many of a node's edges were looked at.
    looked: Vec<usize>,
    labels: Vec<Label>,
    numbered: FxHashMap<Label, LabelId>,
    deeds: FxHashMap<Deed, u32>,
    /// What a node looks like from outside, while the names that matter stay the same.
    shape: Vec<Option<u32>>,
    shapes: FxHashMap<(NodeKey, [usize; 3]), u32>,
    class: Vec<u32>,
    /// Faults of each kind that a client has seen at least when it is at a node.
    least: Vec<[u8; 4]>,
    /// Observations in runs before learning began.
    observed: u64,
    /// Labels that were tried on a node in all their meanings.
    tried: FxHashSet<(NodeId, LabelId)>,
}

impl<'t> Learner<'t> {
    pub fn new(table: &'t Table, effort: Effort, most: usize) -> Self {
        let naming = table.naming();
        Self {
            table,
            effort,
            most,
            alike: 0,
            looks: 0,
            numbers: !naming.literal_numbers,
            owners: !naming.literal_owners,
            live: Vec::new(),
            before: Vec::new(),
            changed: Vec::new(),
            edges: Vec::new(),
            labels: Vec::new(),
            numbered: FxHashMap::default(),
            looked: Vec::new(),
            deeds: FxHashMap::default(),
            shape: Vec::new(),
            shapes: FxHashMap::default(),
            class: Vec::new(),
            least: Vec::new(),
            observed: table.stats.observed.load(Ordering::Relaxed),
            tried: FxHashSet::default(),
        }
    }

    /// Looks, parts and tries until nothing new comes of it. `false`: there is no end to it, or a program broke a rule.
    pub fn settle(&mut self) -> bool {
        loop {
            self.take_in();
            self.flow();
            let is_parted = self.part();
            let observed = self.table.stats.observed.load(Ordering::Relaxed) - self.observed;
            if self.table.error().is_some() || observed > self.most_observed() || self.looks > MOST_LOOKS {
                return false;
            }
            if is_parted && !self.try_all() {
                return true;
            }
        }
    }

    /// The names of a node that can be seen.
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

    fn most_observed(&self) -> u64 {
        match self.effort {
            _ if self.table.any_runner(Profile::is_expensive) => MOST_OBSERVED_ON_MACHINES,
            Effort::Quick => MOST_OBSERVED,
            Effort::Thorough => MOST_OBSERVED_THOROUGHLY,
        }
    }

    /// New nodes. Of their names those matter that can be seen.
    fn take_in(&mut self) {
        for node in self.live.len()..self.table.nodes.count() {
            self.live.push(self.visible(node));
            self.before.push(FxHashSet::default());
            self.edges.push(Vec::new());
            self.looked.push(0);
            self.shape.push(None);
            self.changed.push(node as NodeId);
        }
    }

    /// The edges of a node from the place on, as far as they lead to nodes that were taken in.
    fn known(&self, node: NodeId, from: usize) -> Vec<Known> {
        let known = self.table.nodes[node as usize].known.lock().expect("known edges");
        known[from..].to_vec()
    }

    fn matter(&mut self, node: NodeId, more: &Live) -> bool {
        let live = &mut self.live[node as usize];
        let grown = add(&mut live.seq, &more.seq, true)
            | add(&mut live.zxid, &more.zxid, true)
            | add(&mut live.who, &more.who, false);
        if grown {
            self.shape[node as usize] = None;
            for &node in self.before[node as usize].iter().chain([&node]) {
                self.looked[node as usize] = 0;
                self.changed.push(node);
            }
        }
        grown
    }

    /// A name matters if a name that matters comes from it.
    fn flow(&mut self) {
        while let Some(node) = self.changed.pop() {
            let from = self.looked[node as usize];
            self.edges[node as usize].retain(|seen| (seen.at as usize) < from);
            for (at, edge) in self.known(node, from).into_iter().enumerate() {
                let (key, edge) = &*edge;
                let next = &self.live[edge.to as usize];
                match look(&self.live[node as usize], next, self.numbers, self.owners, key, edge) {
                    Ok((label, to, deed)) => {
                        self.before[to as usize].insert(node);
                        let next = self.deeds.len() as u32;
                        let deed = *self.deeds.entry(deed).or_insert(next);
                        let label = self.number(label);
                        self.edges[node as usize].push(Seen { label, deed, to, at: (from + at) as u32 });
                        self.looked[node as usize] = from + at + 1;
                    }
                    Err(more) => {
                        self.matter(node, &more);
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

    /// Parts the nodes into the fewest classes whose members agree wherever more than one of them is known. `false`: more names
    /// matter than was thought.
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
        if self.table.any_runner(Profile::is_opaque) {
            let edges = |node: usize| self.edges[node].iter().map(|seen| (seen.label, (seen.deed, seen.to), seen.at));
            let merged = merge(&self.class, edges);
            return merged
                .map(|classes| self.class = classes)
                .map_err(|(node, one, two)| self.tell_apart(node, one, two))
                .is_ok();
        }
        let mut count = self.shapes.len() as u32;
        while self.looks <= MOST_LOOKS {
            let mut parts: FxHashMap<u32, Vec<Part>> = FxHashMap::default();
            let (mut class, before) = (self.class.clone(), count);
            let mut mine: FxHashMap<LabelId, (u32, u32, u32)> = FxHashMap::default();
            for node in 0..self.live.len() {
                mine.clear();
                self.looks += self.edges[node].len();
                for seen in &self.edges[node] {
                    let to = self.class[seen.to as usize];
                    let (deed, class, at) = *mine.entry(seen.label).or_insert((seen.deed, to, seen.at));
                    if (deed, class) != (seen.deed, to) {
                        self.tell_apart(node as NodeId, at as usize, seen.at as usize);
                        return false;
                    }
                }
                let parts = parts.entry(self.class[node]).or_default();
                let agrees = |part: &Part| {
                    let same = |label, deed| part.known.get(label).is_none_or(|other| *other == deed);
                    mine.iter().all(|(label, (deed, to, _))| same(label, (*deed, *to)))
                };
                let at = parts.iter().position(agrees).unwrap_or_else(|| {
                    // The first part keeps the number.
                    let number = if parts.is_empty() { self.class[node] } else { count };
                    count += u32::from(!parts.is_empty());
                    parts.push(Part { number, known: FxHashMap::default() });
                    parts.len() - 1
                });
                let part = &mut parts[at];
                part.known.extend(mine.iter().map(|(label, (deed, to, _))| (*label, (*deed, *to))));
                class[node] = part.number;
            }
            self.class = class;
            if count == before {
                return true;
            }
        }
        false
    }

    /// Two edges that look alike to the class lead to different places: names matter that stand elsewhere in the two.
    fn tell_apart(&mut self, node: NodeId, one: usize, two: usize) {
        let known = self.known(node, 0);
        let owners = self.names(node)[2];
        let more = differing(&self.live[node as usize], owners, &known[one].0, &known[two].0);
        if !self.matter(node, &more) {
            self.all_matter(node);
        }
    }

    fn all_matter(&mut self, node: NodeId) {
        let [seq, zxid, who] = self.names(node).map(|len| (0..len as u8).collect::<Vec<u8>>());
        let all = Live { seq: seq.into(), zxid: zxid.into(), who: who.into() };
        assert!(self.matter(node, &all), "with all names an edge is found by its label");
    }

    /// How many names a node has.
    fn names(&self, node: NodeId) -> [usize; 3] {
        let history = &self.table.nodes[node as usize].history;
        [history.seq.len(), history.zxid.len(), history.who.len()]
    }

    /// Tries on each member of a class what any of them was seen to observe. `false`: all of it had been tried.
    fn try_all(&mut self) -> bool {
        let mut labels: FxHashMap<u32, Vec<LabelId>> = FxHashMap::default();
        for (class, edges) in self.class.iter().zip(&self.edges) {
            labels.entry(*class).or_default().extend(edges.iter().map(|seen| seen.label));
        }
        labels.values_mut().for_each(|labels| {
            labels.sort_unstable();
            labels.dedup();
        });
        self.count_faults();
        let most = self.most();
        let mut found = false;
        let mut followed: FxHashMap<u32, usize> = FxHashMap::default();
        let mut seen_alike: FxHashMap<NodeKey, NodeId> = FxHashMap::default();
        for node in (0..self.live.len()).filter(|&node| !self.edges[node].is_empty()) {
            seen_alike.entry(self.outline(node as NodeId)).or_insert(node as NodeId);
        }
        self.alike = 0;
        for node in 0..self.live.len() as NodeId {
            let members = followed.entry(self.class[node as usize]).or_default();
            *members += 1;
            if *members > self.most {
                self.alike += 1;
                continue;
            }
            let observed = self.table.stats.observed.load(Ordering::Relaxed) - self.observed;
            if observed > self.most_observed() {
                return true;
            }
            let before = self.known_edges(node);
            if before == 0 {
                self.go_on(node);
                if self.effort == Effort::Thorough
                    && let Some(&like) = seen_alike.get(&self.outline(node))
                {
                    self.imitate(node, like, most);
                }
            }
            for label in &labels[&self.class[node as usize]] {
                let fault = self.fault(node, &self.labels[*label as usize].obs);
                if fault.is_some_and(|kind| self.least[node as usize][kind] >= most[kind]) {
                    continue;
                }
                if !self.tried.insert((node, *label)) {
                    continue;
                }
                let (live, label) = (&self.live[node as usize], &self.labels[*label as usize]);
                match meanings(self.names(node), live, label, self.numbers, self.owners) {
                    Some((obs, binds)) => {
                        binds.iter().for_each(|bind| drop(self.table.step(node, bind, obs.clone(), false)))
                    }
                    None => {
                        self.all_matter(node);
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

    /// What a node looks like, whichever of its names matter.
    fn outline(&self, node: NodeId) -> NodeKey {
        key_of(self.table, node, &self.visible(node as usize))
    }

    /// Tries on a node of which nothing is known what a node that looks like it has observed. Which of its names matter is not known
    /// either, so all but those that can be seen may stand anywhere.
    fn imitate(&self, node: NodeId, like: NodeId, most: [u8; 4]) {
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
            if fault.is_some_and(|kind| self.least[node as usize][kind] >= most[kind]) {
                continue;
            }
            let (seq, zxid) =
                (places(&theirs.seq, &live.seq, &label.seq), places(&theirs.zxid, &live.zxid, &label.zxid));
            let label = Label { obs: label.obs.clone(), seq, zxid, all: label.all };
            if let Some((obs, binds)) = meanings(self.names(node), &mine, &label, self.numbers, self.owners) {
                binds.iter().for_each(|bind| drop(self.table.step(node, bind, obs.clone(), false)));
            }
        }
    }

    /// Takes the steps of its own that a program has not taken yet: each world lets it. Its names may show only then that they matter.
    fn go_on(&self, node: NodeId) {
        for (at, op) in self.table.nodes[node as usize].key.ops.iter().enumerate() {
            let at = at as u8;
            let steps = match op {
                OpView::Timer(IDLE_TIMER) => Vec::new(),
                OpView::Timer(_) | OpView::Work(_) => vec![Obs::Fire(at)],
                OpView::Choice(most) => (0..*most).map(|value| Obs::Choice(at, value)).collect(),
                _ => Vec::new(),
            };
            for obs in steps {
                let label = Label { obs, seq: SmallVec::new(), zxid: SmallVec::new(), all: [0; 3] };
                let (obs, binds) = meanings(self.names(node), &Live::default(), &label, self.numbers, self.owners)
                    .expect("there is one way to number them");
                binds.iter().for_each(|bind| drop(self.table.step(node, bind, obs.clone(), false)));
            }
        }
    }

    fn most(&self) -> [u8; 4] {
        let Faults { disconnected, expired, interrupted, unanswered } = self.table.faults;
        // Closing a session with requests behind it cuts the connection, too.
        let closes =
            |node: &Node| node.key.ops.iter().any(|op| matches!(op, OpView::Request(Request::CloseSession, _)));
        let closes = self.table.nodes.iter().any(|(_, node)| closes(node));
        [if closes { u8::MAX } else { disconnected }, expired, interrupted, unanswered]
    }

    /// Which kind of fault an observation is.
    fn fault(&self, node: NodeId, obs: &Obs) -> Option<usize> {
        match obs {
            Obs::Session(SessionState::Disconnected) => Some(0),
            Obs::Session(SessionState::Expired) => Some(1),
            Obs::Fire(at) => {
                let op = &self.table.nodes[node as usize].key.ops[*at as usize];
                matches!(op, OpView::Interrupt).then_some(2)
            }
            Obs::Answer(_, Some(Err(StoreError::Unknown))) => Some(3),
            Obs::Unpolled(obs) => self.fault(node, obs),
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

    pub fn into_classes(self) -> Classes {
        let runs = self.table.stats.runs.load(Ordering::Relaxed);
        let classes = Classes {
            members: Vec::new(),
            classes: boxcar::Vec::new(),
            new: Default::default(),
            runs,
            alike: self.alike,
        };
        let mut numbers: FxHashMap<u32, NodeId> = FxHashMap::default();
        let members = self.live.iter().zip(&self.class).enumerate().map(|(node, (live, class))| {
            let number = numbers.entry(*class).or_insert_with(|| classes.add(self.table, node as NodeId, live));
            Member { class: *number, live: live.clone() }
        });
        let members = members.collect();
        Classes { members, ..classes }
    }
}
