//! The tree of a command's turns and reactions, with processes parked at some of its nodes.
//!
//! A known turn costs nothing. A new one is given to the process that is parked at its node, or else to a copy of the
//! nearest *snapshot* above it, which first repeats the turns in between. A snapshot is kept wherever that repetition
//! has become more expensive than a copy. Parking affects only the cost: every repeated reaction must be the known one.
//!
//! A root stands for one start of the command. Runs with different seeds and start times can share a root, that of
//! their [`Template`]. They branch after the imports, at the turn that gives each its [`Identity`].

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::{Duration, Instant};

use overtake_platform::Refusal;
use overtake_sim::runner::{Allowance, ProcessSetup, Purpose, Template};

use crate::instance::{Instance, Launch, Limits, reap_dying, refusals};
use crate::parking::{self, Share};
use crate::rehearsals::Rehearsals;
use crate::running::Running;
use crate::shared_files::{Contention, Run};
use crate::turn::{Identity, Reaction, Rest, Turn};
use crate::{Command, Role};

/// A snapshot is kept where the turns since the last one took this many times as long as a copy.
const SNAPSHOT_FACTOR: u32 = 6;
const MIN_PARKED: usize = 2;
/// The processes of a command that has not run for this long are ended first.
const MAX_IDLE: Duration = Duration::from_secs(5);

overtake_platform::internal_static! {
    static CACHES: Mutex<Vec<Weak<Cache>>> = Mutex::new(Vec::new());
}

type NodeId = usize;

/// Runs with the same lane share their results.
type Lane = (Purpose, usize);

struct Node {
    /// `None` for a root, which stands for a process that has not started.
    edge: Option<Edge>,
    children: HashMap<(Lane, Turn), NodeId>,
}

impl Node {
    /// A turn is stored as one that may skip finalisers only if it did, so that all other turns are shared.
    fn child(&self, key: &mut (Lane, Turn)) -> Option<NodeId> {
        let may_skip = std::mem::take(&mut key.1.may_skip_finalisers);
        let exact = self.children.get(key).copied();
        key.1.may_skip_finalisers = may_skip;
        may_skip.then(|| self.children.get(key).copied()).flatten().or(exact)
    }
}

struct Edge {
    parent: NodeId,
    turn: Turn,
    reaction: Arc<Reaction>,
}

struct Parked {
    instance: Instance,
    /// A snapshot is only copied. Any other process moves on.
    is_snapshot: bool,
    /// How long it would take to get here from the nearest snapshot above.
    cost: Duration,
    _share: Share,
    /// The process with the lowest value is ended first.
    worth: Duration,
}

#[derive(Default)]
struct Tree {
    nodes: Vec<Node>,
    roots: HashMap<(Lane, Launch), NodeId>,
    parked: BTreeMap<NodeId, Parked>,
    /// The worth of the last process that was ended. Adding it ages the others (GreedyDual; Young, 1994).
    inflation: Duration,
    /// The moving average of the time that a copy takes.
    copy_cost: Option<Duration>,
    repetitions: usize,
    rehearsals: Rehearsals,
    last_parked: Option<Instant>,
}

pub struct Cache {
    pub command: Command,
    replica_set: OnceLock<Option<String>>,
    tree: Mutex<Tree>,
    running: Running<(NodeId, Lane, Turn)>,
    contention: Contention,
}

impl Cache {
    pub fn new(command: Command) -> Arc<Self> {
        let (replica_set, tree, running, contention) = Default::default();
        let cache = Arc::new(Self { command, replica_set, tree, running, contention });
        let mut caches = CACHES.lock().unwrap_or_else(PoisonError::into_inner);
        caches.retain(|cache| cache.strong_count() > 0);
        caches.push(Arc::downgrade(&cache));
        cache
    }

    /// The replica set that the command expects. Finding it reads the command's files.
    pub fn replica_set(&self) -> Option<String> {
        self.replica_set.get_or_init(|| crate::replica_set::expected_by(&self.command)).clone()
    }

