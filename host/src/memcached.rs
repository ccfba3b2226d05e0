//! A client's connection to a node of the hash table of its world, in memcached's protocol: the classic commands and the meta commands.
//!
//! The client library decides by its own ring to which node a key goes. The rules come from memcached's
//! [protocol.txt](https://github.com/memcached/memcached/blob/master/doc/protocol.txt).

pub(crate) mod port;

use std::future::Future;
use std::pin::Pin;
use std::time::{SystemTime, UNIX_EPOCH};

use overtake_recipes::client::stores::dht::{Expiration, Item, Node, Request, Response, Updated, Version};
use overtake_recipes::client::stores::{HashTableClient, Value};
use overtake_recipes::{DataEnvironment, StoreError};
use overtake_sim::names::LIMIT;
use overtake_sim::program::Context;
use overtake_sim::stores::dht::exptime;

use crate::socket::{InTurn, Peer, Socket};

/// Where the first node listens; the others follow.
pub const PORT: u16 = 11211;

/// Asks a node. A future waits for its answer.
pub type Ask = Box<dyn Fn(Request) -> Pin<Box<dyn Future<Output = Result<Response, StoreError>>>>>;

/// The ports at which the world has nodes.
pub(crate) fn ports(ctx: &Context) -> Vec<u16> {
    (PORT..).take(ctx.hash_table_nodes()).collect()
}

pub(crate) fn connect(ctx: &Context, port: u16, socket: Socket) -> Box<dyn Peer> {
    let (table, node) = (ctx.hash_table(), Node((port - PORT) as u8));
    Box::new(InTurn::new(socket, move |input| {
        let (command, table) = (next(input)?, table.clone());
        let ask: Ask = Box::new(move |request| {
            let table = table.clone();
            Box::pin(async move { table.request(request).await })
        });
        Some(Box::pin(async move { answer(&ask, node, command).await.ok().map(String::into_bytes) }))
    }))
}

/// A command as it has come.
#[derive(Debug)]
pub struct Command {
    words: Vec<String>,
    data: String,
}

fn unknown(what: &str) -> ! {
    panic!("{LIMIT}the simulated memcached does not know {what}: ask the hash table for it in another way")
}

/// The next command, taken off the bytes; `None` until all of it is there.
pub fn next(input: &mut Vec<u8>) -> Option<Command> {
    let text = |bytes: &[u8]| {
        String::from_utf8(bytes.to_vec())
            .unwrap_or_else(|_| panic!("{LIMIT}keys and data of the simulated memcached are texts"))
    };
    let line = input.windows(2).position(|two| two == b"\r\n")?;
    let words: Vec<String> = text(&input[..line]).split(' ').filter(|word| !word.is_empty()).map(Into::into).collect();
    let length = match words.first().map(String::as_str) {
        Some("set" | "add" | "replace" | "append" | "prepend" | "cas") => words.get(4),
        Some("ms") => words.get(2),
        _ => None,
    };
    let data = line + 2..line + 2 + length.and_then(|length| length.parse().ok()).unwrap_or(0);
    let end = data.end + if length.is_some() { 2 } else { 0 };
    if input.len() < end {
        return None;
    }
    let data = text(&input[data]);
    input.drain(..end);
    Some(Command { words, data })
}

const MALFORMED: &str = "CLIENT_ERROR bad command line format\r\n";

/// What the node answers, with the ends of its lines; nothing where the client wants no answer.
///
/// # Errors
/// When it is not known what has become of the command.
pub async fn answer(ask: &Ask, node: Node, command: Command) -> Result<String, StoreError> {
    let is_quiet = command.words.last().is_some_and(|word| word == "noreply");
    let is_meta = command.words.first().is_some_and(|name| name.len() == 2);
    let told = if is_meta { meta(ask, node, &command).await } else { classic(ask, node, &command).await };
    let told = told.or_else(|error| {
        Ok(match error {
            StoreError::NotANumber => "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n".into(),
            StoreError::BadRequest => MALFORMED.into(),
            unanswered => return Err(unanswered),
        })
    })?;
    Ok(if is_quiet { String::new() } else { told })
}

/// Data as the table keeps it: what is written as a number is one.
fn data(text: &str) -> Value {
    match text.parse::<i64>() {
        Ok(number) if number >= 0 && number.to_string() == text => number.into(),
        _ => text.into(),
    }
}

fn expiration(word: &str) -> Result<Expiration, StoreError> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| now.as_secs() as i64);
    word.parse().map(|seconds| exptime(seconds, now)).map_err(|_| StoreError::BadRequest)
}

fn was(response: &Response) -> bool {
    *response == Response::Was(true) || *response == Response::Done
}

