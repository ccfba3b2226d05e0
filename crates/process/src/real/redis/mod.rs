//! Redis. Its clock follows the trace, so TTLs, `TIME` and the timeouts of blocking commands are exact.

mod order;
mod pipeline;
mod value;

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use overtake_host::framing::redis::{self as framing, Value, words};
use overtake_host::resp;
use overtake_sim::names::Data;
use overtake_sim::stores;
use overtake_sim::stores::redis::{self, Ask, Reply};
use overtake_sim::stores::server::{AnyEvent, Kind};
use overtake_sim::world::{ServerData, View};

use super::calls::Served;
use super::client::Client;
use super::data::{Entry, masked, number, quoted};
use super::kind::{Clock, RealKind, clock_runs, unexpected};
use super::link::Link;
use super::protocol::{Expect, Likeness, Protocol, Request};
use super::server::Server;
use super::{REPLICAS, Result, Stop};

pub struct Redis;

type Simulated = Vec<stores::Redis>;

fn name(request: &[u8]) -> String {
    word(&words(request), 0)
}

/// A word of a command in upper case, or nothing.
fn word(command: &[Data], at: usize) -> String {
    command.get(at).map(|word| masked(word).to_uppercase()).unwrap_or_default()
}

fn encoded(reply: &Reply) -> Vec<u8> {
    let mut bytes = Vec::new();
    resp::write(reply, 2, &mut bytes);
    bytes
}

fn ask(admin: &mut Link, words: &[&[u8]]) -> Result<Vec<u8>> {
    let reply = admin.ask(&framing::request(words))?;
    if reply.starts_with(b"-") { Err(unexpected("Redis", quoted(&reply))) } else { Ok(reply) }
}

/// Reads the keys of some databases with the same commands from either server.
fn read(databases: Vec<usize>, mut ask: impl FnMut(&[&[u8]]) -> Result<Vec<u8>>) -> Result<Vec<Entry>> {
    let mut entries = Vec::new();
    for database in databases {
        let (place, index) = (format!(" of database {database}"), database.to_string().into_bytes());
        ask(&[b"SELECT", &index])?;
        for key in Value::of(&ask(&[b"KEYS", b"*"])?).elements().iter().map(Value::text) {
            let kind = masked(Value::of(&ask(&[b"TYPE", key])?).text());
            let command: &[&[u8]] = match &*kind {
                "hash" => &[b"HGETALL", key],
                "list" => &[b"LRANGE", key, b"0", b"-1"],
                "set" => &[b"SMEMBERS", key],
                "zset" => &[b"ZRANGE", key, b"0", b"-1", b"WITHSCORES"],
                "stream" => &[b"XRANGE", key, b"-", b"+"],
                _ => &[b"GET", key],
            };
            let words: Vec<_> = command.iter().copied().map(Data::from).collect();
            let value = order::describe(&words, &[], &Value::of(&ask(command)?));
            let ttl = if Value::of(&ask(&[b"PTTL", key])?).text() == b"-1" { "" } else { " with a TTL" };
            entries.push(Entry {
                name: format!("the key {}{}", masked(key), if database == 0 { "" } else { &place }),
                value: format!("the {kind} {value}{ttl}"),
                handle: vec![index.clone(), key.into()],
            });
        }
    }
    Ok(entries)
}

impl Protocol for Redis {
    fn request_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::request_len(bytes)
    }

    fn reply_len(&self, bytes: &[u8]) -> Option<usize> {
        framing::reply_len(bytes)
    }

    fn without_login(&self, request: Vec<u8>) -> Vec<u8> {
        if !matches!(&*name(&request), "AUTH" | "HELLO") {
            return request;
        }
        let command = framing::as_default_user(words(&request));
        framing::request(&command.iter().map(|word| &word[..]).collect::<Vec<_>>())
    }

    fn expect(&self, request: &[u8]) -> Expect {
        let command = words(request);
        match () {
            () if command.first().is_none_or(|name| name.is_empty()) => Expect::Nothing,
            () if word(&command, 0).ends_with("SUBSCRIBE") => Expect::Nothing,
            () if stores::Redis::may_wait(&command) => Expect::LateReply,
            () => Expect::Reply,
        }
    }

    fn answers(&self, request: &Request, reply: &[u8]) -> bool {
        // A subscriber of version 2 can send little but `PING`. For any other command, such a list is data.
        let may_be_pushed = self.is_pushed(reply) || Value::of(reply).topic().ends_with(b"subscribe");
        !(reply.starts_with(b">") || may_be_pushed && name(&request.bytes) == "PING")
    }

    fn is_pushed(&self, reply: &[u8]) -> bool {
        matches!(Value::of(reply).topic(), b"message" | b"pmessage" | b"smessage")
    }

    fn describe(&self, request: Option<&Request>, reply: &[u8]) -> String {
        let Some(request) = request else { return value::text(&Value::of(reply)) };
        order::describe(&words(&request.bytes), &request.queued, &Value::of(reply))
    }

    fn compare(&self, request: &Request, simulated: &[u8], real: &[u8]) -> Likeness {
        order::compare(request, &Value::of(simulated), &Value::of(real))
    }

    fn enqueue(&self, queue: &mut Vec<Vec<u8>>, request: &mut Request, reply: &[u8]) {
        // Only the reply tells: a transaction survives some refused commands, such as `WATCH`.
        match (&*name(&request.bytes), reply) {
            (_, b"+QUEUED\r\n") => queue.push(request.bytes.clone()),
            ("MULTI", b"+OK\r\n") => queue.clear(),
            ("EXEC", _) => request.queued = std::mem::take(queue),
            _ => {}
        }
    }

    fn may_run_script(&self, request: &[u8]) -> bool {
        order::is_script(&words(request)) || name(request) == "EXEC"
    }

    fn count_calls(&self, admin: &mut Link) -> Result<BTreeMap<String, u64>> {
        let count = |line: &str| {
            let (command, rest) = line.strip_prefix("cmdstat_")?.split_once(":calls=")?;
            Some((command.to_uppercase(), rest.split(',').next()?.parse().ok()?))
        };
        Ok(String::from_utf8_lossy(&ask(admin, &[b"INFO", b"commandstats"])?).lines().filter_map(count).collect())
    }
}