    fn tree(&self) -> MutexGuard<'_, Tree> {
        self.tree.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends the processes of the commands that are idle. The caller's own tree is locked, and so is left alone.
fn end_idle_commands() {
    let caches: Vec<_> =
        CACHES.lock().unwrap_or_else(PoisonError::into_inner).iter().filter_map(Weak::upgrade).collect();
    for mut tree in caches.iter().flat_map(|cache| cache.tree.try_lock()) {
        if tree.last_parked.is_some_and(|time| time.elapsed() > MAX_IDLE) {
            tree.parked.clear();
        }
    }
}

impl Drop for Cache {
    fn drop(&mut self) {
        self.tree().parked.clear();
        reap_dying();
        self.contention.clean_up();
    }
}

/// The position of one run in the tree.
pub struct Cursor {
    cache: Arc<Cache>,
    /// That of its template, if it has one.
    launch: Launch,
    identity: Identity,
    lane: Lane,
    node: NodeId,
    /// Whether the next turn has the same results in all lanes. The root then keeps verification apart.
    is_shared: bool,
    has_template: bool,
    /// Whether the client has so far stopped for nothing but the end of its imports.
    is_starting: bool,
    allowance: Allowance,
}

impl Cursor {
    /// Must be called on the thread of the driver.
    pub fn new(cache: Arc<Cache>, mut launch: Launch, setup: ProcessSetup, template: Option<Template>) -> Self {
        let (mut tree, allowance, identity) = (cache.tree(), Allowance::current(), launch.identity());
        let is_repetition = setup.purpose == Purpose::Repetition;
        tree.repetitions += usize::from(is_repetition);
        let lane = match setup.purpose {
            Purpose::Repetition => (setup.purpose, tree.repetitions),
            Purpose::Verification => (setup.purpose, tree.rehearsals.lane(allowance.is_speculative())),
            _ => (setup.purpose, 0),
        };
        let root_lane = match template {
            Some(Template { verifies: true, .. }) => {
                (Purpose::Search, tree.rehearsals.lane(allowance.is_speculative()))
            }
            Some(_) => (Purpose::Search, 0),
            // The start of the runtime is verified at one time of day, and not again for every late start.
            None if setup.is_shifted && !is_repetition => (Purpose::Search, lane.1),
            None => lane,
        };
        if let Some(template) = template {
            (launch.seed, launch.wall_clock) = (template.seed, template.wall_clock);
        }
        let new = tree.nodes.len();
        let node = *tree.roots.entry((root_lane, launch.clone())).or_insert(new);
        if node == new {
            tree.nodes.push(Node { edge: None, children: HashMap::new() });
        }
        drop(tree);
        let has_template = template.is_some();
        Self { cache, launch, identity, lane, node, is_shared: true, has_template, is_starting: true, allowance }
    }

    /// What the client gets after its imports, if it is a copy of a template.
    pub fn own_identity(&self) -> Option<Identity> {
        self.has_template.then_some(self.identity)
    }

    /// Whether a refusal may be due to the seed or the time of the template.
    pub fn suspects_template(&self) -> bool {
        self.identity != self.launch.identity() && !self.allowance.is_speculative() && !self.allowance.is_over()
    }

    /// Gives the client its next turn.
    pub fn advance(&mut self, turn: Turn) -> Result<Arc<Reaction>, Refusal> {
        let mut key = (if self.is_shared { (Purpose::Search, 0) } else { self.lane }, turn);
        let known = self.cache.tree().nodes[self.node].child(&mut key);
        self.node = known.map_or_else(|| self.grow(key), Ok).inspect_err(|_| {
            if !self.allowance.is_speculative() {
                self.cache.contention.clean_up();
            }
        })?;
        let reaction = self.cache.tree().edge(self.node).reaction.clone();
        let has_imported = matches!(reaction.rest, Rest::Imported { .. });
        self.is_shared &= self.has_template && !has_imported;
        self.is_starting &= has_imported;
        Ok(reaction)
    }

