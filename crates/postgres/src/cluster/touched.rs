//! The tables that the backends of a cluster have changed, whichever step, replay or reset has made them do so.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::orders::{Footprint, Relations};

/// Its clones share their contents.
#[derive(Clone, Default)]
pub struct Touched(Arc<Mutex<Changes>>);

#[derive(Default)]
pub struct Changes {
    pub written: Relations,
    /// Those in which a row was locked.
    pub locked: Relations,
}

impl Touched {
    fn lock(&self) -> MutexGuard<'_, Changes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn add(&self, footprint: &Footprint) {
        let mut changes = self.lock();
        changes.written.add(&footprint.written);
        changes.locked.add(&footprint.locked);
    }

    /// The changes since the last call.
    pub fn take(&self) -> Changes {
        std::mem::take(&mut self.lock())
    }
}
