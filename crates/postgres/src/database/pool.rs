//! Backends without a session. Resetting one costs a thirtieth of starting one.

use std::collections::HashMap;

use crate::Result;
use crate::cluster::backend::Backend;
use crate::cluster::connection::Connection;
use crate::cluster::{Cluster, failed, startup};
use crate::digest::Bytes;
use crate::wire::Summary;

const MAX_SPARE: usize = 32;

pub struct Pool {
    /// The oldest comes first.
    spare: Vec<Backend>,
    /// A setup can change what a new session starts with.
    reuses: bool,
    /// By a client's startup message, the one that is sent for it.
    redirected: HashMap<Bytes, Vec<u8>>,
    pub cluster: Cluster,
}

impl Pool {
    pub fn new(cluster: Cluster) -> Self {
        Self { spare: Vec::new(), reuses: false, redirected: HashMap::new(), cluster }
    }

    pub fn start_reusing(&mut self) -> Result<()> {
        self.reuses = true;
        self.clear()
    }

    /// From now on, every backend is one that no session has had before.
    pub fn clear(&mut self) -> Result<()> {
        self.spare.drain(..).try_for_each(Backend::close)
    }

    fn open(&mut self, admin: &mut Connection, startup: &Bytes) -> Result<std::result::Result<Backend, Vec<u8>>> {
        if let Some(redirected) = self.redirected.get(startup) {
            return Backend::open(&self.cluster, startup, redirected);
        }
        let redirected = startup::redirect(admin, startup, true)?;
        self.redirected.extend(self.reuses.then(|| (startup.clone(), redirected.clone())));
        Backend::open(&self.cluster, startup, &redirected)
    }

    pub fn greeting(&mut self, admin: &mut Connection, startup: &Bytes) -> Result<Vec<u8>> {
        Ok(match self.open(admin, startup)? {
            Ok(backend) => {
                let greeting = backend.greeting.clone();
                self.give_back(backend)?;
                greeting
            }
            Err(refusal) => refusal,
        })
    }

    pub fn take(&mut self, admin: &mut Connection, startup: &Bytes) -> Result<Backend> {
        if let Some(at) = self.spare.iter().rposition(|backend| backend.startup == *startup) {
            return Ok(self.spare.remove(at));
        }
        self.open(admin, startup)?.map_err(|reply| {
            let [_, why] = Summary::of(&reply).error.unwrap_or_default();
            failed(format!("the server has refused a connection that it had accepted before: {why}"))
        })
    }

    pub fn give_back(&mut self, backend: Backend) -> Result<()> {
        if !self.reuses {
            return backend.close();
        }
        self.spare.extend(backend.reset()?);
        if self.spare.len() > MAX_SPARE { self.spare.remove(0).close() } else { Ok(()) }
    }
}
