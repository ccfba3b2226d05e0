//! State spaces as the searches see them: rows of numbers and a worker that expands them.

use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::Relaxed};

use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::world::looks::{Looks, Named};
use crate::world::state::Row;
use crate::world::{Engine, Fault, MOST_CLIENTS, Reductions, Step, StepFacts, World};

use crate::bounds::SYMMETRY_TRIALS;
use crate::property::{Kind, Property};

/// A property's index in the space's list.
pub type PropertyId = usize;

/// A state space. States are rows of `width` numbers, and equal states have equal rows.
pub trait Space: Sync {
    /// The label of a transition. It should be small.
    type Step: Copy + Hash + Send + Sync + Debug;
    /// What one thread needs to expand states.
    type Worker<'a>: Worker<Step = Self::Step>
    where
        Self: 'a;

    /// Numbers in a row.
    fn width(&self) -> usize;
    /// Starts a thread's worker.
    fn worker(&self) -> Self::Worker<'_>;
    /// Number of properties.
    fn properties(&self) -> usize;
    /// The error that invalidates the search, such as a client that cannot be checked.
    fn error(&self) -> Option<String>;
    /// The approximate size in bytes of the data that all workers share.
    fn bytes(&self) -> usize {
        0
    }
    /// The class of a step for weak fairness; `None` for a step that nothing forces.
    fn fair_class(&self, _step: Self::Step) -> Option<u16> {
        Some(0)
    }
    /// Whether a transition satisfies the fairness condition of this class.
    fn takes(&self, class: u16, _before: &[u32], step: Self::Step, _after: &[u32]) -> bool {
        self.fair_class(step) == Some(class)
    }
    /// The number of items in the state that expire unless they are renewed.
    fn expirations(&self, _row: &[u32]) -> usize {
        0
    }
    /// Whether a transition renews or removes the `nth` expiring item of `start`.
    fn renews(&self, _start: &[u32], _nth: usize, _before: &[u32], _step: Self::Step, _after: &[u32]) -> bool {
        true
    }
}

/// The results of the properties in an expanded state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Expanded {
    /// Bits of the properties that the state violates.
    pub violated: u64,
    /// Bits of the properties (`sometimes`) that the state reaches.
    pub reached: u64,
}

/// Expands states for one thread.
pub trait Worker {
    /// A step.
    type Step;
    /// The initial states.
    fn initial(&mut self) -> Vec<Vec<u32>>;
    /// Announces the states that will be expanded next.
    fn prepare(&mut self, _rows: &[u32]) {}
    /// A hash of the visible part of a state, without dead data in the clients' memory.
    fn outline(&mut self, _row: &[u32]) -> u64 {
        0
    }
    /// Calls `emit` for each transition, with its step, its number of watch events and the successor.
    fn expand(&mut self, row: &[u32], emit: impl FnMut(Self::Step, u8, &[u32])) -> Expanded;
    /// The size in bytes of the worker's own tables.
    fn bytes(&self) -> usize;
}

/// The space of a world under reductions.
#[derive(Debug)]
pub struct WorldSpace<'w> {
    pub(super) world: &'w World,
    reductions: Reductions,
    properties: &'w [Property],
    shared: bool,
    /// The number of client observations after which the search ends.
    most_observed: u64,
    facts: Facts,
}

/// Facts that the threads of a search collect together.
#[derive(Debug, Default)]
struct Facts {
    /// Bits of the properties whose guard was met: a client had one of its marks.
    guarded: AtomicU64,
    /// Whether there was a state in which nothing but faults can happen.
    rested: AtomicBool,
    /// Whether any step has sent a watch event.
    woken: AtomicBool,
    /// Bits of the properties that read state that a reduction hides.
    reads_hidden: AtomicU64,
    /// Bits of the kinds of faults that were injected, by their indices in [`Fault::ALL`].
    struck: AtomicU32,
    /// Under a clock: bits of the `eventually` properties whose goal does not hold in a state where a run ends.
    missed: AtomicU64,
    /// Under a clock: bits of those whose goal holds in a state in which a client is alive.
    met: AtomicU64,
    /// Under a clock: whether every client has ended in some run.
    ended: AtomicBool,
    /// The items that each property has read by name.
    named: Mutex<Vec<(PropertyId, Named)>>,
}

