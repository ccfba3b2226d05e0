//! The checker's own connections. The library leaves their backends alone.

use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;

use postgres_protocol::message::frontend;

use super::patience::{Limits, Patience};
use super::{Cluster, broken, died, failed};
use crate::Result;
use crate::wire::{self, Fields, Summary};

/// These override whatever a setup has made the default of the database.
const PARAMETERS: [(&str, &str); 14] = [
    ("user", "postgres"),
    ("client_encoding", "UTF8"),
    ("DateStyle", "ISO"),
    ("TimeZone", "UTC"),
    ("search_path", "public"),
    ("default_transaction_isolation", "read committed"),
    ("default_transaction_read_only", "off"),
    ("statement_timeout", "0"),
    ("lock_timeout", "0"),
    ("idle_in_transaction_session_timeout", "0"),
    ("idle_session_timeout", "0"),
    ("client_min_messages", "error"),
    ("enable_seqscan", "on"),
    // No trigger fires, and no foreign key is checked.
    ("session_replication_role", "replica"),
];

/// The columns of a row. A null is empty.
pub type Row = Vec<String>;

pub struct Connection {
    stream: UnixStream,
    pub process: u32,
    limits: Limits,
    is_idle: bool,
}

impl Connection {
    pub fn admin(cluster: &Cluster) -> Result<Self> {
        let (stream, greeting) = open(cluster, &wire::written(|buffer| frontend::startup_message(PARAMETERS, buffer)))?;
        let process = process_of(&greeting).ok_or_else(|| failed("the server has refused a connection"))?;
        Ok(Self { stream, process, limits: cluster.limits.clone(), is_idle: true })
    }

    /// Whether it has got the whole reply to its last request, and so can take another.
    pub fn is_idle(&self) -> bool {
        self.is_idle
    }

    /// Sends a request that has one `ReadyForQuery`, and returns its reply.
    pub fn ask(&mut self, request: &[u8]) -> Result<Vec<u8>> {
        self.is_idle = false;
        self.stream.write_all(request).map_err(broken)?;
        let reply = read_reply(&mut self.stream, &self.limits.watch(Some(self.process)))?;
        let Summary { error, status, .. } = Summary::of(&reply);
        self.is_idle = status.is_some();
        let Some([_, why]) = error else { return if self.is_idle { Ok(reply) } else { Err(died()) } };
        let sql = wire::text(request.get(5..).and_then(|body| Fields(body).string()).unwrap_or_default());
        Err(failed(format!("the checker's own query `{sql:.200}` has failed: {why}")))
    }

    pub fn rows(&mut self, sql: &str) -> Result<Vec<Row>> {
        Ok(rows_of(&self.ask(&wire::query(sql))?))
    }

    pub fn execute(&mut self, sql: &str) -> Result<()> {
        self.ask(&wire::query(sql)).map(drop)
    }
}

pub fn rows_of(reply: &[u8]) -> Vec<Row> {
    let rows = wire::split(reply).filter(|(kind, _)| *kind == b'D');
    rows.filter_map(|(_, body)| Fields(body).list(|row| Some(wire::text(row.value()?.unwrap_or_default())))).collect()
}

/// Sends a startup message, and returns the server's greeting, which may be an error.
pub fn open(cluster: &Cluster, startup: &[u8]) -> Result<(UnixStream, Vec<u8>)> {
    let mut stream = cluster.connect().map_err(broken)?;
    stream.write_all(startup).map_err(broken)?;
    let greeting = read_reply(&mut stream, &cluster.limits.watch(None))?;
    Ok((stream, greeting))
}

/// `None` if the connection was refused.
pub fn process_of(greeting: &[u8]) -> Option<u32> {
    let (_, key) = wire::split(greeting).find(|(kind, _)| *kind == b'K')?;
    Fields(key).integer().filter(|_| Summary::of(greeting).status.is_some())
}

/// Whether a read has only timed out, or was interrupted by a signal.
pub fn is_tick(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted)
}

/// Reads up to `ReadyForQuery`, or to the end of the connection.
fn read_reply(stream: &mut UnixStream, patience: &Patience) -> Result<Vec<u8>> {
    let (mut reply, mut parsed, mut buffer) = (Vec::new(), 0, [0; 16 << 10]);
    loop {
        match stream.read(&mut buffer) {
            Ok(0) => return Ok(reply),
            Ok(len) => reply.extend_from_slice(&buffer[..len]),
            Err(error) if is_tick(&error) => {}
            Err(error) if error.kind() == ErrorKind::ConnectionReset => return Ok(reply),
            Err(error) => return Err(broken(error)),
        }
        while let Some(len) = wire::message_len(&reply[parsed..]) {
            if reply[parsed] == b'Z' {
                return Ok(reply);
            }
            parsed += len;
        }
        patience.check(reply.len())?;
    }
}
