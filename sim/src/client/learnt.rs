//! Facts that earlier runs have revealed about a program. They decide how later runs are set up.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::provenance::Provenance;
use crate::bounds::MAX_HASH_ORDER_ATTEMPTS;
use crate::runner::shortcuts::{SharedShortcuts, Shortcut, Shortcuts};

/// The facts that decide how a run is set up. Runs with different setups are not comparable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Setup {
    /// Whether the program runs as a process, which a closure may only do after it has started as hosted code.
    pub is_process: bool,
    draws: bool,
    reads_wall_clock: bool,
    shares_statics: bool,
    constants: usize,
    refuted: Shortcuts,
}

/// The facts known about one program.
#[derive(Debug, Default)]
pub(crate) struct Learnt {
    draws: AtomicBool,
    starts: AtomicBool,
    /// Whether the client has drawn random numbers other than ids.
    has_drawn: AtomicBool,
    /// Whether it has drawn random bytes that are sampled, but have no extreme values.
    has_drawn_keys: AtomicBool,
    /// Whether the client draws more UUIDs than a world can name.
    has_many_ids: AtomicBool,
    is_setup: AtomicBool,
    /// Whether the client has asked a server for its connections.
    lists_connections: AtomicBool,
    /// For each port of a server, the names under which the client has reached it.
    hosts: Mutex<BTreeMap<u16, BTreeSet<String>>>,
    reads_wall_clock: AtomicBool,
    /// Whether a client behaves differently while another one is parked.
    shares_statics: AtomicBool,
    /// Whether a write was pending when only background tasks were left.
    pub writes_late: AtomicBool,
    /// Whether the once-per-process initialisation has run.
    has_begun: AtomicBool,
    /// Which of the ids that the client sends are constants.
    pub provenance: Provenance,
    /// The number of requests to perturb the hash map order.
    hash_order_attempts: AtomicU64,
    depends_on_hash_order: AtomicBool,
    /// The stream of random numbers in use.
    pub stream: AtomicU64,
    /// The shortcuts that a run has taken, and those that the client can tell from exact runs.
    pub taken: SharedShortcuts,
    pub refuted: SharedShortcuts,
}

impl Learnt {
    /// Whether the program derives random values that cannot be renamed, so that each client needs its own stream.
    pub fn draws(&self) -> bool {
        self.draws.load(Ordering::Relaxed)
    }

    /// Whether the search must choose the first branch of each `select!`.
    pub fn starts(&self) -> bool {
        self.starts.load(Ordering::Relaxed)
    }

    /// Whether the client has drawn random numbers other than ids, even if they had no effect.
    pub fn has_drawn(&self) -> bool {
        self.has_drawn.load(Ordering::Relaxed)
    }

    /// The setup of the next run.
    pub fn setup(&self, is_process: bool) -> Setup {
        Setup {
            is_process,
            draws: self.draws(),
            reads_wall_clock: self.reads_wall_clock(),
            shares_statics: self.shares_statics(),
            constants: self.constants(),
            refuted: self.refuted.get(),
        }
    }

    /// Returns a copy of the facts that decide how a run is set up. What later runs add to the copy does not affect the
    /// original.
    pub fn detached(&self) -> Self {
        let copy = |flag: &AtomicBool| AtomicBool::new(flag.load(Ordering::Relaxed));
        let detached = Self {
            draws: copy(&self.draws),
            has_drawn: copy(&self.has_drawn),
            has_many_ids: copy(&self.has_many_ids),
            reads_wall_clock: copy(&self.reads_wall_clock),
            shares_statics: copy(&self.shares_statics),
            has_begun: copy(&self.has_begun),
            depends_on_hash_order: copy(&self.depends_on_hash_order),
            provenance: self.provenance.detached(),
            stream: AtomicU64::new(self.stream.load(Ordering::Relaxed)),
            ..Self::default()
        };
        detached.refuted.extend(self.refuted.get());
        detached
    }

    /// Returns a copy that only knows which ids are constants, which does not depend on how the program is run.
    pub fn constants_only(&self) -> Self {
        Self { provenance: self.provenance.detached(), ..Self::default() }
    }

