//! A client's process, with its connections to the real servers.

use std::collections::{BTreeMap, VecDeque};

use crate::replica_set;
use overtake_platform::Refusal;
use overtake_platform::advice::Source;
use overtake_sim::names::OwnerId;
use overtake_sim::stores::mongodb;
use overtake_sim::stores::server::AnyRequest;

use super::data::{list, masked};
use super::kind::RealKind;
use super::link::{Link, Reply};
use super::postgres::{self, Database, Requests};
use super::protocol::{Expected, Likeness};
use super::server::Servers;
use super::zookeeper::sessions::{Sessions, granted_index};
use super::{Result, Stop};
use crate::Command;
use crate::bounds::MAX_REAL_TURNS;
use crate::instance::{Instance, Launch, refusals};
use crate::turn::{ConnectionId, Event, Reaction, Rest, Turn};

/// What the clients share.
pub struct Stage {
    pub servers: Servers,
    pub postgres: Option<Database>,
    pub sessions: Sessions,
    /// Why the current step has happened in another way than in the trace.
    pub deviation: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Open(ConnectionId),
    /// The client has closed it, or has exited.
    Closed,
    /// The trace has broken it, or has killed the client. What it holds can only arrive late.
    Broken,
}

pub struct Connection {
    pub link: Link,
    pub state: State,
    /// The call that is forwarded in parts, and how many requests each of its further steps takes.
    pub call: Option<(AnyRequest, VecDeque<usize>)>,
    /// A batch was forwarded, and its reply has not been delivered.
    pub is_in_batch: bool,
    /// The index of its ZooKeeper session among those of the client, as the trace has it.
    pub session: Option<u16>,
    expected: Expected,
}

/// A client through all its lives.
pub struct Client {
    name: String,
    /// Its current life, as the simulated stores know it.
    pub life: OwnerId,
    command: Option<Command>,
    process: Option<Instance>,
    /// The oldest comes first.
    pub connections: Vec<Connection>,
    /// The connections of the recorded process. They only count its requests, and forward none.
    recorded: BTreeMap<ConnectionId, Link>,
    recorded_postgres: BTreeMap<ConnectionId, Requests>,
    writes: usize,
}

impl Client {
    pub fn new(name: &str, life: OwnerId) -> Self {
        let (command, process, connections, recorded, recorded_postgres, writes) = Default::default();
        Self { name: name.into(), life, command, process, connections, recorded, recorded_postgres, writes }
    }

    pub fn start(&mut self, command: &Command, launch: &Launch) -> Result<()> {
        self.recorded.clear();
        self.recorded_postgres.clear();
        self.command = Some(command.clone());
        self.process = Some(Instance::start(command, launch)?);
        Ok(())
    }

    pub fn kill(&mut self, stage: &mut Stage) {
        self.end(State::Broken, stage);
    }

    fn end(&mut self, state: State, stage: &mut Stage) {
        stage.postgres.iter_mut().for_each(|database| database.abandon(self.life, None));
        self.process = None;
        self.connections.iter_mut().filter(|it| matches!(it.state, State::Open(_))).for_each(|it| it.state = state);
    }

    /// Lets the servers of this kind see the end of the connections on which nothing more can arrive.
    pub fn disconnect(&mut self, is_meant: impl Fn(&dyn RealKind) -> bool) {
        let is_over = |it: &Connection| !matches!(it.state, State::Open(_)) && it.link.next_call().is_none();
        self.connections.retain(|it| !is_meant(it.link.address.kind) || !is_over(it));
    }

    fn open(&mut self, id: ConnectionId) -> Option<&mut Connection> {
        self.connections.iter_mut().find(|connection| connection.state == State::Open(id))
    }

    /// Gives the process the real counterpart of a recorded turn. It must react as it did then.
    pub fn repeat(&mut self, recorded: &Turn, expected: &Reaction, stage: &mut Stage) -> Result<()> {
        let mut events = Vec::new();
        for event in &recorded.events {
            events.push(match event {
                Event::Data(id, bytes) => Event::Data(*id, self.receive_like(*id, bytes, stage)?),
                Event::Open(id, _) | Event::Close(id) => {
                    self.open(*id).into_iter().for_each(|connection| connection.state = State::Broken);
                    stage.postgres.iter_mut().for_each(|database| database.abandon(self.life, Some(*id)));
                    self.recorded.remove(id);
                    self.recorded_postgres.remove(id);
                    event.clone()
                }
            });
        }
        let (reaction, sent) = self.take_turn(&Turn { events, ..recorded.clone() }, stage)?;
        let simulated = describe(expected, &self.count_recorded(expected, &stage.servers));
        Stop::unless_equal(format!("what {} does next", self.name), simulated, describe(&reaction, &sent))?;
        if let Rest::Exited(_) = reaction.rest {
            self.end(State::Closed, stage);
        }
        let opens = reaction.events.iter().any(|event| matches!(event, Event::Open(..)));
        self.disconnect(|kind| !kind.closes_in_a_step() || opens);
        Ok(())
    }

