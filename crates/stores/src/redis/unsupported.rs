//! Records commands and options that are not simulated, so that a check ends even if the client ignores the error.

use std::ops::RangeInclusive;

use overtake_platform::Refusal;

use super::turn::{Stop, Turn, error, is};
use super::{Redis, command_table};
use crate::unsupported::Unsupported;
use overtake_base::names::Data;

/// The ports of the first few instances of Redis Sentinel.
const SENTINEL_PORTS: RangeInclusive<u16> = 26379..=26383;

/// `CLIENT` subcommands that libraries try during their handshake, expecting older servers to reject them.
const PROBES: [&str; 2] = ["SETINFO", "MAINT_NOTIFICATIONS"];

/// Options that Redis 7.0 rejects and later versions accept.
const NEWER_OPTIONS: [(&str, &[&str]); 8] = [
    ("BITOP", &["DIFF", "DIFF1", "ANDOR", "ONE"]),
    ("HSCAN", &["NOVALUES"]),
    ("SET", &["IFEQ", "IFNE", "IFDEQ", "IFDNE"]),
    ("XADD", &["KEEPREF", "DELREF", "ACKED"]),
    ("XREADGROUP", &["CLAIM"]),
    ("XTRIM", &["KEEPREF", "DELREF", "ACKED"]),
    ("ZRANK", &["WITHSCORE"]),
    ("ZREVRANK", &["WITHSCORE"]),
];

/// Names the part of a failed command that a real server might have accepted.
fn unknown_part(command: &[Data]) -> Option<String> {
    let (name, arguments) = command.split_first()?;
    if command_table::find(command).is_some() {
        let (name, options) = NEWER_OPTIONS.iter().find(|(known, _)| is(name, known))?;
        let option = options.iter().find(|option| arguments.iter().any(|word| is(word, option)))?;
        return Some(format!("the option {option} of {name}"));
    }
    match arguments.first().filter(|_| command_table::is_container(name)) {
        Some(second) if is(name, "CLIENT") && PROBES.iter().any(|probe| is(second, probe)) => None,
        Some(second) => Some(format!("{} {}", name.text(), second.text()).to_uppercase()),
        None => Some(name.text().to_uppercase()),
    }
}

/// The way to deploy Redis that only a client of such a deployment asks for with this command.
fn topology(command: &[Data]) -> Option<Unsupported> {
    let name = command.first()?.text().to_uppercase();
    let topology = match &*name {
        "SENTINEL" => "Sentinel",
        "CLUSTER" | "READONLY" | "READWRITE" | "ASKING" => "Cluster",
        _ => return None,
    };
    Some(other_topology(format!("Redis {topology}, whose command {name} the client has sent")))
}

/// The refusal for a client that looks for Redis Sentinel at this port.
pub fn refusal_of_port(port: u16) -> Option<Refusal> {
    let sentinel = || other_topology(format!("Redis Sentinel, whose port {port} the client has tried"));
    SENTINEL_PORTS.contains(&port).then(|| sentinel().refusal())
}

fn other_topology(what: String) -> Unsupported {
    let help = "for the check, connect with the library's client for a single server, to `redis://localhost:6379`";
    Unsupported::new("Redis", what).with_help(help)
}

impl Redis {
    /// The unsupported feature that the last command needed, including inside a transaction or a script.
    #[doc(hidden)]
    pub fn unsupported(&self) -> Option<&Unsupported> {
        self.transient.unsupported.as_ref()
    }

    pub(super) fn record_unsupported(&mut self, what: impl Into<String>) {
        self.transient.unsupported.get_or_insert_with(|| Unsupported::new("Redis", what));
    }

    /// Records a command that failed, if it might work on a real server.
    pub(super) fn record_failure(&mut self, command: &[Data]) {
        if let Some(topology) = topology(command) {
            self.transient.unsupported.get_or_insert(topology);
        } else if let Some(what) = unknown_part(command) {
            self.record_unsupported(what);
        }
    }
}

impl Turn<'_> {
    /// Fails the command because `what` is not simulated.
    pub fn unsupported<T>(&mut self, what: &str) -> Result<T, Stop> {
        self.redis.record_unsupported(what);
        error(Unsupported::new("Redis", what).to_string())
    }

    /// Whether the server runs on a port, where it tracks every connection.
    pub fn is_on_port(&self) -> bool {
        self.redis.connections[self.me].about.is_some()
    }
}
