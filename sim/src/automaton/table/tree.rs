//! The exact tree of each client's histories, for clients under the shared clock.
//!
//! Two histories are never the same state, so nothing about a client is guessed. A client is parked where its history
//! ends: the first child of a node costs one observation, and every further child costs a replay.

pub(crate) mod branching;
mod fresh;
mod jitter;
mod parking;
mod references;
mod screen;
mod verify;

use std::collections::BTreeSet;
use std::hash::BuildHasher;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use smallvec::SmallVec;

use self::branching::{Branching, Causes, Child};
use self::jitter::Jitter;
use self::parking::ParkedClients;
use super::{Edge, EdgeKey, Node, NodeId, Replay, Start, Table};
use crate::automaton::canonical::{Landing, landing, landing_with_all};
use crate::bounds::{EXTRA_REPLAYS, SECOND_REPLAYS, START_COST};
use crate::client::learnt::Setup;
use crate::client::observation::Observation;
use crate::runner::history::History;
use crate::runner::live_client::LocalTime;
use crate::runner::state::ProgramState;
use crate::runner::{Input, LiveClient, Program, ProgramError, Reordering, RunReport, RunSpec};

overtake_platform::internal_static! {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
}

/// How often this process has started production code, for a search or for its verification.
pub fn runs_so_far() -> usize {
    RUNS.load(Ordering::Relaxed)
}

type VertexId = u32;

/// How a client starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Launch {
    pub program: u16,
    pub slot: usize,
    pub born: u8,
    /// The milliseconds by which its wall clock is ahead of that of a client which starts at once.
    pub wall_offset: i64,
    pub reordering: Option<Reordering>,
}

/// A node's place in the tree, and the conditions of its next observation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::automaton) struct Place {
    vertex: VertexId,
    pub time: LocalTime,
    at: u64,
    reordering: Option<Reordering>,
}

/// An input whose reordering was seen to matter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Site {
    /// The start of a program.
    Start(u16, Reordering),
    /// An observation after a history, at a local time.
    After(VertexId, u64, Reordering),
}

/// The last input of a history.
struct Vertex {
    launch: Launch,
    /// The history before it, and the observation. A root has neither.
    parent: Option<(VertexId, EdgeKey)>,
    at: u64,
    reordering: Option<Reordering>,
    node: NodeId,
    /// A hash of the canonical report.
    report: u64,
    /// Set for a process, whose libraries draw their random numbers out of sight.
    jitter: Option<Jitter>,
    depth: u32,
    first_child: Option<Child>,
    causes: Causes,
    is_verified: bool,
    logged: Vec<String>,
}

#[derive(Default)]
struct Growth {
    vertices: Vec<Vertex>,
    roots: FxHashMap<Launch, Start>,
    /// Nodes that differ from another only in the conditions of their next observation.
    prepared: FxHashMap<(VertexId, u64, Option<Reordering>), NodeId>,
    /// The vertex behind a transition into a node that all clients with the same end share.
    ends: FxHashMap<(Option<VertexId>, NodeId), VertexId>,
    parked: ParkedClients,
    /// The ends of the runs with which properties have compared others.
    references: BTreeSet<VertexId>,
    /// How many replays are left for rarely needed variants.
    extra_replays: usize,
    second_replays: usize,
    /// A leaf was not replayed with the second of several ready things first.
    has_sampled_orders: bool,
}

pub(in crate::automaton) struct Tree {
    /// Clients run one at a time, because they share the statics of the process.
    growth: Mutex<Growth>,
    sites: Mutex<FxHashSet<Site>>,
    setups: Vec<Setup>,
    max_parked: usize,
    /// How many reorderings a run may have.
    pub max_reorderings: AtomicUsize,
    /// How many processes may be verified at once.
    pub threads: AtomicUsize,
    /// Whether clients that have ended differ by the lines that they have printed.
    pub keeps_printed: AtomicBool,
}

