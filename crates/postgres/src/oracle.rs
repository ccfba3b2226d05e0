//! The memo of steps, and the server that computes the missing ones.

use std::collections::HashMap;
use std::fmt;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use overtake_stores::server::Overseer;

use crate::Result;
use crate::cluster::backend::Input;
use crate::database::{Catalog, Database, Recorded};
use crate::digest::{Bytes, digest};
use crate::state::{Image, Outcome, State};

/// The server starts with the first step that is missing, and stops when the last clone is dropped.
#[derive(Clone, Default)]
pub struct Oracle {
    inner: Arc<Mutex<Inner>>,
    /// Whether a request has had to wait for the survivor of a deadlock.
    pub has_assumed_fairness: Arc<AtomicBool>,
    /// The check for which this clone works.
    pub overseer: Option<Arc<dyn Overseer>>,
}

#[derive(Default)]
struct Inner {
    steps: HashMap<u128, Arc<Outcome>>,
    greetings: HashMap<u128, Bytes>,
    catalogs: HashMap<u128, Arc<Catalog>>,
    database: Option<Database>,
}

impl fmt::Debug for Oracle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Oracle").finish_non_exhaustive()
    }
}

impl Oracle {
    /// Runs `work` on a server that has the image's setup. A server that has failed is not used again.
    fn with_database<T>(
        &self,
        inner: &mut Inner,
        image: &Image,
        work: impl FnOnce(&mut Database) -> Result<T>,
    ) -> Result<T> {
        let mut database = Database::for_image(inner.database.take(), image, self.overseer.clone())?;
        // The data can then be shown without another server, if this one fails.
        if !image.is_in_setup {
            inner.catalogs.entry(digest(&image.setup)).or_insert_with(|| database.catalog());
        }
        let result = work(&mut database)?;
        inner.database = Some(database);
        Ok(result)
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Gives the session at this index an input, or closes it.
    pub fn step(&self, state: &State, at: usize, input: Option<&Input>) -> Result<Arc<Outcome>> {
        let (key, mut inner) = (digest(&(state, at, input)), self.lock());
        if let Some(outcome) = inner.steps.get(&key) {
            return Ok(outcome.clone());
        }
        let outcome =
            Arc::new(self.with_database(&mut inner, &state.image, |database| database.step(state, at, input))?);
        inner.steps.insert(key, outcome.clone());
        Ok(outcome)
    }

    #[cfg(test)]
    pub fn forget_steps(&self) {
        let mut inner = self.lock();
        inner.steps.clear();
        inner.database.iter_mut().for_each(Database::forget_steps);
    }

    /// The reply to a startup message.
    pub fn greeting(&self, image: &Image, startup: &Bytes) -> Result<Bytes> {
        let (key, mut inner) = (digest(&(image.setup_so_far(), startup)), self.lock());
        if let Some(greeting) = inner.greetings.get(&key) {
            return Ok(greeting.clone());
        }
        let greeting = Bytes::from(self.with_database(&mut inner, image, |database| database.greeting(startup))?);
        inner.greetings.insert(key, greeting.clone());
        Ok(greeting)
    }

    /// The tables that the image's setup has left.
    pub fn catalog(&self, image: &Image) -> Result<Arc<Catalog>> {
        let (key, mut inner) = (digest(&image.setup), self.lock());
        if let Some(catalog) = inner.catalogs.get(&key) {
            return Ok(catalog.clone());
        }
        // A check that has ended still shows its data.
        let unlimited = Self { overseer: None, ..self.clone() };
        unlimited.with_database(&mut inner, image, |database| Ok(database.catalog()))
    }

    /// Runs the steps that lead from `start` to `end` without a restore.
    pub fn audit(&self, start: &Image, steps: &[&Recorded], end: &Image) -> Result<()> {
        self.with_database(&mut self.lock(), start, |database| database.audit(start, steps, end))
    }
}
