//! The memo of steps, and the server that computes the missing ones.

use std::collections::HashMap;
use std::fmt;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::Result;
use crate::cluster::backend::Input;
use crate::database::{Catalog, Database, Recorded};
use crate::digest::{Bytes, digest};
use crate::state::{Image, Outcome, State};

/// The server starts with the first step that is missing, and stops when the last state is dropped.
#[derive(Default)]
pub struct Oracle {
    inner: Mutex<Inner>,
    /// Whether a request has had to wait for the survivor of a deadlock.
    pub has_assumed_fairness: AtomicBool,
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

impl Inner {
    /// Runs `work` on a server that has the image's setup. A server that has failed is not used again.
    fn with_database<T>(&mut self, image: &Image, work: impl FnOnce(&mut Database) -> Result<T>) -> Result<T> {
        let mut database = Database::for_image(self.database.take(), image)?;
        let result = work(&mut database)?;
        self.database = Some(database);
        Ok(result)
    }
}

impl Oracle {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Gives the session at this index an input, or closes it.
    pub fn step(&self, state: &State, at: usize, input: Option<&Input>) -> Result<Arc<Outcome>> {
        let (key, mut inner) = (digest(&(state, at, input)), self.lock());
        if let Some(outcome) = inner.steps.get(&key) {
            return Ok(outcome.clone());
        }
        let outcome = Arc::new(inner.with_database(&state.image, |database| database.step(state, at, input))?);
        inner.steps.insert(key, outcome.clone());
        Ok(outcome)
    }

    /// The reply to a startup message.
    pub fn greeting(&self, image: &Image, startup: &Bytes) -> Result<Bytes> {
        let (key, mut inner) = (digest(&(image.setup_so_far(), startup)), self.lock());
        if let Some(greeting) = inner.greetings.get(&key) {
            return Ok(greeting.clone());
        }
        let greeting = Bytes::from(inner.with_database(image, |database| database.greeting(startup))?);
        inner.greetings.insert(key, greeting.clone());
        Ok(greeting)
    }

    /// The tables that the image's setup has left.
    pub fn catalog(&self, image: &Image) -> Result<Arc<Catalog>> {
        let (key, mut inner) = (digest(&image.setup), self.lock());
        if let Some(catalog) = inner.catalogs.get(&key) {
            return Ok(catalog.clone());
        }
        let catalog = inner.with_database(image, |database| Ok(database.catalog()))?;
        inner.catalogs.insert(key, catalog.clone());
        Ok(catalog)
    }

    /// Runs the steps that lead from `start` to `end` without a restore.
    pub fn audit(&self, start: &Image, steps: &[&Recorded], end: &Image) -> Result<()> {
        self.lock().with_database(start, |database| database.audit(start, steps, end))
    }
}
