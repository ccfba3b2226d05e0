//! Workers that run in the background: they are there before the other clients start, and stop after those have ended.
//!
//! Both moments come when the workers are *idle*: no data and no mark has changed for a fixed time. The test for a
//! stall cannot decide that, because most workers write something at long intervals, and because its outcome depends on
//! the selection, whereas searches, serial orders and replays must agree. `engine/warm_up.rs` has the steps before the
//! other clients start.
//!
//! Requests take no time, so a worker that polls can only come between two of them if they are sent in the instant of a
//! poll. The other clients therefore start at an *opening*: the first instant of each kind of poll of the idle workers.

use std::hash::BuildHasher;

use rustc_hash::FxBuildHasher;

use super::idle::{Instant, Poll, Round};
use super::scene::world_time;
use super::{Phase, START, Scene};
use crate::world::state::Row;
use crate::world::{Config, World};

/// The background workers of a world.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::world) struct Workers {
    /// One bit for each slot.
    slots: u16,
    /// The milliseconds without a change after which they are idle.
    idle_time: u64,
}

impl Workers {
    pub fn of(config: &Config) -> Self {
        let mut workers = Self::default();
        for (slot, client) in config.clients.iter().enumerate() {
            if let Some(idle_time) = config.programs[usize::from(client.program)].idle_time() {
                workers = Self { slots: workers.slots | 1 << slot, idle_time: workers.idle_time.max(idle_time) };
            }
        }
        workers
    }

    pub fn any(self) -> bool {
        self.slots != 0
    }

    pub fn contains(self, slot: usize) -> bool {
        self.slots >> slot & 1 == 1
    }
}

impl Scene<'_> {
    /// The slots of the clients that are no background workers.
    pub fn foreground(&self) -> impl Iterator<Item = usize> {
        self.slots().filter(|slot| !self.world.workers.contains(*slot))
    }

    fn living_workers(&self) -> impl Iterator<Item = usize> {
        self.slots().filter(|slot| self.world.workers.contains(*slot) && !self.is_over(*slot))
    }

    /// Whether a client has yet to be put on standby, or to leave it.
    pub fn is_warming_up(&self) -> bool {
        let is_early = |slot| match self.phase(slot) {
            Phase::Running => self.clock.is_opening,
            phase => phase == Phase::Standby,
        };
        self.world.workers.any() && self.foreground().any(is_early)
    }

    /// Whether the other clients may start now.
    pub fn is_warm(&self) -> bool {
        self.clock.openings.0.first() == Some(&self.clock.now) || self.must_open()
    }

    /// Whether there is no later time for that.
    pub fn must_open(&self) -> bool {
        self.clock.openings.0 == [self.clock.now]
            || self.clock.opened_at.0 > 0
            || self.living_workers().next().is_none()
    }

    /// The next opening, or else when the workers become idle unless something changes, if the run waits for that.
    pub fn idle_deadline(&self) -> Option<u64> {
        self.living_workers().next()?;
        if let Some(opening) = self.clock.openings.0.iter().find(|time| **time > self.clock.now) {
            return Some(*opening);
        }
        let is_awaited = self.is_warming_up() || self.foreground().all(|slot| self.is_over(slot));
        let is_held_up = |slot| self.phase(slot) != Phase::Running || self.work_since(slot).is_some();
        let deadline = self.clock.changed_at.0 + self.world.workers.idle_time;
        (is_awaited && !self.living_workers().any(is_held_up)).then_some(deadline.max(self.clock.now + 1))
    }

    /// Follows workers that have just become idle for another idle time. Returns the openings in ascending order, of
    /// which there is at least one.
    pub(super) fn find_openings(&self) -> Vec<u64> {
        let (world, mut future) = (self.world, self.snapshot());
        let (mut openings, mut known) = (Vec::new(), Vec::new());
        loop {
            let now = future.clock.now;
            let Instant::Idle(rounds) = world.run_instant(self.selection, &mut future) else {
                // A periodic job is one more thing to race with, and the workers are not idle after it.
                openings.push(now);
                break;
            };
            let before = known.len();
            for kind in rounds.iter().enumerate().flat_map(|(slot, round)| kinds_of_polls(slot, round)) {
                known.extend((!known.contains(&kind)).then_some(kind));
            }
            openings.extend((known.len() > before).then_some(now));

            let scene = future.scene(world, self.selection);
            let blocked = scene.slots().filter_map(|slot| scene.blocked_until(slot));
            let wake_ups =
                blocked.chain(scene.next_timer()).chain(scene.services.stores.next_timeout().map(world_time));
            let next =
                wake_ups.filter(|time| (now + 1..=self.clock.now + world.workers.idle_time).contains(time)).min();
            drop(scene);
            let Some(next) = next else { break };
            future.clock.now = next;
            future.services.stores.set_time(START + next as i64);
        }
        if openings.is_empty() { vec![self.clock.now] } else { openings }
    }
}

/// A hash of each request. Words with digits are left out, because they may be times or tokens.
fn kinds_of_polls(slot: usize, round: &Round) -> impl Iterator<Item = u64> {
    round.all_polls.iter().map(move |poll| {
        let text = match poll {
            Poll::Call(call) => call.to_string(),
            Poll::Request(request) => request.to_string(),
        };
        let words = text.split_whitespace().filter(|word| !word.contains(|it: char| it.is_ascii_digit()));
        FxBuildHasher.hash_one((slot, words.collect::<Vec<_>>()))
    })
}

impl World {
    /// Whether the run has ended because its background workers are idle.
    pub(in crate::world) fn has_stopped_workers(&self, row: &[u32]) -> bool {
        let is_over = |slot| self.workers.contains(slot) || self.clients.get(row.client(slot)).is_over(&self.automaton);
        self.workers.any()
            && self.clock(row).is_some_and(|clock| clock.is_stalled)
            && (0..self.client_count()).all(is_over)
    }
}
