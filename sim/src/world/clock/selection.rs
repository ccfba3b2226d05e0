//! Which lengths of time a search covers, and what it has left out. All times are milliseconds.

use std::collections::BTreeSet;

use crate::bounds::{
    DEFAULT_PAUSE, MAX_IDLE, MAX_IDLE_ALONE, MAX_RECORDED_TIMES, MAX_STALL_LOOKAHEAD, MAX_STALL_THRESHOLD,
};
use crate::program::NodeId;

/// The bounds that a scenario states.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TimeBounds {
    /// The longest pause.
    pub pause: Option<u64>,
    /// The longest `work()` step. Without it, work does not outlast its client's lease.
    pub work: Option<u64>,
    /// The latest start. Without it, a client starts while another is still running.
    pub start_window: Option<u64>,
    /// By how much one client's wall clock may be ahead or behind.
    pub skew: u64,
    /// The time after which runs are not followed.
    pub horizon: Option<u64>,
    /// An instant that is not skipped: this long after a running client's start.
    pub ends_within: Option<u64>,
}

impl TimeBounds {
    /// The longest pause.
    pub fn longest_pause(&self) -> u64 {
        self.pause.unwrap_or(DEFAULT_PAUSE.get())
    }
}

/// The bounds of one search.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Selection {
    /// The scenario's bounds.
    pub bounds: TimeBounds,
    /// The observations of each client outside idle instants, beyond its length.
    pub depth: u16,
    /// By slot, the observations that a client needs to end alone. A missing one is 0.
    pub lengths: Vec<u16>,
    /// How many clients may start late, and how many `work()` steps may take time.
    pub long_waits: u8,
    /// Whether that is also so in a run with a pause.
    pub waits_beside_pauses: bool,
    /// How many idle instants a free wait without a stated bound may span.
    pub wait_idle: u32,
    /// After how many idle instants a run in which nothing else is pending has stalled.
    pub stall_threshold: u32,
    /// How many idle instants the test for a stall looks ahead.
    pub stall_lookahead: u32,
    /// A run is cut after this many idle instants in a row, unless a stated bound ends them.
    pub max_idle: u32,
    /// How many inputs may be handled in another order of tasks or `select!` branches.
    pub reorderings: u8,
    /// Whether those are offered everywhere, and not only where they were seen to matter.
    pub reorders_everywhere: bool,
    /// How many requests may overtake an earlier one of their client, if that is bounded.
    pub overtakes: Option<u8>,
    /// Whether that bound leaves out the calls to one server, and to servers of different kinds.
    pub orders_only_peers: bool,
    /// Whether the connections that a client opens or closes in a burst keep the order of sending.
    pub orders_bursts: bool,
    /// How many preemptions a run may have, if that is bounded. A late start counts as one.
    pub preemptions: Option<u8>,
    /// Whether a violation remains one if an unmarked client ends, sets a mark or is hit by a fault earlier.
    pub is_monotone: bool,
    /// Further lengths of a free wait, in 65,536ths of its range.
    pub sampled_shares: Vec<u16>,
    /// Instants, in ascending order, at which a late client may start although they are not busy.
    pub start_offsets: Vec<u64>,
    /// Whether a `work()` step can also end at evenly spaced instants.
    pub probes_work: bool,
    /// The skews that one client's wall clock may have.
    pub skews: Vec<i64>,
    /// The instants of a trace, in ascending order. Until the last one, no free wait is bounded.
    pub trace_instants: Vec<u64>,
    /// Time stops passing once the automaton has [observed](crate::program::Automaton::observed) this much.
    pub max_observed: u64,
}

impl Selection {
    /// The selection for random runs and replays, which need no bounds to be affordable.
    pub fn unlimited(bounds: TimeBounds) -> Self {
        let skew = bounds.skew as i64;
        Self {
            bounds,
            depth: u16::MAX,
            lengths: Vec::new(),
            long_waits: u8::MAX,
            waits_beside_pauses: true,
            wait_idle: MAX_STALL_THRESHOLD.get(),
            stall_threshold: MAX_STALL_THRESHOLD.get(),
            stall_lookahead: MAX_STALL_LOOKAHEAD.get(),
            max_idle: MAX_IDLE.get() + MAX_IDLE_ALONE.get(),
            reorderings: 1,
            reorders_everywhere: false,
            overtakes: None,
            orders_only_peers: false,
            orders_bursts: false,
            preemptions: None,
            is_monotone: false,
            sampled_shares: Vec::new(),
            start_offsets: Vec::new(),
            probes_work: false,
            skews: if skew == 0 { Vec::new() } else { vec![skew, -skew] },
            trace_instants: Vec::new(),
            max_observed: u64::MAX,
        }
    }

