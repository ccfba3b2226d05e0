//! The memoised transition table. States are hash-consed, and a missing edge is computed by replaying a history.

mod coalesced_wakeups;
mod deadline;
mod nondeterminism;
mod shared_state;
mod start;
mod substitution;
pub(crate) mod tree;

use std::hash::BuildHasher;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock, RwLock};
use std::time::Instant;

use overtake_base::sort::Sort;
use overtake_platform::environment::Perturbation;
use overtake_platform::sandbox::Sandbox;
use overtake_platform::statics::Statics;
use rustc_hash::{FxBuildHasher, FxHashMap};
use smallvec::SmallVec;

use self::coalesced_wakeups::Coalesced;
pub(crate) use self::tree::Launch;
use self::tree::{Place, Tree};
use crate::automaton::bind::{Bind, Item, Merged};
use crate::automaton::canonical::{Landing, landing, restore, same_marks};
use crate::client::observation::Observation;
use crate::client::operations::Disguise;
use crate::names::{FIRST_SEQ, FIRST_ZXID, Id, PER_CLIENT, VisitIds, slot_of, who};
pub use crate::runner::allowance::End;
use crate::runner::history::Naming;
use crate::runner::history::{History, place_numbers};
use crate::runner::state::ProgramState;
use crate::runner::{Allowance, Profile, RunReport, RunRequest, RunSpec};
use crate::runner::{Program, ProgramError};
use overtake_stores::HashTable;

/// The index of a node.
pub type NodeId = u32;

/// An explored edge.
pub(super) type Known = Arc<(EdgeKey, Edge)>;

/// The conditions under which a history is replayed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Replay {
    Exact,
    /// The same, without a heap snapshot.
    Observable,
    /// The same, without any cache.
    Repeated,
    /// With different values for the fields that clients must ignore.
    Masked,
    /// As `Masked`, and with the given variant of the clock and the random numbers.
    Perturbed(u16),
    /// Only the order of `select!` branches is perturbed.
    SelectOrder(u16),
    /// Only the iteration order of hash maps is perturbed.
    HashKeys(u16),
}

/// An initial node, and the indices of the sent requests among its operations.
type Start = (NodeId, SmallVec<[u8; 2]>);

/// The cost of filling the table.
#[derive(Debug, Default)]
pub struct AutomatonStats {
    /// The number of runs, excluding determinism checks.
    pub runs: AtomicU64,
    /// Observations in these runs.
    pub observed: AtomicU64,
    /// Their total duration in nanoseconds.
    pub nanos: AtomicU64,
}

