//! A standalone Redis server, for a real port.

use overtake_sim::names::OwnerId;
use overtake_sim::stores::Redis;
use overtake_sim::stores::redis::{About, ConnectionId, Reply};

use super::request::{Parser, name};
use super::resp;
use crate::transport::port::{self, Line};

pub struct Server {
    redis: Redis,
    now: i64,
    /// Connections that a client wants to be closed.
    killed: Vec<ConnectionId>,
}

fn id(line: &Line) -> ConnectionId {
    ((line.number >> 8) as OwnerId, line.number as u8)
}

impl Server {
    pub fn new(seed: u64) -> Self {
        Self { redis: Redis::default().with_seed(seed), now: 0, killed: Vec::new() }
    }
}

impl port::Server for Server {
    type Connection = Parser;

    fn open(&mut self, line: &Line) -> Parser {
        let (since, last) = (self.now, self.now);
        let (address, local, command) = (line.from.to_string(), line.to.to_string(), "NULL".into());
        self.redis.introduce(id(line), About { id: line.number.into(), address, local, since, last, command });
        Parser::default()
    }

    fn work(&mut self, line: &mut Line, parser: &mut Parser) -> bool {
        let (of, mut moved) = (id(line), false);
        loop {
            let send = |line: &mut Line, version: u8, reply: &Reply, is_aside: bool| {
                let bytes = resp::encode(reply, version);
                if is_aside { line.socket.send(&bytes) } else { line.reply(&bytes) }
            };
            let version = self.redis.protocol(of);
            if let Some(reply) = self.redis.answer(of) {
                send(line, version, &reply, false);
                moved = true;
            }
            for message in self.redis.pushed(of) {
                send(line, version, &message, true);
                moved = true;
            }
            if line.socket.is_closed || self.redis.waits(of).is_some() {
                break;
            }
            let command = match parser.next(&mut line.socket.input) {
                Ok(Some(command)) => command,
                Ok(None) => break,
                Err(error) => {
                    line.socket.send(format!("-ERR Protocol error: {error}\r\n").as_bytes());
                    line.socket.is_closed = true;
                    break;
                }
            };
            let is_aside = self.redis.is_aside(of, &command);
            if !is_aside && !line.brings_request() {
                break;
            }
            if let Some(reply) = self.redis.command(of, &command) {
                send(line, self.redis.protocol(of), &reply, is_aside);
            }
            line.socket.is_closed |= name(&command) == "QUIT";
            moved = true;
        }
        self.killed.extend(self.redis.killed());
        if let Some(at) = self.killed.iter().position(|killed| *killed == of) {
            self.killed.remove(at);
            line.socket.is_closed = true;
        }
        moved
    }

    fn close(&mut self, line: &Line, _: &Parser) {
        self.redis.close(id(line));
    }

    fn set_time(&mut self, now: i64) {
        self.now = now;
        self.redis.advance_to(now);
    }

    const FAULTS: &[&str] = &["expire keys"];

    fn inject(&mut self, fault: &[&str]) -> Option<String> {
        let ["expire", "keys"] = fault else { return None };
        let inner = overtake_sim::stores::Service::inner(&self.redis);
        inner.iter().for_each(|inner| overtake_sim::stores::Service::take(&mut self.redis, inner));
        Some(format!("{} expired", inner.len()))
    }
}
