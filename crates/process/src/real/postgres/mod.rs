//! A stock PostgreSQL, behind its private Unix socket.
//!
//! It is no [`RealKind`](super::kind::RealKind): a call names its connection, a request can take several steps, and the
//! end of a connection is a step of its own. So the connections of all clients are kept here. `steps` follows the
//! trace, and this file passes bytes between the clients and the backends.

mod backend;
mod caveats;
mod likeness;
mod requests;
mod steps;

use std::time::{SystemTime, UNIX_EPOCH};

use overtake_postgres::stock::{Stock, Wait};
use overtake_postgres::{KIND, Postgres, wire};
use overtake_sim::names::OwnerId;
use overtake_sim::world::{ServerData, View};

use self::backend::Backend;
use self::likeness::Lead;
use self::requests::Kind;
pub use self::requests::Requests;
use super::Result;
use crate::turn::{ConnectionId, Event};

/// The owner of the connections of a setup or a check.
pub const ALONE: OwnerId = OwnerId::MAX;

pub fn has_port(port: u16) -> bool {
    KIND.endpoint().ports(0).any(|own| own == port)
}

fn unix_millis() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64)
}

struct Connection {
    /// One life of a client, and the number of this connection in it.
    id: (OwnerId, u16),
    /// `None` once the client's end is gone.
    socket: Option<ConnectionId>,
    requests: Requests,
    /// It is opened by the first request.
    backend: Option<Backend>,
    /// Where the reply to its last request starts in the inbox.
    reply_start: usize,
    /// Why the backend has gone further than it has in the trace.
    is_ahead: Option<&'static str>,
}

pub struct Database {
    /// The name and the version.
    pub title: String,
    /// Why a step has happened in another way than in the trace.
    pub deviation: Option<&'static str>,
    connections: Vec<Connection>,
    /// Why a difference would say nothing about the trace.
    caveats: Vec<&'static str>,
    /// The real Unix time in milliseconds at the start, and the time since the start of the trace.
    started: i64,
    elapsed: i64,
    stock: Stock,
}

impl Database {
    /// Returns `None` if the world has no PostgreSQL.
    pub fn start(view: &View<'_>) -> Result<Option<Self>> {
        if view.servers().of::<Postgres>().is_none() {
            return Ok(None);
        }
        let (stock, connections, caveats) = (Stock::start()?, Vec::new(), Vec::new());
        let title = format!("{} {}", KIND.title, stock.version());
        Ok(Some(Self { title, deviation: None, connections, caveats, started: unix_millis(), elapsed: 0, stock }))
    }

