//! A state as values, and what the clock allows in it.

use overtake_stores::server::{AnyExpiring, Deadline};
use smallvec::SmallVec;

use super::{Clock, Phase, START, Selection};
use crate::bounds::START_DURING_WORK;
use crate::names::OwnerId;
use crate::program::{NodeId, Operation, ProgramState};
use crate::runner::live_client::LocalTime;
use crate::world::state::Row;
use crate::world::store_effects::caller;
use crate::world::{ClientState, ServerState, World};

/// A state whose values are not interned.
#[derive(Clone, Debug)]
pub(in crate::world) struct Snapshot {
    pub services: ServerState,
    pub clients: SmallVec<[ClientState; 2]>,
    pub clock: Clock,
}

pub(in crate::world) struct Scene<'a> {
    pub world: &'a World,
    pub selection: &'a Selection,
    pub services: &'a ServerState,
    pub clients: SmallVec<[&'a ClientState; 4]>,
    pub clock: &'a Clock,
}

/// Whether time can pass while a step is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::world) enum Urgency {
    /// It cannot.
    Urgent,
    /// It can, but the step is taken eventually.
    Patient,
    /// The step may never be taken.
    Optional,
}

impl Snapshot {
    pub fn scene<'a>(&'a self, world: &'a World, selection: &'a Selection) -> Scene<'a> {
        Scene { world, selection, services: &self.services, clients: self.clients.iter().collect(), clock: &self.clock }
    }
}

/// Converts a Unix time to the world's.
pub(super) fn world_time(unix_millis: i64) -> u64 {
    unix_millis.saturating_sub(START).max(0) as u64
}

impl<'a> Scene<'a> {
    pub fn of(world: &'a World, selection: &'a Selection, row: &[u32]) -> Self {
        Self {
            world,
            selection,
            services: world.services.get(row.services()),
            clients: row.clients(world.client_count()).iter().map(|client| world.clients.get(*client)).collect(),
            clock: world.clock(row).expect("the world has a clock"),
        }
    }

    pub fn snapshot(&self) -> Snapshot {
        let clients = self.clients.iter().map(|client| (*client).clone()).collect();
        Snapshot { services: self.services.clone(), clients, clock: self.clock.clone() }
    }

    pub fn slots(&self) -> std::ops::Range<usize> {
        0..self.clients.len()
    }