pub(super) struct Node {
    pub key: ProgramState,
    /// A fingerprint of the node's observable state. Unlike the node's index, it is the same in every search.
    pub print: u64,
    pub history: History,
    pub known: Mutex<Vec<Known>>,
    /// Set for a living client under the shared clock. The history then holds only the ids.
    pub place: Option<Place>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct EdgeKey {
    node: NodeId,
    pub obs: Observation,
    /// The positions of the node's ids in the merged order.
    pub seq: SmallVec<[u8; 6]>,
    pub zxid: SmallVec<[u8; 2]>,
    new_seq: u8,
    new_zxid: u8,
    new_who: u8,
}

/// The result of an observation.
#[derive(Debug)]
pub(super) struct Edge {
    /// Whether a search has taken the edge, which triggers its determinism check.
    pub repeated: AtomicBool,
    /// The next node.
    pub to: NodeId,
    /// The indices of the newly sent requests among the next node's operations.
    pub sent: SmallVec<[u8; 2]>,
    /// How many of the next node's trailing local operations (timers, work, choices …) are new.
    pub made: u8,
    /// Whether the marks and the outcome are unchanged.
    pub silent: bool,
    /// Under the shared clock: the local time at which the client handles the observation.
    pub woke: u64,
    /// The origins of the next node's ids, among those of this node and the observation.
    pub seq: SmallVec<[u8; 6]>,
    pub zxid: SmallVec<[u8; 2]>,
    pub who: SmallVec<[u8; 2]>,
}

impl Edge {
    /// An edge to a node without ids, on which nothing happens.
    fn stay(to: NodeId) -> Self {
        let (sent, seq, zxid, who) = Default::default();
        Self { repeated: AtomicBool::new(true), to, sent, made: 0, silent: true, woke: 0, seq, zxid, who }
    }
}

/// Upper bounds on the faults that one client can observe.
#[derive(Clone, Copy, Debug)]
pub struct Faults {
    /// Lost connections.
    pub disconnected: u8,
    /// Expired sessions.
    pub expired: u8,
    /// Interrupts.
    pub interrupted: u8,
    /// Calls that get no reply.
    pub unanswered: u8,
}

/// Programs as a lazily filled table.
pub(super) struct Table {
    pub faults: Faults,
    /// The number of orders in which children are listed. It exceeds 1 if a client depends on the order.
    pub orders_of_lists: AtomicU8,
    /// Whether znode names can recur, because deleting a parent restarts its sequence counter. The gaps between
    /// sequence numbers then matter.
    pub names_return: AtomicBool,
    /// The sites at which a client behaves differently if two observations share a wake-up.
    pub coalesced: Coalesced,
    /// Set if the clients share a clock.
    pub tree: Option<Tree>,
    programs: Vec<Program>,
    /// A snapshot of the statics from before the first run.
    statics: Statics,
    /// Where the clients run.
    sandbox: Sandbox,
    naming: Naming,
    restarts: bool,
    dht: Option<Arc<HashTable>>,
    pub nodes: boxcar::Vec<Node>,
    /// Nodes by the hash of their keys.
    by_key: Mutex<FxHashMap<u64, SmallVec<[NodeId; 1]>>>,
    edges: RwLock<FxHashMap<EdgeKey, Known>>,
    /// The initial node of each program, slot and incarnation.
    starts: Mutex<FxHashMap<(u16, usize, u8), Start>>,
    error: OnceLock<ProgramError>,
    pub allowance: Allowance,
    bytes: AtomicUsize,
    /// Work done so far.
    pub stats: AutomatonStats,
}

impl Table {
    /// Creates an empty table. Programs are numbered in the given order.
    pub fn new(
        programs: Vec<Program>,
        naming: Naming,
        restarts: bool,
        dht: Option<Arc<HashTable>>,
        faults: Faults,
    ) -> Self {
        Self {
            faults,
            orders_of_lists: AtomicU8::new(1),
            names_return: AtomicBool::new(false),
            coalesced: Coalesced::default(),
            tree: None,
            restarts,
            statics: Statics::snapshot(),
            programs,
            sandbox: Sandbox::acquire(),
            naming,
            dht,
            nodes: boxcar::Vec::new(),
            by_key: Mutex::default(),
            edges: RwLock::default(),
            starts: Mutex::default(),
            error: OnceLock::new(),
            allowance: Allowance::current(),
            bytes: AtomicUsize::new(0),
            stats: AutomatonStats::default(),
        }
    }

    /// Puts the clients under the shared clock.
    pub fn with_shared_clock(self) -> Self {
        Self { tree: Some(Tree::new(&self.programs)), ..self }
    }

    /// The first client error. All results after it are invalid.
    pub fn error(&self) -> Option<&ProgramError> {
        self.error.get()
    }

    /// Records a client error, unless there is one already.
    pub fn fail(&self, error: ProgramError) {
        let _ = self.error.set(error);
    }

    pub fn profile(&self, program: u16) -> Profile {
        self.programs[usize::from(program)].profile()
    }

    pub fn any_runner(&self, test: impl Fn(Profile) -> bool) -> bool {
        self.programs.iter().map(Program::profile).any(test)
    }

    /// The naming in use.
    pub fn naming(&self) -> Naming {
        self.naming
    }

    /// The approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Whether the program starts with an open session.
    pub fn starts_connected(&self, program: u16) -> bool {
        self.programs[program as usize].starts_connected()
    }

