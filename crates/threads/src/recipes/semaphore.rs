//! `InterProcessSemaphoreMutex`: a semaphore with one permit.

use overtake_recipes::client::library::Options;
use overtake_recipes::locks::semaphore::Semaphore;

use crate::client::Client;
use crate::error::Error;
use crate::recipes::mutex::InterProcessLock;
use crate::sync::{Mutex, Shuttle, Threads};

/// The lease of a semaphore with one permit. No thread owns it, and an expired session returns it automatically.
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

    /// Returns the lease. Any thread can call this, and a second call has no effect.
    ///
    /// # Errors
    /// If the server does not reply or refuses the delete. The retries then continue in the background. A missing node
    /// is not an error.
    pub fn close(&self) -> Result<(), Error> {
        let Some(path) = Shuttle::lock(&self.node).take() else { return Ok(()) };
        self.client.delete_for_certain(path, Options::default())
    }
}

/// `InterProcessSemaphoreMutex`. Any thread can release it. It is not re-entrant, so a thread that acquires it twice
/// deadlocks.
pub struct InterProcessSemaphoreMutex {
    client: Client,
    path: String,
    lease: Mutex<Option<Lease>>,
}

impl InterProcessSemaphoreMutex {
    /// Creates a mutex under the path, which must exist. Sends no request.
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
