//! State spaces as the searches see them: rows of numbers and a worker that expands them.

use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::Relaxed};

use rustc_hash::{FxBuildHasher, FxHashMap};

use overtake_sim::world::looks::{Looks, Named};
use overtake_sim::world::{Engine, Fault, MOST_CLIENTS, Reductions, Step, StepFacts, World};

use crate::property::{Kind, Property};

/// A property that is violated or reached, as its place in the space's list.
pub type PropertyId = usize;

/// Something that can be searched. States are rows of `width` numbers; equal states are equal rows.
pub trait Space: Sync {
    /// A step, small and ordered as it is found.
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
    /// Why the space can no longer be trusted, if so (a program broke the rules).
    fn error(&self) -> Option<String>;
    /// Bytes held by what all workers share, roughly.
    fn bytes(&self) -> usize {
        0
    }
    /// The class of a step for weak fairness; `None` for a step that nothing forces.
    fn fair_class(&self, _step: Self::Step) -> Option<u16> {
        Some(0)
    }
    /// Whether a step that leads from a state to another is as good as one of the class.
    fn takes(&self, class: u16, _before: &[u32], step: Self::Step, _after: &[u32]) -> bool {
        self.fair_class(step) == Some(class)
    }
    /// How many things in the row end by themselves unless somebody renews them.
    fn expirations(&self, _row: &[u32]) -> usize {
        0
    }
    /// Whether a step that leads from a state to another renews one of those in `start`, or it is gone then.
    fn renews(&self, _start: &[u32], _nth: usize, _before: &[u32], _step: Self::Step, _after: &[u32]) -> bool {
        true
    }
}

/// What expanding a state told.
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
    /// The states at the start.
    fn initial(&mut self) -> Vec<Vec<u32>>;
    /// Is told which states will be expanded next.
    fn prepare(&mut self, _rows: &[u32]) {}
    /// A hash of what can be seen of a state: what a program has left over in its memory is not in it.
    fn outline(&mut self, _row: &[u32]) -> u64 {
        0
    }
    /// Calls `emit` with every step, the number that the space measures of it, and the next state.
    fn expand(&mut self, row: &[u32], emit: impl FnMut(Self::Step, u8, &[u32])) -> Expanded;
    /// Bytes held by tables of the thread's own.
    fn bytes(&self) -> usize;
}

/// The space of a world under reductions.
#[derive(Debug)]
pub struct WorldSpace<'w> {
    world: &'w World,
    reductions: Reductions,
    properties: &'w [Property],
    shared: bool,
    /// Observations in runs of programs after which the search ends.
    most_observed: u64,
    looked: Looked,
}

/// What a search has looked at, whichever thread it was.
#[derive(Debug, Default)]
struct Looked {
    /// Bits of the properties for which a client carried one of the marks that they are guarded by.
    guarded: AtomicU64,
    /// Whether there was a state in which nothing but faults can happen.
    rested: AtomicBool,
    /// Whether a release, or anything else, has woken somebody.
    woken: AtomicBool,
    /// Bits of the properties that look at what a reduction in force leaves out.
    beyond: AtomicU64,
    /// Bits of the kinds of faults that have struck, by their places in [`Fault::ALL`].
    struck: AtomicU32,
    /// Under a clock: bits of the `eventually` properties whose goal does not hold in a state where a run ends.
    missed: AtomicU64,
    /// Under a clock: bits of those whose goal holds in a state in which a client is alive.
    met: AtomicU64,
    /// Under a clock: whether every client has ended in some run.
    ended: AtomicBool,
    /// What the properties have asked for by name.
    named: Mutex<Vec<(PropertyId, Named)>>,
}

impl<'w> WorldSpace<'w> {
    /// The space of the world with the properties to be judged in each state.
    pub fn new(world: &'w World, reductions: Reductions, properties: &'w [Property]) -> Self {
        assert!(properties.len() <= MOST_PROPERTIES, "more properties than a word has bits");
        Self { world, reductions, properties, shared: false, most_observed: u64::MAX, looked: Looked::default() }
    }

    /// Several threads will search the space, so that they share what they work out.
    pub fn for_threads(mut self, threads: usize) -> Self {
        self.shared = threads > 1;
        self
    }

    /// The search ends when the programs have cost so much.
    pub fn observing_at_most(mut self, observations: u64) -> Self {
        self.most_observed = observations;
        self
    }

