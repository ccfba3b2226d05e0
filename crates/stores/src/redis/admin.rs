//! Server commands: configuration, databases and `INFO`.

use std::collections::BTreeMap;

use super::Reply;
use super::glob::matches;
use super::keys::database;
use super::pubsub::{EVENTS, classes};
use super::turn::{ASIDE, Done, NO_MULTI, NO_SCRIPT, READS, Spec, Turn, WRITES, error, is, number, spec, syntax};
use overtake_base::names::Data;

/// The version that is simulated.
pub(super) const VERSION: &str = "7.0.15";

pub(super) const COMMANDS: &[Spec] = &[
    spec("dbsize", 1, READS, |turn| Ok(turn.redis.databases[turn.db()].len().into())),
    spec("flushdb", -1, WRITES, |turn| flush(turn, turn.db()..turn.db() + 1)),
    spec("flushall", -1, WRITES, |turn| flush(turn, 0..super::DATABASES)),
    spec("swapdb", 3, WRITES, swap),
    spec("time", 1, READS, time),
    spec("info", -1, READS, info),
    spec("config|get", -3, READS | NO_SCRIPT, get),
    spec("config|set", -4, NO_SCRIPT, set),
    spec("config|resetstat", 2, ASIDE | NO_SCRIPT, |_| Ok(Reply::ok())),
    spec("command|count", 2, ASIDE, |_| Ok(super::command_table::count().into())),
    spec("command|docs", -2, ASIDE, |_| Ok(Reply::Map(Vec::new()))),
    spec("memory|usage", -3, READS, memory),
    spec("wait", 3, READS | NO_SCRIPT, super::replica::wait),
    spec("role", 1, ASIDE | NO_SCRIPT, role),
    spec("lastsave", 1, ASIDE, |turn| Ok((turn.redis.now / 1000).into())),
    spec("save", 1, ASIDE | NO_SCRIPT | NO_MULTI, |_| Ok(Reply::ok())),
    spec("bgsave", -1, ASIDE | NO_SCRIPT, background_save),
    spec("slowlog|get", -2, ASIDE, |_| Ok(Reply::Array(Vec::new()))),
    spec("slowlog|len", 2, ASIDE, |_| Ok(0usize.into())),
    spec("slowlog|reset", 2, ASIDE, |_| Ok(Reply::ok())),
    // No library of functions can be loaded.
    spec("function|list", -2, ASIDE | NO_SCRIPT, |_| Ok(Reply::Array(Vec::new()))),
    spec("function|flush", -2, ASIDE | NO_SCRIPT, |_| Ok(Reply::ok())),
    spec("module|list", 2, ASIDE | NO_SCRIPT, |_| Ok(Reply::Array(Vec::new()))),
    spec("debug", -2, NO_SCRIPT, debug),
];

fn flush(turn: &mut Turn<'_>, databases: std::ops::Range<usize>) -> Done {
    match &turn.words[1..] {
        [] => {}
        [how] if is(how, "SYNC") || is(how, "ASYNC") => {}
        _ => return syntax(),
    }
    for db in databases {
        let keys: Vec<Data> = turn.redis.databases[db].keys().cloned().collect();
        for key in keys {
            turn.redis.remove(db, &key);
        }
    }
    Ok(Reply::ok())
}

fn swap(turn: &mut Turn<'_>) -> Done {
    let number = |word: &Data, which: &str| match super::numbers::int(word) {
        Some(_) => database(word),
        None => error(format!("invalid {which} DB index")),
    };
    let (a, b) = (number(&turn.words[1], "first")?, number(&turn.words[2], "second")?);
    if a != b {
        let keys = |db: usize| turn.redis.databases[db].keys().map(move |key| (db, key.clone()));
        let changed: Vec<(usize, Data)> = keys(a).chain(keys(b)).collect();
        turn.redis.databases.swap(a, b);
        for (db, key) in changed {
            // Each is another in both databases.
            for db in [db, a + b - db] {
                turn.redis.touched(db, &key);
                turn.redis.ready.push((db, key.clone()));
            }
        }
    }
    Ok(Reply::ok())
}

fn time(turn: &mut Turn<'_>) -> Done {
    let now = turn.redis.now;
    Ok(Reply::list([now / 1000, now % 1000 * 1000].map(Data::from)))
}

