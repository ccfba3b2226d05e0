//! The server's state of a connection: subscriptions, transaction, watched keys and blocking command.

use std::collections::BTreeSet;

use super::turn::{ASIDE, Done, NO_MULTI, NO_SCRIPT, Spec, Stop, Turn, WAITS, Wait, Within, error, fails, is, spec};
use super::{Command, ConnectionId, Redis, Reply, command_table};
use overtake_base::names::{Data, Id, OwnerId, VisitIds};

/// A connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Connection {
    pub(super) of: ConnectionId,
    /// What a server that runs by itself tells of it; worlds leave this out.
    pub(super) about: Option<Box<About>>,
    pub(super) db: u8,
    /// The version of the protocol.
    pub(super) protocol: u8,
    pub(super) name: Data,
    /// The commands since `MULTI`.
    queued: Option<Vec<Command>>,
    /// One of them was refused, so `EXEC` will be.
    refused: bool,
    watched: BTreeSet<(u8, Data)>,
    /// A watched key was touched.
    touched: bool,
    /// Channels that it listens to, patterns of channels, and channels of a shard.
    pub(super) listens: [BTreeSet<Data>; 3],
    /// What it was sent and has not fetched.
    pub(super) pushed: Vec<Reply>,
    pub(super) waits: Option<Wait>,
    /// The reply to the command that had to wait.
    answer: Option<Reply>,
    /// It is closed, and something that was sent before has still to come.
    has_left: bool,
    /// Its master has failed, and the client has not heard of it.
    pub(super) is_cut: bool,
    /// Something was written before its last command that the replica has not got.
    pub(super) is_ahead: bool,
}

/// The fields of `CLIENT INFO`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct About {
    /// Its number, from 1.
    pub id: i64,
    /// The client's address.
    pub address: String,
    /// Where it has connected to.
    pub local: String,
    /// When it was made, in milliseconds of the server's clock.
    pub since: i64,
    /// When it last sent something.
    pub last: i64,
    /// The last command.
    pub command: String,
}

impl Connection {
    pub(super) fn new(of: ConnectionId) -> Self {
        Self {
            of,
            about: None,
            db: 0,
            protocol: 2,
            name: Data::default(),
            queued: None,
            refused: false,
            watched: BTreeSet::new(),
            touched: false,
            listens: Default::default(),
            pushed: Vec::new(),
            waits: None,
            answer: None,
            has_left: false,
            is_cut: false,
            is_ahead: false,
        }
    }

    /// Closes the connection while a request may be in flight. A real server reads that request before it sees the
    /// close, so the database, the watched keys and the open transaction still apply to it.
    fn leaves(&mut self) {
        let fresh = Self::new(self.of);
        let Self { of, db, queued, refused, watched, touched, is_cut, .. } = std::mem::replace(self, fresh);
        *self = Self { has_left: true, db, queued, refused, watched, touched, is_cut, ..Self::new(of) };
    }

    /// Whether a late request would behave differently on a fresh connection.
    fn affects_late_requests(&self) -> bool {
        self.db != 0 || self.queued.is_some() || !self.watched.is_empty()
    }

    fn is_plain(&self) -> bool {
        *self == Self::new(self.of)
    }

    fn unwatch(&mut self) {
        self.watched.clear();
        self.touched = false;
    }

    /// How much it has subscribed to.
    pub(super) fn subscriptions(&self) -> usize {
        self.listens.iter().map(BTreeSet::len).sum()
    }

    /// Whether commands take effect at once.
    pub(super) fn is_free(&self) -> bool {
        self.queued.is_none()
    }

    /// How many commands its transaction has; nothing outside of one.
    pub(super) fn queued(&self) -> Option<usize> {
        self.queued.as_ref().map(Vec::len)
    }

    /// As it was when it was made.
    pub(super) fn reset(&mut self) {
        *self = Self { about: self.about.take(), pushed: std::mem::take(&mut self.pushed), ..Self::new(self.of) };
    }
}