    /// The program's name.
    pub fn program_name(&self, program: u16) -> &str {
        self.programs[program as usize].name()
    }

    fn spec(&self, program: u16, slot: usize, born: u8, again: Replay) -> RunSpec {
        let hidden = match again {
            Replay::Exact | Replay::Observable | Replay::Repeated | Replay::SelectOrder(_) | Replay::HashKeys(_) => 0,
            Replay::Masked | Replay::Perturbed(0) => 7,
            Replay::Perturbed(variant) => variant.into(),
        };
        RunSpec {
            program,
            slot,
            born,
            restarts: self.restarts,
            naming: self.naming,
            disguise: Disguise {
                untracked_zxid: i64::from(hidden) << 32,
                cversion: (!self.naming.literal_numbers).then_some(hidden),
                jitter: match again {
                    Replay::Perturbed(0) if !self.naming.timed => u32::MAX,
                    Replay::Perturbed(variant) if !self.naming.timed => variant.into(),
                    _ => 0,
                },
            },
            perturbation: match again {
                Replay::Exact | Replay::Observable | Replay::Repeated | Replay::Masked => Perturbation::None,
                Replay::Perturbed(variant) => Perturbation::All { variant, reorders_ids: !self.naming.literal_owners },
                Replay::SelectOrder(variant) => Perturbation::SelectOrder(variant),
                Replay::HashKeys(variant) => Perturbation::HashKeys(variant),
            },
            wall_offset: None,
            is_repetition: again == Replay::Repeated,
            needs_identity: hidden == 0 && again != Replay::Observable,
        }
    }

    /// The initial node of a program, with its binding and the requests sent. `born` is the index of the first session,
    /// which is higher after a restart.
    pub fn start(&self, program: u16, slot: usize, born: u8) -> (NodeId, Bind, SmallVec<[u8; 2]>) {
        if self.tree.is_some() {
            let (node, sent) = self.launch(Launch { program, slot, born, wall_offset: 0, reordering: None });
            return (node, Bind::default(), sent);
        }
        let slot = if self.naming.literal_owners { slot } else { 0 };
        let mut starts = self.starts.lock().expect("starts");
        let (node, sent) = starts.entry((program, slot, born)).or_insert_with(|| self.run_start(program, slot, born));
        (*node, Bind::default(), sent.clone())
    }

    /// Takes one transition. `obs` uses the world's ids, with [`OWN`](super::bind::OWN) for the client itself.
    pub fn step(&self, node: NodeId, bind: &Bind, mut obs: Observation, verify: bool) -> (Bind, Known) {
        if self.naming.literal_numbers && self.naming.literal_owners {
            let key = self.edge_key(node, obs, &Merged::default());
            return (Bind::default(), self.edge(key, verify));
        }
        let mut merged = Merged::new(bind, &mut obs);
        let mut literal = obs.clone();
        merged.encode(bind, &mut obs);
        if self.naming.literal_numbers {
            (merged.seq, merged.zxid) = (Vec::new(), Vec::new());
            restore(&mut obs, &mut literal, true);
        }
        if self.naming.literal_owners {
            merged.who.clear();
            restore(&mut obs, &mut literal, false);
        }
        let known = self.edge(self.edge_key(node, obs, &merged), verify);
        let edge = &known.1;
        let seq = edge.seq.iter().map(|&i| match merged.seq[i as usize] {
            Item::Local(j) => bind.seq[j],
            Item::New(v) => v,
        });
        let zxid = edge.zxid.iter().map(|&i| match merged.zxid[i as usize] {
            Item::Local(j) => bind.zxid[j],
            Item::New(v) => v,
        });
        let bound = Bind {
            seq: seq.collect(),
            zxid: zxid.collect(),
            who: edge.who.iter().map(|&i| merged.who[i as usize]).collect(),
        };
        (bound, known)
    }

