//! What the gate must know about each kind of server: its frames, how to start it, and how to read its data.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use overtake_sim::stores::server::Endpoint;
use overtake_sim::world::View;

use super::data::Entry;
use super::link::Link;
use super::{Result, Stop, memcached, mongodb, redis, zookeeper};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Memcached,
    MongoDb,
    Redis,
    ZooKeeper,
}

impl Kind {
    pub fn protocol(self) -> &'static dyn Protocol {
        match self {
            Self::Memcached => &memcached::Memcached,
            Self::MongoDb => &mongodb::MongoDb,
            Self::Redis => &redis::Redis,
            Self::ZooKeeper => &zookeeper::ZooKeeper,
        }
    }
}

/// One of a world's servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Address {
    pub kind: Kind,
    pub index: u8,
}

impl Address {
    pub const ZOOKEEPER: Self = Self { kind: Kind::ZooKeeper, index: 0 };

    pub fn has_port(self, port: u16) -> bool {
        self.kind.protocol().endpoint().ports(self.index).any(|own| own == port)
    }
}

#[derive(Clone, Debug)]
pub struct Request {
    pub bytes: Vec<u8>,
    pub is_first: bool,
    pub expect: Expect,
    /// It concerns only the connection, and has no step.
    pub is_aside: bool,
    /// Orders the requests on all connections of a client.
    pub order: usize,
    /// Once it has ended a transaction, the requests that the server had queued for it.
    pub queued: Vec<Vec<u8>>,
    /// Once it may have run a script, how often the server has executed each command meanwhile.
    pub calls: BTreeMap<String, u64>,
}

impl Request {
    pub fn new(bytes: Vec<u8>, expect: Expect) -> Self {
        Self { bytes, is_first: false, expect, is_aside: false, order: 0, queued: Vec::new(), calls: BTreeMap::new() }
    }
}

/// How a real reply relates to the simulated one, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Likeness {
    Same,
    /// They differ in a way that the server may be free to choose, for this reason.
    Undecidable(&'static str),
    Different,
}

/// What follows a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expect {
    /// One reply, at once.
    Reply,
    /// One reply, for which the server may have to wait.
    LateReply,
    /// No frame that [answers](Protocol::answers) it.
    Nothing,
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

pub trait Protocol {
    fn name(&self) -> &'static str;
    fn endpoint(&self) -> &'static Endpoint;

    /// The length of the first request, once all of it is there.
    fn request_len(&self, bytes: &[u8]) -> Option<usize>;
    /// The same for a frame from the server.
    fn reply_len(&self, bytes: &[u8]) -> Option<usize>;
    fn expect(&self, request: &[u8]) -> Expect;
    fn is_aside(&self, _request: &[u8], _is_first: bool) -> bool {
        false
    }
    /// Whether the simulated server applies the request in several calls.
    fn is_batch(&self, _request: &[u8]) -> bool {
        false
    }
    /// A request without effect, whose reply shows that those before it are applied.
    fn fence(&self) -> Option<Vec<u8>> {
        None
    }
    /// Whether the frame can be the reply to this request.
    fn answers(&self, request: &Request, reply: &[u8]) -> bool;
    /// Whether the server sends this frame without a request.
    fn is_pushed(&self, _reply: &[u8]) -> bool {
        false
    }
    /// Frames in different lanes may overtake each other.
    fn lane(&self, _reply: &[u8]) -> i32 {
        0
    }
    /// The part of a frame on which a simulated and a real server must agree.
    fn describe(&self, request: Option<&Request>, reply: &[u8]) -> String;
    fn compare(&self, request: &Request, simulated: &[u8], real: &[u8]) -> Likeness {
        let is_same = self.describe(Some(request), simulated) == self.describe(Some(request), real);
        if is_same { Likeness::Same } else { Likeness::Different }
    }
    /// Follows the `queue` of a connection's transaction, and hands it to the request that ends it.
    fn enqueue(&self, _queue: &mut Vec<Vec<u8>>, _request: &mut Request, _reply: &[u8]) {}
    /// Whether the reply can contain those of commands that the request does not name.
    fn may_run_script(&self, _request: &[u8]) -> bool {
        false
    }
    /// How often the server has executed each command so far.
    fn count_calls(&self, _admin: &mut Link) -> Result<BTreeMap<String, u64>> {
        Ok(BTreeMap::new())
    }
    /// Hides how the real server was set up from a client that has connected to `port`.
    fn disguise(&self, _request: &Request, reply: Vec<u8>, _port: u16) -> Vec<u8> {
        reply
    }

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
}

pub fn number(digits: &[u8]) -> Option<i64> {
    str::from_utf8(digits).ok()?.parse().ok()
}

pub fn unexpected(server: &str, reply: impl std::fmt::Display) -> Stop {
    Stop::server_failed(format!("{server} has answered the checker with {reply}"))
}

pub fn clock_runs(program: &str) -> Stop {
    Stop::server_failed(format!("the clock of `{program}` cannot be set; it must link glibc dynamically"))
}