impl<'w> WorldSpace<'w> {
    /// The space of the world, with the properties to evaluate in each state.
    pub fn new(world: &'w World, reductions: Reductions, properties: &'w [Property]) -> Self {
        assert!(properties.len() <= MOST_PROPERTIES, "more properties than a word has bits");
        Self { world, reductions, properties, shared: false, most_observed: u64::MAX, facts: Facts::default() }
    }

    /// Lets the workers share their caches if there are several threads.
    pub fn for_threads(mut self, threads: usize) -> Self {
        self.shared = threads > 1;
        self
    }

    /// Ends the search after this many observations by clients.
    pub fn observing_at_most(mut self, observations: u64) -> Self {
        self.most_observed = observations;
        self
    }

    /// Whether the limit of [`observing_at_most`](Self::observing_at_most) is exceeded.
    pub fn is_over_budget(&self) -> bool {
        self.world.automaton().observed() > self.most_observed
    }

    /// The former name of [`is_over_budget`](Self::is_over_budget).
    #[doc(hidden)]
    pub fn is_too_dear(&self) -> bool {
        self.is_over_budget()
    }

    /// Whether a client carried one of the marks that guard the property, in a state that was expanded.
    pub fn was_guard_met(&self, id: PropertyId) -> bool {
        self.facts.guarded.load(Relaxed) >> id & 1 == 1
    }

    /// Whether a fault of this kind was injected in an expanded state.
    pub fn has_struck(&self, fault: Fault) -> bool {
        self.facts.struck.load(Relaxed) >> fault as u32 & 1 == 1
    }

    /// Whether there was a state in which nothing but faults can happen.
    pub fn has_rested(&self) -> bool {
        self.facts.rested.load(Relaxed)
    }

    /// Under a clock: whether a run came to rest, or was cut, without the goal of that `eventually` property.
    #[doc(hidden)]
    pub fn has_ended_without_goal(&self, id: PropertyId) -> bool {
        self.facts.missed.load(Relaxed) >> id & 1 == 1
    }

    /// Under a clock: whether any run has reached the goal of that `eventually` property.
    #[doc(hidden)]
    pub fn has_met_goal(&self, id: PropertyId) -> bool {
        self.facts.met.load(Relaxed) >> id & 1 == 1
    }

    /// Under a clock: whether every client has ended in some run.
    #[doc(hidden)]
    pub fn has_complete_run(&self) -> bool {
        self.facts.ended.load(Relaxed)
    }

    /// Whether any step has sent a watch event.
    pub fn was_woken(&self) -> bool {
        self.facts.woken.load(Relaxed)
    }

    /// The items that each property has read by name. The list is complete once all workers are dropped.
    pub fn named(&self) -> Vec<(PropertyId, Named)> {
        self.facts.named.lock().expect("names").clone()
    }

    /// Whether a property reads state that a reduction hides, which makes the search inconclusive. The `sometimes`
    /// properties in `reached` do not count.
    pub fn leaves_out(&self, reached: u64) -> bool {
        self.facts.reads_hidden.load(Relaxed) & !reached != 0
    }
}

impl Space for WorldSpace<'_> {
    type Step = Step;
    type Worker<'a>
        = WorldWorker<'a>
    where
        Self: 'a;

    fn width(&self) -> usize {
        self.world.initial().len()
    }

    fn worker(&self) -> WorldWorker<'_> {
        let mut engine = Engine::new(self.world, self.reductions);
        if self.shared {
            engine = engine.sharing();
        }
        let judged = self.properties.iter().enumerate().map(|(id, property)| {
            let guard = property.guard.as_ref();
            let marks = guard.map(|g| g.marks.iter().map(|m| engine.mark_bit(m)).fold(0, |a, b| a | b));
            Judged { id, marks, guarded: false, property, looks: Looks::default() }
        });
        let judged = judged.collect();
        let budget = self.world.setup().budget.iter();
        let open = budget.filter(|(_, n)| *n > 0).fold(0, |open, (fault, _)| open | 1 << fault as u32);
        let arrangements = (1..=self.world.setup().clients.len() as u64).product();
        let (facts, outlines) = (&self.facts, Outlines::default());
        WorldWorker { engine, judged, reached: 0, states: 0, arrangements, open, facts, outlines }
    }

    fn properties(&self) -> usize {
        self.properties.len()
    }

    fn error(&self) -> Option<String> {
        if let Some(error) = self.world.error() {
            return Some(error.to_string());
        }
        if self.is_over_budget() {
            return Some("the programs never come back to what they were".into());
        }
        // A `sometimes` may still be reached.
        let reads_hidden = self.facts.reads_hidden.load(Relaxed);
        let is_undecided = |(id, p): &(usize, &Property)| reads_hidden >> id & 1 == 1 && !p.is_sometimes();
        let (_, property) = self.properties.iter().enumerate().filter(|_| reads_hidden != 0).find(is_undecided)?;
        Some(format!("{:?} looks at what deliveries that go first leave out", property.name))
    }

    fn bytes(&self) -> usize {
        self.world.bytes()
    }

    fn fair_class(&self, step: Step) -> Option<u16> {
        step.fair_class()
    }

    fn takes(&self, class: u16, before: &[u32], step: Step, after: &[u32]) -> bool {
        self.world.takes(class, before, step, after)
    }

    fn expirations(&self, row: &[u32]) -> usize {
        self.world.expirations(row)
    }

    fn renews(&self, start: &[u32], nth: usize, before: &[u32], step: Step, after: &[u32]) -> bool {
        self.world.renews(start, nth, before, step, after)
    }
}