impl Tree {
    pub(super) fn new(programs: &[Program]) -> Self {
        let shares_statics =
            programs.iter().any(|program| program.learnt.shares_statics() && !program.profile().is_process);
        Self {
            growth: Mutex::new(Growth {
                extra_replays: EXTRA_REPLAYS.get(),
                second_replays: SECOND_REPLAYS.get(),
                ..Growth::default()
            }),
            sites: Mutex::default(),
            max_reorderings: AtomicUsize::new(1),
            threads: AtomicUsize::new(1),
            keeps_printed: AtomicBool::new(true),
            setups: programs.iter().map(|program| program.setup()).collect(),
            max_parked: if shares_statics { 0 } else { parking::capacity() },
        }
    }

    fn growth(&self) -> MutexGuard<'_, Growth> {
        self.growth.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_site(&self, site: Site) -> bool {
        self.sites.lock().expect("sites").contains(&site)
    }

    pub fn sites(&self) -> usize {
        self.sites.lock().expect("sites").len()
    }

    pub fn has_sampled_orders(&self) -> bool {
        self.growth().has_sampled_orders
    }

    pub fn most_common_branching(&self) -> Option<(Branching, usize)> {
        branching::most_common(self.growth().vertices.iter().filter(|it| it.is_leaf()).map(|leaf| leaf.causes))
    }

    /// Ends the parked clients.
    pub fn unpark(&self) {
        self.growth().parked.clear();
    }
}

impl Vertex {
    fn is_leaf(&self) -> bool {
        self.first_child.is_none()
    }

    fn site(&self, reordering: Reordering) -> Site {
        let after = |(parent, _): &(VertexId, _)| Site::After(*parent, self.at, reordering);
        self.parent.as_ref().map_or(Site::Start(self.launch.program, reordering), after)
    }
}

impl Growth {
    /// The vertices from the root to this one.
    fn lineage(&self, last: VertexId) -> Vec<VertexId> {
        let parent = |at: &VertexId| self.vertices[*at as usize].parent.as_ref().map(|(parent, _)| *parent);
        let mut lineage: Vec<_> = std::iter::successors(Some(last), parent).collect();
        lineage.reverse();
        lineage
    }

    fn path(&self, last: VertexId) -> Vec<&Vertex> {
        self.lineage(last).into_iter().map(|at| &self.vertices[at as usize]).collect()
    }
}

/// The inputs that lead along a path.
fn inputs(path: &[&Vertex], history: &History) -> Vec<Input> {
    let observations = std::iter::once(None).chain(history.observations.iter().cloned().map(Some));
    path.iter()
        .zip(observations)
        .map(|(vertex, obs)| Input { obs, at: vertex.at, reordering: vertex.reordering })
        .collect()
}

fn fingerprint(landing: &Landing, time: LocalTime) -> u64 {
    FxBuildHasher.hash_one((&landing.key, &landing.sent, time))
}

impl Table {
    fn tree(&self) -> &Tree {
        self.tree.as_ref().expect("the clients share a clock")
    }

    /// The initial node of a client that starts in this way.
    pub fn launch(&self, mut launch: Launch) -> Start {
        launch.slot = if self.naming.literal_owners { launch.slot } else { 0 };
        let learnt = &self.programs[usize::from(launch.program)].learnt;
        // Histories hold local time. The start time enters them only through the wall clock.
        launch.wall_offset = if learnt.reads_wall_clock() { launch.wall_offset } else { 0 };
        let mut growth = self.tree().growth();
        if let Some(start) = growth.roots.get(&launch) {
            return start.clone();
        }
        let start = match self.plant(&mut growth, launch) {
            Ok(edge) => (edge.to, edge.sent),
            Err(error) => {
                self.fail(error);
                (self.broken(launch.program), SmallVec::new())
            }
        };
        growth.roots.insert(launch, start.clone());
        start
    }