fn info(turn: &mut Turn<'_>) -> Done {
    let redis = &*turn.redis;
    let keyspace = redis.databases.iter().enumerate().filter(|(_, items)| !items.is_empty()).map(|(db, items)| {
        let expires = items.values().filter(|item| item.deadline.is_some()).count();
        format!("db{db}:keys={},expires={expires},avg_ttl=0\r\n", items.len())
    });
    let clients = redis.connections.iter().filter(|connection| connection.about.is_some()).count();
    let sections = [
        (
            "Server",
            format!(
                "redis_version:{VERSION}\r\nredis_mode:standalone\r\narch_bits:64\r\nprocess_id:1\r\nrun_id:{:040}\r\n",
                0
            ),
        ),
        ("Clients", format!("connected_clients:{clients}\r\nblocked_clients:{}\r\n", redis.waiting.len())),
        ("Memory", "used_memory:1000000\r\nused_memory_human:976.56K\r\nmaxmemory:0\r\n".into()),
        ("Persistence", "loading:0\r\nrdb_bgsave_in_progress:0\r\naof_rewrite_in_progress:0\r\n".into()),
        ("Stats", "total_connections_received:1\r\ntotal_commands_processed:1\r\nexpired_keys:0\r\n".into()),
        ("Replication", "role:master\r\nconnected_slaves:0\r\nmaster_repl_offset:0\r\n".into()),
        ("Cluster", "cluster_enabled:0\r\n".into()),
        ("Keyspace", keyspace.collect()),
    ];
    let wanted: Vec<String> = turn.words[1..].iter().map(|word| word.text().to_lowercase()).collect();
    let is_wanted = |name: &str| {
        let all = |word: &String| ["all", "default", "everything"].contains(&&**word) || *word == name.to_lowercase();
        wanted.is_empty() || wanted.iter().any(all)
    };
    let parts = sections.into_iter().filter(|(name, _)| is_wanted(name));
    let text: Vec<String> = parts.map(|(name, text)| format!("# {name}\r\n{text}")).collect();
    Ok(Reply::Verbatim(text.join("\r\n").into()))
}

/// Settings that clients ask for, as they are at first.
const SETTINGS: [(&str, &str); 25] = [
    ("appendfsync", "everysec"),
    ("appendonly", "no"),
    ("bind", "127.0.0.1"),
    ("databases", "16"),
    ("dbfilename", "dump.rdb"),
    ("hash-max-listpack-entries", "128"),
    ("hash-max-listpack-value", "64"),
    ("list-compress-depth", "0"),
    ("list-max-listpack-size", "-2"),
    ("lua-time-limit", "5000"),
    ("maxclients", "10000"),
    ("maxmemory", "0"),
    ("maxmemory-policy", "noeviction"),
    ("notify-keyspace-events", ""),
    ("port", "6379"),
    ("proto-max-bulk-len", "536870912"),
    ("requirepass", ""),
    ("save", ""),
    ("set-max-intset-entries", "512"),
    ("slowlog-log-slower-than", "10000"),
    ("slowlog-max-len", "128"),
    ("stream-node-max-entries", "100"),
    ("timeout", "0"),
    ("zset-max-listpack-entries", "128"),
    ("zset-max-listpack-value", "64"),
];

/// Settings whose effect on clients is not simulated. They cannot be changed.
const FIXED_SETTINGS: [&str; 8] =
    ["bind", "databases", "maxclients", "maxmemory", "port", "proto-max-bulk-len", "requirepass", "timeout"];

fn get(turn: &mut Turn<'_>) -> Done {
    let mut settings: BTreeMap<Data, Data> =
        SETTINGS.iter().map(|(name, value)| (Data::from(*name), Data::from(*value))).collect();
    settings.extend(turn.redis.config.iter().map(|(name, value)| (name.clone(), value.clone())));
    // Some have an older name, too.
    let old = settings.iter().filter(|(name, _)| name.text().contains("listpack"));
    let old: Vec<_> =
        old.map(|(name, value)| (name.text().replace("listpack", "ziplist").into(), value.clone())).collect();
    settings.extend(old);
    for pattern in &turn.words[2..] {
        if !settings.keys().any(|name| matches(&pattern.to_ascii_lowercase(), name)) {
            turn.redis.record_unsupported(format!("CONFIG GET {}", pattern.text()));
        }
    }
    let is_wanted = |name: &Data| turn.words[2..].iter().any(|word| matches(&word.to_ascii_lowercase(), name));
    let found = settings.into_iter().filter(|(name, _)| is_wanted(name));
    Ok(Reply::Map(found.map(|(name, value)| (name.into(), value.into())).collect()))
}

