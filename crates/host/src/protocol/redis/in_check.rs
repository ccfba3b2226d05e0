//! A client's connection to a Redis server in a search.
//!
//! Commands about the connection itself, such as `HELLO` and `PING`, are answered here and add no steps. The others go
//! to the world, one request for each pipeline. A subscriber keeps a second request open for pushed messages.

use std::collections::VecDeque;
use std::pin::Pin;

use futures_util::FutureExt;
use overtake_recipes::StoreError;
use overtake_sim::names::Data;
use overtake_sim::program::Context;
use overtake_sim::runner::Shortcut;
use overtake_sim::stores::Redis;
use overtake_sim::stores::redis::{Ask, Command, ConnectionId, KIND, Reply, Request, Response};
use overtake_sim::stores::unsupported::Unsupported;

use super::numbers::{ANY, Numbers, Reuse};
use super::request::{Parser, name};
use super::resp;
use super::roster::{Member, Roster};
use crate::transport::peer::{Acceptor, Incoming, Peer};
use crate::transport::socket::Socket;

type Answer = Pin<Box<dyn Future<Output = Result<Response, StoreError>>>>;

/// A connection to a server.
struct Connection {
    ctx: Context,
    server: u8,
    /// Only where the server keeps something of it; all others are one to the server.
    number: Option<u8>,
    numbers: Numbers,
    /// Something may come to the server after the connection is over, which must not be taken for the next one's.
    is_late: bool,
    /// When its number may be used again, unless something is late.
    reuse: Reuse,
    socket: Socket,
    parser: Parser,
    /// Commands that wait until those before them are answered.
    asked: VecDeque<Command>,
    /// The bytes that each of the latest commands had, which include those.
    lengths: VecDeque<usize>,
    /// Has no data, and knows what the connection has said of itself.
    aside: Redis,
    /// Its id there.
    me: ConnectionId,
    /// `None` once it is closed.
    member: Option<Member>,
    /// What the server of the world has to know before the next command: its answers are known already.
    ahead: Vec<Command>,
    is_in_transaction: bool,
    /// The server may keep something of the connection.
    is_known: bool,
    open: Option<Open>,
    /// The next that the server sends by itself.
    message: Option<Answer>,
    /// Replies that come with what the server sends by itself: how many are known already, and how many are not.
    owed: (usize, usize),
    /// Something is subscribed to.
    listens: bool,
}

/// A request that is not answered.
struct Open {
    answer: Answer,
    /// How many replies are known already, and how many are not.
    replies: (usize, usize),
    /// The server may wait with its answer for as long as it likes.
    may_wait: bool,
}

pub fn acceptor(ctx: &Context) -> Acceptor {
    let (ctx, numbers, roster) = (ctx.clone(), Numbers::default(), Roster::default());
    Box::new(move |incoming| connect(&ctx, &numbers, roster.join(incoming.server, incoming.port), incoming))
}

fn connect(
    ctx: &Context,
    numbers: &Numbers,
    member: Member,
    Incoming { socket, server, .. }: Incoming,
) -> Box<dyn Peer> {
    Box::new(Connection {
        ctx: ctx.clone(),
        server,
        number: None,
        numbers: numbers.clone(),
        is_late: false,
        reuse: Reuse::Now,
        socket,
        parser: Parser::default(),
        asked: VecDeque::new(),
        lengths: VecDeque::new(),
        aside: Redis::default(),
        me: member.id(),
        member: Some(member),
        ahead: Vec::new(),
        is_in_transaction: false,
        is_known: false,
        open: None,
        message: None,
        owed: (0, 0),
        listens: false,
    })
}

impl Connection {
    fn tell(&mut self, reply: &Reply) {
        self.socket.send(&resp::encode(reply, self.aside.protocol(self.me)));
    }

    /// Whether the command is the connection's own business.
    fn is_own(&mut self, command: &Command) -> bool {
        !self.is_in_transaction
            && (matches!(Redis::name_of(command), Some("select" | "client|list"))
                || self.aside.is_aside(self.me, command)
                || self.is_greeting(command))
    }

    /// Whether the command is an `INFO` with which a library probably only asks for the version or the role.
    fn is_greeting(&self, command: &Command) -> bool {
        Redis::name_of(command) == Some("info")
            && !command.iter().any(|word| word.eq_ignore_ascii_case(b"keyspace"))
            && self.ctx.may_take(Shortcut::Statistics)
            && !self.ctx.redis_fails_over()
            && !self.listens
    }

