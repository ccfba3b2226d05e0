//! Computes the successors of a state by table lookup.
//!
//! [`Engine::successors`] lists the enabled steps, applies each to a copy of the state, and canonicalises the result.
//! A step is *forced* if fairness requires it eventually, which is never so for a fault. A state without a forced step
//! is quiescent. A *store* is any server other than ZooKeeper.
//!
//! | steps of | when they are enabled | what they do |
//! |---|---|---|
//! | ZooKeeper: requests, reconnects, expiries, elections | `steps_and_faults.rs` | `step_effects.rs` |
//! | a client: timers, choices, disconnects, crashes, restarts | `steps_and_faults.rs` | `step_effects.rs` |
//! | a store: calls, replies, timeouts, duplicates, its own events | `store_steps_and_faults.rs` | the same file |
//! | a client's second and later ZooKeeper connections | `further_connections.rs` | as for its first |
//! | inputs that are delivered before a poll | `unpolled.rs` | `../arrival.rs` |
//! | the clock: pauses, late starts, skews, TTLs, passing time | `timed_steps.rs` | `timed_effects.rs` |
//! | background workers before the other clients start | `warm_up.rs` | as for any client |
//!
//! In a world with a clock, its two files also decide when any other step may be taken, and how that affects the clock.
//! `call_recording.rs` adds each step to the history of calls, in worlds that record one. `steering.rs` has the
//! single steps of a run that follows a schedule.
//!
//! | reduction or bound | file |
//! |---|---|
//! | which reductions a world allows, and which clients are interchangeable | [`Engine::new`] |
//! | the order in which they are applied to a successor | `canonical_states.rs` |
//! | partial-order reduction without a clock: eager delivery | `partial_order.rs` |
//! | partial-order reduction with a clock: ample sets | `ample_sets.rs` |
//! | symmetry and renumbering | `../symmetry_and_renumbering.rs` |
//! | the bound on reordering one client's requests | `overtaking.rs` |
//! | the bound on switches between clients | `preemptions.rs` |
//!
//! Each thread has its own engine, which caches lookups in private tables. A search therefore takes a lock only to
//! intern a value that is new to the world.
//!
//! | cache | file |
//! |---|---|
//! | the facts about each value that decide which steps are enabled | `summaries.rs` |
//! | the results of the steps of `step_effects.rs`, and the routing of ZooKeeper's messages | `cached_effects.rs` |
//! | the hash table for those of ZooKeeper's steps | `service_memo.rs` |

mod ample_sets;
mod cached_effects;
mod call_recording;
mod canonical_states;
mod further_connections;
mod overtaking;
mod partial_order;
mod preemptions;
mod service_memo;
mod steering;
mod step_effects;
mod steps_and_faults;
mod store_steps_and_faults;
mod summaries;
mod timed_effects;
mod timed_steps;
mod unpolled;
mod warm_up;

use std::sync::Arc;

use overtake_platform::Refusal;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

pub(in crate::world) use self::cached_effects::Outcomes;
use self::cached_effects::{Outcome, OutcomeKind};
use self::service_memo::ServiceMemo;
use self::store_steps_and_faults::Called;
use self::summaries::{ClientInfo, HotClient, HotService, ServiceInfo};
use super::clock::{Advance, Selection};
use super::intern::Memo;
use super::step::Step;
use super::symmetry_and_renumbering::Masks;
use super::{Fault, MOST_CLIENTS, Reductions, World};
use crate::program::HOLDER_MARKS;
use crate::world::state::{ClientId, Row, State};

/// In place of an id: there is no such value, or it has not been computed.
const UNKNOWN: u32 = u32::MAX;
/// Mask of the client faults in the budget word.
const CLIENT_FAULTS: u32 = Fault::Disconnect.mask() | Fault::Crash.mask() | Fault::Restart.mask();
/// Mask of the faults of ZooKeeper's servers in the budget word.
const SERVER_FAULTS: u32 = Fault::Election.mask() | Fault::Resync.mask();

/// Packs a client's state and its slot into the key of a cache.
#[inline]
fn client_key(client_id: ClientId, slot: usize) -> u32 {
    client_id << 4 | slot as u32
}

