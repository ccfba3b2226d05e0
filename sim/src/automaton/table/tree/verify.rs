//! Differential replay of the tree's leaves.
//!
//! Each leaf is run again alone, with other ids, random numbers and hash keys, and with ready tasks and `select!`
//! branches in another order. Every report on the way must be the recorded one. A difference is traced to its cause,
//! which either becomes a choice of the search or makes the client not checkable.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use super::jitter::Jitter;
use super::screen::Job;
use super::{Growth, Launch, Vertex, VertexId, fingerprint, inputs};
use crate::automaton::canonical::{Landing, landing_with_all};
use crate::automaton::table::{NodeId, Replay, Table};
use crate::bounds::{MAX_EXTRA_DEPTH, MAX_PARKED_SAMPLES};
use crate::names::{Id, VisitIds, slot_of};
use crate::runner::history::History;
use crate::runner::hosted::{HIGH_STREAM, LOW_STREAM};
use crate::runner::process::WALL_SHIFT;
use crate::runner::{ProgramError, Reordering, Shortcut};

/// The further perturbations that the first leaves get.
const EXTRA_VARIANTS: [u16; 3] = [1, 2, 3];
/// The variant that polls the second of several ready things first. The others poll the last one first.
const SECOND_FIRST: u16 = 1;

/// How a replay differs from the first run.
#[derive(Clone, Copy)]
struct Variation {
    environment: Replay,
    /// The variant of other ids.
    renamed: Option<u16>,
    /// The variant of another order of children.
    relisted: Option<u16>,
    /// Applies to the inputs in the range `reordered`, except where the search varies the order itself.
    reordering: Option<Reordering>,
    reordered: (usize, usize),
    /// The milliseconds by which the wall clock is set ahead.
    wall_shift: i64,
    /// Whether a deadline may differ if the clock has not reached it.
    allows_jitter: bool,
}

const EXACT: Variation = Variation {
    environment: Replay::Exact,
    renamed: None,
    relisted: None,
    reordering: None,
    reordered: (0, usize::MAX),
    wall_shift: 0,
    allows_jitter: true,
};

impl Variation {
    /// Only the wall clock differs. A deadline that depends on it is no jitter: it comes sooner for a late client.
    fn only_wall_clock(self) -> Self {
        Self { wall_shift: self.wall_shift, allows_jitter: false, ..EXACT }
    }
}

/// The first report of a replay that is not the recorded one.
struct Divergence {
    at: usize,
    /// What the client did instead.
    behaviour: String,
    has_drawn: bool,
}

impl Table {
    /// Verifies the leaves that are new since the last call.
    pub(in crate::automaton::table) fn verify_leaves(&self) {
        let mut growth = self.tree().growth();
        let is_open =
            |it: &Vertex| it.jitter.as_ref().is_some_and(Jitter::take_overdue) || it.is_leaf() && !it.is_verified;
        let mut leaves: Vec<_> = (0..).zip(&growth.vertices).filter(|(_, it)| is_open(it)).map(|(at, _)| at).collect();
        if self.programs.iter().any(|program| program.profile().is_process) {
            // In depth-first order, the snapshots of a process along one leaf's path serve the next leaf.
            leaves.sort_by_cached_key(|leaf| growth.path(*leaf).iter().map(|vertex| vertex.node).collect::<Vec<_>>());
        }
        self.verify_all(&mut growth, &leaves);
        drop(growth);
        if self.tree().max_parked == 0 {
            self.verify_beside_a_parked_client();
        }
    }

    /// Verifies the histories that clients go through in these transitions.
    pub fn verify_transitions(&self, transitions: impl Iterator<Item = (Option<NodeId>, NodeId)>) {
        let mut growth = self.tree().growth();
        let mut ends: BTreeSet<_> = transitions.filter_map(|(from, to)| self.vertex_of(&growth, from, to)).collect();
        for end in ends.clone() {
            let parent = |at: &VertexId| growth.vertices[*at as usize].parent.as_ref().map(|(parent, _)| *parent);
            std::iter::successors(parent(&end), parent).for_each(|ancestor| _ = ends.remove(&ancestor));
        }
        let ends: Vec<_> = ends.into_iter().collect();
        self.verify_all(&mut growth, &ends);
        if self.error().is_none() {
            self.verify_references(&mut growth).unwrap_or_else(|error| self.fail(error));
        }
        if self.error().is_none() {
            self.collect_logs(&mut growth, &ends);
        }
    }

