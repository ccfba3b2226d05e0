//! The simulated server beside a real one: the same random commands, the same replies.

mod draw;

use std::collections::HashMap;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use overtake_host::resp;
use overtake_sim::names::Data;
use overtake_sim::stores::Redis;
use overtake_sim::stores::redis::{ConnectionId, Reply};
use overtake_sim::time::Rng;
use redis::{Value, parse_redis_value};

use super::real::{Real, compare, connect};

/// Commands in a sequence, after which both servers are emptied.
const LENGTH: usize = 200;

fn start() -> Real {
    let server = Real::start(|port, _| {
        let mut command = Command::new("redis-server");
        command.args(["--bind", "127.0.0.1", "--port", &port.to_string()]);
        command.args(["--save", "", "--appendonly", "no", "--enable-debug-command", "yes"]);
        command
    });
    server.expect("redis-server is installed")
}

/// Random commands rarely complete a contended transaction, so this test draws nothing else.
#[test]
#[ignore = "needs redis-server"]
fn interleaved_transactions_end_as_on_a_real_server() {
    const READS: [&str; 4] = ["WATCH a", "WATCH a b", "GET a", "UNWATCH"];
    const WRITES: [&str; 9] =
        ["INCR a", "SET a 1", "SETNX a 1", "DEL a", "RENAME a b", "PERSIST a", "SELECT 0", "SELECT 1", "SET"];
    const ROUND: [&[&str]; 6] = [&READS, &READS, &["MULTI"], &WRITES, &["EXEC", "EXEC", "EXEC", "DISCARD"], &WRITES];
    let server = start();
    compare("REDIS", 10_000, LENGTH, |seed| {
        let (mut both, mut rng) = (Both::new(&server, seed), Rng::new(seed));
        let mut sent = [0; 2];
        (0..LENGTH).try_for_each(|_| {
            let client = rng.below(2) as usize;
            let command = rng.pick(ROUND[sent[client] % ROUND.len()]);
            sent[client] += 1;
            both.send(client + 1, command.split(' ').map(Into::into).collect())
        })
    });
}

#[test]
#[ignore = "needs redis-server"]
fn the_simulated_server_answers_as_a_real_one() {
    let server = start();
    compare("REDIS", 100_000, LENGTH, |seed| {
        let (mut both, mut rng) = (Both::new(&server, seed), Rng::new(seed));
        (0..LENGTH).try_for_each(|_| both.step(&mut rng))
    });
}

struct Connection {
    stream: TcpStream,
    read: Vec<u8>,
}

impl Connection {
    fn send(&mut self, command: &[Vec<u8>]) {
        let mut bytes = format!("*{}\r\n", command.len()).into_bytes();
        for word in command {
            bytes.extend(format!("${}\r\n", word.len()).bytes());
            bytes.extend(word);
            bytes.extend(b"\r\n");
        }
        self.stream.write_all(&bytes).expect("the server listens");
    }

    /// The next reply, as it came; what was read so far when no more comes.
    fn receive(&mut self) -> Vec<u8> {
        let mut buffer = [0; 4096];
        loop {
            if let Some(end) = end(&self.read, 0) {
                return self.read.drain(..end).collect();
            }
            match self.stream.read(&mut buffer) {
                Ok(read) if read > 0 => self.read.extend(&buffer[..read]),
                _ => return [b"-(no reply) ", &*std::mem::take(&mut self.read), b"\r\n"].concat(),
            }
        }
    }
}

/// Where the reply ends that begins there, once it is there as a whole.
fn end(bytes: &[u8], at: usize) -> Option<usize> {
    let line = at + bytes[at..].windows(2).position(|two| two == b"\r\n")?;
    let (kind, next) = (*bytes.get(at)?, line + 2);
    let len = || std::str::from_utf8(&bytes[at + 1..line]).ok()?.parse::<i64>().ok();
    let parts = match kind {
        b'$' | b'=' => {
            let end = usize::try_from(len()?).map_or(next, |len| next + len + 2);
            return (end <= bytes.len()).then_some(end);
        }
        b'*' | b'~' | b'>' => len()?.max(0),
        b'%' => 2 * len()?,
        _ => 0,
    };
    (0..parts).try_fold(next, |at, _| end(bytes, at))
}

/// A client of both servers.
struct Client {
    real: Connection,
    /// The command that has to wait.
    waits: Option<Vec<Vec<u8>>>,
    /// What is in its transaction.
    queued: Option<Vec<Vec<Vec<u8>>>>,
}

struct Both {
    seed: u64,
    simulated: Redis,
    /// The first listens to all events and sends nothing else.
    clients: Vec<Client>,
    story: Vec<String>,
}

