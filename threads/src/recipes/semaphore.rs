//! `InterProcessSemaphoreMutex`: a semaphore with one permit.

use overtake_recipes::client::library::Options;
use overtake_recipes::locks::semaphore::{LeaseSemaphore, Semaphore};

use crate::client::Client;
use crate::error::Error;
use crate::recipes::mutex::InterProcessLock;
use crate::sync::Threads;

/// The one lease of such a semaphore. It belongs to no thread. A lost session gives it back without asking.
pub(crate) struct Lease<S: Threads> {
    client: Client<S>,
    node: S::Mutex<Option<String>>,
}

impl<S: Threads> Lease<S> {
    /// Waits for the lease under the path.
    pub fn acquire(client: &Client<S>, path: &str) -> Result<Self, Error> {
        let lease = client.run(|env| async move { LeaseSemaphore::new(env, path, 1).acquire().await })?;
        Ok(Self { client: client.clone(), node: S::mutex("lease", Some(lease.path)) })
    }

    /// Gives it back. A second time does nothing. From any thread.
    ///
    /// # Errors
    /// When the service does not answer, or refuses; the background goes on then. A node that is gone is no error.
    pub fn close(&self) -> Result<(), Error> {
        let Some(path) = S::lock(&self.node).take() else { return Ok(()) };
        self.client.delete_for_certain(path, Options::default())
    }
}

/// `InterProcessSemaphoreMutex`: not re-entrant (a thread that acquires twice waits for itself), released by any thread.
pub struct InterProcessSemaphoreMutex<S: Threads> {
    client: Client<S>,
    path: String,
    lease: S::Mutex<Option<Lease<S>>>,
}

impl<S: Threads> InterProcessSemaphoreMutex<S> {
    /// A mutex under the path, which must exist. Sends nothing.
    pub fn new(client: &Client<S>, path: &str) -> Self {
        Self { client: client.clone(), path: path.into(), lease: S::mutex("lease of the mutex", None) }
    }
}

impl<S: Threads> InterProcessLock for InterProcessSemaphoreMutex<S> {
    fn acquire(&self) -> Result<(), Error> {
        let lease = Lease::acquire(&self.client, &self.path)?;
        *S::lock(&self.lease) = Some(lease);
        Ok(())
    }

    fn release(&self) -> Result<(), Error> {
        // Taken out before it is closed: closing lets another thread put its own there (CURATOR-376).
        let lease = S::lock(&self.lease).take();
        lease.ok_or(Error::NotAcquired)?.close()
    }
}