    /// The bytes that the client may occupy. A command is told them, and a closure gets half of its check's.
    fn memory(&self) -> usize {
        let Command { closure, memory, .. } = &self.cache.command;
        self.allowance.memory().filter(|_| closure.is_some()).map_or(*memory, |all| all / 2)
    }

    fn limits(&self) -> Limits {
        Limits::new(self.allowance.clone(), self.memory())
    }

    fn start(&self, launch: &Launch) -> Result<Instance, Refusal> {
        crate::STARTS.fetch_add(1, Ordering::Relaxed);
        Ok(Instance::start(&self.cache.command, launch)?.within(self.limits()))
    }

    /// Fails if a new turn shows that the clients coordinate through files. Other roles run alone.
    fn review(&self, instance: &Instance, turn: &Turn, reaction: &Arc<Reaction>) -> Result<(), Refusal> {
        if self.cache.command.role != Role::Client || !self.launch.has_rivals {
            return Ok(());
        }
        // The experiments below need the file system to themselves.
        if self.allowance.is_speculative() && instance.paths().has_taken_any() {
            return Err(Allowance::refusal());
        }
        let history = || {
            let tree = self.cache.tree();
            let edge = |node: NodeId| tree.nodes[node].edge.as_ref();
            let earlier = std::iter::successors(edge(self.node), |later| edge(later.parent));
            let mut history = vec![(turn.clone(), reaction.clone())];
            history.extend(earlier.map(|edge| (edge.turn.clone(), edge.reaction.clone())));
            history.reverse();
            history
        };
        self.cache.contention.review(&Run {
            launch: &self.launch,
            identity: self.identity,
            paths: instance.paths(),
            has_exited: matches!(reaction.rest, Rest::Exited(_)),
            history: &history,
            start: &|launch| self.start(launch),
        })
    }

    /// The tree is not locked during a turn, so that other cursors can run their processes meanwhile.
    fn grow(&self, mut key: (Lane, Turn)) -> Result<NodeId, Refusal> {
        let _claim = self.cache.running.claim((self.node, key.0, key.1.clone()));
        if let Some(known) = self.cache.tree().nodes[self.node].child(&mut key) {
            return Ok(known);
        }
        let start = Instant::now();
        let (mut instance, mut cost) = self.reach()?;
        let reaction = Arc::new(timed(&mut cost, || instance.take_turn(&key.1))?);
        key.1.may_skip_finalisers = reaction.has_skipped_finalisers;
        if let (true, Rest::Exited(result)) = (self.is_starting, &reaction.rest)
            && (self.cache.command.closure.is_none() || result.is_err())
        {
            return Err(refusals::never_connected(result, &reaction.log));
        }
        self.review(&instance, &key.1, &reaction)?;
        let bytes = (!matches!(reaction.rest, Rest::Exited(_))).then(|| instance.memory());
        let mut tree = self.cache.tree();
        if let Some(known) = tree.nodes[self.node].children.get(&key).copied() {
            return tree.compare(known, &reaction).map(|()| known);
        }
        self.allowance.note_new_work(start.elapsed());
        let (child, edge) = (tree.nodes.len(), Edge { parent: self.node, turn: key.1.clone(), reaction });
        tree.nodes.push(Node { edge: Some(edge), children: HashMap::new() });
        tree.nodes[self.node].children.insert(key, child);
        if let Some(bytes) = bytes {
            tree.park(child, (instance, bytes), cost, false, self.memory())?;
        }
        Ok(child)
    }