/// The maximum number of properties in a search.
pub const MOST_PROPERTIES: usize = 64;

/// A property with one worker's state for it.
#[derive(Debug)]
struct Judged<'w> {
    id: PropertyId,
    /// Bits of the marks that guard it.
    marks: Option<u32>,
    guarded: bool,
    property: &'w Property,
    looks: Looks,
}

/// Expands states of a world.
#[derive(Debug)]
pub struct WorldWorker<'w> {
    engine: Engine<'w>,
    judged: Vec<Judged<'w>>,
    reached: u64,
    /// States that were expanded.
    states: u64,
    /// The number of orders of the clients.
    arrangements: u64,
    /// Bits of the kinds of faults that this worker has not injected yet.
    open: u32,
    facts: &'w Facts,
    outlines: Outlines,
}

/// Cached hashes of the visible parts of services and clients, by their interned ids.
#[derive(Debug, Default)]
struct Outlines {
    services: FxHashMap<u32, u64>,
    clients: FxHashMap<u32, u64>,
}

impl Outlines {
    fn of(&mut self, world: &World, row: &[u32]) -> u64 {
        let service = *self.services.entry(row.services()).or_insert_with(|| world.service_outline(row.services()));
        let mut clients = [0; MOST_CLIENTS];
        let clients = &mut clients[..world.setup().clients.len()];
        for (outline, cid) in clients.iter_mut().zip(row.clients(world.client_count())) {
            *outline = *self.clients.entry(*cid).or_insert_with(|| world.client_outline(*cid));
        }
        FxBuildHasher.hash_one((row.budget(), service, clients))
    }
}

