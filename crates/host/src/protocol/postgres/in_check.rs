//! A client's connection to PostgreSQL in a search.
//!
//! The messages up to the next point at which the client may wait are one request. A session that listens, or that has
//! a timer, keeps a second request open for what the server sends by itself.

use std::cell::Cell;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use overtake_platform::Refusal;
use overtake_postgres::wire::{self, CANCEL, Fields, GSSAPI, TLS};
use overtake_postgres::{Ask, Messages, Postgres, Reply, Request};
use overtake_recipes::StoreError;
use overtake_sim::names::Data;
use overtake_sim::program::Context;
use overtake_sim::program::machine::{inside, outside};

use super::statements::Statements;
use crate::transport::peer::{Acceptor, Incoming, Peer};
use crate::transport::socket::Socket;

type Answer = LocalBoxFuture<'static, Result<Reply, StoreError>>;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Call {
    Open,
    Send,
    /// The connection is over after it.
    Last,
}

struct Connection {
    ctx: Context,
    socket: Socket,
    number: u16,
    /// The startup message, once it has come.
    startup: Option<Data>,
    has_asked_for_tls: bool,
    statements: Statements,
    call: Option<(Call, Answer)>,
    /// A reply that has overtaken a push.
    early: Option<Reply>,
    push: Option<Answer>,
    pushes: u32,
    expects_push: bool,
    /// The server need not hear of its end.
    is_idle: bool,
    /// Nothing more is sent to the server, apart from its end.
    has_ended: bool,
}

pub fn acceptor(ctx: &Context) -> Acceptor {
    let (ctx, count) = (ctx.clone(), Cell::new(0u16));
    Box::new(move |Incoming { socket, .. }| {
        let too_many = || Refusal::limit("the client has opened 65,535 connections", "use a pool").raise();
        let (startup, statements, call, early, push) = Default::default();
        Box::new(Connection {
            ctx: ctx.clone(),
            socket,
            number: count.replace(count.get().checked_add(1).unwrap_or_else(too_many)),
            startup,
            has_asked_for_tls: false,
            statements,
            call,
            early,
            push,
            pushes: 0,
            expects_push: false,
            is_idle: true,
            has_ended: false,
        })
    })
}

impl Connection {
    fn request(&self, connection: u16, ask: Ask) -> Answer {
        Box::pin(self.ctx.request::<Postgres>(Request { connection, ask }))
    }

    /// Handles a first message, which has no type.
    fn start(&mut self) -> Option<()> {
        let len = Fields(&self.socket.input).integer().filter(|len| *len as usize <= self.socket.input.len())?;
        let body = self.socket.input.drain(..len.max(4) as usize).skip(4).collect::<Vec<_>>();
        let mut fields = Fields(&body);
        match fields.integer() {
            Some(code @ (TLS | GSSAPI)) => {
                self.has_asked_for_tls = code == TLS;
                self.socket.send(b"N");
            }
            Some(CANCEL) => {
                let target = fields.integer().and(fields.integer()).unwrap_or(u32::MAX);
                self.call = Some((Call::Last, self.request(target as u16, Ask::Cancel)));
            }
            Some(_) => {
                if std::iter::from_fn(|| fields.string()).step_by(2).any(|name| name == b"replication") {
                    let evidence = "the client has opened a replication connection to PostgreSQL";
                    Refusal::unsupported(evidence, "keep replication out of the checked code").raise();
                }
                let startup = self.startup.insert(Data::from_program(&body)).clone();
                self.call = Some((Call::Open, self.request(self.number, Ask::Open(startup))));
            }
            None => self.end(),
        }
        self.has_asked_for_tls &= self.call.is_none();
        Some(())
    }

    /// Sends the next request, if all of it is there.
    fn send(&mut self, startup: Data) -> Option<()> {
        let (len, last) = wire::first_request(&self.socket.input)?;
        let request: Vec<_> = self.socket.input.drain(..len).collect();
        if last == b'X' {
            self.end();
        } else {
            let messages = Messages::new(self.statements.expand(&request), inside);
            let ask = Ask::Send { startup, messages, is_idle: self.is_idle };
            self.call = Some((Call::Send, self.request(self.number, ask)));
        }
        Some(())
    }