    /// Whether the programs have cost more than they were to.
    pub fn is_too_dear(&self) -> bool {
        self.world.automaton().observed() > self.most_observed
    }

    /// Whether a client carried one of the marks that guard the property, in a state that was expanded.
    pub fn was_guard_met(&self, id: PropertyId) -> bool {
        self.looked.guarded.load(Relaxed) >> id & 1 == 1
    }

    /// Whether faults of that kind have struck in the states that were expanded.
    pub fn has_struck(&self, fault: Fault) -> bool {
        self.looked.struck.load(Relaxed) >> fault as u32 & 1 == 1
    }

    /// Whether there was a state in which nothing but faults can happen.
    pub fn has_rested(&self) -> bool {
        self.looked.rested.load(Relaxed)
    }

    /// Under a clock: whether a run came to rest, or was cut, without the goal of that `eventually` property.
    pub(crate) fn has_ended_without_goal(&self, id: PropertyId) -> bool {
        self.looked.missed.load(Relaxed) >> id & 1 == 1
    }

    /// Under a clock: whether any run has reached the goal of that `eventually` property.
    pub(crate) fn has_met_goal(&self, id: PropertyId) -> bool {
        self.looked.met.load(Relaxed) >> id & 1 == 1
    }

    /// Under a clock: whether every client has ended in some run.
    pub(crate) fn has_complete_run(&self) -> bool {
        self.looked.ended.load(Relaxed)
    }

    /// Whether anybody was woken by anything.
    pub fn was_woken(&self) -> bool {
        self.looked.woken.load(Relaxed)
    }

    /// What the properties have asked for by name, once no thread searches any more.
    pub fn named(&self) -> Vec<(PropertyId, Named)> {
        self.looked.named.lock().expect("names").clone()
    }

    /// Whether a property looks at what a reduction in force leaves out, so that what was seen decides nothing: all but a `sometimes`
    /// that was reached all the same.
    pub fn leaves_out(&self, reached: u64) -> bool {
        self.looked.beyond.load(Relaxed) & !reached != 0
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
        let (looked, outlines) = (&self.looked, Outlines::default());
        WorldWorker { engine, judged, reached: 0, states: 0, arrangements, open, looked, outlines }
    }

    fn properties(&self) -> usize {
        self.properties.len()
    }

