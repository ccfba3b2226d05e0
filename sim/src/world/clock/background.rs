//! Workers that run in the background: they are there before the other clients start, and stop after those have ended.
//!
//! Both moments come when the workers are *idle*: no data and no mark has changed for a fixed time. The test for a
//! stall cannot decide that, because most workers write something at long intervals, and because its outcome depends on
//! the selection, whereas searches, serial orders and replays must agree. `engine/warm_up.rs` has the steps before the
//! other clients start.

use super::{Phase, Scene};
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

    /// Whether the other clients may start.
    pub fn is_warm(&self) -> bool {
        let is_idle = self.clock.now >= self.clock.changed_at.0 + self.world.workers.idle_time;
        is_idle || self.clock.opened_at.0 > 0 || self.living_workers().next().is_none()
    }

    /// When the workers become idle unless something changes, if the run waits for that.
    pub fn idle_deadline(&self) -> Option<u64> {
        self.living_workers().next()?;
        let is_awaited = self.is_warming_up() || self.foreground().all(|slot| self.is_over(slot));
        let is_held_up = |slot| self.is_frozen(slot) || self.work_since(slot).is_some();
        let deadline = self.clock.changed_at.0 + self.world.workers.idle_time;
        (is_awaited && !self.living_workers().any(is_held_up)).then_some(deadline.max(self.clock.now + 1))
    }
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