    /// The reply to `INFO`. Verification gets other values for all that clients can change.
    fn statistics(&mut self, command: &Command) -> Reply {
        self.ctx.note_shortcut(Shortcut::Statistics);
        match self.aside.command(self.me, command) {
            Some(Reply::Verbatim(text)) if self.ctx.is_disguised() => {
                let text = text.text().replace("blocked_clients:0", "blocked_clients:7");
                let databases = (0..16).map(|index| format!("db{index}:keys=7919,expires=7,avg_ttl=0\r\n"));
                let keyspace: String = databases.filter(|_| text.ends_with("# Keyspace\r\n")).collect();
                Reply::Verbatim((text + &keyspace).into())
            }
            reply => reply.unwrap_or(Reply::Nil),
        }
    }

    fn answer(&mut self, command: &Command) {
        let (name, known) = (name(command), Redis::name_of(command));
        if known == Some("client|list") {
            self.ctx.note_listing();
        }
        let reply = match (known, &self.member) {
            (Some("client|list" | "client|info"), Some(member)) => member.ask(command),
            (Some("info"), _) => self.statistics(command),
            _ => self.aside.command(self.me, command).unwrap_or(Reply::Nil),
        };
        if let Some(unsupported) = self.aside.unsupported() {
            unsupported.end_check();
        }
        if name == "SELECT" && reply == Reply::ok() {
            self.ahead.retain(|other| self::name(other) != "SELECT");
            self.ahead.push(command.clone());
        }
        self.tell(&reply);
        if name == "QUIT" {
            self.socket.is_closed = true;
            self.asked.clear();
            self.leave();
        }
    }

    fn request(&self, ask: Ask) -> Answer {
        Box::pin(self.ctx.redis(Request { server: self.server, connection: self.number.unwrap_or(ANY), ask }))
    }

    /// Sends all that was asked and is the server's business, up to the next that is not.
    fn ask(&mut self) -> bool {
        let mut commands = Vec::new();
        while let Some(command) = self.asked.pop_front() {
            let is_own = self.is_own(&command);
            if is_own && !commands.is_empty() {
                self.asked.push_front(command);
                break;
            }
            self.member.iter().for_each(|member| member.note(&command));
            if is_own {
                self.answer(&command);
                continue;
            }
            let name = name(&command);
            match &*name {
                "MULTI" => self.is_in_transaction = true,
                "EXEC" | "DISCARD" | "RESET" => self.is_in_transaction = false,
                _ => {}
            }
            if name.ends_with("SUBSCRIBE") && self.aside.protocol(self.me) == 3 && !self.listens {
                self.ahead.push(["HELLO", "3"].map(Data::from).into());
            }
            commands.push(command);
        }
        if commands.is_empty() {
            return false;
        }
        let (ahead, may_wait) = (std::mem::take(&mut self.ahead), commands.iter().any(|c| Redis::may_wait(c)));
        self.is_known |= !ahead.is_empty() || commands.iter().any(|command| Redis::leaves_a_trace(command));
        self.is_known |= self.ctx.redis_fails_over();
        if self.is_known || may_wait {
            self.number.get_or_insert_with(|| self.numbers.take(self.ctx.has_dropped_call(&KIND)));
        }
        let replies = (ahead.len(), commands.len());
        let answer = self.request(Ask::Commands(ahead.into_iter().chain(commands).collect()));
        self.open = Some(Open { answer, replies, may_wait });
        true
    }

    /// A reply has come to a command.
    fn replied(&mut self, reply: &Reply) {
        if let Reply::Many(replies) = reply {
            // The last word on a subscription says how many there are.
            if let Some(Reply::Push(words)) = replies.last()
                && let Some(Reply::Int(count)) = words.last()
            {
                self.listens = *count > 0;
            }
        }
        self.tell(reply);
    }