    pub fn key(&self, slot: usize) -> Option<&'a ProgramState> {
        self.clients[slot].key(&self.world.automaton)
    }

    /// `None` unless the client has started and has not ended.
    pub fn time(&self, slot: usize) -> Option<LocalTime> {
        self.key(slot).filter(|key| !key.ended)?;
        self.world.automaton.local_time(self.clients[slot].node)
    }

    pub fn origin(&self, slot: usize) -> u64 {
        self.clock.clients[slot].origin
    }

    pub fn phase(&self, slot: usize) -> Phase {
        self.clock.clients[slot].phase
    }

    /// Until when the client blocks its thread, as in `std::thread::sleep`.
    pub fn blocked_until(&self, slot: usize) -> Option<u64> {
        self.time(slot).map(|time| self.origin(slot) + time.now).filter(|until| *until > self.clock.now)
    }

    /// Whether the client cannot observe anything now.
    pub fn is_frozen(&self, slot: usize) -> bool {
        self.phase(slot) != Phase::Running || self.blocked_until(slot).is_some()
    }

    pub fn is_over(&self, slot: usize) -> bool {
        self.clients[slot].is_over(&self.world.automaton)
    }

    /// Whether the instants of a trace lie ahead, so that no free wait is bounded.
    pub fn follows_trace(&self) -> bool {
        self.selection.trace_instants.last().is_some_and(|last| *last > self.clock.now)
    }

    /// The indices of the client's timers, each with the earliest time at which it can fire.
    pub fn timers(&self, slot: usize) -> impl Iterator<Item = (u8, u64)> + use<'a> {
        let (origin, ops) = (self.origin(slot), self.time(slot).and(self.key(slot)).map_or(&[][..], |key| &key.ops));
        (0..).zip(ops).filter_map(move |(at, op)| match op {
            Operation::Timer(nanos) => Some((at, origin.saturating_add(nanos.div_ceil(1_000_000)))),
            _ => None,
        })
    }

    /// When a timer fires, if that is no later than `limit`.
    pub fn fire_time(&self, slot: usize, (timer, earliest): (u8, u64), limit: u64) -> Option<u64> {
        let client = self.clients[slot];
        let real = || self.origin(slot) + self.world.automaton.fire_time(client.node, &client.bind, timer);
        (earliest <= limit).then(|| real().max(earliest)).filter(|at| *at <= limit)
    }

    /// The indices of the timers that are due.
    pub fn due_timers(&self, slot: usize) -> impl Iterator<Item = u8> {
        self.timers(slot).filter(move |timer| self.fire_time(slot, *timer, self.clock.now).is_some()).map(|it| it.0)
    }

    /// The node from which the client makes an observation now: the firing of `timer`, or anything else.
    pub fn node_for_observation(&self, slot: usize, timer: Option<u8>) -> NodeId {
        let (node, now) = (self.clients[slot].node, self.clock.now);
        let fires_now = |it: &(u8, u64)| self.fire_time(slot, *it, now) == Some(now);
        let local = match self.timers(slot).find(fires_now) {
            _ if self.time(slot).is_none() => return node,
            // The timer moves the clock itself.
            Some((index, _)) if Some(index) == timer => 0,
            // What comes first in the same instant must not find the timer expired.
            Some(_) => (now - self.origin(slot)).saturating_sub(1),
            None => now - self.origin(slot),
        };
        self.world.automaton.prepare(node, local, self.clock.clients[slot].reordering)
    }

    /// When the `work()` of a running client began.
    pub fn work_since(&self, slot: usize) -> Option<u64> {
        let since = self.time(slot).filter(|_| !self.is_frozen(slot))?.work_since?;
        Some(self.origin(slot) + since)
    }

    /// The data that may expire now. A step names one by its index.
    pub fn due(&self) -> Vec<Deadline<AnyExpiring>> {
        self.services.stores.due(START + self.clock.now as i64)
    }

    /// The last instant at which everything that the client has given a deadline is still valid.
    pub fn lease_end(&self, slot: usize) -> Option<u64> {
        let own = Some(caller(slot, self.clients[slot].lives));
        let keys = self.services.stores.deadlines().into_iter().filter(|deadline| deadline.holder == own);
        let timestamps = self.clock.clients[slot].timestamps.iter().copied();
        let ends = keys.map(|deadline| world_time(deadline.earliest)).chain(timestamps);
        ends.map(|end| end.saturating_sub(1)).filter(|end| *end >= self.clock.now).min()
    }

    /// The time that was left of the client's session or lease, if it is renewed in the other state, and with less left
    /// than at any renewal since the last change.
    pub fn tighter_renewal(&self, after: &Scene<'_>, slot: usize) -> Option<u64> {
        let ends = |scene: &Scene<'_>| {
            [scene.clock.clients[slot].sessions.iter().map(|session| session.1).min(), scene.lease_end(slot)]
        };
        // Of several sessions, another than the one that ends first may be renewed.
        let sessions = self.clock.clients[slot].sessions.iter().filter(|_| !self.clients[slot].further.is_empty());
        let sessions = sessions.map(|(index, old)| (Some(*old), after.session_expiry(slot, *index)));
        let renewed = ends(self).into_iter().zip(ends(after)).chain(sessions).filter(|(old, new)| old < new);
        let slack = renewed.filter_map(|(old, _)| old).min()?.saturating_sub(self.clock.now);
        self.clock.clients[slot].least_slack.is_none_or(|least| slack < least).then_some(slack)
    }

    /// When the client's `work()` must end; `None` if it is not working, or has neither a stated bound nor a lease.
    pub fn work_limit(&self, slot: usize) -> Option<u64> {
        let since = self.work_since(slot).filter(|_| !self.follows_trace())?;
        self.selection.bounds.work.map(|longest| since + longest).or_else(|| self.lease_end(slot))
    }

    /// When a client that has not started must, if anything says so.
    pub fn start_limit(&self) -> Option<u64> {
        let is_unbounded = |slot| self.selection.bounds.work.is_none() && self.work_since(slot).is_some();
        let is_running = |slot| self.phase(slot) != Phase::Unstarted && !self.is_over(slot);
        let is_unstarted = |slot: &usize| self.phase(*slot) == Phase::Unstarted;
        let awaits_the_dead = || self.slots().any(|slot| self.has_left_something_by_crashing(slot));
        let opened_at = self.clock.opened_at.0;
        match self.selection.bounds.start_window {
            _ if self.follows_trace() => None,
            _ if self.slots().filter(is_unstarted).count() > self.selection.long_waits.into() => Some(0),
            Some(window) => Some(opened_at + window),
            None if !self.foreground().any(is_running) && !awaits_the_dead() => Some(self.clock.now),
            None => self.slots().any(is_unbounded).then_some(opened_at + START_DURING_WORK.get()),
        }
    }

    /// When a paused client must resume.
    pub fn pause_limit(&self, since: u64) -> Option<u64> {
        (!self.follows_trace()).then(|| since + self.selection.bounds.longest_pause())
    }

    /// Whether a process has died with a session or a key that has yet to expire.
    pub fn has_left_something_by_crashing(&self, slot: usize) -> bool {
        let (lives, is_dead) = (self.clients[slot].lives, self.key(slot).is_none());
        let is_of_dead = |holder: OwnerId| (0..lives + u8::from(is_dead)).any(|life| holder == caller(slot, life));
        is_dead && !self.clock.clients[slot].sessions.is_empty()
            || self.services.stores.deadlines().iter().any(|deadline| deadline.holder.is_some_and(is_of_dead))
    }

    /// When a session expires. One that its client has never used has no such time.
    pub fn session_expiry(&self, slot: usize, index: u8) -> Option<u64> {
        self.clock.clients[slot].sessions.iter().find(|session| session.0 == index).map(|session| session.1)
    }

    /// The urgency of the end of a free wait.
    pub fn urgency(&self, limit: Option<u64>) -> Urgency {
        if limit.is_some_and(|limit| limit <= self.clock.now) { Urgency::Urgent } else { Urgency::Patient }
    }
}