    /// Gives up a shortcut that a run has taken. Returns `false` if there is nothing to give up.
    pub fn refute(&self, shortcut: Shortcut) -> bool {
        let is_taken = self.relies_on(shortcut);
        if is_taken {
            self.refuted.insert(shortcut);
        }
        is_taken
    }

    /// Whether a run has taken the shortcut, and the client was not seen to depend on that.
    pub fn relies_on(&self, shortcut: Shortcut) -> bool {
        self.taken.get().without(self.refuted.get()).contains(shortcut)
    }

    /// Whether the client has its own stream only to draw many UUIDs from it.
    pub fn draws_only_ids(&self) -> bool {
        self.has_many_ids.load(Ordering::Relaxed) && !self.has_drawn() && !self.depends_on_hash_order()
    }

    pub fn learn_many_ids(&self) {
        self.has_many_ids.fetch_or(!self.draws(), Ordering::Relaxed);
        self.learn_draws();
    }

    pub fn note_setup(&self) {
        self.is_setup.store(true, Ordering::Relaxed);
    }

    pub fn is_setup(&self) -> bool {
        self.is_setup.load(Ordering::Relaxed)
    }

    pub fn is_setup_with_many_ids(&self) -> bool {
        self.is_setup() && self.has_many_ids.load(Ordering::Relaxed)
    }

    pub fn lists_connections(&self) -> bool {
        self.lists_connections.load(Ordering::Relaxed)
    }

    pub fn note_listing(&self) {
        self.lists_connections.store(true, Ordering::Relaxed);
    }

    pub fn hosts(&self) -> BTreeMap<u16, BTreeSet<String>> {
        self.hosts.lock().expect("hosts").clone()
    }

    pub fn note_host(&self, host: &str, port: u16) {
        self.hosts.lock().expect("hosts").entry(port).or_default().insert(host.into());
    }

    /// Whether the client's behaviour may depend on when it starts.
    pub fn reads_wall_clock(&self) -> bool {
        self.reads_wall_clock.load(Ordering::Relaxed)
    }

    pub fn learn_wall_clock(&self) {
        self.reads_wall_clock.store(true, Ordering::Relaxed);
    }

    pub fn shares_statics(&self) -> bool {
        self.shares_statics.load(Ordering::Relaxed)
    }

    pub fn learn_shared_statics(&self) {
        self.shares_statics.store(true, Ordering::Relaxed);
    }

    pub fn note_drawn(&self) {
        self.has_drawn.store(true, Ordering::Relaxed);
    }

    pub fn has_drawn_keys(&self) -> bool {
        self.has_drawn_keys.load(Ordering::Relaxed)
    }

    pub fn note_drawn_keys(&self) {
        self.has_drawn_keys.store(true, Ordering::Relaxed);
    }

    /// Returns `true` on the first call only.
    pub fn begins(&self) -> bool {
        !self.has_begun.swap(true, Ordering::Relaxed)
    }

    /// The number of sent ids that turned out to be constants.
    pub fn constants(&self) -> usize {
        self.provenance.corrections()
    }

    /// Counts an attempt to perturb the hash map order, and returns whether it is within the budget.
    pub fn try_perturb_hash_order(&self) -> bool {
        self.hash_order_attempts.fetch_add(1, Ordering::Relaxed) < MAX_HASH_ORDER_ATTEMPTS.get()
    }

    /// Whether the client depends on the iteration order of hash maps.
    pub fn depends_on_hash_order(&self) -> bool {
        self.depends_on_hash_order.load(Ordering::Relaxed)
    }

    /// Records a dependence on hash map order, so that each client gets its own.
    pub fn learn_orders(&self) {
        self.depends_on_hash_order.store(true, Ordering::Relaxed);
        self.learn_draws();
    }

    pub fn learn_draws(&self) {
        self.draws.store(true, Ordering::Relaxed);
    }

    pub fn learn_starts(&self) {
        self.starts.store(true, Ordering::Relaxed);
    }
}