impl WorldWorker<'_> {
    /// Records the goals that a state under a clock meets. A cut run meets none, and violates none either.
    fn note_goals(&mut self, row: &[u32]) {
        let (world, facts) = (self.engine.world(), self.facts);
        let view = world.view(row);
        let crashed = view.clients().filter(|client| client.is_crashed()).count();
        if crashed == 0 && view.everybody_is_done() {
            facts.ended.store(true, Relaxed);
        }
        let open = !facts.met.load(Relaxed);
        for Judged { id, property, .. } in self.judged.iter().filter(|it| open >> it.id & 1 == 1) {
            let Kind::Eventually(goal) = &property.kind else { continue };
            let meets = |row: &[u32]| goal(&world.view(row));
            let is_met = crashed < world.setup().clients.len()
                && Looks::default()
                    .note(|| if property.symmetric { meets(row) } else { self.engine.any_arrangement(row, meets) });
            facts.met.fetch_or(u64::from(is_met) << *id, Relaxed);
        }
    }

    /// Not generic, so that all searches share one instance.
    fn expand_dyn(&mut self, row: &[u32], emit: &mut dyn FnMut(Step, u8, &[u32])) -> Expanded {
        let (world, facts) = (self.engine.world(), self.facts);
        let (mut violated, mut most_notified, open) = (0, 0, &mut self.open);
        let forced = self.engine.successors(row, |_, StepFacts { step, notified }, next| {
            most_notified = most_notified.max(notified);
            if *open != 0
                && step.is_fault()
                && let Some(fault) = world.struck(row, next)
            {
                *open &= !(1 << fault as u32);
                facts.struck.fetch_or(1 << fault as u32, Relaxed);
            }
            emit(step, notified, next);
        });
        if most_notified > 0 && !facts.woken.load(Relaxed) {
            facts.woken.store(true, Relaxed);
        }
        // A state in which every client has crashed does not count as quiescent.
        if forced == 0 && !facts.rested.load(Relaxed) && world.view(row).clients().any(|client| !client.is_crashed()) {
            facts.rested.store(true, Relaxed);
        }
        if world.has_clock() {
            self.note_goals(row);
        }
        self.states += 1;
        let (engine, arrangements) = (&mut self.engine, self.arrangements);
        let ends_timed_run = world.has_clock() && (forced == 0 || engine.was_cut());
        // After the trial, symmetry is tested in a sample of states. More permutations make the sample smaller.
        let (is_past_trial, mut is_sampled) = (self.states > SYMMETRY_TRIALS.get() / arrangements, None);
        let mut is_trusted = || {
            let sample = || self.outlines.of(world, row).is_multiple_of(16 * arrangements);
            is_past_trial && !*is_sampled.get_or_insert_with(sample)
        };
        for Judged { id, marks, guarded, property, looks } in &mut self.judged {
            match &property.kind {
                Kind::Sometimes(_) if self.reached >> *id & 1 == 1 => continue,
                Kind::AtMostNotified(most) if usize::from(most_notified) > *most => violated |= 1 << *id,
                Kind::Eventually(goal) if ends_timed_run && facts.missed.load(Relaxed) >> *id & 1 == 0 => {
                    let mut reads = Looks::default();
                    let is_missed = reads.note(|| engine.any_arrangement(row, |row| !goal(&world.view(row))));
                    facts.missed.fetch_or(u64::from(is_missed) << *id, Relaxed);
                    if reads.details && forced != 0 && engine.reductions().deliver_first {
                        facts.reads_hidden.fetch_or(1 << *id, Relaxed);
                    }
                }
                _ => {}
            }
            if let (Some(marks), Some(guard)) = (marks, &property.guard) {
                let carried = engine.marked(row, *marks);
                if carried > 0 && !*guarded {
                    *guarded = true;
                    facts.guarded.fetch_or(1 << *id, Relaxed);
                }
                if carried < guard.at_least {
                    continue;
                }
            }
            let (check, reach) = match &property.kind {
                Kind::Always(check) => (Some(check), None),
                Kind::AtRest(check) if forced == 0 => (Some(check), None),
                Kind::Sometimes(reach) => (None, Some(reach)),
                _ => continue,
            };
            let is_hit = |row: &[u32]| {
                let view = world.view(row);
                check.is_some_and(|check| check(&view).is_err()) || reach.is_some_and(|reach| reach(&view))
            };
            let hit = looks.note(|| match !engine.permutes() || property.symmetric && is_trusted() {
                true => is_hit(row),
                false => engine.any_arrangement(row, is_hit),
            });
            // A crash that the reduction has postponed leaves a further request in flight.
            let may_postpone = || world.has_clock() && world.setup().budget.crashes > 0;
            let is_kept = || matches!(property.kind, Kind::AtRest(_)) && !may_postpone();
            match (hit, reach) {
                (true, Some(_)) => self.reached |= 1 << *id,
                (true, None) => violated |= 1 << *id,
                // The reduction keeps every quiescent state, but one of them also stands for states that it skips.
                (false, _) if looks.details && !is_kept() && engine.reductions().deliver_first => {
                    facts.reads_hidden.fetch_or(1 << *id, Relaxed);
                }
                (false, _) => {}
            }
        }
        Expanded { violated, reached: self.reached }
    }
}

impl Worker for WorldWorker<'_> {
    type Step = Step;

    fn initial(&mut self) -> Vec<Vec<u32>> {
        vec![self.engine.initial()]
    }

    fn prepare(&mut self, rows: &[u32]) {
        let width = self.engine.world().initial().len();
        self.engine.prepare(rows, width);
    }

    fn outline(&mut self, row: &[u32]) -> u64 {
        self.outlines.of(self.engine.world(), row)
    }

    fn expand(&mut self, row: &[u32], mut emit: impl FnMut(Step, u8, &[u32])) -> Expanded {
        self.expand_dyn(row, &mut emit)
    }

    fn bytes(&self) -> usize {
        self.engine.stats().bytes
    }
}

impl Drop for WorldWorker<'_> {
    fn drop(&mut self) {
        let Ok(mut named) = self.facts.named.lock() else { return };
        for Judged { id, looks, .. } in &mut self.judged {
            for name in looks.named.drain(..) {
                if !named.contains(&(*id, name.clone())) {
                    named.push((*id, name));
                }
            }
        }
    }
}