    /// Replays the longest history of each process, to learn before a large search that it depends on the date or on
    /// random numbers. Any other difference is left to the verification of the leaves.
    pub fn probe_longest_histories(&self) {
        let mut growth = self.tree().growth();
        growth.parked.clear();
        for (program, _) in (0..).zip(self.programs.iter()).filter(|(_, it)| it.profile().is_process) {
            let own = (0..).zip(&growth.vertices).filter(|(_, it)| it.launch.program == program);
            let Some((longest, _)) = own.max_by_key(|(_, it)| it.depth) else { continue };
            let path = growth.path(longest);
            let varied = Variation { reordering: None, ..self.variation_of(&path, 0) };
            let Ok(Some(divergence)) = self.diverges(&path, varied) else { continue };
            if let Err(error @ ProgramError::LearntMore { .. }) =
                self.explain(&path[..=divergence.at], 0, varied, divergence)
            {
                return self.fail(error);
            }
        }
    }

    fn verify_all(&self, growth: &mut Growth, vertices: &[VertexId]) {
        growth.parked.clear();
        let variants: Vec<_> = vertices.iter().map(|vertex| self.leaf_variants(growth, *vertex)).collect();
        let jobs = vertices.iter().zip(variants).map(|(vertex, variants)| Job { path: growth.path(*vertex), variants });
        let verified = self.screen(jobs.collect()).and_then(|jobs| {
            jobs.iter().try_for_each(|job| self.verify_history(job))?;
            self.verify_statics(jobs.into_iter().map(|job| job.path).collect())
        });
        match verified {
            Ok(()) => vertices.iter().for_each(|vertex| growth.vertices[*vertex as usize].is_verified = true),
            Err(error) => self.fail(error),
        }
    }

    /// The variants in which a leaf is replayed.
    pub(super) fn leaf_variants(&self, growth: &mut Growth, vertex: VertexId) -> Vec<u16> {
        let Vertex { launch, depth, .. } = growth.vertices[vertex as usize];
        let program = &self.programs[usize::from(launch.program)];
        // Threads have more orders than the two that are tried.
        if program.profile().is_process {
            growth.has_sampled_orders = true;
            return vec![0];
        }
        let learnt = &program.learnt;
        let mut variants = match learnt.has_drawn() && !learnt.draws() {
            true => vec![LOW_STREAM as u16, HIGH_STREAM as u16],
            false => vec![0],
        };
        if depth as usize <= MAX_EXTRA_DEPTH.get() && growth.extra_replays >= EXTRA_VARIANTS.len() {
            growth.extra_replays -= EXTRA_VARIANTS.len();
            variants.extend(EXTRA_VARIANTS);
        }
        if !variants.contains(&SECOND_FIRST) {
            match growth.second_replays.checked_sub(1) {
                Some(left) => {
                    growth.second_replays = left;
                    variants.push(SECOND_FIRST);
                }
                None => growth.has_sampled_orders = true,
            }
        }
        variants
    }

