//! The constant facts about a kind of server.

use std::ops::RangeInclusive;

use overtake_base::fault::Fault;
use overtake_platform::Refusal;
use overtake_platform::refusal::Cause;

use super::{AnyServer, Wording};

/// A kind of server. Each is a `static`, and is identified by its address.
#[derive(Debug)]
pub struct Kind {
    /// The flag of `run`, the key in `overtake.toml`, and the argument of `serve`.
    pub name: &'static str,
    /// The name of the real server.
    pub title: &'static str,
    /// What a Rust scenario calls it, as in "the client uses a hash table".
    pub noun: &'static str,
    /// The builder calls that add it, as in "add `.search()` to the scenario".
    pub builder: &'static str,
    /// The faults of the server itself. Those of the network and of clients apply to every kind.
    pub faults: &'static [Fault],
    /// What the search may assume.
    pub profile: Profile,
    /// Where client libraries find it, if it has a wire protocol.
    pub endpoint: Option<Endpoint>,
    /// Creates an empty server. It is `None` for ZooKeeper, whose sessions are part of the engine.
    pub create: Option<fn() -> Box<dyn AnyServer>>,
}

/// What the search may assume about a kind of server.
#[derive(Clone, Copy, Debug)]
pub struct Profile {
    /// Whether the server visits every id in its state and its messages. Otherwise a world has neither symmetry
    /// reduction nor renumbering.
    pub renames_ids: bool,
    /// What computing one step of a call costs, in observations of a client. It counts against the search's budget.
    pub step_cost: u64,
    /// Whether it stores expiring keys, which clients may use as locks.
    pub has_keys: bool,
    /// Whether the loss of a node is always a failover to its replica.
    pub fails_over: bool,
    /// Whether the reply to a call already says in which way the call was served.
    pub names_ways: bool,
    /// Whether a real server computes its steps. Restoring a state is then expensive and needs an
    /// [audit](super::Server::audit), and sequence numbers in its data cannot be renumbered.
    pub is_real: bool,
}

/// The loopback addresses of the servers of one kind, and the variables that hold them.
#[derive(Debug)]
pub struct Endpoint {
    /// The ports that a `Context` hands out, one for each server. They are privileged and not assigned by IANA, so an
    /// address that leaks out of the sandbox does not lead to a developer's real server.
    pub advertised: RangeInclusive<u16>,
    /// The real server's default port. Inside the sandbox it reaches the first server, and the others follow.
    pub default_port: u16,
    /// How many ports from the default one on reach each server, as the members of a cluster on one machine do.
    pub members: u16,
    /// Turns `host:port` into what client libraries expect.
    pub url: fn(String) -> String,
    /// The variable with all addresses, separated by commas.
    pub variable: &'static str,
    /// The variable with only the first one.
    pub first_variable: Option<&'static str>,
    /// Further variables, with their values.
    pub settings: &'static [(&'static str, &'static str)],
    /// What several of them are called, if a scenario can have several.
    pub instances: Option<&'static str>,
    /// How messages show its protocol.
    pub wording: Wording,
}

impl PartialEq for Kind {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Eq for Kind {}

impl Kind {
    /// The refusal for a client that uses this server in a world without it.
    pub fn missing(&self) -> Refusal {
        Self::lacking(self.noun, self.builder)
    }

    /// The same for a kind with this [`noun`](Self::noun) and this [`builder`](Self::builder).
    pub fn lacking(noun: &str, builder: &str) -> Refusal {
        let evidence = format!("the client uses {noun}, which the scenario does not have");
        Refusal::new(Cause::MissingServer, "missing server", evidence, format!("add {builder} to the scenario"))
    }

    /// The endpoint of a kind that has a wire protocol.
    ///
    /// # Panics
    /// If it has none.
    pub const fn endpoint(&self) -> &Endpoint {
        self.endpoint.as_ref().expect("the server has a wire protocol")
    }
}

impl Profile {
    /// A pure state machine inside the checker.
    pub const SIMULATED: Self =
        Self { renames_ids: true, step_cost: 0, has_keys: false, fails_over: false, names_ways: false, is_real: false };
}

impl Endpoint {
    /// The ports that reach the server with this index inside the sandbox.
    pub fn ports(&self, server: u8) -> impl Iterator<Item = u16> {
        let first = self.default_port + u16::from(server) * self.members;
        self.advertised.clone().nth(server.into()).into_iter().chain(first..first + self.members)
    }

    /// The address to hand out for the server with this index.
    pub fn address(&self, server: usize) -> String {
        let Some(port) = self.advertised.clone().nth(server) else {
            let max = self.advertised.len();
            let evidence = format!("the client asks for the address of server {server}, but only {max} have one");
            Refusal::limit(evidence, "use fewer servers").raise()
        };
        (self.url)(format!("127.0.0.1:{port}"))
    }

    /// The names of the variables, the one for a single address first.
    pub fn variables(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.first_variable.into_iter().chain([self.variable])
    }
}