    /// Takes as many real frames as there are recorded ones. Each must agree.
    fn receive_like(&mut self, id: ConnectionId, mut recorded: &[u8], stage: &mut Stage) -> Result<Vec<u8>> {
        let name = self.name.clone();
        if let Some(database) = stage.postgres.as_mut().filter(|database| database.is_open(self.life, id)) {
            return database.receive_like(self.life, id, recorded, &name);
        }
        let connection = self.open(id).expect("both processes have opened the same connections");
        let (kind, mut bytes) = (connection.link.kind(), Vec::new());
        connection.is_in_batch = false;
        if stage.sessions.end_if_expired(&connection.link, &mut stage.servers)? {
            stage.deviation = Some("a real client cannot be told of an expiry before the session's nodes are gone");
        }
        while let Some(simulated) = kind.reply_len(recorded).and_then(|len| recorded.split_off(..len)) {
            let server = stage.servers.at(connection.link.address);
            if !kind.is_pushed(simulated) && connection.link.is_blocked()? {
                server.time_out()?;
            }
            let reply = connection.link.take_like(simulated)?;
            let request = reply.as_ref().and_then(|reply| reply.request.as_ref());
            let granted = request.and_then(|request| granted_index(&connection.link, request, simulated));
            connection.session = connection.session.or(granted);
            let real = match &reply {
                Some(reply) => kind.describe(request, &reply.bytes),
                None if connection.link.is_closed() => "the end of the connection".into(),
                None => "nothing".into(),
            };
            let what = format!("the reply of {} to {name}", server.title);
            match request.zip(reply.as_ref()).map(|(request, real)| kind.compare(request, simulated, &real.bytes)) {
                Some(Likeness::Same) => {}
                Some(Likeness::Undecidable(why)) => {
                    return Err(Stop::Unforceable(format!("{why}, and {what} differs")));
                }
                _ => Stop::unless_equal(what, kind.describe(request, simulated), real)?,
            }
            bytes.extend(reply.into_iter().flat_map(|reply| connection.pass(reply, &mut stage.sessions)));
        }
        Ok(bytes)
    }

    /// Returns the reaction, and how many requests it has completed on each connection.
    fn take_turn(&mut self, turn: &Turn, stage: &mut Stage) -> Result<(Reaction, BTreeMap<ConnectionId, usize>)> {
        let reaction = self.process.as_mut().expect("the client is running").take_turn(turn)?;
        let mut sent = BTreeMap::new();
        for event in &reaction.events {
            self.writes += 1;
            let order = self.writes;
            match (event, &mut stage.postgres) {
                (Event::Open(id, port), Some(database)) if postgres::has_port(*port) => database.open(self.life, *id),
                (Event::Data(id, bytes), Some(database)) if database.is_open(self.life, *id) => {
                    *sent.entry(*id).or_default() += database.hold(self.life, *id, bytes);
                }
                (Event::Close(id), Some(database)) if database.is_open(self.life, *id) => {
                    database.abandon(self.life, Some(*id));
                }
                (Event::Open(id, port), _) => {
                    let source = self.command.as_ref().map_or(Source::Rust, |command| command.source);
                    let unreachable = || refusals::closed_port("localhost", *port, source);
                    let link = stage.servers.behind(*port).ok_or_else(unreachable)?.link();
                    let state = State::Open(*id);
                    let command = self.command.as_ref().filter(|_| link.address.kind.simulated() == &mongodb::KIND);
                    let expected = Expected { port: *port, replica_set: command.and_then(replica_set::expected_by) };
                    self.connections.push(Connection {
                        link,
                        state,
                        call: None,
                        is_in_batch: false,
                        session: None,
                        expected,
                    });
                }
                (Event::Data(id, bytes), _) => {
                    *sent.entry(*id).or_default() += self.open(*id).map_or(0, |it| it.link.hold(bytes, order));
                }
                (Event::Close(id), _) => {
                    self.open(*id).into_iter().for_each(|connection| connection.state = State::Closed)
                }
            }
        }
        Ok((reaction, sent))
    }

