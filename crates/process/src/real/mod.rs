//! Confirms a trace on real servers.
//!
//! The trace is first replayed in the simulation, while `tape` records the turns of each client. Then `gate` takes the
//! same steps again, with new processes whose connections lead to throw-away servers. The recording decides only *when*
//! a request or a reply passes. Every byte that a client receives comes from a real server, and is compared with the
//! recorded one. So a confirmed run is a real execution, even where the gate has mistaken one request for another.
//!
//! `kind` lists the supported servers, apart from PostgreSQL. What is specific to one is in the module with its name.

mod calls;
mod client;
mod data;
mod gate;
mod group;
mod kind;
mod link;
mod memcached;
mod mongodb;
mod postgres;
mod protocol;
mod redis;
mod server;
pub(crate) mod tape;
mod zookeeper;

use std::io;

use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;
use overtake_sim::world::{Detail, Step, World};

pub use self::tape::Recording;

/// A run of a world that was built during a [`Recording`].
pub struct Run<'a> {
    /// The name in the [roles](crate::Role) of the scenario's setup and check.
    pub scenario: &'a str,
    /// The world.
    pub world: &'a World,
    /// Each step, with the state after it.
    pub steps: Vec<(Step, &'a Detail, &'a [u32])>,
    /// If the violation is that the check fails: the sentence that says how.
    pub failed_check: Option<&'a str>,
}

/// What the real servers have shown.
#[derive(Debug)]
pub struct Confirmation {
    /// The kinds of server that were started, such as `Redis 7.0.15`.
    pub servers: Vec<String>,
    /// Where and why the run has stopped; `None` if the trace is confirmed.
    pub stop: Option<(Place, Stop)>,
}

/// A point in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// Before the first step.
    Start,
    /// The step with this index.
    Step(usize),
    /// After the last step.
    End,
}

/// Why a trace is not confirmed.
#[derive(Debug)]
pub enum Stop {
    /// The real run has departed from the trace.
    Differs {
        /// What differs, such as a reply.
        what: String,
        /// Its value in the trace.
        simulated: String,
        /// Its real value.
        real: String,
    },
    /// The step cannot be forced, for this reason.
    Unforceable(String),
    /// A server or a client could not be run.
    Failed(Box<Refusal>),
}

/// Why no step of replication can be forced.
const REPLICAS: &str = "replication, elections and failovers happen inside the servers";

impl Stop {
    fn unless_equal(what: impl Into<String>, simulated: String, real: String) -> Result<()> {
        if simulated == real { Ok(()) } else { Err(Self::Differs { what: what.into(), simulated, real }) }
    }

    fn server_failed(evidence: impl Into<String>) -> Self {
        let help = "make sure that the server starts on its own, and that the temporary directory has room";
        Refusal::new(Cause::Unsupported, "real server failed", evidence, help).into()
    }
}

impl From<Refusal> for Stop {
    fn from(refusal: Refusal) -> Self {
        Self::Failed(refusal.into())
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        Self::server_failed(error.to_string())
    }
}

type Result<T> = std::result::Result<T, Stop>;

/// Forces the run on real servers. No server and no client is left when this returns.
pub fn confirm(recording: &Recording, run: &Run<'_>) -> Confirmation {
    let mut servers = Vec::new();
    let stop = gate::force(recording, run, &mut servers).err();
    crate::instance::reap_dying();
    Confirmation { servers, stop }
}