/// The statistics of an engine.
#[derive(Clone, Copy, Debug, Default)]
pub struct EngineStats {
    /// The number of steps that were computed instead of found in a cache.
    pub computed: u64,
    /// The size of the tables in bytes.
    pub bytes: usize,
}

/// The facts about a step that a search receives along with the successor state.
#[derive(Clone, Copy, Debug)]
pub struct StepFacts {
    /// The step.
    pub step: Step,
    /// The number of watch events that the step sent, if it deleted nodes.
    pub notified: u8,
}

/// Computes successor states for one thread.
#[derive(Debug)]
pub struct Engine<'w> {
    pub(super) world: &'w World,
    pub(super) reductions: Reductions,
    /// The summaries of values, indexed by their ids.
    hot_clients: Vec<HotClient>,
    clients: Vec<Option<ClientInfo>>,
    hot_services: Vec<HotService>,
    services: Vec<Option<ServiceInfo>>,
    /// The results of ZooKeeper's steps.
    outcomes: [ServiceMemo<Outcome>; OutcomeKind::COUNT],
    /// The services after a session is marked as closing.
    closing_sessions: Memo,
    /// For each renaming, each client's id after it.
    renamed_clients: Vec<Vec<u32>>,
    /// Whether only the sequence numbers in the service count, so that only a step that changes it needs renumbering.
    names_follow_service: bool,
    /// Whether invisible deliveries are part of the step that enables them.
    delivers_eagerly: bool,
    /// Whether the renumbering of sequence numbers is disabled.
    pub(super) keeps_sequence_numbers: bool,
    /// Whether other engines work on the world at the same time, so that outcomes are worth sharing.
    shares_outcomes: bool,
    has_stores: bool,
    /// Whether the world records the history of calls.
    records_calls: bool,
    /// Whether some program behaves differently when two inputs are delivered before one poll.
    coalesces: bool,
    pub(super) client_count: usize,
    /// Set in a world with a clock.
    selection: Option<Arc<Selection>>,
    /// The last state in which time could pass, and the result.
    advanced: Option<(State, Advance)>,
    /// While this is set, only this client's pending calls are listed as steps.
    only_calls_of: Option<usize>,
    /// Whether the bounds have cut the last expanded state.
    was_cut: bool,
    /// Whether ZooKeeper has reported a deleted counter since the expansion of the last state began.
    has_deleted_counter: bool,
    /// The hashes of the data of each service, and of the visible state of each client.
    data_prints: FxHashMap<u32, u64>,
    visible_prints: FxHashMap<u32, u64>,
    /// The results of steps and of reductions, each filled by the method of a similar name.
    pushed_frames: Memo,
    calls: Memo<Called>,
    answers: Memo,
    store_events: Memo,
    local_steps: Memo,
    changed_clients: Memo,
    pub(super) renamed: FxHashMap<(u32, Masks), u32>,
    pub(super) renamed_services: FxHashMap<(u32, Masks), u32>,
    pub(super) permuted_services: Memo,
    pub(super) permuted_clients: Memo,
    pub(super) permuted_clocks: Memo,
    /// For each clock, a hash of each client's part.
    pub(super) clock_views: FxHashMap<u32, SmallVec<[u64; 4]>>,
    /// For each slot, the index of its group. The clients of a group are interchangeable.
    pub(super) groups: SmallVec<[u8; MOST_CLIENTS]>,
    /// Whether symmetry reduction is on, and some clients are interchangeable.
    pub(super) permutes: bool,
    mark_names: Vec<&'static str>,
    stats: EngineStats,
}

