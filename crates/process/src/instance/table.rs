//! The ids, groups and sessions of one client's processes. They follow from its seed, and the kernel's do not.

use rustix::process::Pid;

use super::child;
use crate::wire::{self, Change, Entry, FIRST_PROCESS_ID, INIT_ID, LAUNCHER_ID, Life, PROCESS_IDS};

/// An entry is never removed, because a signal may name a process after it has been reaped.
#[derive(Clone, Default)]
pub struct Table(Vec<Entry>);

impl Table {
    /// A table with the first process, whose index is 0. It is in its launcher's group, as if a script had started it.
    pub fn new(real: Pid, mut seed: u64) -> Self {
        let id = FIRST_PROCESS_ID + (wire::split_mix(&mut seed) % u64::from(PROCESS_IDS)) as u32;
        let (parent, group, session) = (LAUNCHER_ID, LAUNCHER_ID, LAUNCHER_ID);
        Self(vec![Entry { id, real: real.as_raw_pid() as u32, parent, group, session, life: Life::Running }])
    }

    pub fn get(&self, index: usize) -> &Entry {
        &self.0[index]
    }

    /// Notes that a copy stands for the first process.
    pub fn replace_first(&mut self, real: Pid) {
        self.0[0].real = real.as_raw_pid() as u32;
    }

    /// Adds a child, and returns its index.
    pub fn fork(&mut self, parent: usize, real: Pid) -> usize {
        let (index, parent) = (self.0.len(), self.0[parent]);
        let id = FIRST_PROCESS_ID + (self.0[0].id - FIRST_PROCESS_ID + index as u32) % PROCESS_IDS;
        self.0.push(Entry { id, real: real.as_raw_pid() as u32, parent: parent.id, ..parent });
        index
    }

    pub fn exit(&mut self, index: usize) {
        let Entry { id, parent, life: Life::Running, .. } = self.0[index] else { return };
        let parent = self.0.iter().rfind(|it| it.id == parent).and_then(|it| Pid::from_raw(it.real as i32));
        self.0[index].life = if parent.is_none_or(child::ignores_children) { Life::Gone } else { Life::Zombie };
        for orphan in self.0.iter_mut().filter(|it| it.parent == id) {
            orphan.parent = INIT_ID;
            if orphan.life == Life::Zombie {
                orphan.life = Life::Gone;
            }
        }
    }

    /// Applies the change that a process reports, and returns the encoded table.
    pub fn answer(&mut self, [change, id, group, session]: [u64; 4]) -> Vec<u8> {
        match (Change::from_word(change), self.0.iter().rposition(|it| u64::from(it.id) == id)) {
            (Some(Change::Moved), Some(at)) => (self.0[at].group, self.0[at].session) = (group as u32, session as u32),
            (Some(Change::Killed), Some(at)) => self.exit(at),
            (Some(Change::Reaped), Some(at)) => self.0[at].life = Life::Gone,
            _ => {}
        }
        self.0.iter().flat_map(Entry::encode).collect()
    }
}
