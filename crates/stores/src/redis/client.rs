//! The commands about a connection: its handshake, name and database.

use std::collections::BTreeSet;

use super::connection::{About, Connection};
use super::keys::database;
use super::turn::{ASIDE, Done, NO_SCRIPT, Spec, Stop, Turn, error, fails, is, number, spec, syntax};
use super::{ConnectionId, Reply};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("ping", -1, ASIDE, ping),
    spec("echo", 2, ASIDE, |turn| Ok(turn.key().into())),
    spec("quit", -1, ASIDE | NO_SCRIPT, |_| Ok(Reply::ok())),
    spec("reset", 1, NO_SCRIPT, reset),
    spec("select", 2, 0, select),
    spec("auth", -2, ASIDE | NO_SCRIPT, authenticate),
    spec("hello", -1, ASIDE | NO_SCRIPT, hello),
    spec("readonly", 1, ASIDE, no_cluster),
    spec("readwrite", 1, ASIDE, no_cluster),
    spec("client|id", 2, ASIDE | NO_SCRIPT, |turn| Ok(about(turn.connection()).id.into())),
    spec("client|getname", 2, ASIDE | NO_SCRIPT, get_name),
    spec("client|setname", 3, ASIDE | NO_SCRIPT, |turn| set_name(turn, &turn.words[2])),
    spec("client|reply", 3, ASIDE | NO_SCRIPT, reply),
    spec("client|no-evict", 3, ASIDE | NO_SCRIPT, no_evict),
    spec("client|info", 2, ASIDE | NO_SCRIPT, info),
    spec("client|list", -2, NO_SCRIPT, list),
    spec("client|kill", -3, NO_SCRIPT, kill),
    spec("client|unblock", -3, NO_SCRIPT, unblock),
];

fn ping(turn: &mut Turn<'_>) -> Done {
    let connection = turn.connection();
    let listens = connection.protocol == 2 && connection.subscriptions() > 0;
    match &turn.words[1..] {
        [] if listens => Ok(Reply::Array(vec![Reply::text("pong"), Reply::text("")])),
        [text] if listens => Ok(Reply::Array(vec![Reply::text("pong"), text.into()])),
        [] => Ok(Reply::Status("PONG".into())),
        [text] => Ok(text.into()),
        _ => error("wrong number of arguments for 'ping' command"),
    }
}

fn reset(turn: &mut Turn<'_>) -> Done {
    turn.connection().reset();
    Ok(Reply::Status("RESET".into()))
}

fn select(turn: &mut Turn<'_>) -> Done {
    turn.connection().db = database(turn.key())? as u8;
    Ok(Reply::ok())
}

fn authenticate(turn: &mut Turn<'_>) -> Done {
    match turn.words.len() {
        2 if !turn.is_on_port() => Ok(Reply::ok()),
        2 => error(
            "AUTH <password> called without any password configured for the default user. Are you sure your configuration is \
             correct?",
        ),
        3 => check_user(turn, &turn.words[1]).map(|()| Reply::ok()),
        _ => syntax(),
    }
}

/// A check accepts every login. A port has one user, who needs no password, like a real server without a configuration.
fn check_user(turn: &Turn<'_>, name: &Data) -> Result<(), Stop> {
    match &**name {
        _ if !turn.is_on_port() => Ok(()),
        b"default" => Ok(()),
        _ => fails("WRONGPASS invalid username-password pair or user is disabled."),
    }
}