/// What is done with the transaction itself.
pub(super) const COMMANDS: &[Spec] = &[
    spec("multi", 1, NO_SCRIPT | NO_MULTI, multi),
    spec("exec", 1, NO_SCRIPT, exec),
    spec("discard", 1, NO_SCRIPT, discard),
    spec("watch", -2, NO_SCRIPT | NO_MULTI, watch),
    spec("unwatch", 1, NO_SCRIPT, unwatch),
];

fn multi(turn: &mut Turn<'_>) -> Done {
    turn.connection().queued = Some(Vec::new());
    Ok(Reply::ok())
}

fn discard(turn: &mut Turn<'_>) -> Done {
    let connection = turn.connection();
    if connection.queued.take().is_none() {
        return error("DISCARD without MULTI");
    }
    connection.refused = false;
    connection.unwatch();
    Ok(Reply::ok())
}

fn exec(turn: &mut Turn<'_>) -> Done {
    let connection = turn.connection();
    let Some(queued) = connection.queued.take() else { return error("EXEC without MULTI") };
    let (refused, touched) = (std::mem::take(&mut connection.refused), connection.touched);
    connection.unwatch();
    if refused {
        return fails("EXECABORT Transaction discarded because of previous errors.");
    }
    if touched {
        return Ok(Reply::NoList);
    }
    let replies = queued.iter().map(|command| turn.call(command, Within::Exec)).collect();
    Ok(Reply::Array(replies))
}

fn watch(turn: &mut Turn<'_>) -> Done {
    let (db, keys) = (turn.db() as u8, &turn.words[1..]);
    turn.connection().watched.extend(keys.iter().map(|key| (db, key.clone())));
    Ok(Reply::ok())
}

fn unwatch(turn: &mut Turn<'_>) -> Done {
    turn.connection().unwatch();
    Ok(Reply::ok())
}

impl Turn<'_> {
    pub fn connection(&mut self) -> &mut Connection {
        &mut self.redis.connections[self.me]
    }

    /// Carries out a command inside this one.
    pub fn call(&mut self, command: &[Data], within: Within) -> Reply {
        let spec = command_table::find(command).expect("it was looked up before");
        match self.redis.carry_out(self.me, spec, command, within) {
            Ok(reply) => reply,
            Err(Stop::Error(why)) => {
                self.redis.record_failure(command);
                Reply::Error(why)
            }
            Err(Stop::Waits(_)) => Reply::NoList,
        }
    }
}

impl Redis {
    /// The place of a connection, which is made if it is not there.
    fn connect(&mut self, of: ConnectionId) -> usize {
        let at = self.connections.partition_point(|connection| connection.of < of);
        if self.connections.get(at).is_none_or(|connection| connection.of != of) {
            self.connections.insert(at, Connection::new(of));
        }
        at
    }

    /// The connection, if anything is known of it.
    pub(super) fn connection(&mut self, of: ConnectionId) -> Option<&mut Connection> {
        let at = self.connections.binary_search_by_key(&of, |connection| connection.of).ok()?;
        Some(&mut self.connections[at])
    }

    /// Registers a connection, so that it is listed.
    pub fn introduce(&mut self, of: ConnectionId, about: About) {
        let at = self.connect(of);
        self.connections[at].about = Some(Box::new(about));
    }

    /// Executes a connection's command. Returns `None` if it blocks, and [`answer`](Self::answer) then provides the
    /// reply.
    pub fn command(&mut self, of: ConnectionId, command: &[Data]) -> Option<Reply> {
        let me = self.connect(of);
        self.transient.unsupported = None;
        self.transient.created.clear();
        let done = self.run(me, command);
        let reply = match done {
            Ok(reply) => Some(reply),
            Err(Stop::Error(why)) => {
                self.record_failure(command);
                Some(Reply::Error(why))
            }
            Err(Stop::Waits(wait)) => {
                self.connections[me].waits = Some(wait);
                self.waiting.push(of);
                None
            }
        };
        if self.connections[me].is_free() {
            self.connections[me].is_ahead = self.is_ahead();
        }
        self.serve_waiting();
        self.forget_plain(of);
        reply
    }