    fn plant(&self, growth: &mut Growth, launch: Launch) -> Result<Edge, ProgramError> {
        self.ensure_running()?;
        growth.parked.make_room(self.tree().max_parked);
        let start = || vec![Input { obs: None, at: 0, reordering: launch.reordering }];
        let history = History::default();
        // The very first run also draws whatever libraries draw once per process.
        if self.programs[usize::from(launch.program)].learnt.begins() {
            self.last_report(launch, &mut *self.spawn(launch, &history, Replay::Exact)?, start())?;
        }
        let mut client = self.spawn(launch, &history, Replay::Exact)?;
        let report = self.last_report(launch, &mut *client, start())?;
        self.charge(START_COST.get(), 1);
        let input = (0, launch.reordering, Causes::at_start(launch));
        self.add_vertex(growth, launch, None, input, (history, client), report)
    }

    /// Computes an edge by giving one more input to the node's client.
    pub(super) fn grow(&self, from: NodeId, key: &EdgeKey) -> Result<Edge, ProgramError> {
        self.ensure_running()?;
        let Some(place) = self.nodes[from as usize].place else {
            // The client has exited, and observes nothing.
            let ids = &self.nodes[from as usize].history;
            let who = (0..ids.who.len() as u8).collect();
            return Ok(Edge { seq: key.seq.clone(), zxid: key.zxid.clone(), who, ..Edge::stay(from) });
        };
        let (mut growth, begun) = (self.tree().growth(), Instant::now());
        let (mut history, client) = match growth.parked.take(place.vertex) {
            Some((history, client)) => (history, Some(client)),
            None => (self.history_of(&growth.path(place.vertex)), None),
        };
        let is_renumbered = self.extend(&mut history, key);
        let input = Input { obs: history.observations.last().cloned(), at: place.at, reordering: place.reordering };
        let parent = &growth.vertices[place.vertex as usize];
        let (launch, child, causes) =
            (parent.launch, Child::of(&input), parent.causes.then(&input, parent.first_child));
        let reached = if matches!(key.obs, Observation::Fire(_)) { u64::MAX } else { place.at };
        parent.jitter.iter().for_each(|jitter| jitter.reach(reached));
        let (mut client, inputs) = match client.filter(|_| !is_renumbered) {
            Some(client) => (client, vec![input]),
            None => {
                growth.parked.make_room(self.tree().max_parked);
                let mut inputs = inputs(&growth.path(place.vertex), &history);
                inputs.push(input);
                (self.spawn(launch, &history, Replay::Exact)?, inputs)
            }
        };
        let report = self.last_report(launch, &mut *client, inputs);
        if matches!(report, Err(ProgramError::NotDeterministic { .. })) {
            self.blame_sharing(&growth.path(place.vertex))?;
        }
        let report = report?;
        self.stats.nanos.fetch_add(begun.elapsed().as_nanos() as u64, Ordering::Relaxed);
        // The cost is that of the tree, and not of this process's luck with parking, so that every check repeats.
        let parent = &mut growth.vertices[place.vertex as usize];
        match parent.first_child {
            Some(_) => self.charge(START_COST.get() + u64::from(parent.depth), 1),
            None => self.charge(1, 0),
        }
        parent.first_child.get_or_insert(child);
        let parent = Some((place.vertex, key.clone()));
        self.add_vertex(&mut growth, launch, parent, (place.at, place.reordering, causes), (history, client), report)
    }

    pub fn charge(&self, observations: u64, runs: u64) {
        self.stats.observed.fetch_add(observations, Ordering::Relaxed);
        self.stats.runs.fetch_add(runs, Ordering::Relaxed);
    }

    fn history_of(&self, path: &[&Vertex]) -> History {
        let mut history = History::default();
        for (_, key) in path.iter().filter_map(|vertex| vertex.parent.as_ref()) {
            self.extend(&mut history, key);
        }
        history
    }