    /// Whether no variant of a history differs. `prepare` is called before each.
    pub(super) fn passes(&self, Job { path, variants }: &Job<'_>, prepare: fn()) -> Result<bool, ProgramError> {
        for variant in variants {
            prepare();
            if self.diverges(path, self.variation_of(path, *variant))?.is_some() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn verify_history(&self, Job { path, variants }: &Job<'_>) -> Result<(), ProgramError> {
        for &variant in variants {
            let variation = || self.variation_of(path, variant);
            while let Some(divergence) = self.diverges(path, variation())? {
                self.explain(&path[..=divergence.at], variant, variation(), divergence)?;
            }
        }
        Ok(())
    }

    fn variation_of(&self, path: &[&Vertex], variant: u16) -> Variation {
        let program = &self.programs[usize::from(path[0].launch.program)];
        let learnt = &program.learnt;
        let reorderings = path.iter().filter(|vertex| vertex.reordering.is_some()).count();
        let may_reorder = reorderings < self.tree().max_reorderings.load(Ordering::Relaxed);
        Variation {
            reordering: self.variation(variant).reordering.filter(|_| may_reorder),
            // Once the order of hash maps is known to matter, the streams sample it.
            environment: if learnt.depends_on_hash_order() { Replay::Masked } else { Replay::Perturbed(variant) },
            wall_shift: if program.profile().is_process && !learnt.reads_wall_clock() { WALL_SHIFT } else { 0 },
            ..self.variation(variant)
        }
    }

    fn variation(&self, variant: u16) -> Variation {
        // Children are first listed in reverse, which exposes most dependencies, and then in other orders.
        let small = if variant > 3 { 0 } else { variant };
        let is_searched = small > 2 || self.orders_of_lists.load(Ordering::Relaxed) >= orders_shown_by(small);
        Variation {
            environment: Replay::Perturbed(variant),
            renamed: Some(small),
            relisted: (!is_searched).then_some(small),
            reordering: Some(Reordering { branches: true, tasks: true, second: variant == SECOND_FIRST }),
            ..EXACT
        }
    }

    /// Finds the cause of a divergence at the end of the path. Returns `Ok` if the search can go on to explore it.
    fn explain(
        &self,
        path: &[&Vertex],
        variant: u16,
        varied: Variation,
        divergence: Divergence,
    ) -> Result<(), ProgramError> {
        // Usually the last input had two things ready. A nondeterministic client is caught when it diverges again.
        if varied.reordering.is_some() && self.learn_site(path, path.len() - 1, varied)? {
            return Ok(());
        }
        let program = path[0].launch.program;
        let learnt = &self.programs[usize::from(program)].learnt;
        let observation = self.history_of(path).describe_last();
        let (name, first) = (self.program_name(program).to_owned(), self.behaviour(path[path.len() - 1]));
        // A nondeterministic client may match once by chance.
        let is_process = self.programs[usize::from(program)].profile().is_process;
        for _ in 0..if is_process { 1 } else { 3 } {
            let repeated = Variation { environment: Replay::Repeated, ..EXACT };
            if let Some(Divergence { behaviour: second, at, .. }) = self.diverges(path, repeated)? {
                // A repetition has the other template, and all of its finalisers.
                if learnt.refute(Shortcut::Imports) || learnt.refute(Shortcut::Finalisers) {
                    return Err(ProgramError::LearntMore { program: name });
                }
                self.blame_sharing(path)?;
                let (observation, first) = (self.history_of(&path[..=at]).describe_last(), self.behaviour(path[at]));
                return Err(ProgramError::NotDeterministic { program: name, observation, first, second });
            }
        }
        let reordered = Variation { reordering: varied.reordering, ..EXACT };
        if varied.reordering.is_some() && self.diverges(path, reordered)?.is_some() {
            let cause = self.first_sensitive_input(path, reordered)?;
            // Where only several reorderings together matter, both kinds are offered at the last of them.
            let is_new = |kind| self.tree().sites.lock().expect("sites").insert(path[cause].site(kind));
            if self.learn_site(path, cause, varied)? || kinds(varied).map(is_new).contains(&true) {
                return Ok(());
            }
        }
        if varied.wall_shift != 0 && self.diverges(path, varied.only_wall_clock())?.is_some() {
            learnt.learn_wall_clock();
            return Err(ProgramError::LearntMore { program: name });
        }
        if !learnt.depends_on_hash_order()
            && self.diverges(path, Variation { environment: Replay::HashKeys(variant), ..EXACT })?.is_some()
        {
            learnt.learn_orders();
            return self.ensure_same_setup(program).and(Err(ProgramError::LearntMore { program: name }));
        }
        if learnt.relies_on(Shortcut::Statistics)
            && self.diverges(path, Variation { environment: Replay::Masked, ..EXACT })?.is_some()
        {
            learnt.refute(Shortcut::Statistics);
            return Err(ProgramError::LearntMore { program: name });
        }
        let renamed = Variation { environment: Replay::Masked, renamed: varied.renamed, ..EXACT };
        let with_other_ids = self.diverges(path, renamed)?;
        if let Some(relisted) = varied.relisted.filter(|_| with_other_ids.is_none())
            && self.diverges(path, Variation { relisted: varied.relisted, ..renamed })?.is_some()
        {
            self.orders_of_lists.fetch_max(orders_shown_by(relisted), Ordering::Relaxed);
            return Ok(());
        }
        if divergence.has_drawn && !learnt.draws() {
            learnt.learn_draws();
            return Err(ProgramError::LearntMore { program: name });
        }
        // The replays above had the template of the search, and no finalisers.
        if learnt.refute(Shortcut::Imports) || learnt.refute(Shortcut::Finalisers) {
            return Err(ProgramError::LearntMore { program: name });
        }
        // An id in a static stays that of the first run.
        self.verify_statics(vec![path.to_vec()])?;
        Err(match with_other_ids {
            Some(other) => ProgramError::LooksIntoNames { program: name, observation, first, second: other.behaviour },
            None => {
                let second = divergence.behaviour;
                ProgramError::DependsOnSurroundings { program: name, observation, clock: false, first, second }
            }
        })
    }

    /// Bisects for the input whose reordering makes a difference that shows only later.
    fn first_sensitive_input(&self, path: &[&Vertex], reordered: Variation) -> Result<usize, ProgramError> {
        let (mut same, mut different) = (0, path.len());
        while different - same > 1 {
            let middle = (same + different) / 2;
            match self.diverges(path, Variation { reordered: (0, middle), ..reordered })? {
                Some(_) => different = middle,
                None => same = middle,
            }
        }
        Ok(same)
    }

    /// Reorders one input alone. If that makes a difference, the search offers it from now on.
    fn learn_site(&self, path: &[&Vertex], at: usize, varied: Variation) -> Result<bool, ProgramError> {
        for kind in kinds(varied).into_iter().filter(|kind| !self.tree().is_site(path[at].site(*kind))) {
            if self.diverges(path, Variation { reordering: Some(kind), reordered: (at, at + 1), ..EXACT })?.is_some() {
                return Ok(self.tree().sites.lock().expect("sites").insert(path[at].site(kind)));
            }
        }
        Ok(false)
    }

    fn behaviour(&self, vertex: &Vertex) -> String {
        self.nodes[vertex.node as usize].key.describe()
    }

    /// Whether an exact replay of a path has the recorded reports.
    pub(super) fn repeats(&self, path: &[&Vertex]) -> Result<bool, ProgramError> {
        Ok(self.diverges(path, EXACT)?.is_none())
    }

    /// Whether a replay of a path with the same seed and start time, but the other template, has the recorded reports.
    pub(super) fn repeats_after_other_imports(&self, path: &[&Vertex]) -> Result<bool, ProgramError> {
        Ok(self.diverges(path, Variation { environment: Replay::Masked, ..EXACT })?.is_none())
    }

    /// Replays a path, and compares each report with the recorded one.
    fn diverges(&self, path: &[&Vertex], variation: Variation) -> Result<Option<Divergence>, ProgramError> {
        self.ensure_running()?;
        let launch = Launch { wall_offset: path[0].launch.wall_offset + variation.wall_shift, ..path[0].launch };
        let original = self.history_of(path);
        let history =
            variation.renamed.map_or_else(|| original.clone(), |variant| original.renamed(self.naming, variant));
        let mut inputs = inputs(path, &variation.relisted.map_or_else(|| history.clone(), |it| history.reordered(it)));
        for (vertex, input) in path.iter().zip(&mut inputs).take(variation.reordered.1).skip(variation.reordered.0) {
            let is_new = |kind: Reordering| !self.tree().is_site(vertex.site(kind));
            let rest = variation.reordering.map(|all| {
                let [tasks, branches] = kinds(variation).map(is_new);
                Reordering { tasks: all.tasks && tasks, branches: all.branches && branches, ..all }
            });
            input.reordering = input.reordering.or(rest);
        }
        let (reports, error) = self.spawn(launch, &history, variation.environment)?.feed(inputs, path.len());
        self.ensure_comparable(launch.program, error.as_ref())?;
        let (replayed, mut known, mut last_jitter) = (reports.len(), History::default(), None);
        let has_drawn = reports.last().is_some_and(|report| report.usage.entropy);
        for (at, report) in reports.into_iter().enumerate() {
            if let Some(before) = at.checked_sub(1) {
                self.meet(&mut known, &history, before);
            }
            let (time, slot) = (report.time, launch.slot + usize::from(history.own));
            let is_jitter =
                |other: &Landing| path[at].jitter.as_ref().is_some_and(|it| it.tolerates(&Jitter::of(other, time)));
            let behaviour = match landing_with_all(self.naming, report, slot, (&known.seq, &known.zxid, &known.who)) {
                Ok(landing) if fingerprint(&landing, time) == path[at].report => continue,
                Ok(landing) if variation.allows_jitter && is_jitter(&landing) => {
                    last_jitter = Some(at);
                    continue;
                }
                Ok(landing) if landing.key.describe() == self.behaviour(path[at]) => {
                    format!("{}, with other timing", landing.key.describe())
                }
                Ok(landing) => landing.key.describe(),
                Err(name) => format!("uses the number {name}"),
            };
            return Ok(Some(Divergence { at, behaviour, has_drawn }));
        }
        match error {
            Some(ProgramError::NotDeterministic { second, .. }) => {
                Ok(Some(Divergence { at: replayed, behaviour: second, has_drawn }))
            }
            Some(error) => Err(error),
            None => match last_jitter.filter(|_| variation.wall_shift != 0) {
                Some(at) => self.diverges(&path[..=at], variation.only_wall_clock()),
                None => Ok(None),
            },
        }
    }

    /// Adds the ids of one observation to those that the client knows, in the order of the node's ranks.
    fn meet(&self, known: &mut History, history: &History, at: usize) {
        fn insert(numbers: &mut Vec<i64>, number: i64) {
            if let Err(at) = numbers.binary_search(&number) {
                numbers.insert(at, number);
            }
        }
        let naming = self.naming;
        history.observations[at].clone().names(&mut |name| match name {
            Id::Sequence(number) if !naming.literal_numbers => insert(&mut known.seq, (*number).into()),
            Id::Zxid(number) if !naming.literal_numbers && *number != 0 => insert(&mut known.zxid, (*number).into()),
            Id::Owner(owner) if !naming.literal_owners => {
                let slot = slot_of(*owner) as u16;
                if slot != history.own && !known.who.contains(&slot) {
                    known.who.push(slot);
                }
            }
            _ => {}
        });
    }

    /// Clients that share statics run one at a time, so a static that counts lock holders would never see two. This
    /// replays some leaves while a client with a mark is parked.
    fn verify_beside_a_parked_client(&self) {
        let growth = self.tree().growth();
        let sample = |wanted: &dyn Fn(&Vertex) -> bool| -> Vec<_> {
            let all = (0..growth.vertices.len() as VertexId).filter(|at| wanted(&growth.vertices[*at as usize]));
            all.take(MAX_PARKED_SAMPLES.get()).map(|at| growth.path(at)).collect()
        };
        let is_marked = |vertex: &Vertex| {
            let key = &self.nodes[vertex.node as usize].key;
            !key.ended && !key.marks.is_empty()
        };
        let leaves = sample(&Vertex::is_leaf);
        let verify = |parked: &Vec<&Vertex>| {
            let history = self.history_of(parked);
            let mut client = self.spawn(parked[0].launch, &history, Replay::Exact)?;
            client.feed(inputs(parked, &history), 0);
            leaves.iter().try_for_each(|path| {
                let Some(Divergence { at, behaviour: second, .. }) = self.diverges(path, EXACT)? else { return Ok(()) };
                self.blame_statics(path)?;
                let program = self.program_name(path[0].launch.program).into();
                let (observation, first) = (self.history_of(&path[..=at]).describe_last(), self.behaviour(path[at]));
                Err(ProgramError::NotDeterministic { program, observation, first, second })
            })
        };
        sample(&is_marked).iter().try_for_each(verify).unwrap_or_else(|error| self.fail(error));
    }
}

/// In how many orders the search lists children once this variant has made a difference.
fn orders_shown_by(variant: u16) -> u8 {
    if variant == 0 { 2 } else { u8::MAX }
}

/// The reorderings of tasks alone and of branches alone that belong to a variation.
fn kinds(variation: Variation) -> [Reordering; 2] {
    let second = variation.reordering.is_some_and(|reordering| reordering.second);
    [true, false].map(|tasks| Reordering { tasks, branches: !tasks, second })
}