impl<'w> Engine<'w> {
    /// Creates an engine for the world. Reductions that are unsound for this world are turned off.
    pub fn new(world: &'w World, mut reductions: Reductions) -> Self {
        let naming = world.automaton.naming();
        reductions.renumber &= !naming.literal_numbers;
        reductions.symmetry &= !naming.literal_owners;
        // A history names clients by slot and depends on when replies are delivered.
        let records_calls = world.setup.records_calls;
        reductions.symmetry &= !records_calls;
        reductions.deliver_first &= !records_calls;
        // With ticks, a reply that comes later shows its client another time.
        reductions.deliver_first &= !world.setup.ticks.are_on();
        let keeps_sequence_numbers = world.automaton.names_return();
        reductions.forget_gone &= reductions.renumber && world.setup.calls_are_steps && !keeps_sequence_numbers;
        // Clients are interchangeable if their programs, their exposure to faults and their libraries agree.
        let mut kinds = Vec::new();
        let groups = world.setup.clients.iter().map(|c| {
            let library = (c.resends_watches, c.server, c.roams, c.expires_locally, c.may_fail);
            let kind = (c.program, c.victim, c.hit_while, library);
            let at = kinds.iter().position(|k| *k == kind).unwrap_or_else(|| {
                kinds.push(kind);
                kinds.len() - 1
            });
            at as u8
        });
        let groups: SmallVec<_> = groups.collect();
        Self {
            permutes: reductions.symmetry && groups.windows(2).any(|pair| pair[0] == pair[1]),
            groups,
            world,
            reductions,
            hot_clients: Vec::new(),
            clients: Vec::new(),
            hot_services: Vec::new(),
            services: Vec::new(),
            outcomes: Default::default(),
            closing_sessions: Memo::default(),
            renamed_clients: Vec::new(),
            names_follow_service: reductions.forget_gone && !world.setup.zxids && !world.setup.has_stores(),
            delivers_eagerly: reductions.deliver_first && !world.has_clock(),
            keeps_sequence_numbers,
            shares_outcomes: false,
            has_stores: world.setup.has_stores(),
            records_calls,
            coalesces: world.automaton.coalesces_somewhere() && !world.has_clock(),
            client_count: world.client_count(),
            selection: world.selection(),
            advanced: None,
            only_calls_of: None,
            was_cut: false,
            has_deleted_counter: false,
            data_prints: FxHashMap::default(),
            visible_prints: FxHashMap::default(),
            pushed_frames: Memo::default(),
            calls: Memo::default(),
            answers: Memo::default(),
            store_events: Memo::default(),
            local_steps: Memo::default(),
            changed_clients: Memo::default(),
            renamed: FxHashMap::default(),
            renamed_services: FxHashMap::default(),
            permuted_services: Memo::default(),
            permuted_clients: Memo::default(),
            permuted_clocks: Memo::default(),
            clock_views: FxHashMap::default(),
            mark_names: Vec::new(),
            stats: EngineStats::default(),
        }
    }

    /// Makes the engine share its computed steps with the engines of other threads.
    pub fn sharing(mut self) -> Self {
        self.shares_outcomes = true;
        self
    }