    fn end(&mut self) {
        if self.has_asked_for_tls {
            let help = "turn off TLS for the check: remove `sslmode=require`, or an option such as `ssl: true`";
            Refusal::unsupported("the client requires TLS, and the check's PostgreSQL has none", help).raise();
        }
        (self.socket.is_closed, self.has_ended, self.push, self.early) = (true, true, None, None);
        self.call =
            (!std::mem::replace(&mut self.is_idle, true)).then(|| (Call::Last, self.request(self.number, Ask::Close)));
    }

    fn greet(&mut self, reply: &Reply) {
        let key = [wire::OWN_PROCESS, self.number.into()].map(u32::to_be_bytes).concat();
        let greeting = reply.messages.to_bytes(outside);
        for (kind, body) in wire::split(&greeting) {
            self.socket.send(&wire::message(kind, if kind == b'K' { &key } else { body }));
        }
        if wire::split(&greeting).any(|(kind, _)| kind == b'E') {
            self.end();
        }
    }

    fn pass(&mut self, reply: &Reply) {
        let bytes = self.statements.filter(&reply.messages.to_bytes(outside));
        self.socket.send(&bytes);
        self.expects_push = reply.expects_push;
        if reply.is_last {
            self.end();
        }
    }

    /// Takes one answer of the server. An error is a connection that breaks.
    fn hear(&mut self) -> Option<Result<(), StoreError>> {
        if let Some(reply) = self.early.take_if(|reply| reply.pushes <= self.pushes) {
            self.is_idle = reply.is_idle;
            self.pass(&reply);
            return Some(Ok(()));
        }
        // Only the reply to an open request says whether a push comes before it.
        let push = self.push.as_mut().filter(|_| self.call.is_none());
        if let Some(answer) = push.and_then(|push| push.as_mut().now_or_never()) {
            self.push = None;
            return Some(answer.map(|reply| {
                self.pushes += u32::from(reply.messages != Messages::default());
                // The reply to a later request may have overtaken it.
                let expects_push = self.expects_push && reply.messages != Messages::default() || reply.expects_push;
                self.pass(&Reply { expects_push, ..reply });
            }));
        }
        let (call, answer) = self.call.as_mut()?;
        let (call, answer) = (*call, answer.as_mut().now_or_never()?);
        self.call = None;
        // The server may have executed a request whose reply is lost, and must see the end of a connection in any case.
        self.is_idle &= answer.is_ok() || call == Call::Open || self.startup.is_none();
        Some(answer.map(|reply| match call {
            Call::Open => self.greet(&reply),
            Call::Send => self.early = Some(reply),
            Call::Last => self.end(),
        }))
    }

    /// Takes one step, and returns whether there was one.
    fn advance(&mut self) -> bool {
        if let Some(result) = self.hear() {
            result.unwrap_or_else(|_| self.end());
            return true;
        }
        if self.expects_push && self.push.is_none() && !self.socket.is_closed {
            self.push = Some(self.request(self.number, Ask::Push));
            return true;
        }
        if self.call.is_some() || self.early.is_some() || self.has_ended {
            return false;
        }
        // The server executes what it has received before it sees the end of the connection.
        let has_sent = match self.startup.clone() {
            Some(startup) => self.send(startup),
            None => self.start(),
        };
        if has_sent.is_none() && self.socket.is_closed {
            self.end();
            return true;
        }
        has_sent.is_some()
    }
}

impl Peer for Connection {
    fn work(&mut self) -> bool {
        let mut has_moved = self.socket.receive();
        while self.advance() {
            has_moved = true;
        }
        has_moved
    }

    /// A statement may wait for a lock for as long as another client likes.
    fn owes_reply(&self) -> bool {
        false
    }

    fn is_draining(&self) -> bool {
        self.socket.is_closed && !self.is_over()
    }

    fn backlog(&self) -> usize {
        self.socket.input.len()
    }

    fn is_over(&self) -> bool {
        self.has_ended && self.call.is_none()
    }
}