impl Both {
    fn new(server: &Real, seed: u64) -> Self {
        let connect = || Connection { stream: connect(server.address), read: Vec::new() };
        let clients = (0..4).map(|_| Client { real: connect(), waits: None, queued: None }).collect();
        let mut both = Self { seed, simulated: Redis::default(), clients, story: Vec::new() };
        let words = |text: &str| text.split(' ').map(|word| word.as_bytes().to_vec()).collect::<Vec<_>>();
        for (at, command) in [
            (1, "FLUSHALL"),
            (1, "SCRIPT FLUSH"),
            (1, "CONFIG SET notify-keyspace-events KEA"),
            (0, "PSUBSCRIBE *"),
            (2, "HELLO 3"),
        ] {
            both.send(at, words(command)).expect("both begin in the same way");
        }
        both
    }

    /// One command of one client.
    fn step(&mut self, rng: &mut Rng) -> Result<(), String> {
        let free: Vec<usize> = (1..self.clients.len()).filter(|at| self.clients[*at].waits.is_none()).collect();
        let at = free[rng.below(free.len() as u64) as usize];
        let mut command = draw::command(rng);
        // Somebody has to be there who can end a wait. Where two databases are exchanged, those who wait are served in no order.
        let (someone, others) = (free.len() + 1 < self.clients.len(), free.len() > 1);
        let is = |name: &[u8]| command[0].eq_ignore_ascii_case(name);
        if !others && draw::may_wait(&command)
            || someone && is(b"SWAPDB")
            // The version of the protocol would change in the middle of a reply.
            || self.clients[at].queued.is_some() && is(b"HELLO")
        {
            command = vec![b"PING".to_vec()];
        }
        self.send(at, command)
    }

    fn send(&mut self, at: usize, command: Vec<Vec<u8>>) -> Result<(), String> {
        let words: Vec<Data> = command.iter().map(|word| Data::from(&word[..])).collect();
        let text: Vec<String> = command.iter().map(|word| word.escape_ascii().to_string()).collect();
        self.story.push(format!("{at}: {}", text.join(" ")));
        self.simulated.advance_to(SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64);
        self.clients[at].real.send(&command);
        match self.simulated.command(id(at), &words) {
            Some(reply) => self.compare(at, &command, &reply)?,
            None => self.clients[at].waits = Some(command),
        }
        for at in 0..self.clients.len() {
            for push in self.simulated.pushed(id(at)) {
                self.compare(at, &[b"(push)".to_vec()], &push)?;
            }
            if let Some(reply) = self.simulated.answer(id(at)) {
                let command = self.clients[at].waits.take().expect("it has waited");
                self.compare(at, &command, &reply)?;
            }
        }
        Ok(())
    }

    fn compare(&mut self, at: usize, command: &[Vec<u8>], reply: &Reply) -> Result<(), String> {
        let (client, version) = (&mut self.clients[at], self.simulated.protocol(id(at)));
        let count = if let Reply::Many(replies) = reply { replies.len() } else { 1 };
        let real: Vec<u8> = (0..count).flat_map(|_| client.real.receive()).collect();
        let mut simulated = Vec::new();
        resp::write(reply, version, &mut simulated);
        let name = command[0].to_ascii_uppercase();
        let queued = match &*name {
            b"MULTI" if client.queued.is_none() => client.queued.replace(Vec::new()),
            b"EXEC" | b"DISCARD" => client.queued.take(),
            _ => {
                if let Some(queued) = client.queued.as_mut().filter(|_| real == b"+QUEUED\r\n") {
                    queued.push(command.to_vec());
                }
                None
            }
        };
        if real == simulated {
            return Ok(());
        }
        let parse = |bytes: &[u8]| parse_redis_value(bytes).unwrap_or_else(|error| panic!("{error}: {bytes:?}"));
        let alike = count == 1
            && match (parse(&real), parse(&simulated), queued) {
                (Value::Array(a), Value::Array(b), Some(queued)) if &*name == b"EXEC" => {
                    a.len() == b.len() && a.into_iter().zip(b).zip(&queued).all(|((a, b), of)| draw::alike(of, a, b))
                }
                (a, b, _) => draw::alike(command, a, b),
            };
        if alike {
            return Ok(());
        }
        let (seed, story, last) = (self.seed, self.story.join("\n"), self.story.last().expect("a command"));
        let (real, simulated) = (real.escape_ascii(), simulated.escape_ascii());
        Err(format!(
            "{story}\n\nREDIS_SEED={seed}, {last}\n{at} was told by the real server\n{real}\nand by the simulated one\n{simulated}"
        ))
    }
}

fn id(at: usize) -> ConnectionId {
    (0, at as u8)
}

/// Lists that a server tells in no order.
fn sorted(mut items: Vec<Value>) -> Vec<Value> {
    let mut known = HashMap::new();
    items.sort_by_cached_key(|item| known.entry(format!("{item:?}")).or_insert_with_key(String::clone).clone());
    items
}