    fn launch_spec(&self, launch: Launch, history: &History, again: Replay) -> RunSpec {
        let spec = self.spec(launch.program, launch.slot + usize::from(history.own), launch.born, again);
        RunSpec { wall_offset: Some(launch.wall_offset), ..spec }
    }

    fn spawn(&self, launch: Launch, history: &History, again: Replay) -> Result<Box<dyn LiveClient>, ProgramError> {
        self.ensure_same_setup(launch.program)?;
        RUNS.fetch_add(1, Ordering::Relaxed);
        let empty = History::default();
        let request = self.request(self.launch_spec(launch, history, again), &empty);
        request.program.runner().spawn(&request)
    }

    fn last_report(
        &self,
        launch: Launch,
        client: &mut dyn LiveClient,
        inputs: Vec<Input>,
    ) -> Result<RunReport, ProgramError> {
        let (mut reports, error) = client.feed(inputs, 1);
        self.ensure_comparable(launch.program, error.as_ref())?;
        error.map_or_else(|| Ok(reports.pop().expect("each input has a report")), Err)
    }

    /// Like [`ensure_same_setup`](Self::ensure_same_setup), but no restart undoes a change to a captured value.
    fn ensure_comparable(&self, program: u16, error: Option<&ProgramError>) -> Result<(), ProgramError> {
        match error {
            Some(error @ ProgramError::ChangesCaptured { .. }) => Err(error.clone()),
            _ => self.ensure_same_setup(program),
        }
    }

    /// Restarts the search if a run has revealed something that changes how the program is run.
    fn ensure_same_setup(&self, program: u16) -> Result<(), ProgramError> {
        let at = usize::from(program);
        match self.programs[at].setup() == self.tree().setups[at] {
            true => Ok(()),
            false => Err(ProgramError::LearntMore { program: self.program_name(program).into() }),
        }
    }

    /// Restarts the search if a history may have failed to repeat because hosted clients share this process.
    ///
    /// Where they cannot be separated, they run one at a time: a parked client may hold something, such as a pool.
    fn blame_sharing(&self, path: &[&Vertex]) -> Result<(), ProgramError> {
        self.blame_statics(path)?;
        let program = path[0].launch.program;
        let blamed = &self.programs[usize::from(program)];
        if !blamed.profile().is_process {
            blamed.learnt.learn_shared_statics();
        }
        self.ensure_same_setup(program)
    }

    fn add_vertex(
        &self,
        growth: &mut Growth,
        launch: Launch,
        parent: Option<(VertexId, EdgeKey)>,
        (at, reordering, causes): (u64, Option<Reordering>, Causes),
        (history, client): (History, Box<dyn LiveClient>),
        mut report: RunReport,
    ) -> Result<Edge, ProgramError> {
        if !self.tree().keeps_printed.load(Ordering::Relaxed) {
            report.key.output.forget_printed();
        }
        let (vertex, time, logged) =
            (growth.vertices.len() as VertexId, report.time, std::mem::take(&mut report.logged));
        let numbers = (&history.seq[..], &history.zxid[..], &history.who[..]);
        let made_up = |name: String| self.made_up(launch.program, &history.describe_last(), &name);
        let has_exited = report.key.ended && report.key.ops.is_empty();
        let exit = has_exited.then(|| landing(self.naming, report.clone(), launch.slot, numbers));
        let whole = landing_with_all(self.naming, report, launch.slot, numbers).map_err(made_up)?;
        let report = fingerprint(&whole, time);
        let jitter = self.profile(launch.program).is_process.then(|| Jitter::of(&whole, time));
        let Landing { key, sent, made, seq, zxid, who } = exit.transpose().map_err(made_up)?.unwrap_or(whole);
        let mut ids = History {
            seq: history.seq.clone(),
            zxid: history.zxid.clone(),
            who: history.who.clone(),
            ..History::default()
        };
        ids.keep(&seq, &zxid, &who);
        let before = parent.as_ref().map(|(parent, _)| *parent);
        let node = if has_exited {
            let node = self.intern(key, ids);
            growth.ends.insert((before, node), vertex);
            node
        } else {
            growth.parked.park(vertex, history, client);
            let place = Place { vertex, time, at: time.now, reordering: None };
            let print = FxBuildHasher
                .hash_one((before.map(|at| self.nodes[growth.vertices[at as usize].node as usize].print), report));
            self.add_node(key, ids, print, place)
        };
        let depth = before.map_or(0, |parent| growth.vertices[parent as usize].depth + 1);
        let (first_child, is_verified) = (None, false);
        growth.vertices.push(Vertex {
            launch,
            parent,
            at,
            reordering,
            node,
            report,
            jitter,
            depth,
            first_child,
            causes,
            is_verified,
            logged,
        });
        Ok(Edge {
            repeated: AtomicBool::new(true),
            to: node,
            sent,
            made,
            silent: false,
            woke: time.woke,
            seq,
            zxid,
            who,
        })
    }