    /// A process in the state of this cursor, and what it has cost since the last snapshot.
    fn reach(&self) -> Result<(Instance, Duration), Refusal> {
        let (mut tree, mut path, mut at) = (self.cache.tree(), Vec::new(), self.node);
        let found = loop {
            match (tree.unpark(at), &tree.nodes[at].edge) {
                (None, Some(edge)) => path.push((std::mem::replace(&mut at, edge.parent), edge.turn.clone())),
                (found, _) => break found,
            }
        };
        drop(tree);
        let (mut instance, mut cost) = match found {
            Some((parked, cost)) => (parked.within(self.limits()), cost),
            None => (self.start(&self.launch)?, Duration::ZERO),
        };
        loop {
            let mut tree = self.cache.tree();
            // A setup has one history, so it would never return to a snapshot.
            if !matches!(self.cache.command.role, Role::Setup(_))
                && cost > SNAPSHOT_FACTOR * tree.copy_cost.unwrap_or_default()
                && let Some(copy) = tree.copy(&mut instance)
            {
                let mut original = std::mem::replace(&mut instance, copy);
                let bytes = original.memory();
                tree.park(at, (original, bytes), std::mem::take(&mut cost), true, self.memory())?;
            }
            drop(tree);
            let Some((next, turn)) = path.pop() else { return Ok((instance, cost)) };
            let reaction = timed(&mut cost, || instance.take_turn(&turn))?;
            self.cache.tree().compare(next, &reaction)?;
            at = next;
        }
    }
}

fn timed<T>(total: &mut Duration, work: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let result = work();
    *total += start.elapsed();
    result
}

impl Tree {
    fn edge(&self, node: NodeId) -> &Edge {
        self.nodes[node].edge.as_ref().expect("the node is not a root")
    }

    fn copy(&mut self, instance: &mut Instance) -> Option<Instance> {
        let mut cost = Duration::ZERO;
        let copy = timed(&mut cost, || instance.copy())?;
        self.copy_cost = Some(self.copy_cost.map_or(cost, |average| (7 * average + cost.min(2 * average)) / 8));
        Some(copy)
    }

    /// Takes the process at this node, or a copy if it is a snapshot.
    fn unpark(&mut self, node: NodeId) -> Option<(Instance, Duration)> {
        let mut parked = self.parked.remove(&node)?;
        if !parked.is_snapshot {
            return Some((parked.instance, parked.cost));
        }
        let copy = self.copy(&mut parked.instance)?;
        self.parked.insert(node, Parked { worth: self.inflation + parked.cost, ..parked });
        Some((copy, Duration::ZERO))
    }

    fn park(
        &mut self,
        node: NodeId,
        (instance, bytes): (Instance, usize),
        cost: Duration,
        is_snapshot: bool,
        memory: usize,
    ) -> Result<(), Refusal> {
        if bytes > memory {
            return Err(refusals::out_of_memory(bytes, memory));
        }
        let new = Parked { instance, is_snapshot, cost, _share: Share::new(bytes), worth: self.inflation + cost };
        self.last_parked = Some(Instant::now());
        if parking::is_over(memory) {
            end_idle_commands();
        }
        // Other commands must not take the last few, or every turn would need a new start.
        while parking::is_over(memory) && self.parked.len() > MIN_PARKED {
            let least = self.parked.iter().min_by_key(|(_, parked)| parked.worth).map(|(node, _)| *node);
            self.inflation = least.and_then(|node| self.parked.remove(&node)).expect("some are parked").worth;
        }
        self.parked.insert(node, new);
        Ok(())
    }

    /// Fails unless a repeated turn has the known reaction.
    fn compare(&self, node: NodeId, second: &Reaction) -> Result<(), Refusal> {
        if second.matches(&self.edge(node).reaction) { Ok(()) } else { Err(self.difference(node, second)) }
    }

    /// The transcripts of two runs that agree before this node.
    fn difference(&self, node: NodeId, second: &Reaction) -> Refusal {
        const MAX_TURNS_SHOWN: usize = 4;
        let last = self.edge(node);
        let before = std::iter::successors(Some(last), |edge| self.nodes[edge.parent].edge.as_ref()).skip(1);
        let mut lines: Vec<_> =
            before.take(MAX_TURNS_SHOWN).map(|it| format!("{}: {}", it.turn, it.reaction)).collect();
        lines.reverse();
        lines.push(format!("{}; the first run {}", last.turn, last.reaction));
        lines.push(format!("the second run {second}"));
        refusals::not_deterministic(lines.join("\n"))
    }
}
