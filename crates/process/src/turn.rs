//! What a client's processes are given, and what they do about it.

use std::collections::BTreeMap;
use std::fmt;

/// Numbers a client's connections in the order in which it opens them.
pub type ConnectionId = u32;

/// Something that happens on a connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Event {
    /// The client connects to this port of the loopback interface.
    Open(ConnectionId, u16),
    Data(ConnectionId, Vec<u8>),
    Close(ConnectionId),
}

/// What tells a client from the other copies of its template.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Identity {
    pub seed: u64,
    /// Its wall clock at its start, in milliseconds since 1970.
    pub wall_clock: u64,
}

/// One input.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Turn {
    /// Milliseconds since the client's start.
    pub now: u64,
    /// Whether ready threads run from the newest to the oldest.
    pub is_newest_first: bool,
    /// Whether CPython may exit without running its finalisers.
    pub may_skip_finalisers: bool,
    /// In the turn after the imports: what replaces the seed and the wall clock of the launch.
    pub identity: Option<Identity>,
    pub events: Vec<Event>,
}

/// The state of a client at the end of a turn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rest {
    /// Every thread is blocked, until the next event or this time.
    Idle(Option<u64>),
    /// It has run its imports, and goes on in the next turn.
    Imported {
        /// They have made a random choice, on which two templates may agree by chance.
        has_chosen: bool,
    },
    /// It is about to open its first connection, and goes on in the next turn.
    Started,
    /// It has exited with status 0, or as described.
    Exited(Result<(), String>),
}

/// Everything that a client does in one turn.
#[derive(Clone, Debug)]
pub struct Reaction {
    pub events: Vec<Event>,
    /// The lines of standard output that are meant for the checker, without their prefix.
    pub directives: Vec<String>,
    /// Its other output.
    pub log: Vec<String>,
    /// How often it has printed each other line on standard output.
    pub printed: BTreeMap<String, u32>,
    /// The first report of a thread that has died of an exception.
    pub uncaught: Option<String>,
    /// The host and the port of each connection that it has opened.
    pub hosts: Vec<(String, u16)>,
    /// Each is the source line that has written the bytes of a connection up to this offset.
    pub origins: Vec<(ConnectionId, usize, String)>,
    pub has_skipped_finalisers: bool,
    pub has_started_jvm: bool,
    pub rest: Rest,
}

impl Reaction {
    /// A turn in which nothing has happened yet.
    pub fn new() -> Self {
        let (events, directives, log, printed, uncaught, hosts, origins) = Default::default();
        let (has_skipped_finalisers, has_started_jvm, rest) = (false, false, Rest::Started);
        Self {
            events,
            directives,
            log,
            printed,
            uncaught,
            hosts,
            origins,
            has_skipped_finalisers,
            has_started_jvm,
            rest,
        }
    }

    /// Whether two runs did the same. Logs may contain addresses and durations.
    pub fn matches(&self, other: &Self) -> bool {
        (&self.events, &self.directives, &self.rest) == (&other.events, &other.directives, &other.rest)
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MAX_SHOWN: usize = 200;
        match self {
            Self::Open(id, port) => write!(f, "connection {id} to port {port}"),
            Self::Close(id) => write!(f, "the end of connection {id}"),
            Self::Data(id, bytes) => {
                let more = if bytes.len() > MAX_SHOWN { "…" } else { "" };
                write!(f, "\"{}{more}\" on connection {id}", bytes[..bytes.len().min(MAX_SHOWN)].escape_ascii())
            }
        }
    }
}

impl fmt::Display for Turn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {} ms", self.now)?;
        self.events.iter().try_for_each(|event| write!(f, ", it receives {event}"))
    }
}

impl fmt::Display for Reaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.events.iter().try_for_each(|event| write!(f, "sends {event}, "))?;
        self.directives.iter().try_for_each(|line| write!(f, "prints {line:?}, "))?;
        match &self.rest {
            Rest::Idle(None) => write!(f, "waits"),
            Rest::Idle(Some(deadline)) => write!(f, "waits until {deadline} ms"),
            Rest::Imported { .. } => write!(f, "finishes its imports"),
            Rest::Started => write!(f, "connects"),
            Rest::Exited(Ok(())) => write!(f, "exits"),
            Rest::Exited(Err(how)) => write!(f, "ends with {how}"),
        }
    }
}