    /// Takes what the server has said; whether there was anything.
    fn hear(&mut self) -> Result<bool, StoreError> {
        if let Some(open) = &mut self.open
            && let Some(answer) = open.answer.as_mut().now_or_never()
        {
            let replies = open.replies;
            if open.may_wait && answer == Err(StoreError::Unknown) {
                // The command goes on waiting under this number.
                self.reuse = Reuse::Never;
            }
            self.open = None;
            if self.socket.is_closed {
                // Without a reply, the server may see the close later, and must not attribute it to the next
                // connection.
                self.is_late = !answer.is_ok_and(|more| more.is_empty());
                self.leave_number();
                return Ok(true);
            }
            // The request may still come, but not to another master.
            self.is_late |= answer == Err(StoreError::Unknown) && self.ctx.redis_fails_over();
            let answer = answer?;
            match answer.is_empty() {
                true => self.owed = (self.owed.0 + replies.0, self.owed.1 + replies.1),
                false => answer.iter().skip(replies.0).for_each(|reply| self.replied(reply)),
            }
            return Ok(true);
        }
        if self.message.is_none() && (self.listens || self.owed != (0, 0)) {
            self.message = Some(self.request(Ask::Message));
        }
        let Some(answer) = self.message.as_mut().and_then(|message| message.as_mut().now_or_never()) else {
            return Ok(false);
        };
        self.message = None;
        for reply in answer? {
            // A subscriber's replies may overtake the answer which says that they come as messages.
            if let (Reply::Many(_), Some(open), (0, 0)) = (&reply, &mut self.open, self.owed) {
                self.owed = std::mem::take(&mut open.replies);
            }
            match (reply, &mut self.owed) {
                (Reply::Many(_), (known @ 1.., _)) => *known -= 1,
                (Reply::Many(replies), (0, unknown)) => {
                    *unknown = unknown.saturating_sub(1);
                    replies.iter().for_each(|reply| self.replied(reply));
                }
                (push, _) => self.tell(&push),
            }
        }
        Ok(true)
    }

    /// The next connection may have the number at once: which of two tasks the runtime has asked first must not show.
    fn leave_number(&mut self) {
        if let Some(number) = self.number.take() {
            self.numbers.release(number, if self.is_late { Reuse::Never } else { self.reuse });
        }
    }

    /// The client has gone: the server hears of it, if it knows the connection.
    fn leave(&mut self) {
        let open = self.open.take();
        let (unanswered, waits) = (open.is_some() || self.is_late, open.is_some_and(|open| open.may_wait));
        self.is_late |= unanswered;
        self.member = None;
        if waits || self.message.is_some() {
            self.reuse = self.reuse.max(Reuse::AfterDroppedCalls);
        }
        // Nobody listens any more.
        (self.message, self.listens, self.owed) = (None, false, (0, 0));
        if std::mem::take(&mut self.is_known) || waits {
            let answer = self.request(Ask::Close { unanswered });
            self.open = Some(Open { answer, replies: (0, 0), may_wait: false });
        } else {
            self.leave_number();
        }
    }
}

impl Peer for Connection {
    fn work(&mut self) -> bool {
        let was_closed = self.socket.is_closed;
        let mut moved = self.socket.receive();
        let (mut rest, mut left) = (&self.socket.input[..], self.socket.input.len());
        self.lengths.drain(..self.lengths.len().saturating_sub(self.asked.len()));
        while let Some(parsed) = self.parser.parse(&mut rest, Data::from_program).transpose() {
            self.lengths.push_back(std::mem::replace(&mut left, rest.len()) - rest.len());
            match parsed {
                Ok(command) => self.asked.push_back(command),
                Err(error) => Unsupported::new("Redis", format!("how to read a request: {error}")).end_check(),
            }
        }
        let parsed = self.socket.input.len() - rest.len();
        self.socket.input.drain(..parsed);
        if !was_closed && self.socket.is_closed {
            self.leave();
        }
        loop {
            let asks = self.open.is_none() && self.owed == (0, 0) && !self.socket.is_closed && self.ask();
            match self.hear() {
                Ok(heard) => {
                    moved |= heard;
                    if !heard && !asks {
                        return moved;
                    }
                }
                // Lost, late, or done and not answered: the library sees a connection that breaks.
                Err(_) => {
                    self.socket.is_closed = true;
                    self.leave();
                    return true;
                }
            }
        }
    }

    fn owes_reply(&self) -> bool {
        self.open.as_ref().is_some_and(|open| !open.may_wait)
    }

    fn backlog(&self) -> usize {
        self.socket.input.len() + self.lengths.iter().rev().take(self.asked.len()).sum::<usize>()
    }

    fn is_over(&self) -> bool {
        self.socket.is_closed && self.open.is_none()
    }
}
