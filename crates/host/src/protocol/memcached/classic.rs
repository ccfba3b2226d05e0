//! The classic text commands.

use overtake_recipes::client::stores::dht::{Item, Request, Response, Updated, Version};
use overtake_sim::stores::dht::metadata::{self, MAX_ITEM_SIZE};
use overtake_sim::stores::unsupported::Unsupported;

use super::backend::{
    Backend, Failure, Mode, Outcome, TOO_LARGE, contents, counter, expiration, number, to_value, unsupported,
};
use super::request::{Block, ERROR, MALFORMED};

const VERSION: &str = "1.6.18";
const BAD_EXPTIME: &str = "CLIENT_ERROR invalid exptime argument";
const DELETE_USAGE: &str = "CLIENT_ERROR bad command line format.  Usage: delete <key> [noreply]";

pub(super) async fn execute(backend: &Backend<'_>, words: &[&str], block: &Block) -> Outcome {
    let if_found = |found: bool, status: &str| String::from(if found { status } else { "NOT_FOUND" });
    let name = words[0];
    let reply = match (name, &words[1..]) {
        ("get" | "gets", keys @ [key]) => values(keys, &[backend.get(key, None).await?], name == "gets"),
        ("get" | "gets", keys @ [_, ..]) => {
            let request = Request::GetMany(backend.node, keys.iter().map(|key| (*key).into()).collect());
            match backend.send(request).await? {
                Response::Items(items) => values(keys, &items, name == "gets"),
                other => unreachable!("the node answered with {other:?}"),
            }
        }
        ("gat" | "gats", [until, keys @ ..]) => {
            let (until, mut items) = (expiration(until, BAD_EXPTIME)?, Vec::new());
            for key in keys {
                items.push(backend.get(key, Some(until)).await?);
            }
            values(keys, &items, name == "gats")
        }
        ("set" | "add" | "replace" | "append" | "prepend" | "cas", _) => store(backend, words, block).await?.into(),
        ("delete", [key] | [key, "0"]) => if_found(backend.delete(key).await?, "DELETED"),
        ("delete", [_, _]) => return Err(Failure::Rejected(DELETE_USAGE)),
        ("touch", [key, until]) => if_found(backend.touch(key, expiration(until, BAD_EXPTIME)?).await?, "TOUCHED"),
        ("incr" | "decr", [key, by]) => {
            let by = counter(by, "CLIENT_ERROR invalid numeric delta argument")?;
            let new = backend.increment(key, if name == "incr" { by } else { -by }).await?;
            new.map_or("NOT_FOUND".into(), |new| new.to_string())
        }
        ("flush_all", [delay]) if number::<i64>(delay, BAD_EXPTIME)? > 0 => {
            return Err(unsupported("a delay of flush_all"));
        }
        ("flush_all", [] | [_]) => backend.send(Request::Flush(backend.node)).await.map(|_| "OK".into())?,
        ("stats", []) => {
            let counters: Vec<_> =
                backend.counters.iter().map(|(name, count)| format!("STAT {name} {count}\r\n")).collect();
            format!("STAT pid 1\r\nSTAT version {VERSION}\r\nSTAT pointer_size 64\r\n{}END", counters.concat())
        }
        ("stats", ["settings"]) => format!("STAT cas_enabled yes\r\nSTAT item_size_max {MAX_ITEM_SIZE}\r\nEND"),
        ("stats", _) => return Err(unsupported(words.join(" "))),
        ("version", _) => format!("VERSION {VERSION}"),
        ("verbosity", [_]) => "OK".into(),
        ("get" | "gets" | "gat" | "gats" | "delete" | "touch" | "incr" | "decr" | "flush_all" | "verbosity", _) => {
            return Err(Failure::Rejected(ERROR));
        }
        _ => return Err(Failure::UnknownCommand(Unsupported::new("memcached", format!("the command {name}")))),
    };
    Ok(reply + "\r\n")
}

/// Runs a storage command, whose words the parser has counted.
async fn store(backend: &Backend<'_>, words: &[&str], block: &Block) -> Outcome<&'static str> {
    let (key, flags) = (words[1], number(words[2], MALFORMED)?);
    let mode = match words[0] {
        "set" => Mode::Set,
        "add" => Mode::Add,
        "replace" => Mode::Replace,
        "append" => Mode::Append,
        "prepend" => Mode::Prepend,
        _ => Mode::Cas(Version(number(words[5], MALFORMED)?)),
    };
    let Some(data) = to_value(key, flags, block) else {
        // A failed `set` must not leave stale data behind.
        if matches!(mode, Mode::Set) {
            backend.delete(key).await?;
        }
        return Err(Failure::Rejected(TOO_LARGE));
    };
    Ok(match backend.store(mode, key, data, flags, expiration(words[3], MALFORMED)?).await? {
        Response::Updated(Updated::Moved) => "EXISTS",
        Response::Updated(Updated::Absent) => "NOT_FOUND",
        Response::Was(false) => "NOT_STORED",
        _ => "STORED",
    })
}

fn values(keys: &[&str], items: &[Option<Item>], with_version: bool) -> String {
    let mut reply = String::new();
    for (key, item) in keys.iter().zip(items) {
        let Some(item) = item else { continue };
        let (data, len) = contents(item);
        let version = if with_version { format!(" {}", item.version.0) } else { String::new() };
        reply += &format!("VALUE {key} {} {len}{version}\r\n{data}\r\n", metadata::flags(&item.data));
    }
    reply + "END"
}