async fn classic(ask: &Ask, node: Node, command: &Command) -> Result<String, StoreError> {
    let words: Vec<&str> = command.words.iter().map(String::as_str).filter(|word| *word != "noreply").collect();
    let word = |at: usize| words.get(at).copied().ok_or(StoreError::BadRequest);
    let Some(name) = words.first() else { return Ok("ERROR\r\n".into()) };
    let (key, new) = (|| word(1).map(String::from), || data(&command.data));
    let until = || word(3).and_then(expiration);
    if matches!(*name, "set" | "add" | "replace" | "append" | "prepend" | "cas") && word(2)? != "0" {
        unknown("the flags of an item");
    }
    let one_of = |done: bool, yes: &str, no: &str| Ok(format!("{}\r\n", if done { yes } else { no }));
    match *name {
        "get" | "gets" => {
            let keys: Vec<String> = words[1..].iter().map(|key| (*key).into()).collect();
            let found = match &keys[..] {
                [] => return Ok("ERROR\r\n".into()),
                [key] => vec![item(ask(Request::Get(node, key.clone())).await?)],
                _ => match ask(Request::GetMany(node, keys.clone())).await? {
                    Response::Items(items) => items,
                    other => unreachable!("the node answered with {other:?}"),
                },
            };
            Ok(found_items(keys.iter().zip(&found), *name == "gets"))
        }
        "gat" | "gats" => {
            let (until, mut found) = (expiration(word(1)?)?, Vec::new());
            let keys: Vec<String> = words[2..].iter().map(|key| (*key).into()).collect();
            for key in &keys {
                found.push(item(ask(Request::GetAndTouch(node, key.clone(), until)).await?));
            }
            Ok(found_items(keys.iter().zip(&found), *name == "gats"))
        }
        "set" => ask(Request::Set(node, key()?, new(), until()?)).await.map(|_| "STORED\r\n".into()),
        "add" => one_of(was(&ask(Request::Put(node, key()?, new(), until()?)).await?), "STORED", "NOT_STORED"),
        "replace" => one_of(was(&ask(Request::Replace(node, key()?, new(), until()?)).await?), "STORED", "NOT_STORED"),
        "append" => one_of(was(&ask(Request::Append(node, key()?, new())).await?), "STORED", "NOT_STORED"),
        "prepend" => one_of(was(&ask(Request::Prepend(node, key()?, new())).await?), "STORED", "NOT_STORED"),
        "cas" => {
            let version = Version(word(5)?.parse().map_err(|_| StoreError::BadRequest)?);
            Ok(match ask(Request::Update(node, key()?, new(), version, Some(until()?))).await? {
                Response::Updated(Updated::Stored) => "STORED\r\n".into(),
                Response::Updated(Updated::Moved) => "EXISTS\r\n".into(),
                _ => "NOT_FOUND\r\n".into(),
            })
        }
        "delete" => one_of(was(&ask(Request::Del(node, key()?)).await?), "DELETED", "NOT_FOUND"),
        "touch" => {
            let until = expiration(word(2)?)?;
            one_of(was(&ask(Request::Touch(node, key()?, until)).await?), "TOUCHED", "NOT_FOUND")
        }
        "incr" | "decr" => {
            let Some(by) = word(2)?.parse::<i64>().ok().filter(|by| *by >= 0) else {
                return Ok("CLIENT_ERROR invalid numeric delta argument\r\n".into());
            };
            let by = if *name == "incr" { by } else { -by };
            Ok(match ask(Request::Increment(node, key()?, by)).await? {
                Response::Number(Some(number)) => format!("{number}\r\n"),
                _ => "NOT_FOUND\r\n".into(),
            })
        }
        "flush_all" if words.get(1).is_some_and(|delay| *delay != "0") => unknown("a delay of flush_all"),
        "flush_all" => ask(Request::Flush(node)).await.map(|_| "OK\r\n".into()),
        "version" => Ok("VERSION 1.6.18\r\n".into()),
        "verbosity" => Ok("OK\r\n".into()),
        other => unknown(&format!("the command {other}")),
    }
}

fn item(response: Response) -> Option<Item> {
    match response {
        Response::Item(item) => item,
        other => unreachable!("the node answered with {other:?}"),
    }
}

fn bytes(data: &Value) -> String {
    data.as_text().cloned().unwrap_or_else(|| data.to_string())
}

fn found_items<'a>(items: impl Iterator<Item = (&'a String, &'a Option<Item>)>, with_version: bool) -> String {
    let mut told = String::new();
    for (key, item) in items.filter_map(|(key, item)| Some((key, item.as_ref()?))) {
        let data = bytes(&item.data);
        let version = if with_version { format!(" {}", item.version.0) } else { String::new() };
        told += &format!("VALUE {key} 0 {}{version}\r\n{data}\r\n", data.len());
    }
    told + "END\r\n"
}

/// The flags of a meta command, with what follows each.
struct Flags<'a>(Vec<(char, &'a str)>);

