//! The kinds of server that `--real` supports. Each has a module of its own, and a row in [`KINDS`].

use std::path::Path;
use std::process::Command;

use overtake_host::registry;
use overtake_platform::Refusal;
use overtake_sim::stores::server::{AnyEvent, AnyRequest, Kind};
use overtake_sim::world::View;

use super::calls::Served;
use super::client::Client;
use super::data::Entry;
use super::link::Link;
use super::protocol::Protocol;
use super::server::Server;
use super::{Result, Stop, memcached, mongodb, redis, zookeeper};

pub const KINDS: &[&dyn RealKind] = &[&memcached::Memcached, &mongodb::MongoDb, &redis::Redis, &zookeeper::ZooKeeper];

/// The kind with this name in the registry.
pub fn named(name: &str) -> Result<&'static dyn RealKind> {
    KINDS.iter().copied().find(|kind| kind.simulated().name == name).ok_or_else(|| {
        let names = KINDS.iter().map(|kind| kind.simulated().name).chain([overtake_postgres::KIND.name]);
        let names = names.collect::<Vec<_>>().join(", ");
        let evidence = format!("`--real` does not support the server `{name}`; it supports {names}");
        Refusal::unsupported(evidence, "replay the trace without `--real`").into()
    })
}

/// One of a world's servers.
#[derive(Clone, Copy)]
pub struct Address {
    pub kind: &'static dyn RealKind,
    pub index: u8,
}

impl PartialEq for Address {
    fn eq(&self, other: &Self) -> bool {
        self.kind.simulated() == other.kind.simulated() && self.index == other.index
    }
}

impl Address {
    /// The servers of a world that a process can reach, apart from PostgreSQL. Fails if one is not supported.
    pub fn all(view: &View<'_>) -> Result<Vec<Self>> {
        let mut counts = vec![(overtake_sim::zookeeper::KIND.name, view.has_zookeeper().into())];
        let stores = registry::entries().filter_map(|entry| Some((entry.kind.name, view.servers().get(entry.kind)?)));
        let stores = stores.filter(|(name, _)| *name != overtake_postgres::KIND.name);
        counts.extend(stores.map(|(name, store)| (name, store.instances())));
        let servers = counts.into_iter().flat_map(|(name, count)| (0..count as u8).map(move |index| (name, index)));
        servers.map(|(name, index)| Ok(Self { kind: named(name)?, index })).collect()
    }

    /// The server that a call goes to.
    pub fn of(call: &AnyRequest) -> Self {
        let kind = KINDS.iter().find(|kind| kind.simulated() == call.kind());
        Self { kind: *kind.expect("a process reaches only the servers that were started"), index: call.instance() }
    }

    pub fn gets(self, call: &AnyRequest) -> bool {
        self.kind.simulated() == call.kind() && self.index == call.instance()
    }

    pub fn has_port(self, port: u16) -> bool {
        self.kind.simulated().endpoint().ports(self.index).any(|own| own == port)
    }
}

/// The time that a real server sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clock {
    /// Its configuration keeps anything from expiring.
    Real,
    /// Always the start of the trace.
    Stopped,
    /// That of the current step.
    Follows,
}

/// How to run a kind of server, to read its data, and to force the steps of the simulated one on it.
pub trait RealKind: Protocol {
    /// The name, the title and the ports.
    fn simulated(&self) -> &'static Kind;

    fn clock(&self) -> Clock;
    /// The command that runs a server on the loopback interface, in this directory.
    fn command(&self, directory: &Path, port: u16) -> Result<Command>;
    /// Returns the version once the server is ready.
    fn prepare(&self, admin: &mut Link) -> Result<Option<String>>;
    /// Waits until the server has read what other connections have sent.
    fn settle(&self, _admin: &mut Link) -> Result<()> {
        Ok(())
    }

    fn simulated_data(&self, view: &View<'_>, index: u8) -> Vec<Entry>;
    fn real_data(&self, admin: &mut Link) -> Result<Vec<Entry>>;
    /// Deletes a real entry. `is_due` says that the trace has reached the end of its TTL.
    fn remove(&self, admin: &mut Link, entry: &Entry, is_due: bool) -> Result<()>;

    /// Sends the server the held requests that a step applies.
    fn forward(&self, served: &Served, client: &mut Client, _server: &mut Server) -> Result<()> {
        served.forward_whole(client)
    }
    /// Whether [`forward`](Self::forward) can stop after each step of a call.
    fn takes_calls_in_parts(&self) -> bool {
        false
    }
    /// Whether the simulated server hears of a closed connection in a step of its own, if that matters.
    fn closes_in_a_step(&self) -> bool {
        false
    }
    /// Whether the event is an expiry or an eviction in this kind of server, which [`remove`](Self::remove) can force.
    fn is_removal(&self, _event: &AnyEvent) -> bool {
        false
    }
    /// Why another event cannot be forced, if this kind has a reason of its own.
    fn obstacle(&self, _event: &AnyEvent) -> Option<&'static str> {
        None
    }
    /// The earliest Unix time in milliseconds at which an entry expires, for a clock that follows the trace.
    fn next_deadline(&self, _view: &View<'_>, _index: u8) -> Option<i64> {
        None
    }
}

pub fn unexpected(server: &str, reply: impl std::fmt::Display) -> Stop {
    Stop::server_failed(format!("{server} has answered the checker with {reply}"))
}

pub fn clock_runs(program: &str) -> Stop {
    Stop::server_failed(format!("the clock of `{program}` cannot be set; it must link glibc dynamically"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_without_a_row_is_refused_by_name() {
        for name in ["memcached", "mongodb", "redis", "zookeeper"] {
            assert_eq!(named(name).unwrap().simulated().name, name);
        }
        let Err(Stop::Failed(refusal)) = named("etcd") else { panic!("etcd has no row") };
        assert!(refusal.to_string().contains("`--real` does not support the server `etcd`"), "{refusal}");
    }
}