    fn add_node(&self, key: ProgramState, history: History, print: u64, place: Place) -> NodeId {
        self.bytes.fetch_add(size_of::<Node>() + size_of::<Vertex>() + 1024, Ordering::Relaxed);
        self.nodes.push(Node { key, print, history, known: Mutex::default(), place: Some(place) }) as NodeId
    }

    /// The same state, whose next observation comes at the local time `at` and is handled in that order.
    pub fn prepare(&self, id: NodeId, at: u64, reordering: Option<Reordering>) -> NodeId {
        let node = &self.nodes[id as usize];
        let Some(before) = node.place else { return id };
        let place = Place { at: at.max(before.time.now), reordering, ..before };
        if place == before {
            return id;
        }
        let mut growth = self.tree().growth();
        let plain = growth.vertices[place.vertex as usize].node;
        if (place.at, reordering) == (place.time.now, None) {
            return plain;
        }
        *growth.prepared.entry((place.vertex, place.at, reordering)).or_insert_with(|| {
            let print = FxBuildHasher.hash_one((self.nodes[plain as usize].print, place.at, reordering));
            self.add_node(node.key.clone(), node.history.clone(), print, place)
        })
    }

    /// Records that a client was still at the node at this local time.
    pub fn note_time(&self, id: NodeId, time: u64) {
        if let Some(place) = self.nodes.get(id as usize).and_then(|node| node.place) {
            self.tree().growth().vertices[place.vertex as usize].jitter.iter().for_each(|jitter| jitter.reach(time));
        }
    }

    /// The node of a client that has not started yet.
    pub fn unstarted(&self, program: u16, slot: u16) -> NodeId {
        let key = ProgramState { slot, born: 1, idle: false, ended: false, ..ProgramState::exited(program) };
        self.intern(key, History::default())
    }

    /// Whether the reordering was seen to matter for the next input of a client at this node.
    pub fn is_reordering_site(&self, id: NodeId, reordering: Reordering) -> bool {
        let node = &self.nodes[id as usize];
        let after = |place: Place| Site::After(place.vertex, place.at, reordering);
        self.tree().is_site(node.place.map_or(Site::Start(node.key.program, reordering), after))
    }

    /// The vertex that a client has reached by going from one node to another.
    fn vertex_of(&self, growth: &Growth, from: Option<NodeId>, to: NodeId) -> Option<VertexId> {
        let vertex = |node: NodeId| self.nodes[node as usize].place.map(|place| place.vertex);
        let before = from.and_then(vertex);
        vertex(to).or_else(|| growth.ends.get(&(before, to)).copied()).filter(|after| Some(*after) != before)
    }

    /// The lines that a client logs between two nodes.
    pub(super) fn logged_in_tree(&self, from: Option<NodeId>, to: NodeId) -> Vec<String> {
        let growth = self.tree().growth();
        self.vertex_of(&growth, from, to).map_or_else(Vec::new, |at| growth.vertices[at as usize].logged.clone())
    }
}
