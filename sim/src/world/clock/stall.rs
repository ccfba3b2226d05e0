//! Decides whether idle clients stay idle forever. A runtime shows only its next timer, so the later ones are found by
//! letting that one fire far in the future.

use std::hash::BuildHasher;
use std::mem::discriminant;

use rustc_hash::FxBuildHasher;

use super::idle::Instant;
use super::{Scene, Snapshot};
use crate::bounds::{
    INSTANTS_AFTER_JUMP, MAX_INSTANTS_AFTER_JUMP, MAX_JUMP, MAX_MISSED_TICKS, MIN_JUMP, MISSED_SESSION, TIME_AFTER_JUMP,
};
use crate::program::Observation;
use crate::world::ClientState;
use crate::world::store_effects::caller;

/// What the clients do after a jump.
#[derive(PartialEq, Eq)]
enum Future {
    /// Something visible changes, as in this outline.
    Changed(u64),
    /// They keep sending requests that change nothing.
    Restless,
    /// They are idle again, each until its next timer in so many milliseconds.
    Idle(Vec<Option<u64>>),
}

impl Future {
    fn change(&self) -> Option<u64> {
        if let Self::Changed(outline) = self { Some(*outline) } else { None }
    }
}

impl Scene<'_> {
    /// Whether the clients, which wake up every `pace` milliseconds, would still be idle when their long timers and the
    /// TTLs are over.
    pub(super) fn has_stalled(&self, pace: u64) -> bool {
        let jump = |ticks: u32| pace.saturating_mul(ticks.into()).clamp(MIN_JUMP.get(), MAX_JUMP.get());
        let near = jump(self.selection.stall_lookahead.min(MAX_MISSED_TICKS.get()));
        if self.after(near, 0).change().is_some() {
            return false;
        }
        if self.selection.stall_lookahead <= MAX_MISSED_TICKS.get() {
            return true;
        }
        // A timer that keeps its phase may catch up on every tick that it has missed, without ever waiting.
        let future = self.after(near, near);
        let is_safe = future.change().is_none() && future == self.after(near + 1, near + 1);
        let far = if is_safe { jump(self.selection.stall_lookahead) } else { near };
        if self.after(far, 0).change().is_some() {
            return false;
        }
        // A client may react to its missed heartbeats. Only a reaction that needs the far jump is due to a timer.
        let change = self.after(far, far).change();
        change.is_none()
            || change == self.after(far, MISSED_SESSION.get()).change() && self.stays_idle_for(MISSED_SESSION.get())
    }

    /// Lets each client's next timer fire late.
    fn after(&self, jump: u64, jump_with_session: u64) -> Future {
        let (world, automaton, mut future) = (self.world, &self.world.automaton, self.snapshot());
        let may_renew = |holder, slot: usize| {
            self.clock.clients[slot].has_polled && holder == Some(caller(slot, self.clients[slot].lives))
        };
        for deadline in self.services.stores.deadlines() {
            if !self.slots().any(|slot| may_renew(deadline.holder, slot)) {
                future.services.stores.expire(&deadline.what);
            }
        }
        for slot in self.slots() {
            let Some((timer, _)) = self.timers(slot).min_by_key(|timer| timer.1) else { continue };
            let lateness = if self.clock.clients[slot].sessions.is_empty() { jump } else { jump_with_session };
            let client = &mut future.clients[slot];
            client.node = automaton.prepare(client.node, self.clock.now - self.origin(slot) + lateness, None);
            client.observe(automaton, Observation::Fire(timer));
            if world.visible_print(client) != world.visible_print(self.clients[slot]) {
                return Future::Changed(self.outline(&future));
            }
        }
        // Each client goes on from its own time.
        let local = |client: &ClientState| automaton.local_time(client.node).map_or(0, |time| time.now);
        future.clock.now = future.clients.iter().map(local).max().unwrap_or_default();
        for (clock, client) in future.clock.clients.iter_mut().zip(&future.clients) {
            clock.origin = future.clock.now - local(client);
        }
        let instants =
            if self.selection.stall_lookahead <= MAX_MISSED_TICKS.get() { 1 } else { MAX_INSTANTS_AFTER_JUMP.get() };
        let (mut timers, until) = (Vec::new(), future.clock.now + TIME_AFTER_JUMP.get());
        for instant in 1..=instants {
            match world.run_instant(self.selection, &mut future) {
                Instant::Busy => return Future::Changed(self.outline(&future)),
                Instant::Restless => return Future::Restless,
                Instant::Idle(_) => {}
            }
            let scene = future.scene(world, self.selection);
            if instant == 1 {
                let next = |slot| scene.timers(slot).map(|timer| timer.1.saturating_sub(scene.clock.now)).min();
                timers = scene.slots().map(next).collect();
            }
            let goes_on = instant < instants && (instant < INSTANTS_AFTER_JUMP.get() || scene.clock.now < until);
            let Some(next) = goes_on.then(|| scene.next_timer()).flatten() else { break };
            drop(scene);
            future.clock.now = next;
        }
        Future::Idle(timers)
    }

    /// A hash of the clients' marks and of the ways in which they have ended, without values and times.
    fn outline(&self, state: &Snapshot) -> u64 {
        let keys = state.clients.iter().filter_map(|client| client.key(&self.world.automaton));
        keys.fold(0, |print, key| {
            let marks: Vec<_> = key.marks.iter().map(|mark| mark.0).collect();
            FxBuildHasher.hash_one((print, marks, key.outcome.as_ref().map(discriminant)))
        })
    }

    fn stays_idle_for(&self, span: u64) -> bool {
        let (world, mut future) = (self.world, self.snapshot());
        loop {
            let next = future.scene(world, self.selection).next_timer();
            let Some(time) = next.filter(|time| *time <= self.clock.now + span) else { return true };
            future.clock.now = time;
            if matches!(world.run_instant(self.selection, &mut future), Instant::Busy) {
                return false;
            }
        }
    }

    pub(super) fn next_timer(&self) -> Option<u64> {
        let times = |slot| self.timers(slot).filter_map(move |timer| self.fire_time(slot, timer, u64::MAX));
        self.slots().flat_map(times).filter(|time| *time > self.clock.now).min()
    }
}