fn hello(turn: &mut Turn<'_>) -> Done {
    let mut words = turn.words[1..].iter();
    let version = match words.next().map(|word| number(word)) {
        None => None,
        Some(Ok(version @ 2..=3)) => Some(version as u8),
        Some(Ok(_)) => return fails("NOPROTO unsupported protocol version"),
        Some(Err(_)) => return error("Protocol version is not an integer or out of range"),
    };
    while let Some(word) = words.next() {
        match words.as_slice() {
            [user, _, ..] if is(word, "AUTH") => {
                check_user(turn, user)?;
                words.nth(1);
            }
            [name, ..] if is(word, "SETNAME") => {
                set_name(turn, name)?;
                words.next();
            }
            _ => return error(format!("Syntax error in HELLO option '{}'", word.text())),
        }
    }
    let connection = turn.connection();
    connection.protocol = version.unwrap_or(connection.protocol);
    Ok(Reply::map([
        ("server", Reply::text("redis")),
        ("version", Reply::text(super::admin::VERSION)),
        ("proto", Reply::Int(connection.protocol.into())),
        ("id", about(connection).id.into()),
        ("mode", Reply::text("standalone")),
        ("role", Reply::text("master")),
        ("modules", Reply::Array(Vec::new())),
    ]))
}

fn no_cluster(_: &mut Turn<'_>) -> Done {
    error("This instance has cluster support disabled")
}

fn get_name(turn: &mut Turn<'_>) -> Done {
    let name = &turn.connection().name;
    Ok(if name.is_empty() { Reply::Nil } else { name.into() })
}

fn set_name(turn: &mut Turn<'_>, name: &Data) -> Done {
    if name.iter().any(|byte| !(b'!'..=b'~').contains(byte)) {
        return error("Client names cannot contain spaces, newlines or special characters.");
    }
    turn.connection().name = name.clone();
    Ok(Reply::ok())
}

fn reply(turn: &mut Turn<'_>) -> Done {
    match &turn.words[2] {
        how if is(how, "ON") => Ok(Reply::ok()),
        how if is(how, "OFF") || is(how, "SKIP") => turn.unsupported(&format!("CLIENT REPLY {}", how.text())),
        _ => syntax(),
    }
}

/// Clients are never evicted, so both settings are equivalent.
fn no_evict(turn: &mut Turn<'_>) -> Done {
    if is(&turn.words[2], "ON") || is(&turn.words[2], "OFF") { Ok(Reply::ok()) } else { syntax() }
}

/// The server of a check does not track idle connections, so it cannot list or address them.
fn require_port(turn: &mut Turn<'_>) -> Result<(), Stop> {
    if turn.is_on_port() {
        return Ok(());
    }
    turn.unsupported(&format!("CLIENT {} in a check", turn.words[1].text().to_uppercase()))
}

/// What is known of the connection; in a world only its number.
fn about(connection: &Connection) -> About {
    let id = i64::from(connection.of.1) + 1;
    connection.about.as_deref().cloned().unwrap_or_else(|| About { id, ..About::default() })
}

fn line(connection: &Connection, now: i64) -> String {
    let About { id, address, local, since, last, command } = about(connection);
    let Connection { db, protocol, .. } = connection;
    let [sub, psub, ssub] = connection.listens.each_ref().map(BTreeSet::len);
    let flags = match () {
        () if connection.waits.is_some() => "b",
        () if connection.subscriptions() > 0 => "P",
        () if !connection.is_free() => "x",
        () => "N",
    };
    let (name, age, idle) = (connection.name.text(), (now - since) / 1000, (now - last) / 1000);
    let multi = connection.queued().map_or(-1, |queued| queued as i64);
    format!(
        "id={id} addr={address} laddr={local} fd=8 name={name} age={age} idle={idle} flags={flags} db={db} sub={sub} \
         psub={psub} ssub={ssub} multi={multi} qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=1024 rbp=0 obl=0 oll=0 \
         omem=0 tot-mem=0 events=r cmd={command} user=default redir=-1 resp={protocol}"
    )
}

fn info(turn: &mut Turn<'_>) -> Done {
    let now = turn.redis.now;
    Ok(Reply::Verbatim(format!("{}\n", line(turn.connection(), now)).into()))
}