    /// How many requests a recorded reaction has completed on each connection.
    fn count_recorded(&mut self, reaction: &Reaction, servers: &Servers) -> BTreeMap<ConnectionId, usize> {
        let mut sent = BTreeMap::new();
        for event in &reaction.events {
            match event {
                Event::Open(id, port) if postgres::has_port(*port) => {
                    self.recorded_postgres.insert(*id, Requests::default());
                }
                Event::Open(id, port) => self.recorded.extend(servers.behind(*port).map(|it| (*id, it.link()))),
                Event::Data(id, bytes) => {
                    let count = self.recorded_postgres.get_mut(id).map(|requests| requests.hold(bytes));
                    let count = count.or_else(|| Some(self.recorded.get_mut(id)?.hold(bytes, 0)));
                    *sent.entry(*id).or_default() += count.unwrap_or(0);
                }
                Event::Close(id) => _ = (self.recorded.remove(id), self.recorded_postgres.remove(id)),
            }
        }
        sent
    }

    /// Runs a setup or a check, which needs no gate. The servers' clocks move only if it has an `origin` in time.
    ///
    /// Returns its last reaction: it has exited, or it waits forever.
    pub fn run_alone(&mut self, origin: Option<u64>, stage: &mut Stage) -> Result<Reaction> {
        let (mut turn, mut log) = (Turn::default(), Vec::new());
        for _ in 0..MAX_REAL_TURNS.get() {
            let (reaction, _) = self.take_turn(&turn, stage)?;
            log.extend(reaction.log.iter().cloned());
            turn.events = self.exchange(stage)?;
            self.disconnect(|_| true);
            match reaction.rest {
                Rest::Imported { .. } | Rest::Started => {}
                Rest::Idle(_) if !turn.events.is_empty() => {}
                Rest::Idle(Some(deadline)) => {
                    turn.now = turn.now.max(deadline);
                    origin.into_iter().try_for_each(|origin| stage.servers.set_time(origin + turn.now))?;
                }
                Rest::Idle(None) | Rest::Exited(_) => return Ok(Reaction { log, ..reaction }),
            }
        }
        let evidence = format!("{} has not ended on the real servers within {} turns", self.name, MAX_REAL_TURNS.get());
        Err(Refusal::limit(evidence, "bound its loops").into())
    }

    /// Forwards all requests, and takes all replies.
    fn exchange(&mut self, stage: &mut Stage) -> Result<Vec<Event>> {
        for Connection { link, .. } in self.connections.iter_mut().filter(|it| !it.link.held.is_empty()) {
            link.forward(usize::MAX)?;
            stage.servers.at(link.address).settle()?;
        }
        let mut events = stage.postgres.as_mut().map_or(Ok(Vec::new()), Database::exchange)?;
        for connection in &mut self.connections {
            let State::Open(id) = connection.state else { continue };
            let replies = connection.link.take_all()?.into_iter();
            let bytes: Vec<_> = replies.flat_map(|reply| connection.pass(reply, &mut stage.sessions)).collect();
            events.extend((!bytes.is_empty()).then_some(Event::Data(id, bytes)));
            if connection.link.is_closed() {
                connection.state = State::Broken;
                events.push(Event::Close(id));
            }
        }
        Ok(events)
    }
}

impl Connection {
    /// The bytes with which a real reply reaches the client.
    fn pass(&self, Reply { bytes, request }: Reply, sessions: &mut Sessions) -> Vec<u8> {
        let Some(request) = request else { return bytes };
        sessions.note(&self.link, self.session, &request, &bytes);
        self.link.kind().disguise(&request, bytes, &self.expected)
    }
}

/// A reaction without the contents of its requests, which have other ids and versions. Their replies are compared.
fn describe(reaction: &Reaction, sent: &BTreeMap<ConnectionId, usize>) -> String {
    let connects = reaction.events.iter().filter_map(|event| match event {
        Event::Open(..) => Some(format!("opens {event}")),
        Event::Close(id) => Some(format!("closes connection {id}")),
        Event::Data(..) => None,
    });
    let sends = sent.iter().map(|(id, count)| format!("sends {count} on connection {id}"));
    let prints = reaction.directives.iter().map(|directive| format!("prints `{}`", masked(directive.as_bytes())));
    let rest = match &reaction.rest {
        Rest::Idle(None) => "waits".into(),
        Rest::Idle(Some(_)) => "waits with a timer".into(),
        Rest::Imported { .. } => "finishes its imports".into(),
        Rest::Started => "connects".into(),
        Rest::Exited(Ok(())) => "exits".into(),
        Rest::Exited(Err(how)) => format!("ends with {how}"),
    };
    list(connects.chain(sends).chain(prints).chain([rest]))
}