impl<'a> Flags<'a> {
    fn new(words: &'a [String], known: &str) -> Self {
        let flag = |word: &'a String| {
            let name = word.chars().next().expect("words are not empty");
            let rest = &word[name.len_utf8()..];
            if !known.contains(name) {
                unknown(&format!("the flag {name} of a meta command"));
            }
            (name, rest)
        };
        Self(words.iter().map(flag).collect())
    }

    fn get(&self, name: char) -> Option<&'a str> {
        self.0.iter().find(|flag| flag.0 == name).map(|flag| flag.1)
    }

    fn version(&self) -> Result<Option<Version>, StoreError> {
        self.get('C').map(|version| version.parse().map(Version).map_err(|_| StoreError::BadRequest)).transpose()
    }

    fn until(&self) -> Result<Expiration, StoreError> {
        self.get('T').map_or(Ok(Expiration::Never), expiration)
    }

    /// What the client wants to have back, in its order.
    fn told(&self, key: &str, item: Option<&Item>) -> String {
        let one = |(name, rest): &(char, &str)| match (name, item) {
            ('k', _) => format!(" k{key}"),
            ('O', _) => format!(" O{rest}"),
            ('c', Some(item)) => format!(" c{}", item.version.0),
            ('s', Some(item)) => format!(" s{}", bytes(&item.data).len()),
            ('f', Some(_)) => " f0".into(),
            _ => String::new(),
        };
        self.0.iter().map(one).collect()
    }
}

async fn meta(ask: &Ask, node: Node, Command { words, data: text }: &Command) -> Result<String, StoreError> {
    let name = words[0].as_str();
    if name == "mn" {
        return Ok("MN\r\n".into());
    }
    let Some(key) = words.get(1).cloned() else { return Ok(MALFORMED.into()) };
    let (of, known) = match name {
        "mg" => (2, "vkcsfqOT"),
        "ms" => (3, "kqOTCMF"),
        "md" => (2, "kqOC"),
        "ma" => (2, "vkqODMT"),
        other => unknown(&format!("the command {other}")),
    };
    let flags = Flags::new(words.get(of..).unwrap_or_default(), known);
    let is_quiet = flags.get('q').is_some();
    // What goes without saying is not said to those who want it quiet.
    let told = |status: &str, is_dull: bool| {
        if is_quiet && is_dull { String::new() } else { format!("{status}{}\r\n", flags.told(&key, None)) }
    };
    Ok(match name {
        "mg" => {
            let found = match flags.get('T') {
                Some(until) => ask(Request::GetAndTouch(node, key.clone(), expiration(until)?)).await?,
                None => ask(Request::Get(node, key.clone())).await?,
            };
            match item(found) {
                None => told("EN", true),
                Some(item) => {
                    let (back, data) = (flags.told(&key, Some(&item)), bytes(&item.data));
                    match flags.get('v') {
                        Some(_) => format!("VA {}{back}\r\n{data}\r\n", data.len()),
                        None => format!("HD{back}\r\n"),
                    }
                }
            }
        }
        "ms" => {
            if flags.get('F').is_some_and(|flags| flags != "0") {
                unknown("the flags of an item");
            }
            let (until, new) = (flags.until()?, data(text));
            let request = match (flags.version()?, flags.get('M').unwrap_or("S")) {
                (Some(version), "S" | "s") => Request::Update(node, key.clone(), new, version, Some(until)),
                (None, "S" | "s") => Request::Set(node, key.clone(), new, until),
                (None, "E" | "e") => Request::Put(node, key.clone(), new, until),
                (None, "R" | "r") => Request::Replace(node, key.clone(), new, until),
                (None, "A" | "a") => Request::Append(node, key.clone(), new),
                (None, "P" | "p") => Request::Prepend(node, key.clone(), new),
                (_, mode) => unknown(&format!("the mode {mode} with these flags")),
            };
            match ask(request).await? {
                Response::Updated(Updated::Moved) => told("EX", false),
                Response::Updated(Updated::Absent) => told("NF", false),
                Response::Was(false) => told("NS", false),
                _ => told("HD", true),
            }
        }
        "md" => {
            let request = match flags.version()? {
                Some(version) => Request::DelIf(node, key.clone(), version),
                None => Request::Del(node, key.clone()),
            };
            let is_conditional = matches!(request, Request::DelIf(..));
            if was(&ask(request).await?) {
                told("HD", true)
            } else if is_conditional && item(ask(Request::Get(node, key.clone())).await?).is_some() {
                // By now it has a version that was never asked for, as it had then.
                told("EX", false)
            } else {
                told("NF", false)
            }
        }
        _ => {
            let Ok(by) = flags.get('D').unwrap_or("1").parse::<i64>() else {
                return Ok("CLIENT_ERROR invalid or duplicate flag\r\n".into());
            };
            let by = match flags.get('M').unwrap_or("I") {
                "I" | "i" | "+" => by,
                "D" | "d" | "-" => -by,
                _ => return Ok("CLIENT_ERROR invalid mode for ma\r\n".into()),
            };
            let number = ask(Request::Increment(node, key.clone(), by)).await?;
            if let Some(until) = flags.get('T').filter(|_| number != Response::Number(None)) {
                ask(Request::Touch(node, key.clone(), expiration(until)?)).await?;
            }
            match (number, flags.get('v')) {
                (Response::Number(Some(number)), Some(_)) if !is_quiet => {
                    let number = number.to_string();
                    format!("VA {}{}\r\n{number}\r\n", number.len(), flags.told(&key, None))
                }
                (Response::Number(Some(_)), _) => told("HD", true),
                _ => told("NF", false),
            }
        }
    })
}