fn set(turn: &mut Turn<'_>) -> Done {
    let pairs = &turn.words[2..];
    if pairs.len() % 2 == 1 {
        return error("wrong number of arguments for 'config|set' command");
    }
    let mut changed = Vec::new();
    for pair in pairs.chunks(2) {
        let name = Data::from(pair[0].text().to_lowercase().replace("ziplist", "listpack"));
        let Some((_, first)) = SETTINGS.iter().find(|(known, _)| known.as_bytes() == &*name) else {
            turn.redis.record_unsupported(format!("CONFIG SET {}", name.text()));
            return error(format!("Unknown option or number of arguments for CONFIG SET - '{}'", pair[0].text()));
        };
        if FIXED_SETTINGS.contains(&&*name.text()) && &*pair[1] != first.as_bytes() {
            return turn.unsupported(&format!("CONFIG SET {}", name.text()));
        }
        let failed =
            |why: &str| error(format!("CONFIG SET failed (possibly related to argument '{}') - {why}", name.text()));
        let mut value = pair[1].clone();
        if &*name == EVENTS {
            let Some(letters) = classes(&value) else {
                return failed("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
            };
            value = letters;
        } else if super::numbers::int(first.as_bytes()).is_some() && super::numbers::int(&value).is_none() {
            return failed("argument couldn't be parsed into an integer");
        }
        changed.push((name, value, *first));
    }
    for (name, value, first) in changed {
        // A setting that is as it was at first leaves no trace.
        match &*value == first.as_bytes() {
            true => drop(turn.redis.config.remove(&name)),
            false => drop(turn.redis.config.insert(name, value)),
        }
    }
    Ok(Reply::ok())
}

impl super::Redis {
    /// A setting that is a number.
    pub(super) fn setting(&self, name: &str) -> i64 {
        let first = SETTINGS.iter().find(|(known, _)| *known == name).map(|(_, value)| value.as_bytes());
        let value = self.config.get(name.as_bytes()).map(|value| &**value).or(first);
        value.and_then(super::numbers::int).unwrap_or_default()
    }
}

fn background_save(turn: &mut Turn<'_>) -> Done {
    match &turn.words[1..] {
        [] => {}
        [option] if is(option, "SCHEDULE") => {}
        _ => return syntax(),
    }
    Ok(Reply::Status("Background saving started".into()))
}

fn memory(turn: &mut Turn<'_>) -> Done {
    match &turn.words[3..] {
        [] => {}
        [option, samples] if is(option, "SAMPLES") && number(samples)? >= 0 => {}
        _ => return syntax(),
    }
    // Of the order of what a real server needs.
    Ok(turn.item(&turn.words[2]).map(|item| 50 + format!("{item}").len()).into())
}

fn role(_: &mut Turn<'_>) -> Done {
    Ok(Reply::Array(vec![Reply::text("master"), 0usize.into(), Reply::Array(Vec::new())]))
}

/// What tests of clients ask for. There is no file to load again, and time passes as it does.
fn debug(turn: &mut Turn<'_>) -> Done {
    match &*turn.key().text().to_uppercase() {
        "JMAP" | "RELOAD" | "LOADAOF" if turn.words.len() == 2 => Ok(Reply::ok()),
        "QUICKLIST-PACKED-THRESHOLD" => Ok(Reply::ok()),
        "SLEEP" if turn.words[2..] == ["0".into()] => Ok(Reply::ok()),
        "SET-ACTIVE-EXPIRE" if turn.words[2..] == ["1".into()] => Ok(Reply::ok()),
        "ERROR" if turn.words.len() == 3 => super::turn::fails(&turn.words[2].text()),
        "STRINGMATCH-LEN" if turn.words.len() == 4 => {
            let text = vec![b'x'; number(&turn.words[2])?.clamp(0, 1 << 20) as usize];
            Ok(matches(&turn.words[3], &text).into())
        }
        other => turn.unsupported(&format!("DEBUG {other}")),
    }
}