    /// The observations after which the client at this slot is not followed.
    pub fn max_steps(&self, slot: usize) -> u16 {
        self.depth.saturating_add(self.lengths.get(slot).copied().unwrap_or(0))
    }
}

/// What a search has left out under its [`Selection`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cuts {
    /// A client has reached the bound on its observations.
    pub depth: bool,
    /// The lowest of the bounds that were reached so.
    pub steps: Option<u16>,
    /// A request that nobody waits for could not arrive, because the longest pause was over.
    pub late_requests: bool,
    /// The earliest time at which a run was cut, by that bound, the horizon or too many idle instants.
    pub horizon: Option<u64>,
    /// How often that has happened.
    pub(in crate::world) runs: u64,
    /// The longest that a pause had lasted when another client reached the bound on its observations.
    pub in_pause: Option<u64>,
    /// The same for a `work()` step.
    pub in_work: Option<u64>,
    /// The earliest time at which a run was taken to be idle forever.
    pub stalled: Option<u64>,
    /// Work could not take time, because the budget of long waits was spent.
    pub long_waits: bool,
    /// A request could not overtake another, because that budget was spent.
    pub overtakes: bool,
    /// That was a call to a store.
    pub overtakes_by_calls: bool,
    /// The client states in which that was a step of a ZooKeeper session, each with the index of the connection.
    pub overtakes_by_sessions: BTreeSet<(NodeId, u8)>,
    /// Whether a client has started after the warm-up of background workers.
    pub has_opened: bool,
    /// The connections of a burst have kept their order.
    pub bursts: bool,
    /// A client could not preempt another or start late, because that budget was spent.
    pub preemptions: bool,
    /// A free wait was ended by the bound on idle instants.
    pub wait_idle: bool,
    /// The shortest `work()` that was ended so.
    pub capped_work: Option<u64>,
    /// The longest `work()` that lasted until the end of its client's lease.
    pub leased_work: Option<u64>,
    /// Whether there was a `work()` without a lease.
    pub unleased_work: bool,
    /// Whether any client has called `work()`.
    pub has_work: bool,
    /// Whether time has passed during a free wait, whose length was therefore selected.
    pub has_selected: bool,
    /// The earliest local times at which a client has sent a request or changed a mark, in ascending order.
    pub wake_ups: Vec<u64>,
    /// The earliest times at which something was due to expire in a run without a late start, in ascending order.
    pub deadlines: Vec<u64>,
}

impl Cuts {
    /// How far into a pause or a `work()` step the other clients were followed, if that is less than its bound.
    /// `only_stated` leaves out the default bounds.
    pub fn short_wait(&self, bounds: TimeBounds, only_stated: bool) -> Option<u64> {
        let pause = bounds.pause.or((!only_stated).then_some(DEFAULT_PAUSE.get()));
        let is_short = |(reached, bound): (Option<u64>, Option<u64>)| reached.filter(|_| reached < bound);
        [(self.in_pause, pause), (self.in_work, bounds.work)].into_iter().filter_map(is_short).min()
    }

    pub(in crate::world) fn cut_at(&mut self, now: u64) {
        self.runs += 1;
        lower(&mut self.horizon, now);
    }

    pub(in crate::world) fn note_wake_up(&mut self, local: u64) {
        note_among_earliest(&mut self.wake_ups, local);
    }

    pub(in crate::world) fn note_deadline(&mut self, time: u64) {
        note_among_earliest(&mut self.deadlines, time);
    }
}

fn note_among_earliest(times: &mut Vec<u64>, time: u64) {
    if let Err(at) = times.binary_search(&time) {
        times.insert(at, time);
        times.truncate(MAX_RECORDED_TIMES.get());
    }
}

pub(super) fn lower(least: &mut Option<u64>, value: u64) {
    *least = Some(least.map_or(value, |least| least.min(value)));
}
