//! Publish and subscribe, including keyspace notifications.

use std::collections::BTreeMap;

use super::glob::matches;
use super::turn::{Done, NO_SCRIPT, Spec, Turn, Within, error, spec};
use super::{Redis, Reply};
use overtake_base::names::Data;

pub(super) const COMMANDS: &[Spec] = &[
    spec("subscribe", -2, NO_SCRIPT, |turn| subscribe(turn, CHANNELS)),
    spec("psubscribe", -2, NO_SCRIPT, |turn| subscribe(turn, PATTERNS)),
    spec("ssubscribe", -2, NO_SCRIPT, |turn| subscribe(turn, SHARD)),
    spec("unsubscribe", -1, NO_SCRIPT, |turn| unsubscribe(turn, CHANNELS)),
    spec("punsubscribe", -1, NO_SCRIPT, |turn| unsubscribe(turn, PATTERNS)),
    spec("sunsubscribe", -1, NO_SCRIPT, |turn| unsubscribe(turn, SHARD)),
    spec("publish", 3, 0, |turn| publish(turn, CHANNELS)),
    spec("spublish", 3, 0, |turn| publish(turn, SHARD)),
    spec("pubsub|channels", -2, 0, |turn| channels(turn, CHANNELS)),
    spec("pubsub|shardchannels", -2, 0, |turn| channels(turn, SHARD)),
    spec("pubsub|numsub", -2, 0, |turn| Ok(numbers(turn, CHANNELS))),
    spec("pubsub|shardnumsub", -2, 0, |turn| Ok(numbers(turn, SHARD))),
    spec("pubsub|numpat", 2, 0, |turn| Ok(subscribers(turn, PATTERNS).len().into())),
];

/// Places in what a connection listens to.
const CHANNELS: usize = 0;
const PATTERNS: usize = 1;
const SHARD: usize = 2;

/// What stands before `subscribe` and `message`.
const PREFIX: [&str; 3] = ["", "p", "s"];

fn subscribe(turn: &mut Turn<'_>, kind: usize) -> Done {
    if turn.within == Within::Script || turn.within == Within::Exec && kind == SHARD {
        let name = turn.words[0].text().to_uppercase();
        return error(format!("{name} isn't allowed for a DENY BLOCKING client"));
    }
    let names = &turn.words[1..];
    let replies = names.iter().map(|name| {
        turn.connection().listens[kind].insert(name.clone());
        confirmation(turn, kind, "subscribe", name.into())
    });
    Ok(Reply::Many(replies.collect()))
}

fn unsubscribe(turn: &mut Turn<'_>, kind: usize) -> Done {
    let mut names = turn.words[1..].to_vec();
    if names.is_empty() {
        names = turn.connection().listens[kind].iter().cloned().collect();
    }
    if names.is_empty() {
        return Ok(Reply::Many(vec![confirmation(turn, kind, "unsubscribe", Reply::Nil)]));
    }
    let replies = names.iter().map(|name| {
        turn.connection().listens[kind].remove(name);
        confirmation(turn, kind, "unsubscribe", name.into())
    });
    Ok(Reply::Many(replies.collect()))
}

fn confirmation(turn: &mut Turn<'_>, kind: usize, what: &str, name: Reply) -> Reply {
    let connection = turn.connection();
    let count = match kind {
        SHARD => connection.listens[SHARD].len(),
        _ => connection.listens[CHANNELS].len() + connection.listens[PATTERNS].len(),
    };
    Reply::Push(vec![Reply::text(&format!("{}{what}", PREFIX[kind])), name, count.into()])
}

fn publish(turn: &mut Turn<'_>, kind: usize) -> Done {
    let [_, channel, message] = turn.words else { unreachable!("its arity is 3") };
    Ok(turn.redis.publish(kind, channel, message).into())
}

/// How many connections listen to each name.
fn subscribers(turn: &Turn<'_>, kind: usize) -> BTreeMap<Data, i64> {
    let mut subscribers = BTreeMap::new();
    for name in turn.redis.connections.iter().flat_map(|connection| &connection.listens[kind]) {
        *subscribers.entry(name.clone()).or_default() += 1;
    }
    subscribers
}

fn channels(turn: &mut Turn<'_>, kind: usize) -> Done {
    let pattern = match &turn.words[2..] {
        [] => None,
        [pattern] => Some(pattern),
        _ => return super::command_table::wrong_subcommand(turn.words),
    };
    let known = subscribers(turn, kind).into_keys();
    Ok(Reply::list(known.filter(|name| pattern.is_none_or(|pattern| matches(pattern, name)))))
}

fn numbers(turn: &Turn<'_>, kind: usize) -> Reply {
    let known = subscribers(turn, kind);
    let numbers = turn.words[2..].iter().flat_map(|name| {
        let number = known.get(name).copied().unwrap_or_default();
        [Reply::from(name), number.into()]
    });
    Reply::Array(numbers.collect())
}

impl Redis {
    /// Sends a message; answers how often it was received.
    fn publish(&mut self, kind: usize, channel: &Data, message: &Data) -> i64 {
        let mut received = 0;
        for connection in &mut self.connections {
            if connection.listens[kind].contains(channel) {
                let name = format!("{}message", PREFIX[kind]);
                connection.pushed.push(Reply::Push(vec![Reply::text(&name), channel.into(), message.into()]));
                received += 1;
            }
            let patterns = connection.listens[PATTERNS].iter();
            for pattern in patterns.filter(|pattern| kind != SHARD && matches(pattern, channel)) {
                let reply = vec![Reply::text("pmessage"), pattern.into(), channel.into(), message.into()];
                connection.pushed.push(Reply::Push(reply));
                received += 1;
            }
        }
        received
    }

    /// Tells an event of a key where somebody wants to know of that class.
    pub(super) fn notify(&mut self, class: u8, event: &str, db: usize, key: &Data) {
        let Some(wanted) = self.config.get(EVENTS) else { return };
        let in_all = class != b'n' && class != b'm';
        if !(wanted.contains(&class) || in_all && wanted.contains(&b'A')) {
            return;
        }
        let (of_key, of_event) = (wanted.contains(&b'K'), wanted.contains(&b'E'));
        let event = Data::from(event);
        let channel = |what: &str, name: &[u8]| Data::from([format!("__{what}@{db}__:").as_bytes(), name].concat());
        if of_key {
            self.publish(CHANNELS, &channel("keyspace", key), &event);
        }
        if of_event {
            self.publish(CHANNELS, &channel("keyevent", &event), key);
        }
    }
}

/// The setting that says which events are told.
pub(super) const EVENTS: &[u8] = b"notify-keyspace-events";

/// The classes of events in the order in which the server writes them; nothing for a letter that is none.
pub(super) fn classes(wanted: &[u8]) -> Option<Data> {
    const ALL: &[u8] = b"g$lshzxetd";
    const OTHERS: &[u8] = b"nKEm";
    if wanted.iter().any(|letter| *letter != b'A' && !ALL.contains(letter) && !OTHERS.contains(letter)) {
        return None;
    }
    let is_all = wanted.contains(&b'A') || ALL.iter().all(|letter| wanted.contains(letter));
    let some = ALL.iter().filter(|letter| !is_all && wanted.contains(letter));
    // In the list of all there is no place for new keys.
    let others = OTHERS.iter().filter(|letter| wanted.contains(letter) && !(is_all && **letter == b'n'));
    Some(is_all.then_some(&b'A').into_iter().chain(some).chain(others).copied().collect::<Vec<_>>().into())
}
