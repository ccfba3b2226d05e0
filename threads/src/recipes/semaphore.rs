//! `InterProcessSemaphoreMutex`: a semaphore with one permit.

use overtake_recipes::client::library::Options;
use overtake_recipes::locks::semaphore::Semaphore;

use crate::client::Client;
use crate::error::Error;
use crate::recipes::mutex::InterProcessLock;
use crate::sync::{Mutex, Shuttle, Threads};

/// The one lease of such a semaphore. It belongs to no thread. A lost session gives it back without asking.
pub(crate) struct Lease {
    client: Client,
    node: Mutex<Option<String>>,
}

impl Lease {
    /// Waits for the lease under the path.
    pub fn acquire(client: &Client, path: &str) -> Result<Self, Error> {
        let lease = client.run(|env| async move { Semaphore::new(env, path, 1).acquire().await })?;
        Ok(Self { client: client.clone(), node: Shuttle::mutex("lease", Some(lease.path)) })
    }

    /// Gives it back. A second time does nothing. From any thread.
    ///
    /// # Errors
    /// When the service does not answer, or refuses; the background goes on then. A node that is gone is no error.
    pub fn close(&self) -> Result<(), Error> {
        let Some(path) = Shuttle::lock(&self.node).take() else { return Ok(()) };
        self.client.delete_for_certain(path, Options::default())
    }
}

/// `InterProcessSemaphoreMutex`: not re-entrant (a thread that acquires twice waits for itself), released by any thread.
pub struct InterProcessSemaphoreMutex {
    client: Client,
    path: String,
    lease: Mutex<Option<Lease>>,
}

impl InterProcessSemaphoreMutex {
    /// A mutex under the path, which must exist. Sends nothing.
    pub fn new(client: &Client, path: &str) -> Self {
        Self { client: client.clone(), path: path.into(), lease: Shuttle::mutex("lease of the mutex", None) }
    }
}

impl InterProcessLock for InterProcessSemaphoreMutex {
    fn acquire(&self) -> Result<(), Error> {
        let lease = Lease::acquire(&self.client, &self.path)?;
        *Shuttle::lock(&self.lease) = Some(lease);
        Ok(())
    }

    fn release(&self) -> Result<(), Error> {
        // Taken out before it is closed: closing lets another thread put its own there (CURATOR-376).
        let lease = Shuttle::lock(&self.lease).take();
        lease.ok_or(Error::NotAcquired)?.close()
    }
}
