//! Gives up on a busy server: at the limits of the check, and if a statement does not end.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use overtake_platform::Refusal;
use overtake_stores::server::Overseer;

use crate::Result;
use crate::bounds::MAX_STATEMENT_TIME;

/// How often a silent server is looked at.
pub const TICK: Duration = Duration::from_millis(20);
/// An interruption costs the whole server, which a check that has ended may still need for its counterexample.
const GRACE: Duration = Duration::from_millis(500);
/// How many copies of a reply exist until its client has it.
const COPIES: usize = 8;

/// The check for which a server works. Its connections share this.
#[derive(Clone, Default)]
pub struct Limits(Arc<Mutex<Option<Arc<dyn Overseer>>>>);

impl Limits {
    pub fn set(&self, overseer: Option<Arc<dyn Overseer>>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = overseer;
    }

    /// Begins to wait for this process.
    pub fn watch(&self, process: Option<u32>) -> Patience {
        let overseer = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        Patience { overseer, process, start: Instant::now() }
    }
}

/// Watches one request.
pub struct Patience {
    overseer: Option<Arc<dyn Overseer>>,
    process: Option<u32>,
    start: Instant,
}

impl Patience {
    /// Is called at least once a [`TICK`], with the length of the reply so far.
    pub fn check(&self, received: usize) -> Result<()> {
        let elapsed = self.start.elapsed();
        if elapsed > MAX_STATEMENT_TIME.get() {
            let evidence =
                format!("PostgreSQL has worked on one statement for {} s", MAX_STATEMENT_TIME.get().as_secs());
            return Err(Refusal::limit(evidence, "use less data, and bound the loops in its functions"));
        }
        let Some(overseer) = &self.overseer else { return Ok(()) };
        if elapsed > GRACE {
            overseer.ensure_running()?;
        }
        let own = self.process.filter(|_| elapsed >= TICK).and_then(private_bytes).unwrap_or(0);
        overseer.memory().filter(|limit| own + COPIES * received > *limit).map_or(Ok(()), |limit| {
            let evidence =
                format!("a statement of PostgreSQL and its rows need more than {} MiB of memory", limit >> 20);
            Err(Refusal::limit(evidence, "use less data, or raise `--memory`, which is `Limits::memory` in a test"))
        })
    }
}

/// The resident memory of a process, without what it shares.
fn private_bytes(process: u32) -> Option<usize> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let kibibytes = status.lines().find_map(|line| line.strip_prefix("RssAnon:")?.strip_suffix("kB"))?;
    kibibytes.trim().parse::<usize>().ok().map(|kibibytes| kibibytes << 10)
}