    /// The latest reason why a difference would say nothing about the trace.
    pub fn caveat(&self) -> Option<&'static str> {
        self.caveats.last().copied()
    }

    fn note(&mut self, caveat: &'static str) {
        self.caveats.retain(|known| *known != caveat);
        self.caveats.push(caveat);
    }

    fn lead(&self) -> Lead {
        /// A client may round a timestamp to seconds.
        const ROUNDING: i64 = 1000;
        let (least, most) = (self.started - self.elapsed - ROUNDING, unix_millis() + ROUNDING);
        self.caveats.contains(&caveats::CLOCK).then(|| least - ServerData::START..=most - ServerData::START)
    }

    fn find(&self, owner: OwnerId, socket: ConnectionId) -> Option<usize> {
        self.connections.iter().position(|it| it.id.0 == owner && it.socket == Some(socket))
    }

    pub fn is_open(&self, owner: OwnerId, socket: ConnectionId) -> bool {
        self.find(owner, socket).is_some()
    }

    pub fn open(&mut self, owner: OwnerId, socket: ConnectionId) {
        let id = (owner, self.connections.iter().filter(|it| it.id.0 == owner).count() as u16);
        let (requests, backend, reply_start, is_ahead) = Default::default();
        self.connections.push(Connection { id, socket: Some(socket), requests, backend, reply_start, is_ahead });
    }

    /// Takes bytes from a client, and returns how many requests they complete.
    pub fn hold(&mut self, owner: OwnerId, socket: ConnectionId, bytes: &[u8]) -> usize {
        self.find(owner, socket).map_or(0, |at| self.connections[at].requests.hold(bytes))
    }

    /// The client's end of one connection is gone, or that of all. The server sees that when the trace says so.
    pub fn abandon(&mut self, owner: OwnerId, socket: Option<ConnectionId>) {
        let is_meant = |it: &&mut Connection| it.id.0 == owner && (socket.is_none() || it.socket == socket);
        self.connections.iter_mut().filter(is_meant).for_each(|connection| connection.socket = None);
    }

    /// Begins the oldest held request, unless another is in progress. Returns its kind.
    fn forward(&mut self, at: usize) -> Result<Option<Kind>> {
        let connection = &mut self.connections[at];
        let is_free = !connection.backend.as_ref().is_some_and(Backend::is_busy);
        let Some(mut request) = is_free.then(|| connection.requests.held.pop_front()).flatten() else {
            return Ok(None);
        };
        let (kind, caveats) = (request.kind, Vec::from_iter(caveats::of(&request.bytes)));
        if kind == Kind::Startup {
            request.bytes = self.stock.redirect(&request.bytes)?;
        }
        let backend = match &mut connection.backend {
            Some(backend) => backend,
            None => connection.backend.insert(Backend::connect(&self.stock)?),
        };
        connection.reply_start = backend.inbox.len();
        backend.send(request);
        caveats.into_iter().for_each(|caveat| self.note(caveat));
        Ok(Some(kind))
    }

    fn run(&mut self, at: usize, stops: impl Fn(Wait) -> bool) -> Result<()> {
        self.connections[at].backend.as_mut().map_or(Ok(()), |backend| backend.run(&mut self.stock, stops))
    }

    /// Forwards a request that has no step, and runs it until it ends or blocks. Returns whether there was one.
    fn serve(&mut self, at: usize) -> Result<bool> {
        let has_request = self.forward(at)?.is_some();
        if has_request {
            self.run(at, |wait| wait == Wait::Lock)?;
        }
        Ok(has_request)
    }

    /// Takes as many real messages as there are recorded ones. They must agree.
    pub fn receive_like(&mut self, owner: OwnerId, socket: ConnectionId, bytes: &[u8], name: &str) -> Result<Vec<u8>> {
        let at = self.find(owner, socket).expect("both processes have opened the same connections");
        let mut rest = bytes;
        // What is no message is the reply to a request for encryption.
        let len = |rest: &[u8]| wire::message_len(rest).or((!rest.is_empty()).then_some(1));
        let recorded: Vec<_> = std::iter::from_fn(|| rest.split_off(..len(rest)?)).collect();
        loop {
            let inbox = self.connections[at].backend.iter().flat_map(|backend| &backend.inbox);
            let count = inbox.clone().count();
            if count >= recorded.len() || inbox.zip(&recorded).any(|(real, recorded)| real[0] != recorded[0]) {
                break;
            }
            // No step has forwarded a handshake, or a poll while time passes.
            if recorded[count][0] != b'A' && self.serve(at)? {
                continue;
            }
            let Some(backend) = self.connections[at].backend.as_mut().filter(|it| !it.is_busy()) else { break };
            if !backend.listen(|backend| backend.inbox.len() > count)? {
                break;
            }
        }
        let (lead, what) = (self.lead(), format!("the reply of {} to {name}", self.title));
        let connection = &mut self.connections[at];
        let mut nothing = Default::default();
        let inbox = connection.backend.as_mut().map_or(&mut nothing, |backend| &mut backend.inbox);
        let is_in_order = likeness::compare_replies(&what, &recorded, inbox.make_contiguous(), &lead)?;
        let real = inbox.drain(..recorded.len()).flatten().collect();
        connection.reply_start = connection.reply_start.saturating_sub(recorded.len());
        if !is_in_order {
            self.deviation = Some("a real server chooses the order of these rows itself");
        }
        Ok(real)
    }

    /// For a setup or a check: forwards all requests, and takes all replies.
    pub fn exchange(&mut self) -> Result<Vec<Event>> {
        let own: Vec<_> = (0..self.connections.len()).filter(|at| self.connections[*at].id.0 == ALONE).collect();
        // A request or the end of a connection can free a lock for which an earlier connection waits.
        let mut has_moved = true;
        while std::mem::take(&mut has_moved) {
            for &at in &own {
                let was_busy = self.connections[at].backend.as_ref().is_some_and(Backend::is_busy);
                self.run(at, |wait| wait == Wait::Lock)?;
                while self.serve(at)? {
                    has_moved = true;
                }
                let Connection { socket, backend: Some(backend), .. } = &mut self.connections[at] else { continue };
                has_moved |= was_busy && !backend.is_busy();
                if socket.is_none() && !backend.is_busy() && !backend.has_exited() {
                    backend.close()?;
                    has_moved = true;
                }
            }
        }
        let mut events = Vec::new();
        for at in own {
            let Connection { socket, backend: Some(backend), .. } = &mut self.connections[at] else { continue };
            let Some(id) = *socket else { continue };
            backend.drain()?;
            let bytes: Vec<_> = backend.inbox.drain(..).flatten().collect();
            events.extend((!bytes.is_empty()).then_some(Event::Data(id, bytes)));
            events.extend(socket.take_if(|_| backend.has_exited()).map(Event::Close));
            if backend.is_busy() {
                self.note("a setup or a check waits for a lock of its own");
            }
        }
        Ok(events)
    }

    /// Ends every session, so that no lock hides a table, and compares the committed rows.
    pub fn compare_data(&mut self, view: &View<'_>) -> Result<()> {
        let mut backends: Vec<_> = self.connections.drain(..).filter_map(|it| it.backend).collect();
        backends.retain(|backend| !backend.has_exited());
        // Otherwise the end of one session would let the statement of another commit.
        self.stock.terminate(backends.iter().filter(|it| it.is_busy()).filter_map(|it| it.process))?;
        backends.iter_mut().try_for_each(Backend::close)?;
        let simulated = steps::simulated(view).committed_rows()?;
        likeness::compare_tables(&self.title, &simulated, &self.stock.rows()?, &self.lead())
    }
}