    fn edge_key(&self, node: NodeId, obs: Observation, merged: &Merged) -> EdgeKey {
        fn places<T, const N: usize>(items: &[Item<T>]) -> (SmallVec<[u8; N]>, u8)
        where
            [u8; N]: smallvec::Array<Item = u8>,
        {
            let mut local: Vec<(usize, u8)> = Vec::new();
            for (at, item) in items.iter().enumerate() {
                if let Item::Local(j) = item {
                    local.push((*j, at as u8));
                }
            }
            local.order();
            let new = (items.len() - local.len()) as u8;
            (local.into_iter().map(|(_, at)| at).collect(), new)
        }
        let (seq, new_seq) = places(&merged.seq);
        let (zxid, new_zxid) = places(&merged.zxid);
        let old_who = self.nodes[node as usize].history.who.len();
        let new_who = merged.who.len().saturating_sub(old_who) as u8;
        EdgeKey { node, obs, seq, zxid, new_seq, new_zxid, new_who }
    }

    /// Looks up or computes an edge. A search sets `verify`, to have the run checked for determinism.
    fn edge(&self, key: EdgeKey, verify: bool) -> Known {
        let node = &self.nodes[key.node as usize];
        let known = self.edges.read().expect("edge table").get(&key).cloned();
        if let Some(edge) = known {
            if verify && !edge.1.repeated.swap(true, Ordering::Relaxed) {
                let history = self.extended(&node.history, &key);
                let end = self.follow(node, &history, Replay::Observable);
                let repeated = end.and_then(|end| self.repeat(node, &history, &end, 0));
                repeated.unwrap_or_else(|error| self.fail(error));
            }
            return edge;
        }
        let edge = if self.tree.is_some() { self.grow(key.node, &key) } else { self.compute(node, &key, verify) };
        let edge = edge.unwrap_or_else(|error| {
            self.fail(error);
            // A placeholder until the search notices the error.
            Edge::stay(self.broken(node.key.program))
        });
        self.bytes.fetch_add(2 * size_of::<EdgeKey>() + size_of::<Edge>(), Ordering::Relaxed);
        let mut edges = self.edges.write().expect("edge table");
        if let Some(known) = edges.get(&key) {
            return known.clone();
        }
        let edge = Arc::new((key.clone(), edge));
        node.known.lock().expect("known edges").push(edge.clone());
        edges.insert(key, edge.clone());
        edge
    }

    fn compute(&self, node: &Node, key: &EdgeKey, verify: bool) -> Result<Edge, ProgramError> {
        self.ensure_running()?;
        let mut history = self.extended(&node.history, key);
        let begun = Instant::now();
        let end = self.follow(node, &history, Replay::Exact)?;
        self.stats.nanos.fetch_add(begun.elapsed().as_nanos() as u64, Ordering::Relaxed);
        self.stats.runs.fetch_add(1, Ordering::Relaxed);
        self.stats.observed.fetch_add(history.observations.len() as u64, Ordering::Relaxed);
        if verify {
            self.repeat(node, &history, &end, 0)?;
        }
        let Landing { key: to, sent, made, seq, zxid, who } = self.land(node, &history, end)?;
        // A rank can stay the same while its id changes, so compare the origins too.
        let moved: Vec<_> = seq.iter().map(|s| key.seq.iter().position(|p| p == s)).collect();
        let silent = to.marks == node.key.marks
            && to.outcome == node.key.outcome
            && (to.marks.is_empty() || same_marks(&node.key, &to, &who, &moved));
        history.keep(&seq, &zxid, &who);
        let to = self.intern(to, history);
        Ok(Edge { repeated: AtomicBool::new(verify), to, sent, made, silent, woke: 0, seq, zxid, who })
    }

