//! The server as a store of a world.

use overtake_recipes::StoreError;

use super::command_table::find;
use super::replica::Replica;
use super::turn::{READS, WRITES};
use super::{Command, ConnectionId, Redis, Reply, Seized, Value, reply};
use crate::Served;
use overtake_base::fault::Fault;
use overtake_base::names::{Data, Id, OwnerId, VisitIds};

/// A client's request to a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Request {
    /// Which of the servers.
    pub server: u8,
    /// Which of the client's connections.
    pub connection: u8,
    /// The content of the request.
    pub ask: Ask,
}

impl Request {
    /// The commands that read or write data without blocking. A transaction counts as one.
    pub(crate) fn requests(&self) -> usize {
        let Ask::Commands(commands) = &self.ask else { return 0 };
        let specs = commands.iter().filter(|command| !Redis::may_wait(command)).filter_map(|command| find(command));
        let mut is_queued = false;
        let counts = specs.filter(|spec| match spec.name {
            "multi" | "exec" => std::mem::replace(&mut is_queued, spec.name == "multi"),
            "watch" => false,
            _ => !is_queued && spec.is & (READS | WRITES) != 0,
        });
        counts.count()
    }

    /// Visits the lists among its replies that a real server has in the order of a hash table.
    pub(crate) fn each_unordered(&self, replies: &mut [Reply], visit: &mut impl FnMut(&mut [Reply])) {
        let Ask::Commands(commands) = &self.ask else { return };
        for (command, reply) in commands.iter().zip(replies) {
            let is = |name: &[u8]| command.first().is_some_and(|first| first.eq_ignore_ascii_case(name));
            match reply {
                Reply::Set(members) => visit(members),
                Reply::Array(keys) if is(b"KEYS") => visit(keys),
                Reply::Array(parts) => parts.iter_mut().for_each(|part| match part {
                    Reply::Set(members) => visit(members),
                    Reply::Array(found) if is(b"SCAN") || is(b"SSCAN") => visit(found),
                    _ => {}
                }),
                _ => {}
            }
        }
    }
}

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Ask {
    /// Commands that were sent together. A subscribed connection gets its replies as [messages](Self::Message), each in
    /// a [`Reply::Many`], so that replies and messages stay in order.
    Commands(Vec<Command>),
    /// Waits for the connection's next message.
    Message,
    /// The connection is closed.
    Close {
        /// Commands that were sent before may still be on their way: they take effect, and wait for nothing.
        unanswered: bool,
    },
}

/// The replies to the commands, or a pushed message.
pub type Response = Vec<Reply>;

/// Replies so far, and whether the next command has begun to wait.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Progress {
    replies: Vec<Reply>,
    waits: bool,
}

/// An internal step of the server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Inner {
    /// A key with an expiration expires.
    Expires(u8, Data),
    /// The same, and its process is dead: so it is bound to happen.
    Lapses(u8, Data),
    /// Enough time passes that other consumers can claim a stream's unacknowledged entries.
    Idles(u8, Data),
    /// The replica gets nothing more.
    FallsBehind,
    /// The master fails and the replica takes over. The flag is set if writes are lost.
    FailsOver(bool),
}

impl Redis {
    pub(crate) fn serve(
        &mut self,
        caller: OwnerId,
        request: &Request,
        progress: Option<&Progress>,
    ) -> Served<Response, Progress> {
        self.serve_commands(caller, request, progress, true)
    }