    /// The world.
    pub fn world(&self) -> &'w World {
        self.world
    }

    /// The reductions in use.
    pub fn reductions(&self) -> Reductions {
        self.reductions
    }

    /// Whether a state stands for other arrangements of its clients.
    #[doc(hidden)]
    #[inline]
    pub fn permutes(&self) -> bool {
        self.permutes
    }

    /// Whether the bounds cut every run through the last state given to [`successors`](Self::successors).
    #[doc(hidden)]
    #[inline]
    pub fn was_cut(&self) -> bool {
        self.was_cut
    }

    /// The statistics so far.
    pub fn stats(&self) -> EngineStats {
        let small = [
            &self.answers,
            &self.store_events,
            &self.pushed_frames,
            &self.local_steps,
            &self.changed_clients,
            &self.closing_sessions,
        ];
        let client = size_of::<Option<ClientInfo>>() + size_of::<HotClient>();
        let service = size_of::<Option<ServiceInfo>>() + size_of::<HotService>();
        let bytes = small.iter().map(|m| m.bytes()).sum::<usize>()
            + self.outcomes.iter().map(ServiceMemo::bytes).sum::<usize>()
            + self.calls.bytes()
            + self.renamed_clients.iter().map(|renamed| size_of_val(&renamed[..])).sum::<usize>()
            + self.clients.len() * client
            + self.services.len() * service;
        EngineStats { bytes, ..self.stats }
    }

    /// The initial state, in canonical form.
    pub fn initial(&mut self) -> Vec<u32> {
        self.canonical(&self.world.initial)
    }

    /// Returns a state's canonical representative under the reductions in use.
    pub fn canonical(&mut self, state: &[u32]) -> Vec<u32> {
        let mut state = State::new(state);
        self.canonicalise(&mut state);
        self.row_of(&state).to_vec()
    }

    /// The row that a state has in this world.
    #[inline]
    pub(super) fn row_of<'s>(&self, state: &'s State) -> &'s [u32] {
        state.row(self.client_count, self.selection.is_some())
    }

    /// Returns the bit that represents a mark in [`Engine::marked`].
    pub fn mark_bit(&mut self, name: &'static str) -> u32 {
        let at = self.mark_names.iter().position(|n| *n == name).unwrap_or_else(|| {
            self.mark_names.push(name);
            self.hot_clients.clear();
            self.clients.clear();
            self.mark_names.len() - 1
        });
        if at >= 32 {
            Refusal::limit("the properties read more than 32 different marks", "check them in two scenarios").raise();
        }
        1 << at
    }

    /// Counts the clients that carry any of the marks with these bits. Each holder in a process counts.
    #[inline]
    pub fn marked(&mut self, state: &[u32], bits: u32) -> usize {
        let mut count = 0;
        for &client_id in state.clients(self.client_count) {
            count += usize::from(self.hot_client(client_id).marks & bits != 0);
        }
        if count > 0 && self.selection.is_some() { count + self.further_holders(state, bits) } else { count }
    }

    /// Counts the holders beyond the first in each process, if `bits` selects the mark `holds`.
    fn further_holders(&self, state: &[u32], bits: u32) -> usize {
        let holds = self.mark_names.iter().position(|name| *name == HOLDER_MARKS[0]);
        if holds.is_none_or(|at| bits >> at & 1 == 0) {
            return 0;
        }
        let keys = state
            .clients(self.client_count)
            .iter()
            .filter_map(|client_id| self.world.clients.get(*client_id).key(&self.world.automaton));
        keys.flat_map(|key| &key.marks).filter(|mark| HOLDER_MARKS[1..].contains(&mark.0)).count()
    }

    /// Calls `emit` with each enabled step and its successor state. Returns the number of those steps that are not
    /// faults. A state without any is quiescent.
    pub fn successors(&mut self, row: &[u32], mut emit: impl FnMut(&mut Self, StepFacts, &[u32])) -> usize {
        self.successors_dyn(row, &mut emit)
    }

    /// Not generic, so that it is compiled once, and with the optimisation level of this crate.
    fn successors_dyn(&mut self, row: &[u32], emit: &mut dyn FnMut(&mut Self, StepFacts, &[u32])) -> usize {
        let (client_count, state) = (self.client_count, &State::new(row));
        // Only the steps of this expansion count, and not those that `take` has computed before.
        self.has_deleted_counter = false;
        let steps = if self.selection.is_some() {
            let timed = self.timed_steps(state);
            let mut settle_and_emit = |engine: &mut Self, facts, mut next| {
                engine.canonicalise(&mut next);
                emit(engine, facts, next.row(client_count, true));
            };
            if let Some(set) = self.ample_set(state, &timed) {
                for (step, next) in set {
                    settle_and_emit(self, StepFacts { step: step.into(), notified: 0 }, next);
                }
            } else {
                for &(step, _) in &timed.steps {
                    let mut next = *state;
                    let notified = self.take_timed(&mut next, step);
                    settle_and_emit(self, StepFacts { step: step.into(), notified }, next);
                }
            }
            self.was_cut = timed.is_cut;
            timed.forced()
        } else {
            // Each caller knows the kind of its step, so inlining removes the dispatch on it.
            self.for_each_step(
                state,
                #[inline(always)]
                |engine, step| {
                    let mut next = *state;
                    let notified = engine.take_step(&mut next, step);
                    engine.canonicalise(&mut next);
                    emit(engine, StepFacts { step, notified }, next.row(client_count, false));
                },
            )
        };
        // Sequence numbers can now recur, so their order no longer follows their age. The search's caller sees the flag
        // and starts again.
        if self.has_deleted_counter {
            self.world.automaton.disable_renumbering();
        }
        steps
    }
}