fn list(turn: &mut Turn<'_>) -> Done {
    require_port(turn)?;
    let words = &turn.words[2..];
    let mut subscribed = None;
    let ids = match words {
        [] => None,
        [name, kind] if is(name, "TYPE") => match &*kind.text().to_lowercase() {
            kind @ ("normal" | "pubsub") => {
                subscribed = Some(kind == "pubsub");
                None
            }
            "master" | "replica" | "slave" => Some(Vec::new()),
            _ => return error(format!("Unknown client type '{}'", kind.text())),
        },
        [name, ids @ ..] if is(name, "ID") && !ids.is_empty() => {
            let ids = ids.iter().map(|id| number(id).ok().filter(|id| *id > 0));
            match ids.collect::<Option<Vec<i64>>>() {
                Some(ids) => Some(ids),
                None => return error("Invalid client ID"),
            }
        }
        _ => return syntax(),
    };
    let known = turn.redis.connections.iter().filter(|connection| connection.about.is_some());
    let wanted = known.filter(|connection| ids.as_ref().is_none_or(|ids| ids.contains(&about(connection).id)));
    let wanted = wanted.filter(|connection| subscribed.is_none_or(|yes| yes == (connection.subscriptions() > 0)));
    let lines = wanted.map(|connection| format!("{}\n", line(connection, turn.redis.now)));
    Ok(Reply::Verbatim(lines.collect::<String>().into()))
}

fn kill(turn: &mut Turn<'_>) -> Done {
    require_port(turn)?;
    let words = &turn.words[2..];
    let me = turn.connection().of;
    let (mut spares_me, mut tests) = (true, Vec::<(String, &Data)>::new());
    match words {
        [address] => tests.push(("ADDR".into(), address)),
        words => {
            for option in words.chunks(2) {
                let [name, value] = option else { return syntax() };
                match &*name.text().to_uppercase() {
                    "SKIPME" if is(value, "YES") => spares_me = true,
                    "SKIPME" if is(value, "NO") => spares_me = false,
                    "ID" => {
                        number(value)?;
                        tests.push(("ID".into(), value));
                    }
                    name @ ("ADDR" | "LADDR") => tests.push((name.into(), value)),
                    name @ ("TYPE" | "MAXAGE") => return turn.unsupported(&format!("CLIENT KILL {name}")),
                    "USER" if &**value == b"default" => {}
                    "USER" => return error(format!("No such user '{}'", value.text())),
                    _ => return syntax(),
                }
            }
        }
    }
    let is_meant = |connection: &Connection| {
        let about = about(connection);
        tests.iter().all(|(name, value)| match &**name {
            "ID" => about.id.to_string() == value.text(),
            "ADDR" => about.address == value.text(),
            _ => about.local == value.text(),
        })
    };
    let connections = turn.redis.connections.iter().filter(|connection| is_meant(connection));
    let meant: Vec<ConnectionId> = connections.map(|connection| connection.of).collect();
    if words.len() == 1 && meant.is_empty() {
        return error("No such client");
    }
    let spared = |of: &&ConnectionId| **of != me || words.len() == 1 || !spares_me;
    let killed: Vec<ConnectionId> = meant.iter().filter(spared).copied().collect();
    let count = killed.len();
    turn.redis.killed.extend(killed);
    Ok(if words.len() == 1 { Reply::ok() } else { count.into() })
}

fn unblock(turn: &mut Turn<'_>) -> Done {
    require_port(turn)?;
    let id = number(&turn.words[2])?;
    let fails = match &turn.words[3..] {
        [] => false,
        [how] if is(how, "TIMEOUT") => false,
        [how] if is(how, "ERROR") => true,
        _ => return error("CLIENT UNBLOCK reason should be TIMEOUT or ERROR"),
    };
    let waiting = turn.redis.connections.iter().find(|other| about(other).id == id && other.waits.is_some());
    let Some(of) = waiting.map(|connection| connection.of) else { return Ok(false.into()) };
    let why = "UNBLOCKED client unblocked via CLIENT UNBLOCK";
    if fails {
        turn.redis.waited(of, Reply::Error(why.into()));
    } else {
        turn.redis.time_out(of);
    }
    Ok(true.into())
}