    /// If `interleaves`, other connections get a turn between the commands of a pipeline.
    pub(super) fn serve_commands(
        &mut self,
        caller: OwnerId,
        request: &Request,
        progress: Option<&Progress>,
        interleaves: bool,
    ) -> Served<Response, Progress> {
        let of = (caller, request.connection);
        self.seized = None;
        if !matches!(request.ask, Ask::Close { .. }) && self.connection(of).is_some_and(|connection| connection.is_cut)
        {
            if self.has_left(of) {
                self.close(of);
            }
            return Served::Done(Err(StoreError::Unavailable));
        }
        let commands = match &request.ask {
            Ask::Close { unanswered } => return Served::Done(Ok(self.serve_close(of, *unanswered))),
            Ask::Message => {
                let pushed = self.pushed(of);
                // Nothing comes any more on a connection that is closed.
                let may_come = self.connection(of).is_some() && !self.has_left(of);
                return if pushed.is_empty() && may_come { Served::Waits } else { Served::Done(Ok(pushed)) };
            }
            Ask::Commands(commands) => commands,
        };
        let Progress { mut replies, waits } = progress.cloned().unwrap_or_default();
        if waits {
            match (self.answer(of), self.waits(of)) {
                (Some(reply), _) => replies.push(reply),
                (None, Some(true)) if self.may_time_out(of) => {
                    self.time_out(of);
                    replies.extend(self.answer(of));
                }
                (None, Some(_)) => return Served::Waits,
                // The connection was closed.
                (None, None) => return Served::Done(Ok(replies)),
            }
        }
        let listened = self.connection(of).is_some_and(|it| it.subscriptions() > 0 || !it.pushed.is_empty());
        while let Some(command) = commands.get(replies.len()) {
            let is_aside = self.is_aside(of, command);
            let has_left = self.has_left(of);
            let Some(reply) = self.command(of, command) else {
                if has_left {
                    break;
                }
                return Served::Going(Progress { replies, waits: true });
            };
            if let Some(unsupported) = self.unsupported() {
                unsupported.end_check();
            }
            replies.push(reply);
            let is_free = self.connection(of).is_none_or(|connection| connection.is_free());
            if interleaves && replies.len() < commands.len() && is_free && !is_aside {
                return Served::Going(Progress { replies, waits: false });
            }
        }
        if self.has_left(of) {
            self.close(of);
        }
        if let Some(connection) = self.connection(of).filter(|_| listened) {
            connection.pushed.extend(replies.drain(..).map(|reply| Reply::Many(vec![reply])));
        }
        Served::Done(Ok(replies))
    }

    pub(crate) fn inner(&self) -> Vec<Inner> {
        let inner = self.active_items().flat_map(|(db, key, item)| {
            let is_left = item.holder.is_some_and(|holder| self.dead.contains(&holder));
            let kind = if is_left && !self.transient.follows_clock { Inner::Lapses } else { Inner::Expires };
            let expires = item.deadline.map(|_| kind(db as u8, key.clone()));
            let idles = item.value.is_pending().then(|| Inner::Idles(db as u8, key.clone()));
            expires.into_iter().chain(idles)
        });
        let fails = match &self.replica {
            Replica::None => &[][..],
            Replica::Follows => &[Inner::FallsBehind],
            Replica::Lags(_) if self.is_ahead() => &[Inner::FailsOver(true), Inner::FailsOver(false)],
            Replica::Lags(_) => &[Inner::FailsOver(false)],
        };
        inner.chain(fails.iter().cloned()).collect()
    }

    pub(crate) fn fault(inner: &Inner) -> Option<Fault> {
        match inner {
            Inner::Expires(..) | Inner::Idles(..) => Some(Fault::KeyExpiry),
            Inner::FallsBehind => Some(Fault::NodeLoss),
            Inner::Lapses(..) | Inner::FailsOver(_) => None,
        }
    }

    pub(crate) fn take(&mut self, inner: &Inner) {
        self.seized = None;
        match inner {
            Inner::Expires(db, key) | Inner::Lapses(db, key) => self.expire((*db).into(), key),
            Inner::Idles(db, key) => {
                if let Some(Value::Stream(stream)) = self.databases[usize::from(*db)].get_mut(key).map(|i| &mut i.value)
                {
                    stream.idles();
                }
            }
            Inner::FallsBehind => self.falls_behind(),
            Inner::FailsOver(loses) => self.fails_over(*loses),
        }
    }