    fn run(&mut self, me: usize, command: &[Data]) -> Done {
        let connection = &mut self.connections[me];
        let in_transaction = connection.queued.is_some();
        let refuse = |connection: &mut Connection, why: String| {
            connection.refused |= in_transaction;
            if !command.first().is_some_and(|name| is(name, "EXEC")) {
                return error(why);
            }
            connection.queued = None;
            connection.refused = false;
            connection.unwatch();
            fails(&format!("EXECABORT Transaction discarded because of: {why}"))
        };
        let spec = match command_table::look_up(command) {
            Ok(spec) => spec,
            Err(why) => return refuse(connection, why),
        };
        let name = spec.name;
        if in_transaction && spec.is & NO_MULTI != 0 {
            return match name {
                "multi" => error("MULTI calls can not be nested"),
                "watch" => error("WATCH inside MULTI is not allowed"),
                _ => refuse(connection, "Command not allowed inside a transaction".into()),
            };
        }
        let listens = ["ping", "quit", "reset"].contains(&name) || name.ends_with("subscribe");
        if connection.protocol == 2 && connection.subscriptions() > 0 && !listens {
            let why = "only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context";
            return refuse(connection, format!("Can't execute '{name}': {why}"));
        }
        if let Some(about) = &mut connection.about {
            (about.last, about.command) = (self.now, name.into());
        }
        let at_once = ["exec", "discard", "quit", "reset"].contains(&name);
        if let (Some(queued), false) = (&mut connection.queued, at_once) {
            if !connection.refused && !connection.touched {
                queued.push(command.to_vec());
            }
            return Ok(Reply::Status("QUEUED".into()));
        }
        self.carry_out(me, spec, command, Within::Nothing)
    }

    /// Whether the command affects neither data nor other connections.
    pub fn is_aside(&mut self, of: ConnectionId, command: &[Data]) -> bool {
        let is_free = self.connection(of).is_none_or(|connection| connection.is_free());
        is_free && command_table::find(command).is_none_or(|spec| spec.is & ASIDE != 0)
    }

    /// Whether the server has such a command; the first of two words is enough.
    pub fn knows(command: &[Data]) -> bool {
        command_table::find(command).is_some() || command.len() == 1 && command_table::is_container(&command[0])
    }