impl RealKind for Redis {
    fn simulated(&self) -> &'static Kind {
        &overtake_sim::stores::redis::KIND
    }

    fn clock(&self) -> Clock {
        Clock::Follows
    }

    fn command(&self, _: &Path, port: u16) -> Result<Command> {
        let mut command = Command::new("redis-server");
        command.args(["--port", &port.to_string(), "--bind", "127.0.0.1", "--save", ""]);
        // That thread would wait for moments that have long passed.
        command.args(["--jemalloc-bg-thread", "no"]);
        Ok(command)
    }

    fn prepare(&self, admin: &mut Link) -> Result<Option<String>> {
        let time = ask(admin, &[b"TIME"])?;
        if Value::of(&time).elements().first().and_then(|it| number(it.text())) != Some(ServerData::START / 1000) {
            return Err(clock_runs("redis-server"));
        }
        let info = ask(admin, &[b"INFO", b"server"])?;
        let info = String::from_utf8_lossy(&info);
        Ok(Some(info.lines().find_map(|line| line.strip_prefix("redis_version:")).unwrap_or_default().into()))
    }

    fn settle(&self, admin: &mut Link) -> Result<()> {
        // Each round of the server's loop reads all connections, in any order.
        (0..2).try_for_each(|_| ask(admin, &[b"PING"]).map(drop))
    }

    fn simulated_data(&self, view: &View<'_>, index: u8) -> Vec<Entry> {
        let original = &view.stores().redis[usize::from(index)];
        let mut databases: Vec<_> = original.items().map(|(database, ..)| database).collect();
        databases.dedup();
        // No client has this connection.
        let (mut copy, connection) = (original.clone(), (u16::MAX, 0));
        let entries = read(databases, |words| {
            let command: Vec<_> = words.iter().map(|word| Data::from_program(word)).collect();
            Ok(encoded(&copy.command(connection, &command).unwrap_or(Reply::Nil)))
        });
        entries.expect("the simulated server cannot fail")
    }

    fn real_data(&self, admin: &mut Link) -> Result<Vec<Entry>> {
        let info = ask(admin, &[b"INFO", b"keyspace"])?;
        let database = |line: &str| line.strip_prefix("db")?.split_once(':')?.0.parse().ok();
        read(String::from_utf8_lossy(&info).lines().filter_map(database).collect(), |words| ask(admin, words))
    }

    fn remove(&self, admin: &mut Link, entry: &Entry, is_due: bool) -> Result<()> {
        let (database, key) = (&entry.handle[0], &entry.handle[1]);
        ask(admin, &[b"SELECT", database])?;
        if is_due {
            let left = masked(Value::of(&ask(admin, &[b"PTTL", key])?).text());
            Stop::unless_equal(format!("the TTL of {}", entry.name), "0 ms".into(), format!("{left} ms"))?;
        }
        ask(admin, &[b"DEL", key]).map(drop)
    }

    fn forward(&self, served: &Served, client: &mut Client, server: &mut Server) -> Result<()> {
        let request = served.call.of::<Simulated>().expect("the call goes to Redis");
        match &request.ask {
            Ask::Commands(commands) => pipeline::forward(served, commands, client)?,
            Ask::Close { .. } => client.disconnect(|kind| kind.simulated() == self.simulated()),
            Ask::Message => {}
        }
        server.settle()
    }

    fn takes_calls_in_parts(&self) -> bool {
        true
    }

    fn closes_in_a_step(&self) -> bool {
        true
    }

    fn is_removal(&self, event: &AnyEvent) -> bool {
        matches!(event.of::<Simulated>(), Some((_, redis::Inner::Expires(..) | redis::Inner::Lapses(..))))
    }

    fn obstacle(&self, event: &AnyEvent) -> Option<&'static str> {
        event.of::<Simulated>().map(|(_, event)| match event {
            redis::Inner::Idles(..) => "a real server ages pending entries only with its clock",
            _ => REPLICAS,
        })
    }

    fn next_deadline(&self, view: &View<'_>, index: u8) -> Option<i64> {
        view.stores().redis[usize::from(index)].items().filter_map(|(.., item)| item.deadline).min()
    }
}