    fn error(&self) -> Option<String> {
        if let Some(error) = self.world.error() {
            return Some(error.to_string());
        }
        if self.is_too_dear() {
            return Some("the programs never come back to what they were".into());
        }
        // A `sometimes` may still be reached.
        let beyond = self.looked.beyond.load(Relaxed);
        let is_beyond = |(id, p): &(usize, &Property)| beyond >> id & 1 == 1 && !p.is_sometimes();
        let (_, property) = self.properties.iter().enumerate().filter(|_| beyond != 0).find(is_beyond)?;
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

/// Properties that a search can judge.
pub const MOST_PROPERTIES: usize = 64;

/// In so many arrangements it is tried at first whether a property is symmetric that says so.
const TRIED: u64 = 20_000;

/// A property and what a thread knows of it.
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
    /// Bits of the kinds of faults that have not struck yet.
    open: u32,
    looked: &'w Looked,
    outlines: Outlines,
}

/// Hashes of what can be seen of services and clients, by their numbers.
#[derive(Debug, Default)]
struct Outlines {
    services: FxHashMap<u32, u64>,
    clients: FxHashMap<u32, u64>,
}

impl Outlines {
    fn of(&mut self, world: &World, row: &[u32]) -> u64 {
        let service = *self.services.entry(row[1]).or_insert_with(|| world.service_outline(row[1]));
        let mut clients = [0; MOST_CLIENTS];
        let clients = &mut clients[..world.setup().clients.len()];
        for (outline, cid) in clients.iter_mut().zip(&row[2..]) {
            *outline = *self.clients.entry(*cid).or_insert_with(|| world.client_outline(*cid));
        }
        FxBuildHasher.hash_one((row[0], service, clients))
    }
}

impl WorldWorker<'_> {
    /// Records the goals that a state under a clock meets. A cut run meets none, and violates none either.
    fn note_goals(&mut self, row: &[u32]) {
        let (world, looked) = (self.engine.world(), self.looked);
        let view = world.view(row);
        let crashed = view.clients().filter(|client| client.is_crashed()).count();
        if crashed == 0 && view.everybody_is_done() {
            looked.ended.store(true, Relaxed);
        }
        let open = !looked.met.load(Relaxed);
        for Judged { id, property, .. } in self.judged.iter().filter(|it| open >> it.id & 1 == 1) {
            let Kind::Eventually(goal) = &property.kind else { continue };
            let is_met = crashed < world.setup().clients.len()
                && Looks::default().note(|| self.engine.any_arrangement(row, |row| goal(&world.view(row))));
            looked.met.fetch_or(u64::from(is_met) << *id, Relaxed);
        }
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
        let (world, looked) = (self.engine.world(), self.looked);
        let (mut violated, mut most_notified, open) = (0, 0, &mut self.open);
        let forced = self.engine.successors(row, |_, StepFacts { step, notified }, next| {
            most_notified = most_notified.max(notified);
            if *open != 0
                && step.is_fault()
                && let Some(fault) = world.struck(row, next)
            {
                *open &= !(1 << fault as u32);
                looked.struck.fetch_or(1 << fault as u32, Relaxed);
            }
            emit(step, notified, next);
        });
        if most_notified > 0 && !looked.woken.load(Relaxed) {
            looked.woken.store(true, Relaxed);
        }
        // The dead rest as well, but nobody wants to know.
        if forced == 0 && !looked.rested.load(Relaxed) && world.view(row).clients().any(|client| !client.is_crashed()) {
            looked.rested.store(true, Relaxed);
        }
        if world.has_clock() {
            self.note_goals(row);
        }
        self.states += 1;
        let (engine, arrangements) = (&mut self.engine, self.arrangements);
        let ends_timed_run = world.has_clock() && (forced == 0 || engine.was_cut());
        // Afterwards in a few states, the fewer the more arrangements each has.
        let (is_past_trial, mut is_sampled) = (self.states > TRIED / arrangements, None);
        let mut is_trusted = || {
            let sample = || self.outlines.of(world, row).is_multiple_of(16 * arrangements);
            is_past_trial && !*is_sampled.get_or_insert_with(sample)
        };
        for Judged { id, marks, guarded, property, looks } in &mut self.judged {
            match &property.kind {
                Kind::Sometimes(_) if self.reached >> *id & 1 == 1 => continue,
                Kind::AtMostNotified(most) if usize::from(most_notified) > *most => violated |= 1 << *id,
                Kind::Eventually(goal) if ends_timed_run && looked.missed.load(Relaxed) >> *id & 1 == 0 => {
                    let mut reads = Looks::default();
                    let is_missed = reads.note(|| engine.any_arrangement(row, |row| !goal(&world.view(row))));
                    looked.missed.fetch_or(u64::from(is_missed) << *id, Relaxed);
                    if reads.details && forced != 0 && engine.reductions().deliver_first {
                        looked.beyond.fetch_or(1 << *id, Relaxed);
                    }
                }
                _ => {}
            }
            if let (Some(marks), Some(guard)) = (marks, &property.guard) {
                let carried = engine.marked(row, *marks);
                if carried > 0 && !*guarded {
                    *guarded = true;
                    looked.guarded.fetch_or(1 << *id, Relaxed);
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
            let is_at_rest = matches!(property.kind, Kind::AtRest(_));
            match (hit, reach) {
                (true, Some(_)) => self.reached |= 1 << *id,
                (true, None) => violated |= 1 << *id,
                // The reduction keeps every quiescent state, but one of them also stands for states that it skips.
                (false, _) if looks.details && !is_at_rest && engine.reductions().deliver_first => {
                    looked.beyond.fetch_or(1 << *id, Relaxed);
                }
                (false, _) => {}
            }
        }
        Expanded { violated, reached: self.reached }
    }

    fn bytes(&self) -> usize {
        self.engine.stats().bytes
    }
}

impl Drop for WorldWorker<'_> {
    fn drop(&mut self) {
        let Ok(mut named) = self.looked.named.lock() else { return };
        for Judged { id, looks, .. } in &mut self.judged {
            for name in looks.named.drain(..) {
                if !named.contains(&(*id, name.clone())) {
                    named.push((*id, name));
                }
            }
        }
    }
}