    /// Canonicalises the final state of a run.
    fn land(&self, node: &Node, history: &History, end: RunReport) -> Result<Landing, ProgramError> {
        let land = |end, history: &History| {
            let numbers = (&history.seq[..], &history.zxid[..], &history.who[..]);
            landing(self.naming, end, node.key.slot as usize, numbers)
                .map_err(|name| self.made_up(node.key.program, &history.describe_last(), &name))
        };
        if end.key.memory.is_none() || history.met.is_empty() {
            return land(end, history);
        }
        let landed = land(end.clone(), history)?;
        let disguised = history.disguised(self.naming);
        let again = self.follow(node, &disguised, Replay::Exact)?;
        if land(again, &disguised).is_ok_and(|again| again.key.memory != landed.key.memory) {
            // The client holds a value derived from an id, such as a hash, which the snapshot cannot rename.
            return land(end.with_names(history), history);
        }
        Ok(landed)
    }

    fn extended(&self, history: &History, key: &EdgeKey) -> History {
        let mut history = history.clone();
        self.extend(&mut history, key);
        history
    }

    /// Appends the edge's observation to a history, and picks concrete values for its new ids. Returns whether the old
    /// ids had to be renumbered to make room.
    fn extend(&self, history: &mut History, key: &EdgeKey) -> bool {
        let (naming, mut is_renumbered) = (self.naming, false);
        if !naming.literal_numbers {
            let assign = |h: &History| {
                let seq = place_numbers(&h.seq, &key.seq, key.new_seq, FIRST_SEQ.into(), &h.met.seq)?;
                let zxid = place_numbers(&h.zxid, &key.zxid, key.new_zxid, FIRST_ZXID.into(), &h.met.zxid)?;
                Some((seq, zxid))
            };
            (history.seq, history.zxid) = assign(history).unwrap_or_else(|| {
                (*history, is_renumbered) = (history.spread(naming), true);
                assign(history).expect("there is room after spreading")
            });
        }
        if !naming.literal_owners {
            let free = history.met.who.last().copied().unwrap_or(0) + 1;
            history.who.extend(free..free + u16::from(key.new_who));
        }
        let mut obs = key.obs.clone();
        obs.names(&mut |name| match name {
            Id::Sequence(v) if !naming.literal_numbers => *v = history.seq[*v as usize] as i32,
            Id::Zxid(v) if !naming.literal_numbers && *v != 0 => *v = history.zxid[*v as usize - 1] as u32,
            Id::Owner(w) if !naming.literal_owners => {
                let local = slot_of(*w);
                let global = if local == 0 { 0 } else { history.who[local - 1] as usize };
                *w = who(global, (*w % PER_CLIENT) as usize);
            }
            _ => {}
        });
        history.push(obs);
        is_renumbered
    }

    /// Runs the node's program through a history.
    fn follow(&self, node: &Node, history: &History, again: Replay) -> Result<RunReport, ProgramError> {
        run(&self.request(self.spec_of(node, history, again), history))
    }

    fn spec_of(&self, node: &Node, history: &History, again: Replay) -> RunSpec {
        self.spec(node.key.program, (node.key.slot + history.own).into(), node.key.born, again)
    }

    fn request<'a>(&'a self, spec: RunSpec, history: &'a History) -> RunRequest<'a> {
        let (program, hash_table) = (&self.programs[usize::from(spec.program)], self.dht.as_ref());
        RunRequest {
            program,
            spec,
            history,
            hash_table,
            sandbox: &self.sandbox,
            allowance: &self.allowance,
            when_quiescent: &|| (),
        }
    }

    fn intern(&self, key: ProgramState, history: History) -> NodeId {
        let hash = FxBuildHasher.hash_one(&key);
        let mut by_key = self.by_key.lock().expect("node table");
        let bucket = by_key.entry(hash).or_default();
        if let Some(&id) = bucket.iter().find(|&&id| self.nodes[id as usize].key == key) {
            return id;
        }
        let print = FxBuildHasher.hash_one(key.seen());
        let id = self.nodes.push(Node { print, key, history, known: Mutex::default(), place: None }) as NodeId;
        bucket.push(id);
        id
    }
}

fn run(request: &RunRequest<'_>) -> Result<RunReport, ProgramError> {
    request.program.runner().run(request)
}