    /// The name under which `CLIENT LIST` shows a command, as in `get` or `client|setname`.
    #[doc(hidden)]
    pub fn name_of(command: &[Data]) -> Option<&'static str> {
        command_table::find(command).map(|spec| spec.name)
    }

    /// Whether the command can block.
    pub fn may_wait(command: &[Data]) -> bool {
        let blocks = || !is(&command[0][..1], "X") || command.iter().any(|word| is(word, "BLOCK"));
        command_table::find(command).is_some_and(|spec| spec.is & WAITS != 0) && blocks()
    }

    /// Whether the command leaves connection state on the server after its reply.
    pub fn leaves_a_trace(command: &[Data]) -> bool {
        let trace =
            |name: &str| ["multi", "watch", "select", "hello", "reset"].contains(&name) || name.ends_with("subscribe");
        command_table::find(command).is_some_and(|spec| trace(spec.name))
    }

    /// Those who wait get what is there now, in the order in which they have begun to.
    pub(super) fn serve_waiting(&mut self) {
        if self.waiting.is_empty() {
            self.ready.clear();
        }
        while !self.ready.is_empty() {
            let (db, key) = self.ready.remove(0);
            for of in self.waiting.clone() {
                let Ok(me) = self.connections.binary_search_by_key(&of, |connection| connection.of) else { continue };
                let connection = &self.connections[me];
                let wait = connection.waits.as_ref().filter(|wait| wait.keys.contains(&key));
                let Some(wait) = wait.filter(|_| usize::from(connection.db) == db) else { continue };
                let command = wait.command.clone();
                let spec = command_table::find(&command).expect("it has begun to wait");
                let within = Within::Nothing;
                match (spec.run)(&mut Turn { redis: self, me, words: &command, within, ready: Some(&key) }) {
                    Ok(reply) => self.waited(of, reply),
                    Err(Stop::Error(why)) => self.waited(of, Reply::Error(why)),
                    Err(Stop::Waits(_)) => {}
                }
            }
        }
    }

    /// The connection does not wait any more.
    pub(super) fn waited(&mut self, of: ConnectionId, reply: Reply) {
        self.waiting.retain(|other| *other != of);
        let connection = self.connection(of).expect("it has waited");
        connection.waits = None;
        connection.answer = Some(reply);
    }

    /// The reply to a command that had to wait, once it is there.
    pub fn answer(&mut self, of: ConnectionId) -> Option<Reply> {
        let answer = self.connection(of)?.answer.take();
        self.forget_plain(of);
        answer
    }

    /// Whether the connection waits, and whether it does so only for a time.
    pub fn waits(&mut self, of: ConnectionId) -> Option<bool> {
        Some(self.connection(of)?.waits.as_ref()?.until.is_some())
    }

    /// The connection has waited for as long as it wanted to.
    pub fn time_out(&mut self, of: ConnectionId) {
        let Some(wait) = self.connection(of).and_then(|connection| connection.waits.as_ref()) else { return };
        let reply = if is(&wait.command[0], "WAIT") { Reply::Int(0) } else { Reply::NoList };
        self.waited(of, reply);
    }

    /// Returns the messages that were pushed to the connection.
    pub fn pushed(&mut self, of: ConnectionId) -> Vec<Reply> {
        let pushed = self.connection(of).map(|connection| std::mem::take(&mut connection.pushed));
        self.forget_plain(of);
        pushed.unwrap_or_default()
    }

    /// Returns the connections that were killed.
    pub fn killed(&mut self) -> Vec<ConnectionId> {
        std::mem::take(&mut self.killed)
    }

    /// The version of the protocol that the connection has chosen.
    pub fn protocol(&mut self, of: ConnectionId) -> u8 {
        self.connection(of).map_or(2, |connection| connection.protocol)
    }

    /// The connection is closed.
    pub fn close(&mut self, of: ConnectionId) {
        self.connections.retain(|connection| connection.of != of);
        self.waiting.retain(|other| *other != of);
    }

    /// The connection is closed, and something that was sent before has still to come.
    pub(super) fn leaves(&mut self, of: ConnectionId) {
        let at = self.connect(of);
        self.connections[at].leaves();
    }

    pub(super) fn has_left(&mut self, of: ConnectionId) -> bool {
        self.connection(of).is_some_and(|connection| connection.has_left)
    }

    /// The process of that client is dead, and its connections are closed.
    pub fn died(&mut self, client: OwnerId) {
        // Its requests may still arrive. With a replica every connection is kept, so that a failover can cut it.
        if !self.has_replica() {
            self.connections.retain(|connection| connection.of.0 != client || connection.affects_late_requests());
        }
        self.connections.iter_mut().filter(|connection| connection.of.0 == client).for_each(Connection::leaves);
        self.waiting.retain(|(other, _)| *other != client);
        self.ended(client);
    }

    /// Records that the client's process has ended, so its keys are no longer renewed.
    pub fn ended(&mut self, client: OwnerId) {
        self.dead.push(client);
    }

    /// Only connections of which something has to be known are kept; all of them, where they may be cut.
    fn forget_plain(&mut self, of: ConnectionId) {
        if !self.has_replica() && self.connection(of).is_some_and(|connection| connection.is_plain()) {
            self.connections.retain(|connection| connection.of != of);
        }
    }

    /// A key has changed.
    pub(super) fn touched(&mut self, db: usize, key: &Data) {
        self.note_write(db, key);
        for connection in &mut self.connections {
            connection.touched |=
                connection.watched.iter().any(|(watched, name)| usize::from(*watched) == db && name == key);
        }
    }
}

impl VisitIds for Wait {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.keys.names(visit);
        self.command.names(visit);
    }
}

impl VisitIds for Connection {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        visit(Id::Owner(&mut self.of.0));
        self.name.names(visit);
        self.queued.names(visit);
        let watched = std::mem::take(&mut self.watched).into_iter().map(|(db, mut key)| {
            key.names(visit);
            (db, key)
        });
        self.watched = watched.collect();
        self.listens.iter_mut().for_each(|names| names.names(visit));
        self.pushed.names(visit);
        self.waits.names(visit);
        self.answer.names(visit);
    }
}