    pub(crate) fn describe(&self, inner: &Inner) -> String {
        match inner {
            Inner::Expires(_, key) | Inner::Lapses(_, key) => format!("{} expires", key.short()),
            Inner::Idles(_, key) => format!("what was delivered from {} is not acknowledged for long", key.short()),
            Inner::FallsBehind => "the replica of Redis gets no more writes".into(),
            Inner::FailsOver(true) => "Redis fails over to its replica: what was written since is lost".into(),
            Inner::FailsOver(false) => "Redis fails over to its replica, which has everything".into(),
        }
    }

    pub(crate) fn normalise(&mut self) {
        self.connections.sort_unstable_by_key(|connection| connection.of);
        self.dead.sort_unstable();
    }
}

impl Redis {
    /// Closes a connection. The response is empty unless a request may still arrive under the connection's number.
    fn serve_close(&mut self, of: ConnectionId, unanswered: bool) -> Response {
        if unanswered && self.waits(of).is_none() {
            self.leaves(of);
            vec![Reply::Nil]
        } else if self.has_left(of) && !self.has_replica() {
            // The close overtook a request. Traces show this reply as they show that of any other close.
            vec![Reply::Many(Vec::new())]
        } else {
            self.close(of);
            Vec::new()
        }
    }

    /// If `request` closes a connection on which one of the `late` calls travels, keeps what that call depends on.
    pub(super) fn expect_late_calls(&mut self, caller: OwnerId, request: &Request, late: &[&Request]) {
        let is_overtaken = |late: &&Request| {
            matches!(late.ask, Ask::Commands(_))
                && (late.server, late.connection) == (request.server, request.connection)
        };
        let of = (caller, request.connection);
        if matches!(request.ask, Ask::Close { .. }) && self.waits(of).is_none() && late.iter().any(is_overtaken) {
            self.leaves(of);
        }
    }

    /// The process whose key expires with that step because nobody renews it any more.
    pub(crate) fn left_by(&self, inner: &Inner) -> Option<OwnerId> {
        let Inner::Lapses(db, key) = inner else { return None };
        self.databases[usize::from(*db)].get(key)?.holder
    }
}

impl Request {
    /// Whether it goes on when nobody waits for its reply. What only reads does not matter then.
    pub(crate) fn outlives_its_caller(&self) -> bool {
        let only_reads = |command: &Command| find(command).is_none_or(|spec| spec.is & READS != 0);
        match &self.ask {
            Ask::Commands(commands) => !commands.iter().all(only_reads),
            Ask::Message => false,
            Ask::Close { .. } => true,
        }
    }
}

impl VisitIds for Request {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        if let Ask::Commands(commands) = &mut self.ask {
            commands.names(visit);
        }
    }
}

impl VisitIds for Progress {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        self.replies.names(visit);
    }
}

impl VisitIds for Redis {
    fn names(&mut self, visit: &mut dyn FnMut(Id<'_>)) {
        let used = self.used_databases().len();
        self.databases[..used].iter_mut().for_each(|items| items.names(visit));
        self.transient.deadlines = None;
        self.replica.names(visit);
        self.connections.names(visit);
        self.waiting.iter_mut().for_each(|(client, _)| visit(Id::Owner(client)));
        self.dead.iter_mut().for_each(|client| visit(Id::Owner(client)));
        if let Some(Seized { key, from, by, .. }) = &mut self.seized {
            key.names(visit);
            visit(Id::Owner(from));
            visit(Id::Owner(by));
        }
    }
}

impl std::fmt::Display for Request {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.ask {
            Ask::Close { .. } => f.write_str("close the connection"),
            Ask::Message => f.write_str("the next message"),
            Ask::Commands(commands) => {
                for (at, command) in commands.iter().enumerate() {
                    f.write_str(if at == 0 { "" } else { "; " })?;
                    reply::words(f, command)?;
                }
                Ok(())
            }
        }
    }
}
